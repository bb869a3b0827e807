/**
 * Time zones with a fixed offset. Other zones are unsupported, because they need a database of rules, which changes
 * with the version of Node.
 */
import { SqlError, UnsupportedError } from "../errors.ts";
import { interval } from "./interval.ts";
import { formatOffset } from "./timestamps.ts";
import type { Interval } from "./type.ts";

const UTC = /^(etc\/)?(utc|gmt)$/i;
/** Matches a POSIX time zone, such as "UTC+3" or "<-03>+03". In this form a positive offset is west of UTC. */
const POSIX = /^(?:[a-z]{3,}|<[-+\w:]+>|etc\/gmt(?=[-+](?:\d|1[0-2])$)|)([-+]?)(\d\d?)(?::([0-5]\d)(?::([0-5]\d))?)?$/i;
const OFFSET_US_MAX = 16 * 3_600_000_000 - 1;

/**
 * Returns a time zone's offset in microseconds, positive east of UTC. Returns null if the zone is unknown or has no
 * fixed offset.
 */
export function offsetOfZone(name: string): number | null {
  if (UTC.test(name)) return 0;
  const [, sign, hours, minutes = 0, seconds = 0] = POSIX.exec(name) ?? [];
  const us = (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)) * 1e6;
  return us <= OFFSET_US_MAX ? (sign === "-" ? us : 0 - us) : null;
}

export function offsetOfInterval(value: Interval): number {
  if (value.months === 0 && value.days === 0) return Number(value.us / 1_000_000n) * 1e6;
  throw new SqlError("22023", `interval time zone "${interval.format(value)}" must not include months or days`);
}

/**
 * Validates a value of the setting TimeZone, and returns it as SHOW prints it. For a number of hours or an interval, a
 * positive value is east of UTC.
 */
export function readZone(text: string): string {
  const [, span] = /^interval *'(.*)'$/i.exec(text) ?? [];
  let name = text.toUpperCase().replace("ETC/", "Etc/");
  if (span !== undefined || /^[-+]?\d{1,2}(\.\d+)?$/.test(text)) {
    const us =
      span === undefined ? Math.trunc(Number(text) * 3600) * 1e6 : offsetOfInterval(interval.parse(span) as Interval);
    name = `<${formatOffset(us)}>${us < 0 ? "+" : "-"}${formatOffset(us).slice(1)}`;
  }
  if (offsetOfZone(name) === null) throw new UnsupportedError(`TimeZone = ${text}`);
  return name;
}
