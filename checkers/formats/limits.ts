/** Limits on a recorded history. A reader refuses input beyond them; docs/reference/limits.md lists the values. */
import { HistoryError } from "../history.ts";

export const HISTORY_LIMITS = {
  /** Maximum size, in MiB, of a file that `seedbed check` reads. */
  fileMibMax: 2_048,
  operationsMax: 5_000_000,
  /** Maximum number of characters in one line, or in one entry of a format that has no lines. */
  entryLengthMax: 67_108_864,
  /** Maximum number of characters in one number, because the time to convert a number grows faster than its length. */
  digitsMax: 10_000,
  depthMax: 200,
} as const;

/** Returns the error for input that exceeds a limit. `line` is 0 if no single line is at fault. */
export function limitError(line: number, max: number, what: string): HistoryError {
  return new HistoryError(line, `at most ${max} ${what}`, "more");
}

/** Throws HistoryError when a history has too many operations. */
export function requireOperationCount(count: number): void {
  if (count > HISTORY_LIMITS.operationsMax) throw limitError(0, HISTORY_LIMITS.operationsMax, "operations");
}

/** Throws HistoryError when the text of a number is too long. */
export function requireDigitCount(text: string, line: number): void {
  const { digitsMax } = HISTORY_LIMITS;
  if (text.length > digitsMax) throw limitError(line, digitsMax, "characters in a number");
}
