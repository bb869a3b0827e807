/** The SQL functions extract, date_part and date_trunc. */
import { SqlError, UnsupportedError } from "../errors.ts";
import { civilOf, DAY_US, dayOfTimestamp, daysOf, HOUR_US, MINUTE_US, timeOfDay } from "../types/calendar.ts";
import { Decimal } from "../types/decimal.ts";
import { unitOf } from "../types/interval.ts";
import { checkTimestamp, isInfinite, midnightOf, timestampOfDate } from "../types/timestamps.ts";
import type { Interval } from "../types/type.ts";
import { define, missing, type Overload } from "./overload.ts";
import { defineForTimestamps } from "./time.ts";

function nameOf(field: string): string {
  return unitOf(field.toLowerCase())?.name ?? field.toLowerCase();
}

function whole(value: number | bigint): Decimal {
  return new Decimal(BigInt(value));
}

function refuse(name: string): never {
  throw new UnsupportedError(`the date and time field "${name}"`);
}

/** Returns the day of the week for a number of days since 1970-01-01. Monday is 0. */
function weekdayOf(days: number): number {
  return (((days + 3) % 7) + 7) % 7;
}

function clockField(name: string, us: bigint): Decimal {
  if (name === "hour") return whole(us / HOUR_US);
  if (name === "minute") return whole((us % HOUR_US) / MINUTE_US);
  const scale = ["microsecond", "millisecond", "second"].indexOf(name) * 3;
  return scale < 0 ? refuse(name) : new Decimal(us % MINUTE_US, scale);
}

function dayFields(days: number): ReadonlyMap<string, number> {
  const { year, month, day } = civilOf(days);
  // An ISO week belongs to the year of its Thursday.
  const thursday = days - weekdayOf(days) + 3;
  const isoYear = civilOf(thursday).year;
  return new Map([
    ["year", year > 0 ? year : year - 1],
    ["isoyear", isoYear > 0 ? isoYear : isoYear - 1],
    ["quarter", Math.ceil(month / 3)],
    ["month", month],
    ["week", Math.floor((thursday - daysOf(isoYear, 1, 1)) / 7) + 1],
    ["day", day],
    ["doy", days - daysOf(year, 1, 0)],
    ["dow", (weekdayOf(days) + 1) % 7],
    ["isodow", weekdayOf(days) + 1],
  ]);
}

function timestampField(field: string, us: bigint): Decimal | null {
  const name = nameOf(field);
  const ofDay = dayFields(isInfinite(us) ? 0 : dayOfTimestamp(us)).get(name);
  const value =
    name === "epoch" ? new Decimal(us, 6) : ofDay === undefined ? clockField(name, timeOfDay(us)) : whole(ofDay);
  if (!isInfinite(us)) return value;
  return ["epoch", "year", "isoyear"].includes(name) ? Decimal.ofSpecial(Number(us) * Infinity) : null;
}

function dateField(field: string, days: number): Decimal | null {
  if (unitOf(field.toLowerCase())?.us !== undefined) {
    throw new SqlError("0A000", `unit "${field}" not supported for type date`);
  }
  return timestampField(field, midnightOf(days))?.round(0) ?? null;
}

function intervalField(field: string, { months, days, us }: Interval): Decimal {
  const name = nameOf(field);
  const years = Math.trunc(months / 12);
  if (name === "epoch")
    return new Decimal((BigInt(years * 1461 + (months % 12) * 120 + days * 4) * DAY_US) / 4n + us, 6);
  if (name === "year") return whole(years);
  if (name === "month") return whole(months % 12);
  return name === "day" ? whole(days) : clockField(name, us);
}

function asFloat(value: Decimal | null): number | null {
  return value === null ? null : Number(String(value));
}

function truncated(field: string, us: bigint): bigint {
  if (isInfinite(us)) return us;
  const name = nameOf(field);
  const unitUs = name === "day" ? DAY_US : unitOf(name)?.us;
  if (unitUs !== undefined) return us - (timeOfDay(us) % unitUs);
  const days = dayOfTimestamp(us);
  if (name === "week") return checkTimestamp(midnightOf(days - weekdayOf(days)));
  const months = name === "quarter" ? 3 : (unitOf(name)?.months ?? refuse(name));
  const { year, month } = civilOf(days);
  return checkTimestamp(midnightOf(daysOf(year, month - ((month - 1) % months), 1)));
}

export const TIME_FIELDS: readonly Overload[] = [
  defineForTimestamps("extract", "text timestamp -> numeric", timestampField),
  defineForTimestamps("date_part", "text timestamp -> float8", (field, us) => asFloat(timestampField(field, us))),
  defineForTimestamps("date_trunc", "text timestamp -> timestamp", truncated),
  define("extract", "text date -> numeric", dateField),
  define("date_part", "text date -> float8", (field, days) => asFloat(timestampField(field, timestampOfDate(days)))),
  define("extract", "text interval -> numeric", intervalField),
  define("date_part", "text interval -> float8", (field, interval) => asFloat(intervalField(field, interval))),
  missing("date_trunc", "text interval", "text timestamptz text"),
].flat();
