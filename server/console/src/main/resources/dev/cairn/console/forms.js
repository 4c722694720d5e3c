// Buttons, fields and forms.

import { session } from "./api.js";
import { fromText, keyText, parseKey, plainText } from "./bytes.js";
import { bar, go, h, notify, prose } from "./dom.js";

/**
 * Runs an action once at a time, and again after a login if it needs one. The control is not disabled, because it would
 * lose the keyboard's focus.
 */
async function busy(control, action, onError = (error) => notify(error.message, "error")) {
  if (control.ariaDisabled !== "true") {
    control.ariaDisabled = "true";
    const attempt = async () => action();
    await attempt()
      .catch(async (error) => (error.needsLogin && (await session.logIn()) ? attempt() : Promise.reject(error)))
      .catch(onError);
    control.ariaDisabled = null;
  }
}

export function button(label, action, properties) {
  const element = h("button", { type: "button", onclick: () => busy(element, action), ...properties }, label);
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

/**
 * Fields for keys or their parts, each given as [label, name, bytes, properties]. Their text is taken as typed, unless
 * the user asks for escapes, or a key that is filled in needs them.
 */
export function keyFields(...fields) {
  const needsEscapes = fields.some(([, , bytes]) => plainText(bytes) === null);
  const textOf = needsEscapes ? keyText : plainText;
  return [
    fields.map(([label, name, bytes, properties]) =>
      field(label, name, { value: textOf(bytes), className: "key", ...properties }),
    ),
    checkbox("%XX is a byte", "escapes", needsEscapes),
  ];
}

/** The values of the fields by their names. Those of keyFields() are bytes, or what `ofKey` makes of those. */
export function valuesOf(element, ofKey = (bytes) => bytes) {
  const { escapes, ...values } = Object.fromEntries(new FormData(element));
  for (const { name, value } of element.querySelectorAll("input.key")) {
    values[name] = ofKey(escapes ? parseKey(value) : fromText(value));
  }
  return values;
}

/** Keeps the form around it from being sent until the user accepts. Nothing if there are no texts. */
export const warnings = (texts, acceptance) =>
  texts.length > 0 &&
  h(
    "div",
    { className: "callout", role: "alert" },
    texts.map((text) => h("p", {}, prose(text))),
    h("label", {}, h("input", { type: "checkbox", required: true }), " ", acceptance),
  );

export function form(verb, layout, action, onError) {
  const submit = h("button", { type: "submit" }, verb);
  const onsubmit = (event) => {
    event.preventDefault();
    const values = valuesOf(event.target);
    busy(submit, () => action(values), onError);
  };
  return h("form", { onsubmit }, layout(submit));
}

/** Fields whose values become the parameters of a view. */
export function filter(view, verb, ...fields) {
  const element = form(
    verb,
    (submit) => bar(fields, submit),
    () => go(view, valuesOf(element, keyText)),
  );
  return element;
}
