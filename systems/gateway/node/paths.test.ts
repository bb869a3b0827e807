import fc from "fast-check";
import { expect, test } from "vitest";
import { isPattern, match, overlap, segmentsOf } from "./paths.ts";

test("patterns are told from other texts", () => {
  expect(["/", "/a", "/a/:id/b", "/*all", "/a/:b/*c"].filter((path) => !isPattern(path))).toEqual([]);
  expect(["", "a", "/a/", "//", "/:", "/*", "/*a/b", "/:a/:a", "/a?b", "/a b"].filter(isPattern)).toEqual([]);
});

test.each([
  ["/", "/", ""],
  ["/", "/a", null],
  ["/a/:id", "/a/x&y", "id=x%26y"],
  ["/a/:id", "/b/x", null],
  ["/a/:id", "/a", null],
  ["/:a/*rest", "/1/2/3", "a=1&rest=2%2F3"],
  ["/*rest", "/", "rest="],
])("%s on %s gives %s", (pattern, path, params) => {
  expect(match(segmentsOf(pattern), segmentsOf(path))).toBe(params);
});

test("two patterns overlap exactly if a path matches both", () => {
  const pathsUpTo = (length: number): string[][] =>
    length === 0
      ? [[]]
      : [
          [],
          ...pathsUpTo(length - 1).flatMap((path) => [
            ["a", ...path],
            ["b", ...path],
          ]),
        ];
  const paths = pathsUpTo(3);
  const pattern = fc
    .tuple(fc.array(fc.constantFrom("a", "b", ":x"), { maxLength: 3 }), fc.boolean())
    .map(([parts, hasRest]) => (hasRest ? [...parts, "*rest"] : parts));
  const agrees = (a: string[], b: string[]): boolean =>
    overlap(a, b) === paths.some((path) => match(a, path) !== null && match(b, path) !== null);
  fc.assert(fc.property(pattern, pattern, agrees), { seed: 1, numRuns: 500 });
});
