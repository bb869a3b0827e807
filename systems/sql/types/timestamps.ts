/**
 * The SQL types date, timestamp and timestamptz. A timestamptz is an instant, and is displayed in a time zone with a
 * fixed offset.
 */
import { SqlError, UnsupportedError } from "../errors.ts";
import { integerKey, viewOf } from "./binary.ts";
import { civilOf, DAY_US, dayOfTimestamp, daysInMonth, daysOf, formatClock, padded, timeOfDay } from "./calendar.ts";
import { roundToEven } from "./floats.ts";
import { INT8_MAX, int4, int8 } from "./numbers.ts";
import { compareOrdered, type Definition, defineType, invalidInput, type SqlType, trim } from "./type.ts";

/** Days from 1970-01-01 to 2000-01-01, which is the epoch of Postgres's binary format for dates and timestamps. */
const BINARY_EPOCH_DAYS = 10_957;
export const BINARY_EPOCH_US: bigint = BigInt(BINARY_EPOCH_DAYS) * DAY_US;
const FIRST_DAY = daysOf(-4713, 11, 24);
const DATE_END = daysOf(5_874_898, 1, 1);
const FIRST_US = BigInt(FIRST_DAY) * DAY_US;
const END_US = BigInt(daysOf(294_277, 1, 1)) * DAY_US;
/**
 * The value that represents the timestamp 'infinity', which is later than every date. Its negation is '-infinity'.
 * Infinite dates use JavaScript's Infinity instead.
 */
const INFINITE_US = 1n << 70n;

export function isInfinite(us: bigint): boolean {
  return us === INFINITE_US || us === -INFINITE_US;
}

export function checkTimestamp(us: bigint): bigint {
  if (us < FIRST_US || us >= END_US) throw new SqlError("22008", "timestamp out of range");
  return us;
}

export function checkDate(days: number): number {
  if (days < FIRST_DAY || days >= DATE_END) throw new SqlError("22008", "date out of range");
  return days;
}

/** Returns the timestamp of a date's midnight, without checking that it is within the range of timestamps. */
export function midnightOf(days: number): bigint {
  return Number.isFinite(days) ? BigInt(days) * DAY_US : days > 0 ? INFINITE_US : -INFINITE_US;
}

export function timestampOfDate(days: number): bigint {
  return Number.isFinite(days) ? checkTimestamp(midnightOf(days)) : midnightOf(days);
}

export function dateOfTimestamp(us: bigint): number {
  return isInfinite(us) ? Number(us) * Infinity : dayOfTimestamp(us);
}

/** Converts an instant to local time, in a zone that is `zoneUs` microseconds ahead of UTC. */
export function localOf(us: bigint, zoneUs = 0): bigint {
  return zoneUs === 0 || isInfinite(us) ? us : us + BigInt(zoneUs);
}

export function instantOf(localUs: bigint, zoneUs = 0): bigint {
  return zoneUs === 0 || isInfinite(localUs) ? localUs : checkTimestamp(localUs - BigInt(zoneUs));
}

/** Formats an offset from UTC, such as "+02" or "-03:30". */
export function formatOffset(zoneUs: number): string {
  if (zoneUs === 0) return "+00";
  return (zoneUs < 0 ? "-" : "+") + formatClock(BigInt(Math.abs(zoneUs))).replace(/(:00)+$/, "");
}

const ISO_8601 = new RegExp(
  String.raw`^(\d{4,9})-(\d\d?)-(\d\d?)(?:(?: +|T)(\d\d?):(\d\d?)(?::(\d\d?)(\.\d{1,20})?)?)?` +
    String.raw`(?: *(?:Z|UTC|GMT|(?<=:.*|\d |\d(?=\+))([+-])(\d\d)(?::?(\d\d)|:(\d\d):(\d\d))?))?(?: +(BC|AD))?$`,
  "i",
);
const NAMED_DAYS: ReadonlyMap<string, number> = new Map([
  ["infinity", Infinity],
  ["-infinity", -Infinity],
  ["epoch", 0],
]);
const INPUT_LENGTH_MAX = 256;

/**
 * Parses an ISO 8601 date or timestamp into days since 1970, the time of day and the UTC offset. The offset is `zoneUs`
 * unless the text states one.
 */
function parseMoment(input: string, type: string, zoneUs = 0): { days: number; us: number; offsetUs: number } {
  const text = trim(input);
  if (text.length > INPUT_LENGTH_MAX) throw invalidInput(type, input, "22007");
  const match = ISO_8601.exec(text);
  if (match === null) {
    const days = NAMED_DAYS.get(text.toLowerCase());
    if (days !== undefined) return { days, us: 0, offsetUs: 0 };
    const isInvalid = text.includes("NaN") || !/\d|now|today|tomorrow|yesterday|epoch|infinity/i.test(text);
    throw isInvalid ? invalidInput(type, input, "22007") : new UnsupportedError(`${type} input other than ISO 8601`);
  }
  const field = (index: number): number => Number(match[index] ?? 0);
  const year = match[13]?.toUpperCase() === "BC" ? 1 - field(1) : field(1);
  const month = field(2);
  const day = field(3);
  const us = (field(4) * 3600 + field(5) * 60 + field(6)) * 1e6 + roundToEven(field(7) * 1e6);
  const isDate = field(1) > 0 && month >= 1 && month <= 12 && day >= 1 && day <= daysInMonth(year, month);
  if (!isDate || field(5) > 59 || field(6) > 60 || us > DAY_US) {
    throw new SqlError("22008", `date/time field value out of range: "${input}"`);
  }
  const offsetMinutes = field(10) + field(11);
  if (field(9) > 15 || offsetMinutes > 59 || field(12) > 59) {
    throw new SqlError("22009", `time zone displacement out of range: "${input}"`);
  }
  const offsetUs = (field(9) * 3600 + offsetMinutes * 60 + field(12)) * (match[8] === "-" ? -1e6 : 1e6);
  const hasOffset = match[8] !== undefined || /Z|UTC|GMT/i.test(text);
  return { days: daysOf(year, month, day), us, offsetUs: hasOffset ? offsetUs : zoneUs };
}

function formatDay(days: number, time: string): string {
  if (!Number.isFinite(days)) return days > 0 ? "infinity" : "-infinity";
  const { year, month, day } = civilOf(days);
  return `${padded(year > 0 ? year : 1 - year, 4)}-${padded(month)}-${padded(day)}${time}${year > 0 ? "" : " BC"}`;
}

export const date: SqlType = defineType<number>({
  name: "date",
  oid: 1082,
  arrayOid: 1182,
  length: 4,
  category: "D",
  compare: compareOrdered,
  store: String,
  load: Number,
  parse(text) {
    const { days } = parseMoment(text, "date");
    return Number.isFinite(days) ? checkDate(days) : days;
  },
  format: (days) => formatDay(days, ""),
  decode(bytes) {
    const days = viewOf(bytes, 4).getInt32(0);
    return days === 0x7fff_ffff || days === -0x8000_0000 ? days * Infinity : checkDate(days + BINARY_EPOCH_DAYS);
  },
  encode: (days) => int4.encode(Math.min(Math.max(days - BINARY_EPOCH_DAYS, -0x8000_0000), 0x7fff_ffff)),
  key: (days) => integerKey(midnightOf(days)),
});

function timestampForms(type: string, hasZone: boolean): Omit<Definition<bigint>, "name" | "oid" | "arrayOid"> {
  return {
    length: 8,
    category: "D",
    compare: compareOrdered,
    key: integerKey,
    store: String,
    load: BigInt,
    parse(text, zoneUs) {
      const { days, us, offsetUs } = parseMoment(text, type, hasZone ? zoneUs : 0);
      if (!Number.isFinite(days)) return midnightOf(days);
      if (Number.isNaN(offsetUs))
        throw new UnsupportedError("a time without an offset in a table's definition, unless the time zone is UTC");
      return checkTimestamp(midnightOf(days) + BigInt(hasZone ? us - offsetUs : us));
    },
    format(value, zoneUs = 0) {
      const us = hasZone ? localOf(value, zoneUs) : value;
      return formatDay(dateOfTimestamp(us), ` ${formatClock(timeOfDay(us))}${hasZone ? formatOffset(zoneUs) : ""}`);
    },
    decode(bytes) {
      const us = viewOf(bytes, 8).getBigInt64(0);
      return us === INT8_MAX ? INFINITE_US : us < -INT8_MAX ? -INFINITE_US : checkTimestamp(us + BINARY_EPOCH_US);
    },
    encode: (us) => int8.encode(isInfinite(us) ? (us > 0n ? INT8_MAX : -INT8_MAX - 1n) : us - BINARY_EPOCH_US),
  };
}

export const timestamp: SqlType = defineType<bigint>({
  name: "timestamp",
  displayName: "timestamp without time zone",
  oid: 1114,
  arrayOid: 1115,
  ...timestampForms("timestamp", false),
});

export const timestamptz: SqlType = defineType<bigint>({
  name: "timestamptz",
  displayName: "timestamp with time zone",
  oid: 1184,
  arrayOid: 1185,
  isPreferred: true,
  ...timestampForms("timestamp with time zone", true),
});
