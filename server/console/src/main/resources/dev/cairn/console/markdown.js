// As much of Markdown as the runbook uses.

const slug = (title) =>
  title
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");

/**
 * The `title` and the `blocks` of the section with an anchor, subsections included, and the `introduction` of the file.
 * Null if there is no such section.
 */
export function section(markdown, anchor) {
  const all = blocks(markdown);
  const start = all.findIndex(({ kind, text }) => kind === "heading" && slug(text) === anchor);
  const after = (index, levelMax) => {
    const end = all.findIndex(({ level }, i) => i > index && level <= levelMax);
    return all.slice(index + 1, end < 0 ? undefined : end);
  };
  return start < 0
    ? null
    : { title: all[start].text, blocks: after(start, all[start].level), introduction: after(0, Infinity) };
}

/** Each has a `kind`, which is heading, code, table, item or paragraph, and its `text`. */
function blocks(markdown) {
  const pattern =
    /^( *)```.*\n([^]*?)\n *```|^(#+) (.*)|^((?: {4}.*\n)+)|^((?:\|.*\n)+)|^ *\S.*(?:\n(?! *(?:- |\d+\. |```|$)).*)*/gm;
  return Array.from(markdown.matchAll(pattern), ([all, , fenced, marks, title, indented, rows]) => {
    const code = fenced ?? indented;
    if (code !== undefined) {
      const margin = code.match(/^ */)[0];
      return { kind: "code", text: code.replace(new RegExp(`^${margin}`, "gm"), "").trimEnd() };
    }
    if (marks) {
      return { kind: "heading", level: marks.length, text: title };
    }
    if (rows) {
      return { kind: "table", text: rows.trimEnd() };
    }
    return { kind: /^ *(- |\d+\. )/.test(all) ? "item" : "paragraph", text: all.trim().replace(/\n */g, " ") };
  });
}
