import fc from "fast-check";
import { expect, test } from "vitest";
import { compare } from "./differences.ts";

const lines = (actual, expected, sides?) =>
  compare({ differences: [{ about: "x", actual, expected, sides }] }).differences.map(({ text }) => text);
const range = (length) => Array.from({ length }, (_, i) => i);

test("only the fields that differ are printed", () => {
  expect(lines({ voters: [1, 2], learners: [] }, { learners: [5], voters: [1, 2] })).toEqual([
    "x: learners is [], expected [5]",
  ]);
  expect(lines(new Map([["a", { term: 1 }]]), { a: { term: 2n }, b: 1 }, ["on disk", "in memory"])).toEqual([
    "x: a.term is 1 on disk, but 2 in memory",
    "x: b is absent on disk, but 1 in memory",
  ]);
  expect(lines(new Set([2, 1]), new Set([1, 2]))).toEqual([]);
  expect(lines(Uint8Array.of(1, 2), Uint8Array.of(1, 255))).toEqual(["x is 0x0102, expected 0x01ff"]);
});

test("long lists show the items that differ", () => {
  expect(lines(range(99).toSpliced(40, 1), range(99))).toEqual(["x is [98 in common], expected [40 and 98 in common]"]);
  expect(lines(range(99).with(70, -1), range(99))).toEqual(["x: [70] is -1, expected 70"]);
  expect(lines(range(99).reverse(), range(99)).at(-1)).toBe("x: [4] is 94, expected 4 (and 93 more differences)");
});

test("a cycle ends", () => {
  const ring = { next: {}, id: 1 };
  ring.next = ring;
  expect(lines(ring, { id: 1 })).toEqual(["x: next is …, expected absent"]);
});

test("values that differ get short texts that differ, wherever the difference is", () => {
  const long = fc.tuple(fc.nat(300), fc.string()).map(([at, end]) => "a".repeat(at) + end);
  const value = fc.oneof(fc.jsonValue(), long, fc.array(long), fc.array(fc.nat(3), { size: "large" }));
  fc.assert(
    fc.property(value, value, long, (x, y, padding) => {
      const [actual, expected] = [x, y].map((each) => JSON.parse(JSON.stringify([padding, { padding, each }])));
      const { differences } = compare({ differences: [{ about: "x", actual, expected }] });
      if (differences.length === 0) expect(actual).toEqual(expected);
      for (const each of differences) {
        expect(each.actual).not.toBe(each.expected);
        expect(each.actual.length).toBeLessThan(100);
      }
    }),
    { seed: 1, numRuns: 300 },
  );
});
