/**
 * Compares timestamps that an application derived from the clock. They may differ by the time between two executions,
 * but no more.
 */
import type { PlainJson } from "../history.ts";

/**
 * The wall-clock interval of an execution, in milliseconds. `sinceMs` is when the requests that prepared its state
 * began.
 */
export type Span = { readonly sinceMs: number; readonly startMs: number; readonly endMs: number };

const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(?:Z|([+-]\d\d):?(\d\d)?)?$/;
const NEAR_MS = 20 * 365 * 86_400_000;
const SECOND_MS = 1_000;
const MINUTE_MS = 60_000;

/**
 * Parses a value as a timestamp in milliseconds, or returns undefined. Accepts ISO 8601, and seconds or milliseconds
 * since 1970 that are within 20 years of the execution.
 */
export function timeOf(value: PlainJson | undefined, span: Span | undefined): number | undefined {
  if (span === undefined || (typeof value !== "string" && typeof value !== "number")) return undefined;
  const [, day, time, hours = "+00", minutes = "00"] = TIME.exec(String(value)) ?? [];
  // biome-ignore lint/style/noRestrictedGlobals: parsing a time with its zone reads neither the clock nor the locale.
  if (day !== undefined) return Date.parse(`${day}T${time}${hours}:${minutes}`) || undefined;
  return [Number(value), Number(value) * SECOND_MS].find((ms) => Math.abs(ms - span.endMs) < NEAR_MS);
}

/** True if a timestamp lies within the execution's interval, allowing for rounding. */
export function isDuring(ms: number, { startMs, endMs }: Span): boolean {
  return ms > startMs - roundingOf(ms) && ms < endMs + SECOND_MS;
}

/**
 * True if timestamps from two executions are equivalent: they are equal, they can have the same offset from their
 * clocks, or `found` is the current time where `expected` is not in the future.
 */
export function agree([found, own]: readonly [number, Span], [expected, other]: readonly [number, Span]): boolean {
  if (found === expected || (isDuring(found, own) && expected < other.endMs)) return true;
  const from = own.sinceMs === other.sinceMs ? "startMs" : "sinceMs";
  const shiftMs = found - expected;
  const slackMs = Math.min(roundingOf(found), roundingOf(expected));
  return shiftMs > own[from] - other.endMs - slackMs && shiftMs < own.endMs - other[from] + slackMs;
}

/** True if an update only moved a timestamp to the current time, or a deadline forward by at most the time elapsed. */
export function isRefreshed({ was, is }: { readonly was: number; readonly is: number }, span: Span): boolean {
  return is >= was && (isDuring(is, span) || is - was < span.endMs - span.sinceMs + roundingOf(is));
}

function roundingOf(ms: number): number {
  return ms % MINUTE_MS === 0 ? MINUTE_MS : SECOND_MS;
}
