/** Sabotages three tests that find a bug, one edit at a time. No campaign may then pass without naming what is missing. */
import { describe, expect, test } from "vitest";
import { readPage } from "../docs/pages.ts";
import { lazyProject } from "./project.ts";

const installed = lazyProject();
const exporting = (...names) => `export { ${names} } from "./sabotaged.mjs";`;
const OTHER = `import { byHand } from "./sabotaged.mjs"; export default { ...byHand, name: "calm", faults: { kinds: [] } };`;
const FLAGS = "--seeds 20 --base s --workers 1 --no-shrink --corpus-runs 2";

/** Each edit, with what a campaign must say unless it still fails. */
const EDITS = [
  ...["add", "read"].flatMap((f) => [
    [`drop ${f}`, /had no successful (write|read)/],
    [`break ${f}`, new RegExp(`unknown: no "${f}" .*TypeError: sabotaged`)],
  ]),
  ...["power-loss", "pause"].map((kind) => [`spare ${kind}`, new RegExp(`(tested little|cannot run).*${kind}`)]),
  ...["early", "late"].map((when) => [`shift ${when}`, /unknown: the workload .* (never began|before or after)/]),
  ["empty", /unknown: the workload .* is empty/],
  ["uncheck counter-bounds", /unknown: entry .* was kept for counter-bounds/],
  ["move", /a.scenario.mjs/],
  ["split", /has moved to b.scenario.mjs/],
];
/** These leave a sound test of something else. Only a corpus remembers what it was. */
const UNNOTICEABLE = ["uncheck counter-bounds", "split"];

describe.each(["byHand", "ready", "corpus"])("%s", (subject) => {
  const source = exporting(subject === "ready" ? "ready" : "byHand");
  let prepared: Promise<unknown> | undefined;
  async function prepare(project) {
    project.write({
      "package.json": "{}",
      "sabotaged.mjs": readPage("tests/acceptance/fixtures/sabotaged.mjs"),
      "a.scenario.mjs": source,
    });
    expect(await project.expect(`seedbed campaign a.scenario.mjs ${FLAGS}`, 1)).toContain("a read is too low");
    if (subject === "corpus") await project.expect("seedbed keep 1");
  }

  test.each(EDITS)(
    "%s",
    async (edit, named) => {
      const root = await installed();
      await (prepared ??= prepare(root.at(subject)));
      const project = root.at(`${subject} ${edit}`);
      await project.expect(`cp -a ../${subject}/* .`);
      if (edit === "move" || edit === "split") await project.expect("mv a.scenario.mjs b.scenario.mjs");
      if (edit === "split") project.write({ "a.scenario.mjs": OTHER });
      const { code, output } = await project.run(`EDIT='${edit}' seedbed campaign a.scenario.mjs ${FLAGS}`);
      if (subject !== "corpus" && UNNOTICEABLE.includes(edit)) expect(code, output).toBe(0);
      else expect(output).toMatch(code === 1 ? /kind: (counter-bounds|liveness|final-reads)/ : named);
    },
    120_000,
  );
});
