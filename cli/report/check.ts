/** Formats the verdict of `seedbed check` on a recorded history as text. */
import type { ChalkInstance } from "chalk";
import type { Verdict } from "../../checkers/verdict.ts";
import { counted } from "./style.ts";

/** The result of checking one history file, as `--json` prints it. */
export type CheckedHistory = {
  readonly file: string;
  /**
   * The history's file format. If the check ran out of memory, `format` and `model` are empty unless the user specified
   * them.
   */
  readonly format: string;
  readonly model: string;
  readonly verdict: Verdict["kind"];
  readonly operations: number;
  readonly wallMs: number;
  readonly reason: string;
  readonly evidence?: unknown;
};

const LINES_MAX = 12;

export function checkLines(result: CheckedHistory, style: ChalkInstance): string[] {
  const word = {
    valid: style.green.bold("valid"),
    invalid: style.red.bold("invalid"),
    unknown: style.yellow.bold("unknown"),
  }[result.verdict];
  const facts = result.operations === 0 ? [result.model] : [result.model, counted(result.operations, "operation")];
  const head = `${word}  ${result.file}  (${[...facts.filter((fact) => fact !== ""), `${result.wallMs.toFixed(1)} ms`].join(", ")})`;
  const lines = result.reason === "" ? [] : result.reason.split("\n");
  const shown = lines.slice(0, LINES_MAX).map((line) => `    ${line}`);
  if (lines.length > LINES_MAX) shown.push(`    … ${lines.length - LINES_MAX} more lines with --json`);
  return [head, ...shown];
}
