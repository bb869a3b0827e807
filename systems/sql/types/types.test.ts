import fc from "fast-check";
import { expect, it } from "vitest";
import { compareBytes } from "../../kit/byte-string.ts";
import { LimitError, SqlError, UnsupportedError } from "../errors.ts";
import { civilOf, daysOf } from "./calendar.ts";
import { ALL_TYPES, arrayOf, Decimal, type SqlType, TYPES, type Value } from "./index.ts";

const RUNS = { seed: 1, numRuns: 25 };
const text = fc.string({ unit: fc.constantFrom(...'ab ,"\\{}é\uffff😀\x01'), maxLength: 4 });
const decimal = fc
  .tuple(fc.oneof(fc.bigInt(-20n, 20n), fc.bigInt()), fc.nat(9))
  .map(([unscaled, scale]) => new Decimal(unscaled, scale));
const timestamp = fc.oneof(
  fc.bigInt(-200_000_000_000_000_000n, 9_000_000_000_000_000_000n),
  fc.constantFrom("infinity", "-infinity").map(TYPES.timestamp.parse),
);
const SCALARS: [SqlType, fc.Arbitrary<Value>][] = [
  [TYPES.bool, fc.boolean()],
  [TYPES.int2, fc.integer({ min: -32_768, max: 32_767 })],
  [TYPES.int4, fc.integer()],
  [TYPES.int8, fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)],
  [TYPES.float4, fc.float()],
  [TYPES.float8, fc.double()],
  [TYPES.numeric, fc.oneof(decimal, decimal, fc.constantFrom("NaN", "inf", "-inf").map(Decimal.parse))],
  [TYPES.text, text],
  [TYPES.bpchar, text],
  [TYPES.bytea, fc.string({ unit: fc.constantFrom(..."\0\x01\\\n\xff"), maxLength: 4 })],
  [TYPES.uuid, fc.uuid()],
  [TYPES.date, fc.oneof(fc.integer({ min: -2_400_000, max: 2_000_000_000 }), fc.constantFrom(Infinity, -Infinity))],
  [TYPES.timestamp, timestamp],
  [TYPES.timestamptz, timestamp],
  [TYPES.interval, fc.record({ months: fc.integer(), days: fc.integer(), us: fc.bigInt(-(2n ** 62n), 2n ** 62n) })],
  [TYPES.jsonb, fc.json({ maxDepth: 2 }).map(TYPES.jsonb.parse)],
];
const ARRAYS = SCALARS.map(([type, values]) => [arrayOf(type), fc.array(fc.option(values), { maxLength: 2 })] as const);

it("reads back each form of a value, and orders keys as values, with no key a prefix of another", () => {
  for (const [type, values] of [...SCALARS, ...ARRAYS]) {
    fc.assert(
      fc.property(values, values, (a, b) => {
        const copies = [type.parse(type.format(a)), type.decode(type.encode(a)), type.load(type.store(a))];
        const isKept = copies.every((copy) => type.format(copy) === type.format(a) && type.key(copy) === type.key(a));
        const [x, y] = [type.key(a), type.key(b)];
        return isKept && compareBytes(x, y) === Math.sign(type.compare(a, b)) && (x === y || !x.startsWith(y));
      }),
      RUNS,
    );
  }
});

it("gives equal values equal keys, across scales and types", () => {
  const keyOf = (type: SqlType, input: string) => type.key(type.parse(input));
  expect(keyOf(TYPES.numeric, "1.50000")).toBe(keyOf(TYPES.numeric, "1.5"));
  expect(keyOf(TYPES.float4, "-0")).toBe(keyOf(TYPES.float8, "0"));
  expect(keyOf(TYPES.int4, "-2147483648")).toBe(keyOf(TYPES.int8, "-2147483648"));
  expect(keyOf(TYPES.date, "2020-02-29")).toBe(keyOf(TYPES.timestamptz, "2020-02-29T01:00+01"));
  expect(keyOf(TYPES.interval, "1 mon")).toBe(keyOf(TYPES.interval, "720:00"));
});

it("has JavaScript's calendar", () => {
  fc.assert(
    fc.property(fc.integer({ min: -3_000_000, max: 100_000_000 }), (days) => {
      const date = new Date(days * 86_400_000);
      const { year, month, day } = civilOf(days);
      expect([year, month, day]).toEqual([date.getUTCFullYear(), date.getUTCMonth() + 1, date.getUTCDate()]);
      expect(daysOf(year, month, day)).toBe(days);
    }),
    RUNS,
  );
});

it("answers any input with a value or a SQL error", () => {
  const input = fc.string({ unit: fc.constantFrom(...'019-+.e:T {}[]",\\xP'), maxLength: 8 });
  fc.assert(
    fc.property(input, fc.uint8Array({ maxLength: 20 }), (characters, bytes) => {
      for (const type of ALL_TYPES) {
        for (const read of [() => type.parse(characters), () => type.decode(bytes)]) {
          try {
            type.key(read());
          } catch (error) {
            if (!(error instanceof SqlError)) throw error;
          }
        }
      }
    }),
    RUNS,
  );
});

it("refuses input that Postgres may accept as unsupported, not as invalid", () => {
  for (const input of ["January 8, 1999", "now", "2020-01-01 12:00 Europe/Paris", "01/02/03"]) {
    expect(() => TYPES.timestamptz.parse(input)).toThrow(UnsupportedError);
  }
  expect(() => TYPES.interval.parse("1-2")).toThrow(UnsupportedError);
  expect(() => arrayOf(TYPES.int4).parse("{{1},{2}}")).toThrow(UnsupportedError);
  expect(() => arrayOf(arrayOf(TYPES.int4))).toThrow("not supported: multidimensional arrays");
  expect(() => TYPES.timestamptz.parse("soon")).toThrow(
    'invalid input syntax for type timestamp with time zone: "soon"',
  );
});

it("bounds the depth of JSON and the digits of numbers", () => {
  expect(() => TYPES.json.parse("[".repeat(100_000))).toThrow(LimitError);
  expect(() => TYPES.numeric.parse("1e1000000000")).toThrow("value overflows numeric format");
  expect(() => TYPES.jsonb.parse(`[${"1e-16000,".repeat(2_000)}1]`)).toThrow(LimitError);
});
