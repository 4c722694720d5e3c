// Shows a value as a Kubernetes object, JSON, text or hex.

import { hex, keyText, toArray, toText } from "./bytes.js";
import { difference } from "./difference.js";
import { bar, data, download, fill, h, heading, muted, notify } from "./dom.js";
import { count, size } from "./format.js";
import { button } from "./forms.js";
import { indent, isJson, splitAtManagedFields } from "./json.js";
import { decodeObject } from "./kubernetes.js";
import { LANGUAGES, recognize, TEXT } from "./languages.js";
import { modeOf } from "./libraries.js";

const SHOWN_CHARS_MAX = 200_000;
const PREVIEW_BYTES_MAX = 120;
const MASK = "••••••••";
const SENSITIVE = /secret|passw|token|credential|private/i;

const JSON_LANGUAGE = LANGUAGES.find(({ name }) => name === "JSON");

/** A value in a table. */
export function preview(key, value) {
  const text = value.length > PREVIEW_BYTES_MAX ? null : toText(value);
  return value && SENSITIVE.test(key) ? MASK : (text ?? `(${size(value.length)})`);
}

/** The forms that fit a value, the best one first. */
async function formsOf(value) {
  const text = toText(value);
  const object = value.startsWith("k8s\0") && (await decodeObject(value));
  return [
    object && { name: "Kubernetes", text: () => JSON.stringify(object, null, 2) },
    isJson(text) && { name: "JSON", text: () => indent(text) },
    text !== null && { name: "Text", text: () => text },
    { name: "Hex", text: () => dump(value) },
  ].filter(Boolean);
}

function dump(value) {
  const line = (bytes, i) =>
    [
      (16 * i).toString(16).padStart(6, "0"),
      Array.from(bytes, hex).join(" ").padEnd(47),
      bytes.replace(/[^ -~]/g, "."),
    ].join("  ");
  return (value.match(/.{1,16}/gs) ?? []).map(line).join("\n");
}

/** The content, or a button for it if the key's name suggests a secret. This guards against onlookers only. */
function masked(key, content, viewed = {}) {
  const place = h("div", { tabIndex: -1 });
  const reveal = () => {
    viewed.isRevealed = true;
    fill(place, content()).focus();
  };
  return fill(place, SENSITIVE.test(key) && !viewed.isRevealed ? bar(MASK, button("Reveal", reveal)) : content());
}

/** Two values, each given as [title, bytes], in the best form that fits both. */
export async function sideBySide(key, ...sides) {
  const forms = await Promise.all(sides.map(([, value]) => formsOf(value)));
  const named = (list, wanted) => list.find(({ name }) => name === wanted);
  const { name } = forms[0].find((form) => named(forms[1], form.name));
  const side = ([title], i) =>
    h(
      "div",
      {},
      heading(title),
      h("pre", { tabIndex: 0 }, data(named(forms[i], name).text().slice(0, SHOWN_CHARS_MAX))),
    );
  return masked(key, () => h("div", { className: "sides" }, sides.map(side)));
}

/**
 * The difference of two values, in the best form that fits both and shows one. With `folds`, managedFields are left out
 * unless nothing else differs.
 */
export async function comparison(key, before, after, folds) {
  const [older, newer] = await Promise.all([formsOf(before), formsOf(after)]);
  const folded = (text) => {
    const [start, , end] = splitAtManagedFields(text) ?? [];
    return start ? `${start}(managedFields)\n${end}` : text;
  };
  for (const form of older) {
    const other = newer.find(({ name }) => name === form.name);
    const texts = other ? [form.text(), other.text()] : [];
    const shown = [folds ? texts.map(folded) : texts, texts].find(([one, another]) => one !== another);
    if (shown) {
      return masked(key, () => difference(...shown));
    }
  }
  return muted("The values are the same.");
}

/** Returns the function that colours such text, by the rules of the editor. */
async function painter(language) {
  if (language === TEXT) {
    return data;
  }
  const tokenizer = (await modeOf(language)).getTokenizer();
  const span = ({ type, value }) =>
    h("span", { className: type.replace(/^|\./g, " ace_") }, [...data(value).childNodes]);
  return (text) => {
    let state;
    const paintLine = (line, i) => {
      const found = tokenizer.getLineTokens(line, state);
      state = found.state;
      return [i > 0 && "\n", found.tokens.map(span)];
    };
    return h("span", { className: "data ace-cairn" }, text.split("\n").map(paintLine));
  };
}

function withFold(text, paint) {
  const [start, fields, end] = splitAtManagedFields(text) ?? [];
  if (!start) {
    return paint(text);
  }
  const firstLine = fields.slice(0, fields.indexOf("\n"));
  const note = h("small", {}, ` … ${count(fields.split("\n").length - 2)} lines`);
  return [
    paint(start),
    h("details", {}, h("summary", {}, firstLine, note), paint(fields.slice(firstLine.length + 1))),
    paint(end),
  ];
}

/** `viewed` keeps the user's choices for the next value of the key. */
export async function viewer(key, value, actions, viewed = {}) {
  const forms = await formsOf(value);
  const isStructured = ["Kubernetes", "JSON"].includes(forms[0].name);
  const language = isStructured ? JSON_LANGUAGE : forms[0].name === "Text" && recognize(key, forms[0].text());
  // The value is shown even if the libraries do not load.
  const paint = await Promise.resolve(language || TEXT)
    .then(painter)
    .catch(() => data);
  const place = h("div");
  const tabs = forms.map((form) =>
    button(form.name, () => {
      viewed.form = form.name;
      choose(form);
    }),
  );
  const choose = (form) => {
    tabs.forEach((tab, i) => (tab.ariaPressed = forms[i] === form));
    const text = form.text();
    const content = withFold(text.slice(0, SHOWN_CHARS_MAX), form === forms[0] ? paint : data);
    return fill(
      place,
      h("pre", { className: form.name.toLowerCase(), tabIndex: 0 }, content),
      text.length > SHOWN_CHARS_MAX &&
        muted(`The first ${count(SHOWN_CHARS_MAX)} characters are shown; download the value for all.`),
    );
  };
  const first = forms.find(({ name }) => name === viewed.form) ?? forms[0];
  const copy = async () => {
    if (!navigator.clipboard) {
      throw new Error("Browsers copy only on HTTPS and on localhost.");
    }
    await navigator.clipboard.writeText(forms[0].name === "JSON" ? toText(value) : forms[0].text());
    notify("Copied.");
  };
  const save = () => download(keyText(key).split("/").pop() || "value", [toArray(value)]);
  return [
    masked(key, () => [bar(h("div", { className: "segments" }, tabs)), choose(first)], viewed),
    bar(button("Copy", copy), button("Download", save), actions),
  ];
}
