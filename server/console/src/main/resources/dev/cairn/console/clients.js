// The load on all members, by user and by connection.

import { call } from "./api.js";
import { card, data, h, meter, muted, table } from "./dom.js";
import { count, hexId, size } from "./format.js";
import { live } from "./live.js";
import { diagnose, nameOf } from "./status.js";

const REFRESH_MILLIS = 3000;
const TITLES = ["Share", "Requests/s", "Reads/s", "Writes/s", "In/s", "Out/s", "Watchers", "Slow", "Errors"];

export function show(parameters, signal) {
  const load = () => Promise.all([call("cairn/clients", {}, signal), diagnose()]);
  return live(signal, REFRESH_MILLIS, load, ([clients, { members }]) =>
    describe(clients, new Map(members.map((member) => [member.id, nameOf(member)]))),
  );
}

function describe({ users = [], connections = [], total = {}, missing_members: missing }, names) {
  const who = ({ user }) => (user ? data(user) : "no login");
  const figures = (load) => [
    meter(load.requests_per_second, total.requests_per_second, "Share of the requests", "share"),
    count(load.requests_per_second),
    count(load.reads_per_second),
    count(load.writes_per_second),
    size(load.received_bytes_per_second),
    size(load.sent_bytes_per_second),
    count(load.watchers),
    h("span", { className: load.slow_requests ? "warning" : "" }, count(load.slow_requests)),
    h("span", { className: load.errors ? "error" : "" }, count(load.errors)),
  ];
  const userRow = (load) => [who(load), count(load.connections), ...figures(load)];
  const connectionRow = (load) => [
    [h("div", {}, load.address), load.user_agent && h("small", { className: "clipped" }, data(load.user_agent))],
    who(load),
    names.get(load.member) ?? hexId(load.member ?? 0),
    ...figures(load),
  ];
  return [
    missing && h("p", { className: "warning" }, "Without the clients of ", data(missing.join(", ")), "."),
    card("By user", table(["User", "Connections", ...TITLES], users.map(userRow), "No clients.")),
    card(
      "By connection",
      table(["Address", "User", "Member", ...TITLES], connections.map(connectionRow), "No clients."),
    ),
    muted(
      "The heaviest first. Rates are those of the last seconds; slow requests and errors count from the first call.",
    ),
  ];
}
