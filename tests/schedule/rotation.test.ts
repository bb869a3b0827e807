import fc from "fast-check";
import { expect, test } from "vitest";
import { assignTurns, BUDGET, filesInTurn, newEntry, secondsOf } from "./rotation.ts";
import { sampleOf } from "./sample.mjs";
import { formatSchedule, parseSchedule, readSchedule, TURN_COUNT } from "./schedule.ts";

const TURNS = [...Array(TURN_COUNT).keys()];

test("the fixed files stay within their budget", () => {
  const seconds = secondsOf(readSchedule().filter(({ when }) => when === "push"));
  expect(seconds, "Make a test cheaper, or change a row from push to turn").toBeLessThanOrEqual(BUDGET.fixedSeconds);
});

test.each(TURNS)("turn %i stays within its budget", (turn) => {
  const seconds = secondsOf(filesInTurn(readSchedule(), turn));
  expect(seconds, "Make a test cheaper, or give it another turn").toBeLessThanOrEqual(BUDGET.turnSeconds);
});

/** An edit of the row of one file. Recording and writing by hand add the row if it is absent, and set its cost. */
const edits = fc.record({
  kind: fc.constantFrom("record", "write by hand", "remove"),
  file: fc.nat(60).map((i) => `tests/${i}.long.test.ts`),
  seconds: fc.integer({ min: 1, max: 400 }),
});

function afterEdit(entries, { kind, file, seconds }) {
  const others = entries.filter((entry) => entry.file !== file);
  if (kind === "remove") return others;
  const edited = [...others, { ...(entries.find((entry) => entry.file === file) ?? newEntry(file)), seconds }];
  return parseSchedule(formatSchedule(kind === "record" ? assignTurns(edited) : edited));
}

test(`every rotating file runs in any ${TURN_COUNT} consecutive builds, while rows and costs change`, () => {
  const editsBeforeEachBuild = fc.array(fc.array(edits, { maxLength: 4 }), { minLength: 40, maxLength: 60 });
  fc.assert(
    fc.property(editsBeforeEachBuild, fc.nat(), (builds, first) => {
      let entries = [];
      let missedBuilds = new Map();
      for (const [i, buildEdits] of builds.entries()) {
        for (const edit of buildEdits) {
          entries = afterEdit(entries, edit);
          if (edit.kind === "remove") missedBuilds.delete(edit.file);
        }
        const running = filesInTurn(entries, first + i);
        const missedBy = (entry) => (running.includes(entry) ? 0 : (missedBuilds.get(entry.file) ?? 0) + 1);
        missedBuilds = new Map(entries.map((entry) => [entry.file, missedBy(entry)]));
        expect([...missedBuilds].filter(([, missed]) => missed >= TURN_COUNT)).toEqual([]);
      }
    }),
    { numRuns: 30 },
  );
});

test("recording gives each new file one turn, and the turns differ by no more than the most costly file", () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 400 }), { size: "medium" }), (costs) => {
      let entries = [];
      for (const [i, seconds] of costs.entries())
        entries = assignTurns([...entries, { ...newEntry(`tests/${i}.long.test.ts`), seconds }]);
      const turns = TURNS.map((turn) => filesInTurn(entries, turn));
      expect(turns.flat()).toHaveLength(costs.length);
      const loads = turns.map(secondsOf);
      expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(Math.max(0, ...costs));
    }),
  );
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
