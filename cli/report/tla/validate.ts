/** Formats the result of validating one run against its scenario's TLA+ specification. */
import type { ChalkInstance } from "chalk";
import type { RunResult } from "../../../run/result.ts";
import type { ValidationResult } from "../../../run/specification/validation.ts";
import { counted, grouped, table } from "../style.ts";
import { runLabel, type RunOrigin } from "../../../campaign/runs/run-name.ts";

/** Returns the lines that `seedbed tla validate` prints. `replay` is the command that repeats the validation. */
export function validationLines(
  { module, verdict, steps, matched, mismatch, warnings = [] }: ValidationResult,
  result: RunResult & RunOrigin,
  replay: string,
  isVerbose: boolean,
  style: ChalkInstance,
): string[] {
  const run = `${result.scenario}  ${runLabel(result)}`;
  const word = { valid: style.green.bold, invalid: style.red.bold, unknown: style.yellow.bold }[verdict](verdict);
  const never = Object.keys(matched).filter((action) => matched[action] === 0);
  const lines = [`${word}  ${run}: ${counted(steps, "protocol step")} that ${module} allows`];
  for (const warning of warnings) lines.push(`    ${style.yellow("warning")}: ${warning}`);
  if (mismatch !== null) {
    const { timeUs, event, step, action, message } = mismatch;
    lines.push(
      `    then, at ${(timeUs / 1000).toFixed(3)} ms (event ${event}), "${step}", which it does not allow: ${action}`,
      ...message.split("\n").map((line) => `    ${line}`),
      `    ${replay}`,
    );
    return lines;
  }
  if (verdict === "unknown") {
    const reasons = result.properties.filter((each) => each.verdict === "unknown").map(({ reason }) => reason);
    lines.push(`    the run could not be validated to its end: ${reasons.join("; ")}`);
  }
  if (isVerbose) {
    const rows = Object.entries(matched).map(([action, count]) => [action, grouped(count)]);
    for (const line of table([["action", "steps"], ...rows])) lines.push(`    ${line}`);
  } else {
    lines.push(
      `    ${Object.keys(matched).length - never.length} of its ${Object.keys(matched).length} actions occurred`,
    );
  }
  if (never.length > 0) lines.push(`    not in this run: ${never.join(", ")}`);
  return lines;
}
