/** tests/sql/differential.long.test.ts compares results with Postgres's. These cases need no server. */
import fc from "fast-check";
import { expect, it } from "vitest";
import { LimitError, UnsupportedError } from "../errors.ts";
import { arrayOf, type SqlType, TYPES } from "../types/index.ts";
import { type Environment, type Routine, resolveFunction, resolveOperator } from "./index.ts";

const { int2, int4, int8, float4, numeric, text, varchar, date, unknown, jsonb } = TYPES;

function call({ parameters, result, call }: Routine, ...inputs: string[]): string {
  const args = inputs.map((input, index) => parameters[index]!.parse(input));
  return result.format(call(args, {} as Environment));
}

it.each<[SqlType, string, SqlType, string]>([
  [int2, "+", int8, "int2 int8 int8"],
  [int4, "*", numeric, "numeric numeric numeric"],
  [float4, "=", int4, "float4 float8 bool"],
  [varchar, "=", unknown, "text text bool"],
  [unknown, "||", int4, "text int4 text"],
  [arrayOf(int4), "||", int8, "_int8 int8 _int8"],
  [jsonb, "->", unknown, "jsonb text jsonb"],
])("resolves operators as Postgres does (%#)", (left, name, right, expected) => {
  const { parameters, result } = resolveOperator(name, left, right);
  expect([...parameters, result].map((type) => type.name).join(" ")).toBe(expected);
});

it("tells calls that Postgres rejects from those that only it has", () => {
  expect(() => resolveOperator("=", text, int4)).toThrow("operator does not exist: text = integer");
  expect(() => resolveOperator("+", date, unknown)).toThrow("operator is not unique: date + unknown");
  expect(() => resolveFunction("lower", [int4])).toThrow("function lower(integer) does not exist");
  expect(() => resolveFunction("substring", [text, unknown])).toThrow(UnsupportedError);
  expect(() => resolveFunction("to_char", [date, text])).toThrow(UnsupportedError);
});

it("divides with Postgres's scales, and reports overflow", () => {
  const divide = resolveOperator("/", numeric, numeric);
  expect(call(divide, "1", "3")).toBe("0.33333333333333333333");
  expect(call(divide, "20000", "3.0")).toBe("6666.6666666666666667");
  expect(() => call(resolveOperator("/", int4, int4), "-2147483648", "-1")).toThrow("integer out of range");
});

it("matches LIKE patterns as the equivalent regular expression does", () => {
  const like = resolveOperator("~~", text, text);
  const words = (letters: string) => fc.string({ unit: fc.constantFrom(...letters), maxLength: 6 });
  fc.assert(
    fc.property(words("ab😀"), words("ab😀%%_"), (input, pattern) => {
      const regular = new RegExp(`^${pattern.replaceAll("%", ".*").replaceAll("_", ".")}$`, "u");
      return call(like, input, pattern) === (regular.test(input) ? "t" : "f");
    }),
    { seed: 1, numRuns: 500 },
  );
  expect(call(like, "a".repeat(1_000), `${"%a".repeat(100)}b`)).toBe("f");
});

it("bounds the size of results", () => {
  expect(() => call(resolveFunction("repeat", [text, int4]), "ab", "1000000000")).toThrow(LimitError);
  expect(() => call(resolveFunction("lpad", [text, int4]), "ab", "1000000000")).toThrow(LimitError);
  const many = "a".repeat(10_000);
  expect(() => call(resolveFunction("replace", [text, text, text]), many, "a", many)).toThrow(LimitError);
});
