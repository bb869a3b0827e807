import { expect, test } from "vitest";
import { recurrenceOf } from "./found.ts";

const [CART, ORDER, ERROR] = ["as-if-serial: cart", "as-if-serial: order", "no-new-errors: cart"];

test.each([
  ["its own name", [ORDER, CART], [], CART],
  ["another name", [ERROR, ORDER], [], ORDER],
  ["no finding of another check", [ERROR], [], undefined],
  ["no finding that is already reported or accepted", [ORDER], [ORDER], undefined],
])("a race recurs under %s", (_, keys, known, expected) => {
  expect(recurrenceOf(CART, new Map(keys.map((key) => [key, {}])), (key) => known.includes(key))).toBe(expected);
});
