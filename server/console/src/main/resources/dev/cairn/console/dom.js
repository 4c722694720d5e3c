// Elements that all views use. Strings only ever become text nodes.

import { decode, keyText } from "./bytes.js";
import { count } from "./format.js";

const NOTICE_MILLIS = 8000;
const LISTED_KEYS = 10;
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

/** As data(), for sentences of the server's that may quote names. */
export const prose = (text) => Object.assign(data(text), { className: "prose" });

/** `level` is good, warning, bad or neutral. */
export const badge = (level, text) => h("span", { className: `badge ${level}` }, text);

/** The title may be a list: the name, and what stands to its right. */
export function card(title, ...children) {
  const [name, ...others] = [title].flat();
  return h("section", { className: "card" }, name && heading(h("span", {}, name), others), children);
}

/** Turns yellow and red as it fills, unless a class is given. */
export function meter(value = 0, max = 0, label, className) {
  const share = value / max || 0;
  className ??= share >= 0.95 ? "bad" : share >= 0.8 ? "warning" : "share";
  return h("progress", { value: Math.min(1, share), ariaLabel: label, className });
}

/** The first of some keys in Base64. */
export const keyList = (keys, total = keys.length) =>
  h(
    "ul",
    {},
    keys.slice(0, LISTED_KEYS).map((key) => h("li", {}, keyName(decode(key)))),
    total > LISTED_KEYS && h("li", { className: "muted" }, `and ${count(total - LISTED_KEYS)} more`),
  );

/** Keeps the form around it from being sent until the user accepts. Nothing if there are no texts. */
export const warnings = (texts, acceptance) =>
  texts.length > 0 &&
  h(
    "div",
    { className: "callout", role: "alert" },
    texts.map((text) => h("p", {}, prose(text))),
    h("label", {}, h("input", { type: "checkbox", required: true }), " ", acceptance),
  );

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

export function form(verb, layout, action, onError) {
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

/**
 * A dialog that stays open, with its input, while the action fails or returns false. Resolves to whether the action was
 * done. Without a verb it only shows the content.
 */
export function ask(title, verb, content, action) {
  const failure = h("div");
  const layout = (submit) => [
    heading(title),
    content,
    failure,
    bar(
      verb && submit,
      button(verb ? "Cancel" : "Close", () => dialog.close()),
    ),
  ];
  const act = async (values) => {
    fill(failure);
    if ((await action(values)) !== false) {
      dialog.close("done");
    }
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
  const isDone = await ask(title, verb, content, async (values) => (result = await action(values)));
  if (isDone) {
    notify(typeof result === "string" ? result : `${title}: done.`);
    refresh();
  }
  return isDone;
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

/** Notes the time, from which the age of the view follows. */
function loaded(place, content) {
  fill(place, content).dataset.loaded = Date.now();
}

/** A place for content that is being loaded. It shows a failure instead. */
export function pending(load) {
  const place = h("div", {}, muted("Loading…"));
  load().then(
    (content) => loaded(place, content),
    (error) => fill(place, problem(error)),
  );
  return place;
}

/**
 * As pending(), and loads again after each pause, but not while the page is hidden or the user works in it. A failure
 * appears above the last content.
 */
export function repeated(pauseMillis, signal, load) {
  const failure = h("div");
  const place = h("div", {}, muted("Loading…"));
  const isInUse = () =>
    document.querySelector("dialog") ||
    place.querySelector(":focus-visible, :active") ||
    (!getSelection().isCollapsed && place.contains(getSelection().anchorNode));
  const again = async (isFirst) => {
    if (signal.aborted) {
      return;
    }
    if (isFirst || !(document.hidden || isInUse())) {
      try {
        const content = await load();
        const offsets = Array.from(place.querySelectorAll(".scroll"), (each) => each.scrollLeft);
        loaded(place, content);
        place.querySelectorAll(".scroll").forEach((each, i) => (each.scrollLeft = offsets[i] ?? 0));
        fill(failure);
      } catch (error) {
        fill(failure, problem(error));
        if (!place.dataset.loaded) {
          fill(place);
        }
      }
    }
    setTimeout(again, pauseMillis);
  };
  again(true);
  return [failure, place];
}

export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
