import { expect, test } from "vitest";
import { untestedLines } from "../../cli/report/untested.ts";
import { run } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import { belowFloors } from "./gaps.ts";
import { TestedSum } from "./tested.ts";

const floorTexts = (report) => belowFloors(report).map(({ text }) => text);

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
  const sum = new TestedSum();
  for (const isCorpus of [false, false, true]) sum.add({ ...result, seed: "1", isCorpus });
  return { name: "crashing", runs: 2 + soundRuns, ...sum.report() };
}

test("a crash loop, faults without effect and a check without data are reported for every scenario", async () => {
  const report = await reportOf(false, 0);
  expect(untestedLines([report])).toEqual([
    'tested little: in 2 runs, db crashed in a loop (seed "1": no reason)',
    "tested little: in 2 runs, no fault had an effect",
    'tested little: in 2 runs, the check "blind" saw no data',
  ]);
  expect(Object.keys(report.restarts)).toEqual(["db"]);
  expect(floorTexts(report)).toEqual([]);
});

/** Returns the lines about db, which throws from `fromUs` until 4 s, and whose disk is wiped at `wipeUs`. */
async function loopLines({ fromUs, wipeUs, runs, isVerbose = false }) {
  let isBroken = false;
  const crash = () => {
    if (isBroken) throw new TypeError("no such table");
  };
  const result = await run(
    {
      ...crashing(false),
      uncaughtIsFailure: false,
      node: (name) => async (host) => {
        if (name === "db") host.timers.after(300_000, crash);
        // Wiping an empty disk would damage nothing.
        await host.disk.open("/data", { create: true });
        await host.disk.syncDir("/");
      },
      watch: (control) => {
        control.after(fromUs, () => (isBroken = true));
        control.after(4_000_000, () => (isBroken = false));
        control.after(wipeUs, () => {
          control.wipe("db");
          control.boot("db");
        });
        return {};
      },
    },
    { seed: "1", settings: { hasFaults: false, healing: "all", chaosUs: 5_000_000 } },
  );
  const sum = new TestedSum();
  sum.add({ ...result, seed: "a/aimed/0", origin: "aimed", isCorpus: false });
  for (const seed of ["b/10", "b/9"]) sum.add({ ...result, seed, isCorpus: false });
  return untestedLines([{ name: "crashing", runs, ...sum.report() }], isVerbose).filter((line) => line.includes("db"));
}

test("a loop after lasting damage names it, and is a gap only in most runs", async () => {
  const times = { fromUs: 1_000_000, wipeUs: 1_000_000 };
  const line =
    'tested little: in 3 runs, db kept restarting after lasting damage to its disk by wipe (seed "b/9": TypeError: no such table)';
  expect(await loopLines({ ...times, runs: 6 })).toEqual([]);
  expect(await loopLines({ ...times, runs: 6, isVerbose: true })).toEqual([line]);
  expect(await loopLines({ ...times, runs: 5 })).toEqual([line]);
});

test("a loop that began before the damage is always reported, with its error and its first plain seed", async () => {
  expect(await loopLines({ fromUs: 0, wipeUs: 3_000_000, runs: 100 })).toEqual([
    'tested little: in 3 runs, db crashed in a loop (seed "b/9": TypeError: no such table)',
  ]);
});

test("with mustTest, they make a campaign unknown if they are most of its runs", async () => {
  expect(floorTexts(await reportOf(true, 1))).toEqual([
    expect.stringMatching(/^2 of 3 runs of crashing tested too little: db/),
  ]);
  expect(floorTexts(await reportOf(true, 2))).toEqual([]);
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

test("a campaign is unknown if writes were invoked and no run had a successful one", async () => {
  const runOf = (f, type, floors = {}) => {
    const operations = () => ["read", f].map((f) => ({ process: 0, afterUs: 0, f, value: null }));
    const client = () => ({
      invoke: async ({ f }) => (f === "read" || type === "ok" ? { type: "ok" } : { type, error: "no" }),
    });
    const livenessOperations = () => operations().slice(0, 1);
    const given = {
      ...crashing(false),
      operations,
      livenessOperations,
      client,
      floors: { operationsMin: 1, ...floors },
    };
    return run(given, { seed: "1", settings: { hasFaults: false, healing: "all" } });
  };
  const reasons = (...results) => {
    const sum = new TestedSum();
    for (const result of results) sum.add({ ...result, isCorpus: false });
    return floorTexts({ name: "typo", runs: results.length, ...sum.report() });
  };
  const [failed, readOnly] = [await runOf("put", "info"), await runOf("read", "ok")];
  expect(failed.verdict).toBe("held");
  expect(reasons(failed, readOnly, failed)).toEqual(["no write succeeded in any run of typo (2 invoked)"]);
  expect(reasons(failed, failed, await runOf("put", "ok"), failed)).toEqual([]);
  expect(reasons(readOnly, await runOf("put", "fail", { writes: [] }))).toEqual([]);
});

test("only what every run has left out is untested, and a run without a result says nothing", () => {
  const never = new TestedSum();
  for (const leftOut of [["bulk", "burst"], undefined, ["bulk"], ["bulk", "burst"]])
    never.add({ happened: { leftOut } });
  expect(never.report()).toEqual({ never: { leftOut: ["bulk"] } });
  never.add({ happened: { leftOut: [] } });
  expect(never.report()).toEqual({});
});

test("a limit of Seedbed is reported although only one run has met it", () => {
  const sum = new TestedSum();
  sum.add({ seed: "1", happened: { leftOut: ["storms", "hooks"], limits: ["hooks"] } });
  sum.add({ seed: "2", happened: { leftOut: [] } });
  expect(sum.report().never.leftOut).toEqual(["hooks"]);
});
