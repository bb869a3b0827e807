import { expect, test } from "vitest";
import { untestedLines } from "../cli/report/untested.ts";
import { run } from "../run/execute.ts";
import { scenario } from "../run/scenario.ts";
import { mostlyUntested, Untested } from "./untested.ts";

const crashing = (mustTest) =>
  scenario({
    name: "crashing",
    title: "a host that exits again and again",
    nodeNames: ["db", "api"],
    node: (name) => (host) => void (name === "db" && host.timers.after(500_000, () => host.exit("no reason"))),
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
    faults: { kinds: ["loss"] },
    floors: { operationsMin: 1, mustTest },
    checks: [{ name: "blind", check: () => ({ kind: "valid", checker: "blind", operations: 0 }) }],
  });

async function reportOf(mustTest, soundRuns) {
  const result = await run(crashing(mustTest), { seed: "1", settings: { hasFaults: true, healing: "all" } });
  const sum = new Untested();
  for (const isCorpus of [false, false, true]) sum.add({ ...result, isCorpus });
  return { name: "crashing", runs: 2 + soundRuns, ...sum.report() };
}

test("a crash loop, faults without effect and a check without data are reported for every scenario", async () => {
  const report = await reportOf(false, 0);
  expect(untestedLines([report])).toEqual([
    "tested little: in 2 runs, db crashed in a loop",
    "tested little: in 2 runs, no fault had an effect",
    'tested little: in 2 runs, the check "blind" saw no data',
  ]);
  expect(Object.keys(report.restarts)).toEqual(["db"]);
  expect(mostlyUntested(report)).toEqual([]);
});

test("with mustTest, they make a campaign unknown if they are most of its runs", async () => {
  expect(mostlyUntested(await reportOf(true, 1))).toEqual([
    expect.stringMatching(/^2 of 3 runs of crashing tested too little: db/),
  ]);
  expect(mostlyUntested(await reportOf(true, 2))).toEqual([]);
});

test("an exit after SIGTERM is not counted as a restart, but a crash then is", async () => {
  const restartsWith = async (onStop) => {
    const node = () => (host) => void host.onStop(() => onStop(host));
    const plan = { format: 1, faults: [{ kind: "stop", hosts: ["db"], atUs: 300_000, forUs: 10_000 }] };
    const stopped = { ...crashing(false), node, faults: { kinds: ["stop"] } };
    const { faults, restarts } = await run(stopped, { seed: "1", settings: { healing: "all" }, plan });
    expect(faults.stop.injected).toBe(1);
    return restarts;
  };
  expect(await restartsWith((host) => host.exit("done"))).toBeUndefined();
  expect(await restartsWith(() => JSON.parse(""))).toEqual({ db: 1 });
});
