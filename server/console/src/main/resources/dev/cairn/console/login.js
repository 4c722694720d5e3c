// The login: as a page, and as a dialog above a change whose login has ended.

import { authenticate } from "./api.js";
import { ask } from "./dialog.js";
import { bar, card, fill, h, muted, problem } from "./dom.js";
import { findings } from "./findings.js";
import { field, form } from "./forms.js";
import { live, reloadAll } from "./live.js";
import { diagnose } from "./status.js";

const REFRESH_MILLIS = 2000;

const fields = () => [
  field("User", "name", { required: true, autocomplete: "username" }),
  field("Password", "password", { type: "password", autocomplete: "current-password" }),
];

async function logIn({ name, password }) {
  await authenticate(name, password);
  reloadAll();
}

export const loginDialog = () => ask("Log in", "Log in", h("div", { className: "login" }, fields()), logIn);

/** A login needs a quorum, so this page shows what the diagnosis tells anyone. */
export function loginPage(signal) {
  const failure = h("div");
  const layout = (submit) => [fields(), failure, bar(submit)];
  const describe = (diagnosis) => [
    !diagnosis.leader && muted("Nobody can log in until the cluster has a leader."),
    findings(diagnosis),
  ];
  return h(
    "div",
    { className: "login" },
    card(
      null,
      form("Log in", layout, logIn, (error) => fill(failure, problem(error))),
    ),
    live(signal, REFRESH_MILLIS, diagnose, describe),
  );
}
