import fc from "fast-check";
import { expect, test } from "vitest";
import { Counts, type Range, stepsOf } from "./counts.ts";

const LENGTH = 24;

/** Nested ranges, each outer one before those in it. */
function nested(start: number, end: number, draws: number[]): Range[] {
  const count = draws.pop();
  if (count === undefined || start >= end) return [];
  const cut = (): number => start + ((draws.pop() ?? 0) % (end - start + 1));
  const [a, b, c] = [cut(), cut(), cut()].sort((x, y) => x - y) as [number, number, number];
  return [{ startOffset: start, endOffset: end, count: count % 4 }, ...nested(b, c, draws), ...nested(a, b, draws)];
}

function countAt(ranges: readonly Range[], offset: number): number {
  return ranges.findLast(({ startOffset, endOffset }) => startOffset <= offset && offset < endOffset)?.count ?? 0;
}

test("at every offset, the sum of runs is the sum of their innermost ranges", () => {
  const run = fc.array(fc.nat(100), { maxLength: 40, size: "max" }).map((draws) => nested(0, LENGTH, [...draws]));
  const offsets = Array.from({ length: LENGTH + 1 }, (_, offset) => offset);
  const property = fc.property(fc.array(run, { maxLength: 4 }), (runs) => {
    const counts = new Counts();
    for (const ranges of runs) counts.add(stepsOf(ranges));
    const sums = offsets.map((offset) => runs.reduce((sum, ranges) => sum + countAt(ranges, offset), 0));
    expect(offsets.map((offset) => countAt(counts.ranges(), offset))).toEqual(sums);
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
});
