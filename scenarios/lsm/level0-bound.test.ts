import { expect, test } from "vitest";
import { Level0Bound } from "./level0-bound.ts";

test("level 0 is bounded while the disk has space", () => {
  const bound = new Level0Bound(6, 0, 1);
  expect(bound.admits(9, 1)).toBe(true);
  expect(bound.admits(10, 1)).toBe(false);
});

test("a full disk lifts the bound until level 0 shrinks without a further failure", () => {
  const bound = new Level0Bound(6, 0, 0);
  expect(bound.admits(2, 1)).toBe(true);
  expect(bound.admits(20, 1)).toBe(true);
  expect(bound.admits(1, 2)).toBe(true);
  expect(bound.admits(20, 2)).toBe(true);
  expect(bound.admits(1, 2)).toBe(true);
  expect(bound.admits(10, 2)).toBe(false);
});
