/** The SQL type interval. A value has months, days and microseconds, and is printed in the IntervalStyle "postgres". */
import { SqlError, UnsupportedError } from "../errors.ts";
import { integerKey, viewOf, written } from "./binary.ts";
import { DAY_US, formatClock, HOUR_US, MINUTE_US, SECOND_US } from "./calendar.ts";
import { magnitude } from "./decimal.ts";
import { roundToEven } from "./floats.ts";
import { compareOrdered, defineType, type Interval, invalidInput, type SqlType, trim } from "./type.ts";

export function intervalOf(months: number, days: number, us: bigint): Interval {
  if ((months | 0) !== months || (days | 0) !== days || BigInt.asIntN(64, us) !== us) {
    throw new SqlError("22008", "interval out of range");
  }
  return { months: months | 0, days: days | 0, us };
}

type Unit = { readonly months?: number; readonly days?: number; readonly us?: bigint };

/**
 * The units of an interval, each with its space-separated spellings and its size. The first spelling is the unit's
 * canonical name.
 */
const UNITS: readonly (readonly [spellings: string, size: Unit])[] = [
  ["microsecond microseconds us usec usecs usecond useconds", { us: 1n }],
  ["millisecond milliseconds ms msec msecs msecond mseconds", { us: 1000n }],
  ["second seconds s sec secs", { us: SECOND_US }],
  ["minute minutes m min mins", { us: MINUTE_US }],
  ["hour hours h hr hrs", { us: HOUR_US }],
  ["day days d", { days: 1 }],
  ["week weeks w", { days: 7 }],
  ["month months mon mons", { months: 1 }],
  ["year years y yr yrs", { months: 12 }],
];

export function unitOf(spelling: string): (Unit & { readonly name: string }) | null {
  const found = UNITS.find(([spellings]) => spellings.split(" ").includes(spelling));
  return found === undefined ? null : { ...found[1], name: found[0].split(" ")[0]! };
}

/**
 * Converts a decimal number of `unit`s to an interval. A fraction carries over into the smaller fields, with 30 days
 * per month. A fraction of a year is rounded to whole months.
 */
function amountOf(number: string, unit: Unit): Interval {
  const [whole, digits = ""] = number.split(".") as [string, string?];
  const count = /\d/.test(whole) ? BigInt(whole) : 0n;
  const fraction = Number(`${number[0] === "-" ? "-" : ""}0.${digits}`);
  const usOf = (us: number): bigint => BigInt(Math.trunc(us) + (Math.abs(us % 1) > 0.5 ? Math.sign(us) : 0));
  if (unit.us !== undefined) return { months: 0, days: 0, us: count * unit.us + usOf(fraction * Number(unit.us)) };
  if (unit.months === 12) return { months: Number(count) * 12 + roundToEven(fraction * 12), days: 0, us: 0n };
  const spilled = fraction * (unit.days ?? 30);
  const days = Number(count) * (unit.days ?? 0) + Math.trunc(spilled);
  return { months: Number(count) * (unit.months ?? 0), days, us: usOf((spilled % 1) * Number(DAY_US)) };
}

const ISO_8601 =
  /^P(?=.)(?:(-?\d+)Y)?(?:(-?\d+)M)?(?:(-?\d+)W)?(?:(-?\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?\d+(?:\.\d+)?)S)?)?$/;
const ISO_UNITS: readonly string[] = ["year", "month", "week", "day", "hour", "minute", "second"];
/**
 * Matches one field of an interval's text: a time such as "1:30:00", or a number with a unit. Only the last number may
 * omit its unit.
 */
const FIELD =
  /([+-]?)(\d+):([0-5]?\d)(?::([0-5]?\d(?:\.\d+)?))?(?: +|$)|([+-]?\d+(?:\.\d+)?|\.\d+) *(?:([a-z]+)(?: +|$)|$)/gy;

type Field = [number: string, spelling: string, isClock?: boolean];

/**
 * Splits an interval's text into numbers and units. It accepts ISO 8601 and Postgres's own format, and returns null for
 * any other.
 */
function fieldsOf(text: string): Field[] | null {
  const iso = ISO_8601.exec(text);
  if (iso !== null) return ISO_UNITS.map((unit, index) => [iso[index + 1] ?? "0", unit]);
  const matches = [...text.toLowerCase().matchAll(FIELD)];
  if (text === "" || matches.map(([found]) => found).join("").length < text.length) return null;
  return matches.flatMap(([, sign, hours, minutes, seconds = "0", number, unit = "second"]): Field[] => {
    if (number !== undefined) return [[number, unit]];
    return [hours, minutes, seconds].map((amount, index) => [`${sign}${amount}`, ISO_UNITS[4 + index]!, true]);
  });
}

function parseInterval(input: string): Interval {
  if (!/\d|^P/.test(input) || input.length > 256) throw invalidInput("interval", input, "22007");
  const [, text, ago] = /^(?:@ *)?(.*?)( +ago)?$/is.exec(trim(input))!;
  const fields = fieldsOf(text!)?.map(([number, spelling, isClock = false]) => ({
    number,
    isClock,
    unit: unitOf(spelling),
  }));
  const names = new Set(fields?.map(({ unit }) => unit?.name));
  if (fields === undefined || names.has(undefined) || names.size < fields.length) {
    throw new UnsupportedError("this form of interval input");
  }
  // A time such as "1:30:00", or fractional seconds, also sets milliseconds and microseconds, so giving those units too
  // is an error.
  const hasFraction = fields.some(
    ({ number, unit, isClock }) => isClock || (unit!.name === "second" && Number(number) % 1 !== 0),
  );
  const isRepeated = hasFraction && (names.has("millisecond") || names.has("microsecond"));
  const isAgoMisplaced = ago !== undefined && /^P|(^| )[+-]?[\d.]+$/.test(text!);
  if (isRepeated || isAgoMisplaced) throw invalidInput("interval", input, "22007");
  let years = 0;
  let months = 0;
  let days = 0;
  let us = 0n;
  const checkRange = (count = 0): void => {
    if ([count, years, months, days].some((value) => (value | 0) !== value) || BigInt.asIntN(64, us) !== us)
      throw new SqlError("22015", `interval field value out of range: "${input}"`);
  };
  // As in Postgres, fields are added from right to left (except in ISO 8601), and every partial sum must be in range.
  for (const { number, unit, isClock } of text!.startsWith("P") ? fields : fields.toReversed()) {
    const amount = amountOf(number, unit!);
    const count = unit!.us === undefined ? Math.trunc(Number(number)) : 0;
    const wholeYears = unit!.name === "year" ? count : 0;
    // As in Postgres, a time such as "1:30:00" overwrites the microseconds that fractional days have contributed so
    // far.
    if (isClock && unit!.name === "second") us = 0n;
    years += wholeYears;
    months += amount.months - wholeYears * 12;
    days += amount.days;
    us += amount.us;
    checkRange(count * (unit!.days ?? 1));
  }
  if (ago !== undefined) [years, months, days, us] = [-years, -months, -days, -us];
  checkRange();
  return intervalOf(years * 12 + months, days, us);
}

function formatInterval({ months, days, us }: Interval): string {
  const parts: string[] = [];
  let plus = "";
  for (const [unit, count] of Object.entries({ year: Math.trunc(months / 12), mon: months % 12, day: days })) {
    if (count === 0) continue;
    parts.push(`${count > 0 ? plus : ""}${count} ${unit}${count === 1 ? "" : "s"}`);
    plus = count < 0 ? "+" : "";
  }
  if (us !== 0n || parts.length === 0) parts.push((us < 0n ? "-" : plus) + formatClock(magnitude(us)));
  return parts.join(" ");
}

function spanOf({ months, days, us }: Interval): bigint {
  return BigInt(months * 30 + days) * DAY_US + us;
}

export const interval: SqlType = defineType<Interval>({
  name: "interval",
  oid: 1186,
  arrayOid: 1187,
  length: 16,
  category: "T",
  isPreferred: true,
  parse: parseInterval,
  format: formatInterval,
  decode(bytes) {
    const view = viewOf(bytes, 16);
    return { months: view.getInt32(12), days: view.getInt32(8), us: view.getBigInt64(0) };
  },
  encode: ({ months, days, us }) =>
    written(16, (view) => {
      view.setBigInt64(0, us);
      view.setInt32(8, days);
      view.setInt32(12, months);
    }),
  compare: (a, b) => compareOrdered(spanOf(a), spanOf(b)),
  key: (value) => integerKey(spanOf(value)),
});
