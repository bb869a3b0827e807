import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { workersMbMax } from "../../runtime/processes/capacity.ts";
import { tierFlags } from "../../runtime/processes/spawn.ts";
import { Pool } from "./pool.ts";
import type { Job } from "./protocol.ts";
import { repeatMbMax } from "./runner-limits.ts";

/** A runner that answers its jobs in turn with its process; seed "crash" ends it, seed "flags" asks for those of its engine. */
const RUNNER = `
let turn = Promise.resolve();
const kept = [];
process.send({ type: "ready" });
let onProfile;
process.on("message", ({ job, profile }) => {
  if (job === undefined) return onProfile(profile);
  turn = turn.then(() => new Promise((then) => setTimeout(then, 20))).then(async () => {
    if (job.input.seed.startsWith("learn")) {
      process.send({ type: "needs-profile" });
      const given = await new Promise((then) => (onProfile = then));
      if (given === null && job.input.seed === "learn and crash") process.exit(1);
      if (given === null) process.send({ type: "learned", profile: { learner: process.pid } });
      const digest = String(given?.learner ?? process.pid);
      return process.send({ type: "done", id: job.id, summary: { digest, properties: [] }, details: null });
    }
    if (job.input.seed === "crash") process.exit(1);
    if (job.input.seed.startsWith("keep ")) {
      kept.push(Buffer.alloc(Number(job.input.seed.slice(5)) * 2 ** 20, 1));
      await new Promise((then) => setTimeout(then, 1000));
    }
    if (job.input.seed === "abort") { console.error("an assertion \\x1b[2Jfailed"); process.abort(); }
    if (job.input.seed === "heap") { console.error("FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory"); process.abort(); }
    const digest = job.input.seed === "flags" ? process.execArgv.join(" ") : String(process.pid);
    process.send({ type: "done", id: job.id, summary: { digest, properties: [] }, wallMs: 0, cpuMs: 0, details: null });
  });
});
`;

const entry = pathToFileURL(path.join(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-pool-")), "runner.mjs"));
fs.writeFileSync(entry, RUNNER);

const jobOf = (id: number, seed: string, name = "fake"): Job => ({
  id,
  scenario: { name, file: null },
  input: { seed },
  hasMonitors: false,
  isDeepChecking: false,
  isTracing: false,
});

/** Runs the jobs of these seeds; the process of each, or why it was killed. */
async function run(
  seeds: readonly string[],
  workers: number,
  names: readonly string[] = [],
  residentMbMax = 900,
): Promise<readonly string[]> {
  const results: string[] = [];
  const pool = new Pool({
    workers,
    runMsMax: 30_000,
    residentMbMax,
    entry,
    onResult: (job, result) => {
      results[job.id] =
        result.type === "done" ? String(result.summary.digest) : result.type === "killed" ? result.reason : "error";
    },
  });
  await pool.run(seeds.map((seed, id) => jobOf(id, seed, names[id % names.length])));
  pool.close();
  return results;
}

test.each([
  [4, 4, 4],
  [2, 8, 2],
  [5, 3, 3],
  [1, 4, 1],
])("%i jobs and %i workers are %i processes", async (jobs, workers, processes) => {
  const results = await run(
    Array.from({ length: jobs }, (_, i) => String(i)),
    workers,
  );
  expect(results.filter((pid) => /^\d+$/.test(pid))).toHaveLength(jobs);
  expect(new Set(results).size).toBe(processes);
});

test("a run is not killed for the memory that another scenario has left in its runner", async () => {
  const results = await run(["keep 280", "keep 130", "3"], 1, ["large", "small", "small"], 400);
  expect(results).toEqual([expect.stringMatching(/^\d+$/), results[2], expect.stringMatching(/^\d+$/)]);
  expect(results[0]).not.toBe(results[1]);
  expect(new Set(await run(["keep 280", "2"], 1, ["large"], 400)).size).toBe(1);
});

test("a runner that ends takes its own run with it and no other", async () => {
  const results = await run(["1", "crash", "3", "4", "5", "6", "7"], 2);
  expect(results[1]).toBe("killed: crash");
  expect(results.filter((pid) => /^\d+$/.test(pid))).toHaveLength(6);
});

test("a dead runner is described by its last words, and not by its signal", async () => {
  const results = [];
  const onResult = (_job, { reason, advice }) => void results.push({ reason, advice });
  const pool = new Pool({ workers: 1, runMsMax: 30_000, residentMbMax: 900, entry, onResult });
  await pool.run([jobOf(0, "abort"), jobOf(1, "heap")]);
  pool.close();
  expect(results.map(({ reason }) => reason)).toEqual(["killed: crash", "killed: memory"]);
  expect(results[0].advice).toMatch(
    /^The process ended with SIGABRT\. Its last output:\n {2}an assertion \\\w+\[2Jfailed/,
  );
});

test("a repeat gets more memory than a run, but not more than the container has", () => {
  const container = (file: string) =>
    ({ "/proc/self/cgroup": "0::/", "/sys/fs/cgroup//memory.max": "2147483648" })[file] ?? "";
  expect(repeatMbMax(900, workersMbMax(container, 64e9))).toBe(1_848);
  expect([500, 64_000].map((availableMb) => repeatMbMax(900, availableMb))).toEqual([900, 2_948]);
});

test("jobs are made when runners will soon be free for them, and none after the waiting ones were dropped", async () => {
  let made = 0;
  let done = 0;
  const endless = function* (): Generator<Job> {
    for (;;) yield jobOf(made++, "x");
  };
  const pool = new Pool({
    workers: 2,
    runMsMax: 30_000,
    residentMbMax: 900,
    entry,
    onResult: () => {
      // In hand: three for each runner; and 64 are looked at, for one that suits it.
      expect(made).toBeLessThanOrEqual(++done + 70);
      if (done === 20) pool.dropWaiting();
    },
  });
  await pool.run(endless());
  pool.close();
  expect(done).toBeGreaterThanOrEqual(20);
  expect(done).toBeLessThanOrEqual(26);
});

test("each runner begins with a system of its own, and takes what is left of any", async () => {
  const seeds = Array.from({ length: 12 }, (_, i) => String(i));
  const shared = await run(seeds, 2, ["a", "a-more", "b", "b-more"]);
  const at = (...places: readonly number[]): readonly (string | undefined)[] => places.map((place) => shared[place]);
  // The three that each has in hand before a result has come.
  expect([new Set(at(0, 1, 4)).size, new Set(at(2, 3, 6)).size, new Set(at(0, 2)).size]).toEqual([1, 1, 2]);
  expect(new Set(await run(seeds, 2, ["a"])).size).toBe(2);
});

test.each([false, true])("a runner gets the flags of the engine for isLongLived: %s", async (isLongLived) => {
  let flags = "";
  const pool = new Pool({
    workers: 1,
    runMsMax: 30_000,
    residentMbMax: 900,
    entry,
    isLongLived,
    onResult: (_job, result) => {
      if (result.type === "done") flags = String(result.summary.digest);
    },
  });
  await pool.run([jobOf(0, "flags")]);
  pool.close();
  expect(flags.split(" ")).toEqual(expect.arrayContaining([...tierFlags(process.versions.node, isLongLived)]));
});

test("one runner learns each scenario's profile, and no runner waits for one that has died", async () => {
  const learners = await run(Array(3).fill("learn"), 3);
  expect(new Set(learners).size).toBe(1);
  expect(new Set(await run(["learn", "learn"], 2, ["one", "other"])).size).toBe(2);
  expect(await run(Array(3).fill("learn and crash"), 3)).toEqual(Array(3).fill("killed: crash"));
});
