/** Calendar days in the local time zone, represented as the number of days since 1970-01-01. */

const DAY_MS = 86_400_000;
const DAYS_OF_UNIT: { readonly [unit: string]: number } = { d: 1, w: 7, m: 30, y: 365 };
const NAMED_DAYS = ["yesterday", "today", "tomorrow"];

export const DAY_NOTATION = "a date such as 2027-03-31, today, tomorrow, 3d or 2w";

export function dayOf(ms: number): number {
  return Math.floor((ms - new Date(ms).getTimezoneOffset() * 60_000) / DAY_MS);
}

export function dateOf(day: number): string {
  return new Date(day * DAY_MS).toISOString().slice(0, 10);
}

/** Parses YYYY-MM-DD into a day number. Returns null for any other text, or a date that does not exist. */
export function readDate(text: string | undefined): number | null {
  const day = text !== undefined && /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) / DAY_MS : Number.NaN;
  return Number.isNaN(day) || dateOf(day) !== text ? null : day;
}

/**
 * Parses a date, a word such as "today", or a distance such as "3d" into a day number, or returns null. A distance
 * counts from today, forward if `direction` is 1 and backward if it is -1.
 */
export function readDay(text: string, today: number, direction: 1 | -1): number | null {
  if (NAMED_DAYS.includes(text)) return today + NAMED_DAYS.indexOf(text) - 1;
  const distance = /^(\d{1,3})([dwmy])$/.exec(text);
  return distance === null ? readDate(text) : today + direction * Number(distance[1]) * DAYS_OF_UNIT[distance[2]!]!;
}
