// Shows a value as a Kubernetes object, JSON, text or hex.

import { hex, keyText, toArray, toText } from "./bytes.js";
import { difference } from "./difference.js";
import { bar, button, data, download, fill, h, muted, notify } from "./dom.js";
import { count } from "./format.js";
import { indent, isJson, splitAtManagedFields } from "./json.js";

const SHOWN_CHARS_MAX = 200_000;
const SENSITIVE = /secret|passw|token|credential|private/i;

export const isSensitive = (key) => SENSITIVE.test(key);

/** The forms that fit a value, the best one first. */
async function formsOf(value) {
  const text = toText(value);
  const object = value.startsWith("k8s\0") && (await (await import("./kubernetes.js")).decodeObject(value));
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
function masked(key, content) {
  const place = h("div", { tabIndex: -1 });
  return fill(
    place,
    isSensitive(key)
      ? bar(
          "••••••••",
          button("Reveal", () => fill(place, content()).focus()),
        )
      : content(),
  );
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

function withFold(text) {
  const [start, fields, end] = splitAtManagedFields(text) ?? [];
  if (!start) {
    return data(text);
  }
  const firstLine = fields.slice(0, fields.indexOf("\n"));
  const note = h("small", {}, ` … ${count(fields.split("\n").length - 2)} lines`);
  return [
    data(start),
    h("details", {}, h("summary", {}, firstLine, note), data(fields.slice(firstLine.length + 1))),
    data(end),
  ];
}

export async function viewer(key, value, actions) {
  const forms = await formsOf(value);
  const place = h("div");
  const tabs = forms.map((form) => button(form.name, () => choose(form)));
  const choose = (form) => {
    tabs.forEach((tab, i) => (tab.ariaPressed = forms[i] === form));
    const text = form.text();
    return fill(
      place,
      h("pre", { className: form.name.toLowerCase(), tabIndex: 0 }, withFold(text.slice(0, SHOWN_CHARS_MAX))),
      text.length > SHOWN_CHARS_MAX &&
        muted(`The first ${count(SHOWN_CHARS_MAX)} characters are shown; download the value for all.`),
    );
  };
  const copy = async () => {
    if (!navigator.clipboard) {
      throw new Error("Browsers copy only on HTTPS and on localhost.");
    }
    await navigator.clipboard.writeText(forms[0].name === "JSON" ? toText(value) : forms[0].text());
    notify("Copied.");
  };
  const save = () => download(keyText(key).split("/").pop() || "value", [toArray(value)]);
  return [
    masked(key, () => [bar(h("div", { className: "segments" }, tabs)), choose(forms[0])]),
    bar(button("Copy", copy), button("Download", save), actions),
  ];
}
