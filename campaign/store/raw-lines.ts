/**
 * Reads the lines of a results file as bytes. The file is appended to, so its last line may end in the middle of a
 * character, which a text decoder would reject. Resuming also needs byte offsets, which a decoder would hide.
 */
import * as fs from "node:fs";
import { UsageError } from "../../runtime/command/errors.ts";
import { MIB } from "../../runtime/files/text-file.ts";

export type RawLine = {
  /** The line's bytes, without its line ending or a byte order mark. */
  readonly bytes: Buffer;
  /** The line number, starting at 1. */
  readonly number: number;
  /** The byte offset just after the line ending. */
  readonly end: number;
};

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
const UTF8_MARK = Buffer.from("\uFEFF");

/** Streams the non-empty lines of a file, with any kind of line ending. A missing file has no lines. */
export function* rawLines(file: string): Generator<RawLine, void> {
  let rest: Buffer = Buffer.alloc(0);
  let offset = 0;
  let number = 0;
  function* split(isAtEnd: boolean): Generator<RawLine, void> {
    let start = 0;
    const hasReturns = rest.includes(CARRIAGE_RETURN);
    while (start < rest.length) {
      const found = hasReturns ? indexOfEnding(rest, start) : rest.indexOf(LINE_FEED, start);
      // A carriage return at the end of a chunk may be followed by a line feed in the next one.
      if (!isAtEnd && (found < 0 || found === rest.length - 1)) break;
      const stop = found < 0 ? rest.length : found;
      const bytes = withoutMark(rest.subarray(start, stop));
      const isPair = rest[stop] === CARRIAGE_RETURN && rest[stop + 1] === LINE_FEED;
      start = Math.min(rest.length, stop + (isPair ? 2 : 1));
      number++;
      if (bytes.length > 0) yield { bytes, number, end: offset + start };
    }
    offset += start;
    rest = rest.subarray(start);
  }
  for (const chunk of utf8Chunks(file)) {
    rest = Buffer.concat([rest, chunk]);
    yield* split(false);
  }
  yield* split(true);
}

/** Truncates the file after the line that ends at offset `end`, and prepares it for appending lines. */
export function cutAfter(file: string, end: number): void {
  if (!fs.existsSync(file)) return;
  fs.truncateSync(file, end);
  if (end > 0 && readAt(file, end - 1, 1)[0] !== LINE_FEED) fs.appendFileSync(file, "\n");
}

function* utf8Chunks(file: string): Generator<Buffer, void> {
  if (!fs.existsSync(file)) return;
  if (["fffe", "feff"].includes(readAt(file, 0, 2).toString("hex")))
    throw new UsageError(`${file} was saved as UTF-16. Save it as UTF-8, as Seedbed wrote it.`);
  for (let offset = 0; ; ) {
    const chunk = readAt(file, offset, MIB);
    if (chunk.length === 0) return;
    offset += chunk.length;
    yield chunk;
  }
}

function readAt(file: string, offset: number, lengthMax: number): Buffer {
  const buffer = Buffer.allocUnsafe(lengthMax);
  let descriptor: number | undefined;
  try {
    descriptor = fs.openSync(file, "r");
    return buffer.subarray(0, fs.readSync(descriptor, buffer, 0, lengthMax, offset));
  } catch (error) {
    throw new UsageError(`${file} cannot be read (${(error as NodeJS.ErrnoException).code}).`);
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

function indexOfEnding(bytes: Buffer, start: number): number {
  for (let at = start; at < bytes.length; at++) if (bytes[at] === LINE_FEED || bytes[at] === CARRIAGE_RETURN) return at;
  return -1;
}

function withoutMark(bytes: Buffer): Buffer {
  return UTF8_MARK.equals(bytes.subarray(0, UTF8_MARK.length)) ? bytes.subarray(UTF8_MARK.length) : bytes;
}
