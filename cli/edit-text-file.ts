/** Changes lines of a user's file atomically, and keeps its encoding, byte order mark, line endings, mode and symlinks. */
import * as fs from "node:fs";
import { shownPath, UsageError } from "../runtime/command/errors.ts";
import { encodingOf } from "../runtime/files/text-decoder.ts";
import { replaceFile } from "./write-out.ts";

/**
 * Replaces a file's text with `after`. `before` must be its current text, as `readTextFile` returned it. Throws
 * UsageError.
 */
export function editTextFile(file: string, before: string, after: string): void {
  try {
    const target = fs.realpathSync(file);
    const stats = fs.statSync(target);
    if (!stats.isFile()) throw new UsageError(`${shownPath(file)} cannot be written: it is not a regular file.`);
    fs.accessSync(target, fs.constants.W_OK);
    replaceFile(target, edited(fs.readFileSync(target), before.split("\n"), after.split("\n")), stats.mode);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw code === undefined ? error : new UsageError(`${shownPath(file)} cannot be written: ${code}.`);
  }
}

/**
 * Returns the file's new bytes. The lines before the first change and after the last change keep their original bytes.
 */
function edited(bytes: Buffer, before: readonly string[], after: readonly string[]): Buffer {
  const encoding = encodingOf(bytes);
  const units = encoding === "utf-8" ? "latin1" : "utf16le";
  const ordered = (buffer: Buffer): Buffer => (encoding === "utf-16be" ? buffer.swap16() : buffer);
  const raw = ordered(bytes).toString(units);
  const mark = /^(\uFEFF|\xEF\xBB\xBF)?/.exec(raw)![0];
  const lines = raw.slice(mark.length).split(/(?<=\n|\r(?!\n))/);
  const common = Math.min(before.length, after.length);
  let head = 0;
  let tail = 0;
  while (head < common - 1 && before[head] === after[head]) head++;
  while (head + tail < common && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const changed = [...after.slice(head, after.length - tail), ...(tail > 0 ? [""] : [])].join(
    /\r\n?|\n/.exec(raw)?.[0] ?? "\n",
  );
  const middle = encoding === "utf-8" ? Array.from(changed, utf8Bytes).join("") : changed;
  return ordered(
    Buffer.from([mark, ...lines.slice(0, head), middle, ...lines.slice(before.length - tail)].join(""), units),
  );
}

/**
 * Returns the UTF-8 bytes of a character as a Latin-1 string. A lone surrogate becomes the single invalid byte that
 * `readTextFile` escaped with it.
 */
function utf8Bytes(char: string): string {
  return char < "\x80" ? char : Buffer.from(char, /[\uDC80-\uDCFF]/u.test(char) ? "latin1" : "utf8").toString("latin1");
}
