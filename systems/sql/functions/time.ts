/** Operators and functions on dates, timestamps and intervals. */
import { SqlError, UnsupportedError } from "../errors.ts";
import { civilOf, DAY_US, dayOfTimestamp, daysInMonth, daysOf, SECOND_US, timeOfDay } from "../types/calendar.ts";
import { roundToEven } from "../types/floats.ts";
import { intervalOf } from "../types/interval.ts";
import {
  BINARY_EPOCH_US,
  checkDate,
  checkTimestamp,
  dateOfTimestamp,
  instantOf,
  isInfinite,
  localOf,
  midnightOf,
  timestampOfDate,
} from "../types/timestamps.ts";
import { divisionByZero, type Interval, unchanged } from "../types/type.ts";
import { type SqlType, TYPES, type Value } from "../types/index.ts";
import { offsetOfInterval, offsetOfZone } from "../types/zones.ts";
import { type Call, define, generic, missing, type Overload, STABLE } from "./overload.ts";

export function addIntervals(a: Interval, b: Interval): Interval {
  return intervalOf(a.months + b.months, a.days + b.days, a.us + b.us);
}

function negated({ months, days, us }: Interval): Interval {
  return intervalOf(-months, -days, -us);
}

/**
 * Applies `scale` to each field of an interval. Fractions of months carry over into days, and fractions of days into
 * microseconds.
 */
function scaled(interval: Interval, scale: (amount: number) => number): Interval {
  const toMicroseconds = (amount: number): number => roundToEven(amount * 1e6) / 1e6;
  const months = scale(interval.months);
  const days = scale(interval.days);
  const spilledDays = toMicroseconds((months % 1) * 30);
  const seconds = toMicroseconds(((days % 1) + spilledDays - Math.trunc(spilledDays)) * 86_400);
  const us = roundToEven(scale(Number(interval.us)) + (seconds % 86_400) * 1e6);
  if (!Number.isFinite(us)) throw new SqlError("22008", "interval out of range");
  const wholeDays = Math.trunc(days) + Math.trunc(spilledDays) + Math.trunc(seconds / 86_400);
  return intervalOf(Math.trunc(months), wholeDays, BigInt(us));
}

function multiplyInterval(interval: Interval, factor: number): Interval {
  return scaled(interval, (amount) => amount * factor);
}

export function divideInterval(interval: Interval, divisor: number): Interval {
  if (divisor === 0) throw divisionByZero();
  return scaled(interval, (amount) => amount / divisor);
}

function shifted(us: bigint, interval: Interval): bigint {
  if (isInfinite(us)) return us;
  const { year, month, day } = civilOf(dayOfTimestamp(us));
  const target = month + interval.months;
  const days = daysOf(year, target, Math.min(day, daysInMonth(year, target)));
  const afterMonths = checkTimestamp(midnightOf(days) + timeOfDay(us));
  return checkTimestamp(checkTimestamp(afterMonths + midnightOf(interval.days)) + interval.us);
}

function between(end: bigint, start: bigint): Interval {
  if (isInfinite(end) || isInfinite(start)) throw new SqlError("22008", "cannot subtract infinite timestamps");
  return intervalOf(0, Number((end - start) / DAY_US), (end - start) % DAY_US);
}

function daysBetween(end: number, start: number): number {
  if (!Number.isFinite(end - start)) throw new SqlError("22008", "cannot subtract infinite dates");
  return end - start;
}

function addDays(date: number, days: number): number {
  return Number.isFinite(date) ? checkDate(date + days) : date;
}

function timestampOfSeconds(seconds: number): bigint {
  if (Number.isNaN(seconds)) throw new SqlError("22008", "timestamp cannot be NaN");
  if (!Number.isFinite(seconds)) return midnightOf(seconds);
  const since2000 = Math.min(Math.max(seconds, -1e14), 1e14) - Number(BINARY_EPOCH_US / SECOND_US);
  return checkTimestamp(BigInt(roundToEven(since2000 * 1e6)) + BINARY_EPOCH_US);
}

function offsetOf(zone: string | Interval): number {
  const offsetUs = typeof zone !== "string" ? offsetOfInterval(zone) : /^z$/i.test(zone) ? 0 : offsetOfZone(zone);
  if (offsetUs === null) throw new UnsupportedError("time zones without a fixed offset");
  return offsetUs;
}

/**
 * Defines a function on timestamp, and the corresponding overload on timestamptz, which computes in the session's local
 * time.
 */
export function defineForTimestamps(name: string, signature: string, compute: (...args: never[]) => Value): Overload[] {
  const zoned = signature.replaceAll("timestamp", "timestamptz");
  const bind =
    (types: readonly SqlType[]): Call =>
    (args, { zoneUs }) => {
      const offsetUs = /^epoch$/i.test(typeof args[0] === "string" ? args[0] : "") ? 0 : zoneUs;
      const local = args.map((value, at) =>
        types[at] === TYPES.timestamptz ? localOf(value as bigint, offsetUs) : value,
      );
      const result = compute(...(local as never[]));
      return typeof result === "bigint" ? instantOf(result, offsetUs) : result;
    };
  return [...define(name, signature, compute), ...generic(name, zoned, bind, STABLE)];
}

export const TIME: readonly Overload[] = [
  defineForTimestamps("+", "timestamp interval -> timestamp", shifted),
  defineForTimestamps("+", "interval timestamp -> timestamp", (interval, us) => shifted(us, interval)),
  defineForTimestamps("-", "timestamp interval -> timestamp", (us, interval) => shifted(us, negated(interval))),
  defineForTimestamps("date", "timestamp -> date", dateOfTimestamp),
  ...["timestamp", "timestamptz"].map((type) => define("-", `${type} ${type} -> interval`, between)),
  ...["text", "interval"].flatMap((type) => [
    define("timezone", `${type} timestamp -> timestamptz`, (zone, us) => instantOf(us, offsetOf(zone))),
    define("timezone", `${type} timestamptz -> timestamp`, (zone, us) => localOf(us, offsetOf(zone))),
  ]),
  define("+", "date interval -> timestamp", (date, interval) => shifted(timestampOfDate(date), interval)),
  define("+", "interval date -> timestamp", (interval, date) => shifted(timestampOfDate(date), interval)),
  define("-", "date interval -> timestamp", (date, interval) => shifted(timestampOfDate(date), negated(interval))),
  define("+", "date int4 -> date", addDays),
  define("+", "int4 date -> date", (days, date) => addDays(date, days)),
  define("-", "date int4 -> date", (date, days: number) => addDays(date, -days)),
  define("-", "date date -> int4", daysBetween),
  define("-", "interval -> interval", negated),
  define("+", "interval interval -> interval", addIntervals),
  define("-", "interval interval -> interval", (a, b) => addIntervals(a, negated(b))),
  define("*", "interval float8 -> interval", multiplyInterval),
  define("*", "float8 interval -> interval", (factor, interval) => multiplyInterval(interval, factor)),
  define("/", "interval float8 -> interval", divideInterval),
  define("date", "date -> date", unchanged),
  define("date", "text -> date", TYPES.date.parse, STABLE),
  define("to_timestamp", "float8 -> timestamptz", timestampOfSeconds),
  missing("to_timestamp", "text text"),
].flat();
