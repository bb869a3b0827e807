/** What a person reads when a simulation fails in a test: one screen. */
import * as path from "node:path";
import { StoredFailure } from "../../campaign/stored-failure.ts";
import { runTool, type ToolContext } from "./tool.ts";
import { shellPath } from "../../runtime/shell.ts";

/** Of the document that `campaign --json` prints, what is told here. */
export type CampaignDocument = {
  readonly base: string | null;
  readonly determinism: { readonly differed: number };
  readonly scenarios: readonly {
    readonly runs: number;
    readonly corpusRuns: number;
    readonly notRun: number;
    readonly failed: number;
    readonly failures: readonly { readonly seed: string; readonly reason: string; readonly repro: string | null }[];
    readonly unknowns: readonly { readonly seed: string; readonly reason: string; readonly runs: number }[];
  }[];
};

export async function failureText(document: CampaignDocument, context: ToolContext): Promise<string> {
  const [scenario] = document.scenarios;
  if (scenario === undefined) return "no run was executed";
  const { failures, unknowns, runs, corpusRuns, failed, notRun } = scenario;
  const [failure] = failures;
  const head = `${failed} of ${runs + corpusRuns} runs fail`;
  if (failure !== undefined) return [head, "", ...(await detailsOf(failure, context))].join("\n");
  if (document.determinism.differed > 0)
    return "two executions of one seed differ: the system depends on something outside the simulation (docs/determinism.md)";
  const [unknown] = unknowns;
  if (unknown !== undefined) return `seed ${JSON.stringify(unknown.seed)} is unknown: ${unknown.reason}`;
  return `${notRun} explicitly requested runs did not start within the time limit`;
}

/** The smallest run that fails like the first one, why it does, and how to run it again. */
async function detailsOf(
  { seed, reason, repro }: CampaignDocument["scenarios"][0]["failures"][0],
  context: ToolContext,
): Promise<readonly string[]> {
  if (repro === null) return [`seed ${JSON.stringify(seed)}: ${reason}`];
  const stored = new StoredFailure(path.dirname(repro));
  const smallest = path.relative(process.cwd(), stored.has("shrunk") ? stored.path("shrunk") : repro);
  const { code, stdout } = await runTool(["explain", path.resolve(smallest)], context);
  const told = code === 1 ? stdout.trimEnd() : `seed ${JSON.stringify(seed)}: ${reason}`;
  return [
    told,
    "",
    `replay: npx seedbed replay ${shellPath(smallest)}`,
    `report: npx seedbed report ${shellPath(smallest)} --open`,
  ];
}
