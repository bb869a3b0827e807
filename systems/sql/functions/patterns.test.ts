import fc from "fast-check";
import { expect, test } from "vitest";
import { UnsupportedError } from "../errors.ts";
import { TYPES } from "../types/index.ts";
import { resolveOperator } from "./index.ts";

const textOf = (...parts: string[]) => fc.array(fc.constantFrom(...parts), { maxLength: 5 }).map((all) => all.join(""));

test("a regular expression matches as in JavaScript, or is refused", () => {
  const { call } = resolveOperator("~", TYPES.text, TYPES.text);
  let matches = 0;
  const patterns = textOf(..."aaab_%..^$()*|", ".*", "\\.", "\\$", "\\\\", "\\d");
  const property = fc.property(textOf(..."aab_%.$\\\n"), patterns, (text, pattern) => {
    try {
      const isMatch = call([text, pattern], null);
      matches += Number(isMatch);
      expect(isMatch).toBe(new RegExp(pattern, "s").test(text));
    } catch (error) {
      if (!(error instanceof UnsupportedError)) throw error;
    }
  });
  fc.assert(property, { seed: 1, numRuns: 2_000 });
  expect(matches).toBeGreaterThan(200);
});
