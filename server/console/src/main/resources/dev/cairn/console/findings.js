// The findings of the diagnosis, each with its evidence, its advice and its section of the runbook.

import { badge, h, prose } from "./dom.js";
import { button } from "./forms.js";
import { showSection } from "./runbook.js";
import { levelOf } from "./status.js";

export const findings = (diagnosis) => (diagnosis.findings ?? []).map(describe);

function describe(finding) {
  const { summary, evidence = [], advice, runbook } = finding;
  const [level, label] = levelOf(finding);
  return h(
    "article",
    { className: `card finding ${level}` },
    h("h2", {}, badge(level, label), prose(summary), runbook && button("Runbook", () => showSection(runbook, summary))),
    h(
      "ul",
      {},
      evidence.map((line) => h("li", {}, prose(line))),
    ),
    advice && h("p", {}, advice),
  );
}
