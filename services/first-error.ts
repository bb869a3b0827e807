/**
 * Finds the part of a program's output that explains a failed start. That is usually its first error, since later ones
 * follow from it.
 */
import { secretMask } from "../runtime/text/secrets.ts";
import { stripVTControlCharacters } from "node:util";
import { escapeControls } from "../runtime/text/printable.ts";

const ERROR = /(?:error|exception)\b|\b(?:fatal|panic|failed|cannot|could not|unable to|refused|denied)\b|\bERR[_!]/i;
/**
 * Matches lines that only look like errors: "0 errors", a source line in a stack trace, a warning, or a path such as
 * "/errors".
 */
const NO_ERROR = /\b(?:0|no) (?:errors?|failed)|^\s*(?:throw|raise) |\bwarn(?:ing)?\b|Warning:|\/errors?\b/i;
const FRAME = /^\s+(?:at|from) |^\S+:\d+:in /;
const LINES_AFTER_ERROR = 3;
const WIDTH_MAX = 240;

export function isErrorLine(line: string): boolean {
  return ERROR.test(line) && !NO_ERROR.test(line) && !FRAME.test(line);
}

/**
 * Returns the last `count` lines of output, preceded by the first error if that came earlier. Each stack trace is cut
 * to one frame.
 */
export function excerptOf(output: readonly string[], count: number): string[] {
  const lines = output
    .flatMap((text) => secretMask("all")(stripVTControlCharacters(text)).split(/[\r\n]+/))
    .filter((line, i, all) => line.trim() !== "" && !(FRAME.test(line) && FRAME.test(all[i - 1] ?? "")));
  const first = lines.findIndex(isErrorLine);
  const last = Math.max(0, lines.length - count);
  const end = first + 1 + LINES_AFTER_ERROR;
  const kept =
    first < 0 || first >= last
      ? lines.slice(last)
      : end >= last
        ? lines.slice(first)
        : [...lines.slice(first, end), "…", ...lines.slice(last)];
  return kept.map((line) => escapeControls(line.replaceAll("\t", "  ").slice(0, WIDTH_MAX)));
}
