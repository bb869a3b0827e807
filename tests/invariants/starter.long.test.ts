/** The replicated system of `init` holds, and each of its invariants finds a bug of its own. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { REPLICATED } from "../../cli/replicated-starter.ts";
import { run } from "../../run/execute.ts";
import { sweep } from "../sweep.ts";

const sourceOf = (file) => new URL(`../../${file}`, import.meta.url).href;

/** Loads the starter's scenario, after replacing the text `right` of its system with `wrong`. */
async function starterWith(right = "", wrong = "") {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-paxos-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.writeFileSync(path.join(folder, "package.json"), '{ "type": "module" }');
  expect(REPLICATED.files["paxos.ts"]).toContain(right);
  for (const [name, text] of Object.entries(REPLICATED.files)) {
    const linked = text
      .replace('"seedbed"', `"${sourceOf("index.ts")}"`)
      .replace("seedbed/workloads", sourceOf("workloads/index.ts"))
      .replace("./paxos.js", "./paxos.ts");
    fs.writeFileSync(path.join(folder, name), name === "paxos.ts" ? linked.replace(right, wrong) : linked);
  }
  return (await import(pathToFileURL(path.join(folder, REPLICATED.scenario)).href)).paxos;
}

test("the system holds, and every invariant checks something", async () => {
  const paxos = await starterWith();
  for (let seed = 0; seed < sweep(3, 300); seed++) {
    const { verdict, happened } = await run(paxos, { seed: `${seed}` });
    expect([seed, verdict]).toEqual([seed, "held"]);
    for (const name of Object.keys(paxos.invariants)) expect(happened.monitors[name]).toBe(true);
  }
});

test.each([
  [
    "acknowledged-on-quorum",
    "if (isWon(await poll({ seat, term, guest })))",
    "if (void poll({ seat, term, guest }) ?? true)",
  ],
  ["decisions-agree", "latest?.guest ?? wanted", "wanted ?? latest?.guest ?? null"],
  ["promises-never-fall", "term >= promised;", "true;"],
  ["one-owner-per-term", "term > promised", "term >= promised"],
])("%s finds its bug", async (name, right, wrong) => {
  const paxos = await starterWith(right, wrong);
  const alone = { ...paxos, invariants: { [name]: paxos.invariants[name] } };
  const failsIn = async (seed) =>
    (await run(alone, { seed: `${seed}` })).properties.some((it) => it.name === name && it.verdict === "invalid");
  let seed = 0;
  while (seed < 40 && !(await failsIn(seed))) seed++;
  expect(seed).toBeLessThan(40);
});
