import fc from "fast-check";
import { expect, test } from "vitest";
import { BUDGET, secondsOf, selectForPush, shareOf } from "./budget.ts";
import { sampleOf } from "./sample.mjs";
import { readSchedule } from "./schedule.ts";
import { concerns } from "./subjects.ts";

const TURNS_MAX = 17;

const entry = (file, when, seconds) => ({ file, when, seconds, needs: [], partSeconds: 0, names: [] });
const SMALL = { seconds: 100, fixedSecondsMax: 20 };
const schedules = fc
  .array(fc.integer({ min: 1, max: 40 }), { maxLength: 30 })
  .map((costs) => [
    entry("sim/fixed.test.ts", "push", 20),
    entry("sim/rare.long.test.ts", "deferred", 500),
    ...costs.map((cost, i) => entry(`systems/s${i % 7}/t${i}.long.test.ts`, "turn", cost)),
  ]);
const changeLists = fc.array(fc.nat(8).map((i) => `scenarios/s${i}/base.ts`));

test("the fixed files of a push stay within their share of the budget", () => {
  const seconds = secondsOf(readSchedule().filter(({ when }) => when === "push"));
  expect(seconds, "Make a test cheaper, or change a row from push to turn").toBeLessThanOrEqual(BUDGET.fixedSecondsMax);
});

test(`no file waits for more than ${TURNS_MAX} pushes`, () => {
  const { turnCount } = selectForPush(readSchedule(), { turn: 0, changes: [] });
  expect(turnCount, "Make a test cheaper, or defer some of its cases").toBeLessThanOrEqual(TURNS_MAX);
});

test("a push keeps its budget, and has each file that is not deferred in exactly one list", () => {
  fc.assert(
    fc.property(schedules, changeLists, fc.nat(), (entries, changes, turn) => {
      const { fixed, changed, inTurn, waiting } = selectForPush(entries, { turn, changes }, SMALL);
      expect(secondsOf([...fixed, ...changed, ...inTurn])).toBeLessThanOrEqual(SMALL.seconds);
      expect(secondsOf(changed)).toBeLessThanOrEqual(shareOf(entries, SMALL));
      const files = (some) => some.map(({ file }) => file).sort();
      const due = entries.filter(({ when }) => when !== "deferred");
      expect(files([...fixed, ...changed, ...inTurn, ...waiting])).toEqual(files(due));
    }),
  );
});

test("one round of pushes runs every file, whatever changes, and also with several commits in each push", () => {
  fc.assert(
    fc.property(schedules, changeLists, fc.nat(), fc.integer({ min: 1, max: 60 }), (entries, changes, first, step) => {
      const { turnCount } = selectForPush(entries, { turn: first, changes }, SMALL);
      fc.pre(step % turnCount !== 0);
      let waiting = entries;
      for (let push = 0; push < turnCount; push++) {
        const selection = selectForPush(entries, { turn: first + push * step, changes }, SMALL);
        waiting = waiting.filter((each) => selection.waiting.includes(each));
      }
      expect(waiting).toEqual([]);
    }),
  );
});

test("an edited test runs before the tests of a folder that changed later", () => {
  const entries = ["a", "b", "c", "d", "e"].map((name) => entry(`systems/${name}/x.long.test.ts`, "turn", 40));
  const chosen = (changes) => selectForPush(entries, { turn: 0, changes }, SMALL).changed.map(({ file }) => file);
  expect(chosen(["checkers/d/monitor.ts", "systems/c/core.ts"])).toEqual(["systems/d/x.long.test.ts"]);
  expect(chosen(["checkers/d/monitor.ts", "systems/c/x.long.test.ts"])).toEqual(["systems/c/x.long.test.ts"]);
});

test("a file that no turn can hold is refused", () => {
  const entries = [entry("tests/big.long.test.ts", "turn", 51)];
  expect(() => selectForPush(entries, { turn: 0, changes: [] }, SMALL)).toThrow("tests/big.long.test.ts costs more");
});

test.each([
  ["systems/etcd/replica.ts", "tests/etcd/serve.long.test.ts", true],
  ["campaign/costs/compare.ts", "tests/cli/costs.long.test.ts", true],
  ["campaign/shrink/passes.ts", "campaign/shrink/shrink.long.test.ts", true],
  ["systems/sql/tables.ts", "tests/etcd/serve.long.test.ts", false],
  ["tests/etcd/backup.long.test.ts", "tests/etcd/serve.long.test.ts", false],
])("whether a change of %s concerns %s", (changed, file, isConcerned) => {
  expect(concerns(changed, file)).toBe(isConcerned);
});

test("the samples of successive turns go through a whole table", () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 40 }),
      fc.integer({ min: 1, max: 9 }),
      fc.nat(9_999),
      (size, count, first) => {
        const items = Array.from({ length: size }, (_, i) => ({ name: `row ${i}` }));
        const samples = Array.from({ length: Math.ceil(size / count) }, (_, i) =>
          sampleOf(items, { count, turn: first + i }),
        );
        for (const sample of samples) expect(sample).toHaveLength(Math.min(size, count));
        expect(new Set(samples.flat()).size).toBe(size);
      },
    ),
    { numRuns: 30 },
  );
});
