// Shows the view that the address names, such as #keys?prefix=/a/. A view is a module whose function show() takes the
// parameters, a signal that aborts when the user leaves, and the user's name. It returns the content.

import { authenticate, call, hasToken, logOut, session } from "./api.js";
import { ask, button, data, field, fill, problem, refresh } from "./dom.js";
import { writable } from "./settings.js";

const main = document.querySelector("main");
const tabs = [...document.querySelectorAll("nav a")];
let leaving = new AbortController();
let login;

session.logIn = async () => {
  const fields = [
    field("User", "name", { required: true, autocomplete: "username" }),
    field("Password", "password", { type: "password", autocomplete: "current-password" }),
  ];
  // Calls that fail together share one dialog.
  login ??= ask("Log in", "Log in", fields, ({ name, password }) => authenticate(name, password));
  await login;
  login = null;
};

async function route() {
  leaving.abort();
  main.ariaBusy = "true";
  const { signal } = (leaving = new AbortController());
  const [name] = location.hash.split("?");
  const current = tabs.find((tab) => tab.hash === name) ?? tabs[0];
  tabs.forEach((tab) => (tab.ariaCurrent = tab === current ? "page" : null));
  const parameters = Object.fromEntries(new URLSearchParams(location.hash.slice(name.length)));
  const content = await load(current, parameters, signal).catch((error) => [
    problem(error),
    button("Try again", refresh),
  ]);
  if (!signal.aborted) {
    main.ariaBusy = "false";
    fill(main, content).focus({ preventScroll: true });
  }
}

async function load(tab, parameters, signal) {
  const [view, { user, member }] = await Promise.all([import(`./${tab.hash.slice(1)}.js`), call("cairn/identity")]);
  document.title = `${tab.textContent} · ${member} · Cairn`;
  const leave = () => {
    logOut();
    location.reload();
  };
  fill(
    document.getElementById("identity"),
    user && [data(user), " at "],
    data(member),
    !writable && " · read-only",
    " ",
    hasToken() && button("Log out", leave),
  );
  return view.show(parameters, signal, user);
}

addEventListener("hashchange", route);
route();
