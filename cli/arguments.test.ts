import { expect, test } from "vitest";
import { UsageError } from "../runtime/command/errors.ts";
import { seedsOf, workerCount } from "./arguments.ts";
import { PLAN_KINDS } from "../nemesis/kinds/registry.ts";
import { choiceOf } from "./campaign-arguments.ts";
import { millisecondsOf, integerOf, pairs } from "../runtime/command/values.ts";
import { defaultWorkers } from "../runtime/processes/capacity.ts";

test("a range has both its ends, as numbers, however many lie between them", () => {
  const seeds = seedsOf([], "007..100000000", 1);
  if (seeds.kind !== "exact") throw new Error("a range is exact");
  expect(seeds.seeds.length).toBe(99_999_994);
  expect([seeds.seeds.at(0), seeds.seeds.at(99_999_993)]).toEqual(["7", "100000000"]);
  expect([seeds.seeds.indexOf("7"), seeds.seeds.indexOf("6"), seeds.seeds.indexOf("007")]).toEqual([0, -1, -1]);
});

test("a seed that is given twice is run once; a number alone is a count", () => {
  const seeds = seedsOf(["a", "b", "a"], undefined, 1);
  expect(seeds).toMatchObject({ kind: "exact", text: "a,b,a", seeds: { length: 2 } });
  expect(seedsOf([], "12", 1)).toEqual({ kind: "counted", count: 12 });
  expect(seedsOf([], undefined, 60)).toEqual({ kind: "counted", count: 60 });
});

test.each<[string, () => unknown, RegExp]>([
  ["a range that runs backwards", () => seedsOf([], "5..1", 1), /expected a count such as 200/],
  ["no seed at all", () => seedsOf([], "0", 1), /at least 1, found "0"/],
  ["seeds that no number holds exactly", () => seedsOf([], "1..99999999999999999999", 1), /expected numbers up to/],
  ["an empty seed", () => seedsOf(["a", ""], undefined, 1), /cannot be empty/],
  ["a range beside seeds", () => seedsOf(["a"], "1..2", 1), /cannot be given together/],
  ["a number with a fraction", () => integerOf("--x", "1.5", 0), /--x: expected an integer/],
  ["no worker", () => workerCount("0"), /--workers: expected/],
  ["no share of the cores", () => workerCount("0%"), /--workers: expected/],
  ["a duration without a unit", () => millisecondsOf("--x", "60"), /such as 60s, 500ms or 2m, found "60"/],
  ["no time at all", () => millisecondsOf("--x", "0s"), /found "0s"/],
  ["a duration that a timer would take for none", () => millisecondsOf("--x", "501h"), /at most 500h/],
  ["a pair without a name", () => pairs("--set", ["=1"]), /expected name=value/],
  ["a name twice", () => pairs("--set", ["a=1", "a=2"]), /a is given twice/],
])("%s is an error of usage", (_what, read, message) => {
  expect(read).toThrow(message);
  expect(read).toThrow(UsageError);
});

test("a value may hold the sign that ends its name; a small share of the cores is still one worker", () => {
  expect(pairs("--set", ["a=b=c", "__proto__="])).toEqual(
    Object.fromEntries([
      ["a", "b=c"],
      ["__proto__", ""],
    ]),
  );
  expect(workerCount("1%")).toBe(1);
  expect(workerCount("100%")).toBe(defaultWorkers());
  expect(millisecondsOf("--x", "2min")).toBe(120_000);
});

test.each<[string, Record<string, string>, number]>([
  ["", {}, 16],
  ["0::/", { "cpu.max": "max 100000\n", "memory.max": "max\n" }, 16],
  ["0::/pod/a", { "pod/a/cpu.max": "800000 100000\n", "pod/cpu.max": "350000 100000\n" }, 3],
  ["0::/", { "memory.max": "104857600\n" }, 1],
  ["0::/", { "memory.max": "max\n", "memory.high": "2147483648\n" }, 2],
  ["2:cpu,cpuacct:/docker/a", { "cpu,cpuacct/cpu.cfs_quota_us": "4000", "cpu,cpuacct/cpu.cfs_period_us": "1000" }, 4],
  ["2:cpu:/\n1:memory:/a", { "cpu/cpu.cfs_quota_us": "-1\n", "memory/a/memory.limit_in_bytes": "2147483648\n" }, 2],
])("16 cores in the control groups %j with %j get %i workers", (groups, files, workers) => {
  const read = (file: string) => (file === "/proc/self/cgroup" ? groups : files[file.replace(/.*cgroup\/+/, "")]);
  expect(defaultWorkers(16, (file) => read(file) ?? "", 64e9)).toBe(workers);
  expect(defaultWorkers(16, (file) => read(file) ?? "", 2.2e9)).toBe(Math.min(workers, 2));
});

const kindsOf = (nemesis) => choiceOf({ scenarios: [], seed: [], set: [], nemesis }).kinds;

test("--nemesis takes families next to kinds, and no family hides a kind", () => {
  expect(kindsOf("crash, pause,kill")).toEqual(["kill", "power-loss", "group-crash", "pause"]);
  expect(kindsOf("clock-skew")).toEqual(PLAN_KINDS.filter((kind) => kind.startsWith("clock-")));
  expect(kindsOf("disk")).toEqual(PLAN_KINDS.filter((kind) => kind.startsWith("disk-")));
  expect(kindsOf("network")).toEqual(expect.arrayContaining(["partition", "loss", "reset"]));
  expect(kindsOf("network")).not.toContain("http-5xx");
  for (const kind of PLAN_KINDS) expect(kindsOf(kind)).toEqual([kind]);
});

test.each([
  ["crashes", 'Did you mean "crash"?'],
  ["drift", 'Did you mean "clock-drift"?'],
  ["packet-loss", 'Did you mean "loss"?'],
  ["constructor", "The families are crash, clock,"],
  ["", "The families are crash, clock,"],
])("--nemesis %s gets a suggestion", (word, next) => {
  expect(() => kindsOf(word)).toThrow(next);
});
