/** Sabotages three tests that find a bug, one edit at a time. No campaign may then pass without naming what is missing. */
import * as fs from "node:fs";
import * as path from "node:path";
import { describe, expect, test } from "vitest";
import { inProcess } from "./in-process.ts";
import { temporaryFolder } from "./seedbed.ts";

const exporting = (...names) => `export { ${names} } from "./sabotaged.mjs";`;
const OTHER = `import { byHand } from "./sabotaged.mjs"; export default { ...byHand, name: "calm", faults: { kinds: [] } };`;
const CAMPAIGN = "campaign a.scenario.mjs --seeds 20 --base s --workers 1 --no-shrink --corpus-runs 2 --bail";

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

async function campaign(cwd, edit = "") {
  const { code, stdout, stderr } = await inProcess(CAMPAIGN.split(" "), { cwd, env: { EDIT: edit } });
  return { code, output: stderr + stdout };
}

describe.each(["byHand", "ready", "corpus"])("%s", (subject) => {
  let prepared: Promise<string> | undefined;
  async function prepare() {
    const cwd = temporaryFolder();
    fs.writeFileSync(path.join(cwd, "package.json"), "{}");
    fs.copyFileSync(new URL("sabotaged.mjs", import.meta.url), path.join(cwd, "sabotaged.mjs"));
    fs.writeFileSync(path.join(cwd, "a.scenario.mjs"), exporting(subject === "ready" ? "ready" : "byHand"));
    expect(await campaign(cwd)).toEqual({ code: 1, output: expect.stringContaining("a read is too low") });
    if (subject === "corpus") expect((await inProcess(["keep", "1"], { cwd })).code).toBe(0);
    fs.rmSync(path.join(cwd, ".seedbed"), { recursive: true });
    return cwd;
  }

  test.each(EDITS)("%s", async (edit, named) => {
    const cwd = temporaryFolder();
    fs.cpSync(await (prepared ??= prepare()), cwd, { recursive: true });
    const [a, b] = ["a", "b"].map((name) => path.join(cwd, `${name}.scenario.mjs`));
    if (edit === "move" || edit === "split") fs.renameSync(a, b);
    if (edit === "split") fs.writeFileSync(a, OTHER);
    const { code, output } = await campaign(cwd, edit);
    if (subject !== "corpus" && UNNOTICEABLE.includes(edit)) expect(code, output).toBe(0);
    else expect(output).toMatch(code === 1 ? /kind: (counter-bounds|liveness|final-reads)/ : named);
  });
});
