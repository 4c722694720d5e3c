// Elements that all views use. Strings only ever become text nodes.

import { keyText } from "./bytes.js";

const NOTICE_MILLIS = 8000;
let noticeTimer;

const present = (children) => children.flat(Infinity).filter((child) => child || child === 0);

/** Creates an element. Children may be nested arrays; false, null and undefined are left out. */
export function h(tag, properties, ...children) {
  return fill(Object.assign(document.createElement(tag), properties), children);
}

export function fill(element, ...children) {
  element.replaceChildren(...present(children));
  return element;
}

export const bar = (...children) => h("div", { className: "bar" }, children);
export const heading = (...children) => h("h2", {}, children);
export const muted = (...children) => h("p", { className: "muted" }, children);
export const problem = (error) => h("p", { className: "error", role: "alert" }, error.message);
export const keyName = (bytes) => h("span", { className: "data" }, keyText(bytes));
export const link = (view, parameters, ...children) => h("a", { href: address(view, parameters) }, children);
export const keyLink = (bytes) => link("keys", { key: keyText(bytes) }, keyName(bytes));
export const address = (view, parameters) => `#${view}?${new URLSearchParams(parameters)}`;
export const refresh = () => dispatchEvent(new HashChangeEvent("hashchange"));

export function go(view, parameters) {
  history.pushState(null, "", address(view, parameters));
  refresh();
}

/** Stored text, with a visible mark for each character that would be invisible or would reorder others. */
export function data(text = "") {
  const code = (hidden) => "U+" + hidden.codePointAt(0).toString(16).toUpperCase().padStart(4, "0");
  const parts = text.split(/((?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}])/u);
  const element = h("span", { className: "data" });
  parts.forEach((part, i) => element.append(i % 2 ? h("mark", {}, code(part)) : part));
  return element;
}

export const count = (number = 0) => Number(number).toLocaleString("en", { maximumFractionDigits: 1 });
export const hexId = (id) => BigInt.asUintN(64, BigInt(id)).toString(16);
export const time = (millis) => new Date(Number(millis)).toLocaleString("sv");

export function size(bytes = 0) {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${count(bytes / 1000 ** power)} ${["B", "kB", "MB", "GB", "TB"][power]}`;
}

export function notify(text, className = "") {
  const notice = Object.assign(document.getElementById("notice"), { textContent: text, className });
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => fill(notice), NOTICE_MILLIS);
}

/** Runs an action once at a time. The control is not disabled, because it would lose the keyboard's focus. */
async function busy(control, action, onError = (error) => notify(error.message, "error")) {
  if (control.ariaDisabled !== "true") {
    control.ariaDisabled = "true";
    try {
      await action();
    } catch (error) {
      onError(error);
    } finally {
      control.ariaDisabled = null;
    }
  }
}

export function button(label, action) {
  const element = h("button", { type: "button", onclick: () => busy(element, action) }, label);
  return element;
}

export const field = (label, name, properties) =>
  h(
    "label",
    {},
    label,
    " ",
    h("input", { name, autocomplete: "off", autocapitalize: "off", spellcheck: false, ...properties }),
  );
export const checkbox = (label, name, checked) =>
  h("label", {}, h("input", { type: "checkbox", name, checked }), " ", label);
export const choice = (label, name, options, chosen) =>
  h(
    "label",
    {},
    label,
    " ",
    h(
      "select",
      { name },
      options.map((value) => h("option", { value, selected: value === chosen }, value)),
    ),
  );

function form(verb, layout, action, onError) {
  const submit = h("button", { type: "submit" }, verb);
  const onsubmit = (event) => {
    event.preventDefault();
    busy(submit, () => action(Object.fromEntries(new FormData(event.target))), onError);
  };
  return h("form", { onsubmit }, layout(submit));
}

/** Fields whose values become the parameters of a view. */
export const filter = (view, verb, ...fields) =>
  form(
    verb,
    (submit) => bar(fields, submit),
    (values) => go(view, values),
  );

/** A dialog that stays open, with its input, while the action fails. Resolves to whether the action was done. */
export function ask(title, verb, content, action) {
  const failure = h("div");
  const layout = (submit) => [
    heading(title),
    content,
    failure,
    bar(
      submit,
      button("Cancel", () => dialog.close()),
    ),
  ];
  const act = async (values) => {
    await action(values);
    dialog.close("done");
  };
  const dialog = h(
    "dialog",
    { ariaLabel: title },
    form(verb, layout, act, (error) => fill(failure, problem(error))),
  );
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove();
      resolve(dialog.returnValue === "done");
    };
  });
}

/** As ask(); afterwards the view is loaded again. The action may return a text for the user. */
export async function change(title, verb, content, action) {
  let result;
  if (await ask(title, verb, content, async (values) => (result = await action(values)))) {
    notify(typeof result === "string" ? result : `${title}: done.`);
    refresh();
  }
}

/** As change(), but the user has to type a word first. */
export const guardedChange = (title, verb, word, content, action) =>
  change(title, verb, [content, field(["Type ", data(word), " to confirm"], "confirmation")], (values) => {
    if (values.confirmation !== word) {
      throw new Error("The confirmation does not match.");
    }
    return action(values);
  });

export function table(titles, rows, empty = "None.") {
  const row = (tag, cells) =>
    h(
      "tr",
      {},
      cells.map((cell) => h(tag, {}, cell)),
    );
  return rows.length
    ? h(
        "div",
        { className: "scroll" },
        h(
          "table",
          {},
          h("thead", {}, row("th", titles)),
          h(
            "tbody",
            {},
            rows.map((cells) => row("td", cells)),
          ),
        ),
      )
    : muted(empty);
}

/** A place for content that is being loaded. It shows a failure instead. */
export function pending(load) {
  const place = h("div", {}, muted("Loading…"));
  load().then(
    (content) => fill(place, content),
    (error) => fill(place, problem(error)),
  );
  return place;
}

/** As pending(), and loads again after each pause, but not while the page is hidden or the user works in it. */
export function repeated(pauseMillis, signal, load) {
  const place = pending(load);
  const again = async () => {
    if (signal.aborted) {
      return;
    }
    if (!document.hidden && !place.contains(document.activeElement) && !document.querySelector("dialog")) {
      fill(place, await load().catch(problem));
    }
    setTimeout(again, pauseMillis);
  };
  setTimeout(again, pauseMillis);
  return place;
}

export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
