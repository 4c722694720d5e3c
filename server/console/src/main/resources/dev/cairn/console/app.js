// Shows the view that the address names, such as #keys?prefix=/a/. A view is a module whose function show() takes the
// parameters and a signal that aborts when the user leaves. It returns the content. Views load through live.js, and
// write through change.js. All are imported here, because a browser does not fetch a module again that has failed.

import { hasToken, identify, logOut, session } from "./api.js";
import * as audit from "./audit.js";
import * as clients from "./clients.js";
import * as cluster from "./cluster.js";
import * as deleted from "./deleted.js";
import { closeAll, guardUnload } from "./dialog.js";
import { data, fill, h } from "./dom.js";
import * as events from "./events.js";
import { button } from "./forms.js";
import { explainReadOnly, notOffered, withoutRights } from "./hints.js";
import * as keys from "./keys.js";
import * as leases from "./leases.js";
import { live, reloadAll } from "./live.js";
import * as locks from "./locks.js";
import { loginDialog, loginPage } from "./login.js";
import * as metrics from "./metrics.js";
import { writable } from "./settings.js";
import { followStatus } from "./status.js";
import * as usage from "./usage.js";
import * as user from "./user.js";
import * as users from "./users.js";
import * as watch from "./watch.js";

const VIEWS = { audit, clients, cluster, deleted, events, keys, leases, locks, metrics, usage, users, watch };

/** How soon the page notices that the login has ended, or that the user's rights have changed. */
const IDENTITY_MILLIS = 2000;

const main = document.querySelector("main");
const tabs = [...document.querySelectorAll("nav a")];
let leaving = new AbortController();

function route() {
  leaving.abort();
  const { signal } = (leaving = new AbortController());
  markTab(tabs.find((tab) => tab.hash === location.hash.split("?")[0]));
  fill(
    main,
    live(signal, IDENTITY_MILLIS, () => identify(signal), draw),
  ).focus({ preventScroll: true });
}

function draw(identity, signal) {
  showIdentity(identity);
  if (!identity) {
    tabs.forEach((tab) => (tab.hidden = true));
    setTitle("Log in");
    return loginPage(signal);
  }
  user.setIdentity(identity);
  tabs.forEach((tab) => (tab.hidden = user[tab.dataset.needs]?.() === false));
  const [name] = location.hash.split("?");
  const home = user.isRoot() || !user.usesKeys() ? "#cluster" : "#keys";
  const offered = (hash) => tabs.find((tab) => tab.hash === hash && !tab.hidden);
  const current = offered(name) ?? offered(home);
  markTab(current, identity.member);
  const query = current.hash === name ? location.hash.slice(name.length) : "";
  return [
    !user.usesKeys() && withoutRights(),
    tabs.filter((tab) => tab.hash === name && tab.hidden).map(notOffered),
    VIEWS[current.hash.slice(1)].show(Object.fromEntries(new URLSearchParams(query)), signal),
  ];
}

function markTab(current, member) {
  tabs.forEach((tab) => (tab.ariaCurrent = tab === current ? "page" : null));
  setTitle(current?.textContent.trim(), member);
}

function setTitle(title = "", member) {
  document.querySelector("h1").textContent = title;
  document.title = [title, member, "Cairn"].filter(Boolean).join(" · ");
}

function showIdentity(identity) {
  const leave = () => {
    logOut();
    location.reload();
  };
  fill(
    document.getElementById("identity"),
    identity && h("span", {}, identity.user && [data(identity.user), " at "], data(identity.member)),
    !writable && button("read-only", explainReadOnly),
    identity && hasToken() && button("Log out", leave),
  );
}

session.logIn = loginDialog;
document.getElementById("refresh").onclick = reloadAll;
addEventListener("beforeunload", guardUnload);
addEventListener("hashchange", ({ oldURL }) => (closeAll() ? route() : history.pushState(null, "", oldURL)));
followStatus();
route();
