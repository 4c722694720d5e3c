// Shows a section of docs/operate/runbooks.md. The build copies that file here, so it is at hand without the internet.

import { ask } from "./dialog.js";
import { h, heading, muted, prose, table } from "./dom.js";
import { button } from "./forms.js";
import { section } from "./markdown.js";

const fetchRunbooks = () =>
  fetch("runbooks.md").then(
    (response) => (response.ok ? response.text() : ""),
    () => "",
  );

/** It is needed most when the member has stopped answering, so it is loaded with the page. */
const runbooks = fetchRunbooks();

/** `finding` is the summary of the finding that has led here, if one has. */
export async function showSection(anchor, finding) {
  const found = section((await runbooks) || (await fetchRunbooks()), anchor);
  if (!found) {
    throw new Error(`The member has not sent the runbook. See docs/operate/runbooks.md#${anchor}.`);
  }
  await ask(
    found.title,
    null,
    h(
      "div",
      { className: "runbook", tabIndex: -1, autofocus: true },
      finding && h("p", { className: "callout" }, "In your cluster: ", prose(finding)),
      muted("The names, addresses and output below are examples. Use those of your cluster."),
      h("details", {}, h("summary", {}, "Before you run the commands"), found.introduction.map(block)),
      found.blocks.map(block),
    ),
  );
}

function block({ kind, text }) {
  switch (kind) {
    case "heading":
      return heading(inline(text));
    case "code":
      return h("pre", {}, text);
    case "table": {
      const [titles, , ...rows] = text.split("\n").map((row) =>
        row
          .split(/(?<!\\)\|/)
          .slice(1, -1)
          .map(inline),
      );
      return table(titles, rows);
    }
    default:
      return h("p", { className: kind }, inline(text));
  }
}

/** Links to other sections open them. Those to other files give the file's path in the distribution. */
const inline = (text) =>
  text.split(/(`[^`]*`|\*\*[^*]*\*\*|\[[^\]]*\]\([^)]*\))/).map((part) => {
    const [, label, target] = part.match(/^\[(.*)\]\((.*)\)$/) ?? [];
    if (target?.startsWith("#")) {
      return button(inline(label), () => showSection(target.slice(1)), { className: "link" });
    }
    if (target) {
      const path = new URL(target, "file:///docs/operate/").href.replace("file:///", "");
      return [inline(label), ` (${path})`];
    }
    return part[0] === "`"
      ? h("code", {}, part.slice(1, -1))
      : part.startsWith("**")
        ? h("b", {}, part.slice(2, -2))
        : part;
  });
