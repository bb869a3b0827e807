import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterEach, beforeEach, expect, test } from "vitest";
import { releaseRunner, startRunner, withSpareRunner } from "./runner-process.ts";

const started: ChildProcess[] = [];
const onStart = (message: unknown): void => void started.push((message as { process: ChildProcess }).process);

beforeEach(() => subscribe("child_process", onStart));

afterEach(() => {
  unsubscribe("child_process", onStart);
  for (const child of started.splice(0)) child.kill("SIGKILL");
});

test("the first runner is the one that was started ahead", async () => {
  const runner = await withSpareRunner(async () => startRunner({}));
  expect(started.map(({ pid, killed }) => [pid, killed])).toEqual([[runner.pid, false]]);
});

test("a runner that was started ahead is ended if it is not needed, or has the wrong flags", async () => {
  await expect(withSpareRunner(() => Promise.reject(new Error("no plan")))).rejects.toThrow("no plan");
  await withSpareRunner(async () => startRunner({ isLongLived: true }));
  expect(started.map(({ killed }) => killed)).toEqual([true, true, false]);
});

test("a long campaign needs two processes for its seeds, control runs and repeats", async () => {
  const seeds = { use: "seeds", isLongLived: true };
  await withSpareRunner(async () => {
    const used = [seeds, seeds, { use: "any" }, { use: "repeats" }].map((kind) => {
      const runner = startRunner(kind);
      releaseRunner(runner, kind);
      return started.indexOf(runner);
    });
    expect(used).toEqual([1, 1, 1, 0]);
  });
});

test("a runner of seeds is kept for shrinking, and never repeats a run", async () => {
  await withSpareRunner(async () => {
    const [seeds, repeats] = ["seeds", "repeats"].map((use) => {
      const runner = startRunner({ use });
      releaseRunner(runner, { use });
      return runner;
    });
    expect(new Set([seeds.pid, repeats.pid, startRunner({}).pid]).size).toBe(3);
    expect(startRunner({ use: "repeats" }).pid).toBe(repeats.pid);
    expect(startRunner({ use: "any" }).pid).toBe(seeds.pid);
    releaseRunner(seeds, { use: "any" });
  });
  expect(started.map(({ killed }) => killed)).toEqual([true, false, false]);
});
