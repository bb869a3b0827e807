import { expect, test } from "vitest";
import { excerptOf } from "./first-error.ts";

const FIELDS = ["a", "b", "c", "d", "e", "f"];

test.each([
  ["no error", ["starting", ...FIELDS], ["e", "f"]],
  ["an early error", ["starting", "error: no user", ...FIELDS], ["error: no user", "a", "b", "c", "…", "e", "f"]],
  ["a near error", ["starting", "TypeError: x", "a", "b", "c"], ["TypeError: x", "a", "b", "c"]],
  ["words that are no error", ["Found 0 errors", "warning: cannot cache", "  throw error;", ...FIELDS], ["e", "f"]],
  ["a stack trace", ["\x1b[31mFATAL\x1b[0m x\n    at a\n    at b\n"], ["FATAL x", "    at a"]],
])("the excerpt of output with %s", (_, output, expected) => {
  expect(excerptOf(output, 2)).toEqual(expected);
});
