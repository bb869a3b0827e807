/** Prints the result of a replay, and whether it matches the recorded run. */
import type { Plan } from "../../nemesis/plan.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import { printTrace, printVerdict, type RunText, shownWarnings } from "./run.ts";
import { printStory } from "./run-story.ts";
import type { Terminal } from "./reporters.ts";

export type ReplayText = Pick<RunText, "outcome" | "scenario" | "next"> & {
  readonly recordedDigest: string | null;
  readonly recordedPlan?: Plan | undefined;
  /** How the replay's verdict and violated property differ from the recorded run, one difference per entry. */
  readonly changed: readonly string[];
  readonly notices: readonly string[];
};

export function printReplay(terminal: Terminal, text: ReplayText): void {
  const { outcome, recordedDigest, changed, notices } = text;
  const { result } = outcome;
  for (const each of notices) terminal.err(`${each}\n`);
  if (terminal.isVerbose) {
    printTrace(terminal, outcome);
    printStory(terminal, outcome, text.scenario);
  }
  printVerdict(
    terminal,
    { ...text, next: { ...text.next, isRepro: true } },
    `  ${result.scenario}: the run no longer fails.`,
  );
  const recorded = result.digest === recordedDigest ? " = recorded" : `, recorded ${recordedDigest ?? "none"}`;
  // Skip the line if neither run has a digest, as when a run was stopped in an endless loop.
  if ((result.digest ?? recordedDigest) !== null) terminal.out(`digest ${result.digest ?? "none"}${recorded}\n`);
  // If the replay passed, skip the changes, because the verdict line already says that it no longer fails.
  for (const each of [
    ...(result.verdict === "held" ? [] : changed),
    ...shownWarnings(result, terminal, text.recordedPlan),
  ])
    terminal.err(`${each}\n`);
}

const VARIABLES_MAX = 8;

export function variablesText(names: readonly string[]): string {
  const more = names.length > VARIABLES_MAX ? ` and ${names.length - VARIABLES_MAX} more` : "";
  const shown = `${names.slice(0, VARIABLES_MAX).map(escapeControls).join(", ")}${more}`;
  return `the test read the environment variable${names.length === 1 ? "" : "s"} ${shown}, and a repro stores no values`;
}

/** Returns the message for a replay whose input may differ from the recorded one, and which was therefore repeated. */
export function repetitionText(digest: string | null, repeated: string | null): string {
  return digest === repeated
    ? "The run was repeated in another process, with the same digest."
    : `The run was repeated in another process, with the digest ${repeated ?? "none"}: this run is not deterministic. Use --verify-determinism to find the first difference.`;
}

/**
 * Returns the message for a replay whose digest differs although no change is known. `unhashed` names code whose
 * changes cannot be detected, and `recordsEdits` is true if the repro's format records manual edits.
 */
export function divergenceText(unhashed: readonly string[], recordsEdits: boolean): string {
  if (unhashed.length === 0 && recordsEdits)
    return "The digest differs although the sources, input, Seedbed version and Node version are the same: this run is not deterministic, or depends on an environment variable or a file. Use --verify-determinism to find the first difference.";
  const why =
    unhashed.length > 0
      ? `Seedbed cannot determine whether the code changed (${unhashed.join(", ")} could not be followed)`
      : "the repro has an older format that does not record whether it was edited";
  return `The digest differs, but ${why}, so this is no evidence of nondeterminism.`;
}
