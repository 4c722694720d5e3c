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
  // Spreading a long list into arguments would overflow the stack.
  const fragment = new DocumentFragment();
  present(children).forEach((child) => fragment.append(child));
  element.replaceChildren(fragment);
  return element;
}

export const bar = (...children) => h("div", { className: "bar" }, children);
export const heading = (...children) => h("h2", {}, children);
export const muted = (...children) => h("p", { className: "muted" }, children);
export const problem = (error, lead) => h("p", { className: "error", role: "alert" }, lead, error.message);
export const link = (view, parameters, ...children) => h("a", { href: address(view, parameters) }, children);
export const keyLink = (bytes) => link("keys", { key: keyText(bytes) }, keyName(bytes));
export const address = (view, parameters) => `#${view}?${new URLSearchParams(parameters)}`;

export function go(view, parameters) {
  const oldURL = location.href;
  history.pushState(null, "", address(view, parameters));
  dispatchEvent(new HashChangeEvent("hashchange", { oldURL }));
}

/** A key as its text. Bytes that cannot be seen are marked, and so differ from a "%" and digits in the key. */
export function keyName(bytes) {
  const part = (text, i) => (text === "%25" ? "%" : i % 2 ? h("mark", {}, text) : text);
  return h(
    "span",
    { className: "data" },
    keyText(bytes)
      .split(/(%[0-9A-F]{2})/)
      .map(part),
  );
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

/** The links to the previous and the next page of a view, whose parameter `from` is the index of the first item. */
export function pager(view, parameters, pageSize, total) {
  const from = Number(parameters.from ?? 0);
  const page = (first, label) => link(view, { ...parameters, from: first }, label);
  return bar(
    from > 0 && page(Math.max(0, from - pageSize), "Previous"),
    from + pageSize < total && page(from + pageSize, "Next"),
  );
}

/** The first of some keys in Base64. */
export const keyList = (keys, total = keys.length) =>
  h(
    "ul",
    {},
    keys.slice(0, LISTED_KEYS).map((key) => h("li", {}, keyName(decode(key)))),
    total > LISTED_KEYS && h("li", { className: "muted" }, `and ${count(total - LISTED_KEYS)} more`),
  );

export function notify(text, className = "") {
  const notice = Object.assign(document.getElementById("notice"), { textContent: text, className });
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => (fill(notice).className = ""), NOTICE_MILLIS);
}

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

export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
