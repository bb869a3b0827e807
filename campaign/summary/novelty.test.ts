import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { Novelty } from "./novelty.ts";
import type { RunLine } from "../store/run-line.ts";

function lineOf(marks: readonly string[], kinds: readonly string[] = []): RunLine {
  const faults = Object.fromEntries(kinds.map((kind) => [kind, { injected: 1, effective: 1 }]));
  return { marks: Object.fromEntries(marks.map((name) => [name, 1])), sometimes: {}, faults } as unknown as RunLine;
}

/** A run sees thing i, of 400, with a chance of 1 in i + 2: some are in every other run, some in few. */
function runOf(random: Random): readonly string[] {
  const names = Array.from({ length: 400 }, (_, i) => `m${i}`);
  return names.filter((_name, i) => random.chance(Math.floor(1_000_000 / (i + 2))));
}

test("what the next runs show that is new is about what was expected", () => {
  const random = new Random("1", "novelty");
  const novelty = new Novelty();
  const known = new Set<string>();
  const see = (): number => {
    const marks = runOf(random);
    const fresh = marks.filter((name) => !known.has(name)).length;
    for (const name of marks) known.add(name);
    novelty.add(lineOf(marks));
    return fresh;
  };
  for (let i = 0; i < 100; i++) see();
  const { perRun, seen, halvedAfter } = novelty.report();
  expect(seen).toBe(known.size);
  const next = Array.from({ length: 40 }, see).reduce((sum, fresh) => sum + fresh, 0) / 40;
  expect(next / perRun).toBeGreaterThan(0.6);
  expect(next / perRun).toBeLessThan(1.2);
  for (let i = 40; i < halvedAfter!; i++) see();
  expect(novelty.report().perRun / perRun).toBeCloseTo(0.5, 0);
});

test("neither the order of the runs nor that of their names matters", () => {
  const runs = [["a", "b"], ["b"], ["c"], [], ["b", "c"]].map((marks) => lineOf(marks, ["kill", "loss"]));
  const reportOf = (lines: readonly RunLine[]): unknown => {
    const novelty = new Novelty();
    for (const line of lines) novelty.add(line);
    return novelty.report();
  };
  expect(reportOf(runs.toReversed())).toEqual(reportOf(runs));
  expect(reportOf(runs)).toMatchInlineSnapshot(`
    {
      "curve": [
        {
          "perRun": 0.8,
          "runs": 1,
        },
        {
          "perRun": 0.5,
          "runs": 2,
        },
      ],
      "halvedAfter": 2,
      "once": 1,
      "perRun": 0.2,
      "seen": 6,
    }
  `);
});

test("runs that show nothing prove little: one in all of them could still be new", () => {
  const novelty = new Novelty();
  for (let i = 0; i < 50; i++) novelty.add(lineOf([]));
  expect(novelty.report()).toMatchObject({ seen: 0, perRun: 0.02, halvedAfter: null });
});
