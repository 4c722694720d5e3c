// Shows a value as a Kubernetes object, JSON, text or hex.

import { hex, keyText, toArray, toText } from "./bytes.js";
import { bar, button, count, data, download, fill, h, muted, notify } from "./dom.js";

const SHOWN_CHARS_MAX = 200_000;
const INDENT_LEVELS_MAX = 40;
const SENSITIVE = /secret|passw|token|credential|private/i;

export const isSensitive = (key) => SENSITIVE.test(key);

/** The forms that fit a value, the best one first. */
export async function formsOf(value) {
  const text = toText(value);
  const object = value.startsWith("k8s\0") && (await (await import("./kubernetes.js")).decodeObject(value));
  return [
    object && { name: "Kubernetes", text: () => JSON.stringify(object, null, 2) },
    isJson(text) && { name: "JSON", text: () => indent(text) },
    text !== null && { name: "Text", text: () => text },
    { name: "Hex", text: () => dump(value) },
  ].filter(Boolean);
}

function isJson(text) {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}

/** Works on the text, because parsing would round long numbers and drop repeated names. */
function indent(json) {
  let depth = 0;
  const newLine = () => "\n" + "  ".repeat(Math.min(depth, INDENT_LEVELS_MAX));
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    switch (token) {
      case "{":
      case "[":
        depth++;
        return token + newLine();
      case "}":
      case "]":
        depth--;
        return newLine() + token;
      case ",":
        return token + newLine();
      case ":":
        return ": ";
      default:
        return token.trim();
    }
  });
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
export function masked(key, content) {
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

export async function viewer(key, value, actions) {
  const forms = await formsOf(value);
  const place = h("div");
  const tabs = forms.map((form) => button(form.name, () => choose(form)));
  const choose = (form) => {
    tabs.forEach((tab, i) => (tab.ariaPressed = forms[i] === form));
    const text = form.text();
    return fill(
      place,
      h("pre", { className: form.name.toLowerCase(), tabIndex: 0 }, data(text.slice(0, SHOWN_CHARS_MAX))),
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
    masked(key, () => [bar(tabs), choose(forms[0])]),
    bar(button("Copy", copy), button("Download", save), actions),
  ];
}
