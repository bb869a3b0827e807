/**
 * The lines of a results file as bytes. The file is appended to, so its last line may end in the middle of a character,
 * and resuming needs byte offsets; a text decoder would refuse the first and hide the second.
 */
import * as fs from "node:fs";
import { UsageError } from "../../runtime/command/errors.ts";
import { MIB, readTextChunks } from "../../runtime/files/text-file.ts";

export type RawLine = {
  /** Without the line ending and a byte order mark. */
  readonly bytes: Buffer;
  /** From 1. */
  readonly number: number;
  /** The offset after the line ending, in the file as `utf8Chunks` gives it. */
  readonly end: number;
};

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
const UTF8_MARK = Buffer.from("\uFEFF");

/** The lines that are not empty, with any line ending, of a file of any size. A missing file has none. */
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

/** Cuts the file after the line that ends at `end`, and leaves it so that lines in UTF-8 can be appended. */
export function cutAfter(file: string, end: number): void {
  if (!fs.existsSync(file)) return;
  if (isUtf16(file)) convertToUtf8(file);
  fs.truncateSync(file, end);
  if (end > 0 && readAt(file, end - 1, 1)[0] !== LINE_FEED) fs.appendFileSync(file, "\n");
}

function convertToUtf8(file: string): void {
  const temporary = `${file}.part`;
  const descriptor = fs.openSync(temporary, "w");
  try {
    for (const chunk of utf8Chunks(file)) fs.writeFileSync(descriptor, chunk);
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
  fs.renameSync(temporary, file);
}

function* utf8Chunks(file: string): Generator<Buffer, void> {
  if (!fs.existsSync(file)) return;
  if (isUtf16(file)) {
    for (const text of readTextChunks(file, { bytesMax: Number.POSITIVE_INFINITY })) yield Buffer.from(text);
    return;
  }
  for (let offset = 0; ; ) {
    const chunk = readAt(file, offset, MIB);
    if (chunk.length === 0) return;
    offset += chunk.length;
    yield chunk;
  }
}

function isUtf16(file: string): boolean {
  return ["fffe", "feff"].includes(readAt(file, 0, 2).toString("hex"));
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
