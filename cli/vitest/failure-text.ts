/** Formats the message of a failed `simulate` test, short enough for one screen. */
import * as path from "node:path";
import type { StoredReport } from "../../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../../campaign/store/stored-failure.ts";
import { controlText } from "../../campaign/failures/control-findings.ts";
import { corpusConcerns, corpusLine } from "../report/corpus.ts";
import { kindTable } from "../report/kinds.ts";
import { gapRemarks, type Remarked } from "../report/untested.ts";
import { runTool, type ToolContext } from "./tool.ts";
import { seedbedCommand } from "../../runtime/packages/package-manager.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { runLabel, type Named } from "../../campaign/runs/run-name.ts";

/** The fields of the `campaign --json` document that the test's messages use. */
export type CampaignDocument = Pick<StoredReport, "corpus" | "failureKinds" | "controlFindings"> & {
  readonly base: string | null;
  readonly determinism: { readonly differed: number };
  readonly vacuous?: readonly string[];
  readonly scenarios: readonly (Remarked & {
    readonly corpusRuns: number;
    readonly notRun: number;
    readonly warnings?: readonly string[];
    readonly specification?: { readonly warnings?: readonly string[] };
    readonly failures: readonly (Named & { readonly reason: string; readonly repro: string | null })[];
    readonly unknowns: readonly (Named & { readonly reason: string; readonly runs: number })[];
  })[];
};

const LINES_MAX = 13;
const HEAD_LINES_MAX = 8;
const STEPS_MIN = 3;
/** Matches the first line of a step in the output of `seedbed explain`. */
const STEP = /^ *[\d.]+ ms {2}/;

/**
 * Returns the warnings that even a passing test prints: what was left untested, known failures, and corpus entries that
 * were skipped or need attention.
 */
export function warningsOf(document: CampaignDocument): string[] {
  const known = kindTable(document.failureKinds?.filter((each) => each.known !== undefined) ?? [], () => "");
  return [
    ...(document.corpus?.skipped === undefined ? [] : corpusLine(document)),
    ...corpusConcerns(document, (words) => `${seedbedCommand()} ${words}`),
    ...document.scenarios.flatMap(({ warnings = [] }) => warnings),
    ...gapRemarks(document.scenarios),
    ...(known.length === 0 ? [] : [known.join("\n")]),
  ];
}

export async function failureText(document: CampaignDocument, context: ToolContext): Promise<string> {
  const [scenario] = document.scenarios;
  if (scenario === undefined) return "no run was executed";
  const { failures, unknowns, runs, corpusRuns, failed, notRun } = scenario;
  const kinds = document.failureKinds?.filter(({ known }) => known === undefined) ?? [];
  // Prefer the example run of a kind of failure, because that is the run that was shrunk.
  const failure = kinds[0] ?? failures[0];
  if (failure !== undefined) {
    // Show at most one control finding, on one line, so that the explanation still fits on the screen.
    const controls = (document.controlFindings ?? [])
      .slice(0, 1)
      .map((each) => controlText(each).replace(/\n +/g, " "));
    const others = kinds.slice(1).map(({ kind, count, replay }) => `${kind} (${count} of them; ${replay})`);
    const rest = others.length === 0 ? [] : [`other kinds: ${others.join("; ")}`];
    const head = `${failed} of ${runs + corpusRuns} runs fail`;
    return [
      head,
      ...controls,
      "",
      ...(await detailsOf(failure, context, LINES_MAX - controls.length - rest.length)),
      ...rest,
    ].join("\n");
  }
  if (document.determinism.differed > 0)
    return "two executions of one seed differ: the system depends on something outside the simulation (docs/simulation/determinism.md)";
  const [unknown] = unknowns;
  if (unknown !== undefined) return `${runLabel(unknown)} is unknown: ${unknown.reason}`;
  if (document.vacuous !== undefined) return `unknown: ${document.vacuous.join("\n")}`;
  return `${notRun} explicitly requested runs did not start within the time limit`;
}

/** Returns the explanation of a failure's smallest run, with the commands to replay it and to open its report. */
async function detailsOf(
  { reason, repro, ...run }: CampaignDocument["scenarios"][0]["failures"][0],
  context: ToolContext,
  linesMax: number,
): Promise<readonly string[]> {
  if (repro === null) return [`${runLabel(run)}: ${reason}`];
  const stored = new StoredFailure(path.dirname(repro));
  const smallest = path.relative(process.cwd(), stored.has("shrunk") ? stored.path("shrunk") : repro);
  const { code, stdout } = await runTool(["explain", path.resolve(smallest), "--no-shrink", "--quiet"], context);
  // Drop the explanation's debugger hint. An episode's finding is not truncated below, because it is short and needs
  // all its lines.
  const text = stdout.trimEnd().replace(/\nDebug: .*$/, "");
  const explanation = run.origin === "episodes" ? text : withinOneScreen(text, smallest, linesMax);
  const description = code === 1 ? explanation : `${runLabel(run)}: ${reason}`;
  return [
    description,
    "",
    `replay: ${seedbedCommand()} replay ${shellPath(smallest)}`,
    `report: ${seedbedCommand()} report ${shellPath(smallest)} --open`,
  ];
}

/**
 * Truncates an explanation to about `linesMax` lines. It keeps the violation, the faults that cause it, and at least a
 * few of the last steps. It never cuts within a step or a sentence.
 */
export function withinOneScreen(explanation: string, repro: string, linesMax: number = LINES_MAX): string {
  const lines = explanation.split("\n");
  if (lines.length <= linesMax) return explanation;
  const starts = lines.flatMap((line, i) => (STEP.test(line) ? i : []));
  const [first = lines.length] = starts;
  const isStart = (line: string, i: number): boolean => i <= HEAD_LINES_MAX && !line.startsWith(" ");
  const head = lines.slice(0, first <= HEAD_LINES_MAX ? first : lines.findLastIndex(isStart) || HEAD_LINES_MAX);
  // Find the end of the last step, to drop the notes that follow it.
  const end = lines.findIndex((line, i) => i > (starts.at(-1) ?? 0) && !line.startsWith("    "));
  const steps = starts.length === 0 ? [] : lines.slice(0, end < 0 ? lines.length : end);
  const fitting = starts.find((start) => head.length + 1 + steps.length - start <= linesMax) ?? Infinity;
  const tail = steps.slice(Math.min(fitting, starts.at(-STEPS_MIN) ?? first));
  return [...head, `  … all steps: ${seedbedCommand()} explain ${shellPath(repro)}`, ...tail].join("\n");
}
