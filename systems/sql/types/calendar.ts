/** The proleptic Gregorian calendar in UTC. Days and microseconds count from 1970; year 0 is 1 BC. */
import { divide } from "./decimal.ts";

export const SECOND_US = 1_000_000n;
export const MINUTE_US = 60_000_000n;
export const HOUR_US = 3_600_000_000n;
export const DAY_US = 86_400_000_000n;

const ERA_DAYS = 146_097;
/** Number of days from 1 March of year 0 to 1 January 1970. */
const EPOCH_DAYS = 719_468;

export type Civil = { readonly year: number; readonly month: number; readonly day: number };

/**
 * Returns the number of days since 1970 for a calendar date. The month may lie outside 1 to 12. The calculation starts
 * years in March, so that the leap day is a year's last day.
 */
export function daysOf(year: number, month: number, day: number): number {
  const months = year * 12 + month - 3;
  const years = Math.floor(months / 12);
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  return years * 365 + leapDays + Math.floor((153 * (months - years * 12) + 2) / 5) + day - 1 - EPOCH_DAYS;
}

export function civilOf(days: number): Civil {
  let year = Math.floor(((days + EPOCH_DAYS) * 400) / ERA_DAYS) + 1;
  while (daysOf(year, 1, 1) > days) year--;
  let month = Math.floor((days - daysOf(year, 1, 1)) / 31) + 1;
  if (daysOf(year, month + 1, 1) <= days) month++;
  return { year, month, day: days - daysOf(year, month, 1) + 1 };
}

export function daysInMonth(year: number, month: number): number {
  return daysOf(year, month + 1, 1) - daysOf(year, month, 1);
}

export function dayOfTimestamp(us: bigint): number {
  return Number(divide(us, DAY_US, "floor"));
}

export function timeOfDay(us: bigint): bigint {
  return ((us % DAY_US) + DAY_US) % DAY_US;
}

export function padded(value: number | bigint, width: number = 2): string {
  return String(value).padStart(width, "0");
}

/** Formats a non-negative duration in microseconds as hours, minutes and seconds, such as "01:02:03.5". */
export function formatClock(us: bigint): string {
  const fraction = `.${padded(us % SECOND_US, 6)}`.replace(/\.?0*$/, "");
  return `${padded(us / HOUR_US)}:${padded((us / MINUTE_US) % 60n)}:${padded((us / SECOND_US) % 60n)}${fraction}`;
}
