import { expect, it } from "vitest";
import { LimitError } from "../errors.ts";
import { TYPES } from "../types/index.ts";
import { type Environment, resolveOperator } from "./index.ts";

it.each([
  ["~~", TYPES.text, "a".repeat(20_000), `%${"a".repeat(10_000)}b`],
  ["@>", TYPES.jsonb, `[${'"a",'.repeat(10_000)}"b"]`, `[${'"b",'.repeat(10_000)}"b"]`],
])("ends the operator %s with an error where it takes quadratic time", (name, type, left, right) => {
  const { call } = resolveOperator(name, type, type);
  expect(() => call([type.parse(left), type.parse(right)], {} as Environment)).toThrow(LimitError);
});
