import { expect, test } from "vitest";
import { isLargerThan } from "./state-size.ts";

const text = "x".repeat(2_000);

test.each([
  ["a string", { a: [{ text }] }],
  ["a key", { [text]: 1 }],
  ["many numbers", new Array(500).fill(0)],
  ["a Map", { map: new Map([[1, text]]) }],
  ["a Set", new Set([text])],
  ["binary data", { bytes: new Float64Array(250) }],
])("the estimate counts %s", (_, state) => {
  expect([isLargerThan(state, 1_500), isLargerThan(state, 6_000)]).toEqual([true, false]);
});

test("the estimate visits a cycle once, and calls no getter", () => {
  const state = {
    get broken(): never {
      throw new Error("The getter ran.");
    },
  };
  expect(isLargerThan(Object.assign(state, { self: state }), 1_000)).toBe(false);
});
