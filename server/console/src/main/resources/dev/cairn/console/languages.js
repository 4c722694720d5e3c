// The languages of values: how each is recognized, checked and formatted.

import { indent } from "./json.js";
import { faultOfProperties, formatProperties, formatToml, formatXml } from "./layout.js";
import { library } from "./libraries.js";

/** The parser of XML takes markup, but its document is never shown and runs nothing. */
const xmlPolicy = globalThis.trustedTypes?.createPolicy("xml", { createHTML: (text) => text });

const lineAt = (text, offset = 0) => text.slice(0, offset).split("\n").length;

async function checkJson(text) {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    // Browsers do not always say where.
    const errors = [];
    (await library("confbox/jsonc.mjs")).parseJSONC(text, { errors, disallowComments: true });
    return {
      line: lineAt(text, errors[0]?.offset),
      message: error.message.replace(/( in JSON)? at (position|line).*|, (\.\.\.)?".*/s, ""),
    };
  }
}

/**
 * In the schema "failsafe" all scalars are strings, so formatting cannot change a number such as 0755 or 1.10. The
 * library's own check for repeated keys takes quadratic time.
 */
const YAML_OPTIONS = { schema: "failsafe", resolveKnownTags: false, prettyErrors: false, uniqueKeys: false };

async function checkYaml(text) {
  const { parseAllDocuments, visit } = await library("yaml/index.js");
  const documents = parseAllDocuments(text, YAML_OPTIONS);
  const errors = documents.flatMap((each) => each.errors);
  const findRepeated = (_, { items }) => {
    const keys = new Set();
    for (const { key } of items.filter((item) => item.key?.source && item.key.source !== "<<")) {
      if (keys.has(key.source)) {
        errors.push({ pos: key.range, message: `${key.source} is set twice` });
      }
      keys.add(key.source);
    }
  };
  documents.forEach((each) => visit(each, { Map: findRepeated }));
  return errors[0] && { line: lineAt(text, errors[0].pos[0]), message: errors[0].message };
}

async function formatYaml(text) {
  if (/\{[{%]/.test(text)) {
    throw new Error("This looks like a template, which formatting would break.");
  }
  const documents = (await library("yaml/index.js")).parseAllDocuments(text, YAML_OPTIONS);
  const result = documents.length ? documents.map((each) => each.toString({ lineWidth: 0 })).join("") : text;
  // A last line end would become a part of a block scalar.
  return text.endsWith("\n") ? result : result.replace(/\n$/, "");
}

async function checkToml(text) {
  const { parseTOML } = await library("confbox/toml.mjs");
  try {
    parseTOML(text);
    return undefined;
  } catch ({ line = 1, message }) {
    // Such a number is valid; it only exceeds those of JavaScript.
    return message.includes("losslessly") ? undefined : { line, message: message.split("\n")[0].replace(/^.*: /, "") };
  }
}

function checkXml(text) {
  const parsed = new DOMParser().parseFromString(xmlPolicy?.createHTML(text) ?? text, "application/xml");
  const error = parsed.querySelector("parsererror");
  const report = (error?.querySelector("div") ?? error)?.textContent;
  return (
    report && {
      line: Number(/line (?:number )?(\d+)/i.exec(report)?.[1] ?? 1),
      message: report.split("\n")[0].replace(/^.*?: /, ""),
    }
  );
}

function checkProperties(text) {
  const fault = faultOfProperties(text);
  return fault && { line: lineAt(text, fault.offset), message: fault.message };
}

/** A longer text is checked only when the user asks for a review or for formatting. */
export const QUICK_CHARS_MAX = 100_000;

export const TEXT = { name: "Text", mode: "text" };

/** `key` matches the names of such keys, `start` such values. check() and format() take text with "\n" as line end. */
export const LANGUAGES = [
  TEXT,
  {
    name: "JSON",
    mode: "json",
    key: /\.json$/i,
    start: /^\s*(\{\s*["}]|\[\s*([{\]"\d]|\[[^a-z]))/i,
    check: checkJson,
    format: indent,
  },
  { name: "XML", mode: "xml", key: /\.xml$/i, start: /^\s*<[?!\w]/, check: checkXml, format: formatXml },
  {
    name: "YAML",
    mode: "yaml",
    key: /\.ya?ml$/i,
    start: /^(#.*\n|\n)*(---|- |[\w.-]+:\s)/,
    check: checkYaml,
    format: formatYaml,
  },
  {
    name: "TOML",
    mode: "toml",
    key: /\.toml$/i,
    start: /^\[+[\w.-]+\]+$/m,
    check: checkToml,
    format: formatToml,
  },
  {
    name: "Properties",
    mode: "properties",
    key: /\.properties$/i,
    start: /^(?=[^]*=[^=\n])(?![^]*\n(?![#!\n]|$|[\w.-]+ *=))([#!\n]|[\w.-]+ *=)/,
    check: checkProperties,
    format: formatProperties,
  },
];

const BYTE_ORDER_MARK = /^\uFEFF/;
const clean = (text) => text.replace(BYTE_ORDER_MARK, "").replace(/\r\n?/g, "\n");

/** The `line` and the `message` of the first fault; undefined if there is none. */
export const faultOf = async (language, text) => language.check?.(clean(text));

/** Takes text without a fault. */
export const formatted = async (language, text) =>
  (text.match(BYTE_ORDER_MARK) ?? "") + (await language.format(clean(text)));

/**
 * The name of the key decides. Without a telling one, broken text counts as plain, unless it begins like an
 * object of JSON or a list of those.
 */
export async function recognize(key, text) {
  const named = LANGUAGES.find((each) => each.key?.test(key));
  if (named) {
    return named;
  }
  for (const each of LANGUAGES.filter(({ start }) => start?.test(clean(text.slice(0, QUICK_CHARS_MAX))))) {
    if (/^[\s[]*\{\s*"/.test(text) || text.length > QUICK_CHARS_MAX || !(await faultOf(each, text))) {
      return each;
    }
  }
  return TEXT;
}
