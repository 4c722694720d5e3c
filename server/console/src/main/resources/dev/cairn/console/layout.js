// Formats XML, TOML and properties. Only white space changes, so comments, quotes and the order stay as they are.

const XML_TOKEN =
  /<!--[^]*?-->|<!\[CDATA\[[^]*?\]\]>|<\?[^]*?\?>|<!DOCTYPE[^[>]*(?:\[[^]*?\]\s*)?>|<(?:[^"'>]|"[^"]*"|'[^']*')*>|[^<]+/g;

/** Takes well-formed XML. An element stays as it is if it has xml:space, or text other than indentation. */
export function formatXml(xml) {
  const root = { children: [] };
  const path = [root];
  for (const { 0: token, index } of xml.matchAll(XML_TOKEN)) {
    const parent = path.at(-1);
    if (token.startsWith("</")) {
      Object.assign(path.pop(), { endTag: token, source: xml.slice(parent.index, index + token.length) });
    } else if (!token.startsWith("<") || token.startsWith("<![CDATA[")) {
      parent.hasText ||= /[^ \t\n]/.test(token) || !token.includes("\n");
    } else {
      const child = { startTag: token, source: token, index, children: [], hasText: token.includes("xml:space") };
      parent.children.push(child);
      if (!/^<[!?]|\/>$/.test(token)) {
        path.push(child);
      }
    }
  }
  const lines = ({ startTag, endTag, source, children, hasText }, margin) =>
    hasText || children.length === 0
      ? [margin + source]
      : [margin + startTag, ...children.flatMap((child) => lines(child, margin + "  ")), margin + endTag];
  return root.children.flatMap((child) => lines(child, "")).join("\n") + "\n";
}

const TOML_STRING_OR_COMMENT = /"""(?:\\[^]|[^\\])*?"{3,5}|'''[^]*?'{3,5}|"(?:\\.|[^"\\])*"|'[^']*'|#.*/;

/** Takes valid TOML. Puts one blank on each side of "=", and one after each comma within a line. */
export const formatToml = (toml) =>
  toml.replace(
    new RegExp(`(${TOML_STRING_OR_COMMENT.source})|[ \\t]*=[ \\t]*|[ \\t]*,[ \\t]*(?=\\S)|[ \\t]+$`, "gm"),
    (token, kept) => kept ?? { "=": " = ", ",": ", ", "": "" }[token.trim()],
  );

/** A comment, or the key, the separator and the value of an entry, which a backslash continues on the next line. */
const PROPERTY =
  /^[ \t\f]*(?:([#!].*)|(?=\S)((?:\\\n[ \t\f]*|\\.|[^\\=: \t\f\n])*)[ \t\f]*[=:]?[ \t\f]*((?:\\[^]|[^\n])*))/gm;

export const formatProperties = (text) =>
  text.replace(PROPERTY, (entry, comment, key, value) => comment ?? `${key}=${value}`);

/** The `offset` and the `message` of the first fault; undefined if there is none. */
export function faultOfProperties(text) {
  const keys = new Set();
  for (const { 0: entry, 2: key, index } of text.matchAll(PROPERTY)) {
    if (key !== undefined) {
      if (entry.match(/\\(?:u[0-9a-fA-F]{4}|[^])/g)?.includes("\\u")) {
        return { offset: index, message: "\\u needs four hexadecimal digits" };
      }
      if (keys.has(key)) {
        return { offset: index, message: `${key} is set twice` };
      }
      keys.add(key);
    }
  }
  return undefined;
}
