/** Splits text that arrives in chunks into lines, and keeps only the current line in memory. */
import { HISTORY_LIMITS, limitError } from "./limits.ts";

export type Line = {
  readonly text: string;
  /** The line number, starting at 1. */
  readonly number: number;
  /** False only for a last line that has no line ending. */
  readonly isWhole: boolean;
  /** A string that has the text at the position `start`. Consecutive lines mostly share it. */
  readonly chunk: string;
  readonly start: number;
};

/**
 * Yields each line without its line ending, and omits an empty last line. Throws HistoryError if a line is too long.
 */
export function* readLines(chunks: Iterable<string>): Generator<Line> {
  let rest = "";
  let number = 0;
  for (const chunk of normalizeText(chunks)) {
    let start = 0;
    for (let end = chunk.indexOf("\n"); end >= 0; end = chunk.indexOf("\n", start)) {
      number += 1;
      const text = requireLength(rest + chunk.slice(start, end), number);
      yield { text, number, isWhole: true, chunk: rest === "" ? chunk : text, start };
      rest = "";
      start = end + 1;
    }
    rest = requireLength(rest + chunk.slice(start), number + 1);
  }
  if (rest !== "") yield { text: rest, number: number + 1, isWhole: false, chunk: rest, start: 0 };
}

/**
 * Yields the text without a byte order mark, and with "\n" for every line ending. Text that a program passes to the
 * library is thus read the same way as a file that the command line decodes.
 */
export function* normalizeText(chunks: Iterable<string>): Generator<string> {
  let skipped = "\uFEFF";
  for (const chunk of chunks) {
    if (chunk === "") continue;
    const text = chunk[0] === skipped ? chunk.slice(1) : chunk;
    skipped = chunk.endsWith("\r") ? "\n" : "";
    yield text.includes("\r") ? text.replace(/\r\n?/g, "\n") : text;
  }
}

function requireLength(text: string, line: number): string {
  const { entryLengthMax } = HISTORY_LIMITS;
  if (text.length > entryLengthMax) throw limitError(line, entryLengthMax, "characters in a line");
  return text;
}
