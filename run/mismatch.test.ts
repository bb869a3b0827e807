import fc from "fast-check";
import { expect, test } from "vitest";
import { mismatchLines } from "./mismatch.ts";

test("both lines show the first difference in the same column, wherever it is", () => {
  fc.assert(
    fc.property(fc.nat(500), fc.constantFrom("found", "actual"), (at, name) => {
      const valueWith = (middle) => ({ log: `${"a".repeat(at)}${middle}${"b".repeat(500 - at)}` });
      const [found, expected] = mismatchLines({ [name]: valueWith("X"), expected: valueWith("Y") });
      expect(found).toContain("X");
      expect(expected.indexOf("Y")).toBe(found.indexOf("X"));
      expect(found.length).toBeLessThan(120);
    }),
    { seed: 1 },
  );
});

test("short, equal and other details get no lines", () => {
  const long = "a".repeat(200);
  for (const details of [null, long, { expected: long }, { found: 1, expected: 2 }, { found: long, expected: long }])
    expect(mismatchLines(details)).toEqual([]);
});
