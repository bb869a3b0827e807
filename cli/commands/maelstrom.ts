/** `seedbed maelstrom test`: writes the scenario that Maelstrom's flags describe, and runs a campaign of it. */
import * as fs from "node:fs";
import * as path from "node:path";
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import type { CampaignResult } from "../../campaign/conduct.ts";
import { hashJson } from "../../campaign/failures/repro.ts";
import { type RunLine, readLines } from "../../campaign/store/run-line.ts";
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../../campaign/store/stored-failure.ts";
import { integerOf } from "../../runtime/command/values.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { portable } from "../../runtime/sources/sources.ts";
import { maelstrom } from "../../workloads/maelstrom/index.ts";
import type { CampaignArguments } from "../campaign-arguments.ts";
import { definitionOf, type FileDefinition, type TestFlags } from "../maelstrom/flags.ts";
import { LOGS_FOLDER, type LogFlags, logLines, writeNodeLogs } from "../maelstrom/logs.ts";
import type { Terminal } from "../report/reporters.ts";
import { makeTerminal } from "../terminal.ts";
import { tracedRun } from "../traced-run.ts";
import { campaignWithShrinking } from "./campaign.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

export type MaelstromArguments = TestFlags &
  LogFlags &
  Omit<CampaignArguments, "scenarios" | "set" | "bail" | "lastFailed" | "all" | "monitors"> & {
    readonly testCount?: string | undefined;
  };

const FOLDER = path.join(".seedbed", "maelstrom");
const LOGGED_EVENTS_MAX = 5_000;

export async function maelstromCommand(args: MaelstromArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const definition = definitionOf(args, (message) => terminal.err(`${message}\n`));
  const hasSeeds = args.seeds !== undefined || args.seed.length > 0;
  if (args.testCount !== undefined && hasSeeds)
    throw new UsageError("--test-count cannot be given with --seed or --seeds.");
  const seeds = hasSeeds ? args.seeds : `${integerOf("--test-count", args.testCount ?? "1", 1)}`;
  // This call also builds the node program, so that build errors are reported before any file is written.
  const nodes = maelstrom(definition).nodeNames!;
  const file = writeScenario(definition);
  const campaign = {
    ...args,
    // --time-limit and --nemesis have Maelstrom's meanings here and are already part of the scenario, so the campaign
    // must not see them.
    ...{ timeLimit: undefined, nemesis: undefined },
    ...{ scenarios: [file], seeds, bail: args.testCount !== undefined },
    ...{ set: [], lastFailed: false, all: false, monitors: true },
  };
  const beforeSummary = async ({ exitCode, stored }: CampaignResult): Promise<void> => {
    if (stored === undefined || exitCode === EXIT.interrupted) return;
    const { lines } = readLines(new StoredCampaign(stored.folder).path("results"), () => {});
    const shown =
      lines.find(({ verdict }) => verdict === "failed") ?? lines.find(({ repro }) => repro !== null) ?? lines[0];
    if (shown?.digest) await showLogs(shown, { args, file, nodes, folder: path.join(stored.folder, LOGS_FOLDER) });
    if (args.json) return;
    const print = args.reporter?.includes("json") ? terminal.err : terminal.out;
    const ended = lines.filter(({ counts }) => "allMessagesPerOperation" in counts);
    for (const line of figuresOf(stored.report.scenarios[0]!, ended.length)) print(`${line}\n`);
    if (!args.quiet) printNextSteps(terminal, { file, lines });
  };
  return (await campaignWithShrinking(campaign, undefined, { beforeSummary })).exitCode;
}

/**
 * Writes the scenario file and returns its path. The name contains a hash of the definition, so that other flags never
 * overwrite the scenario of an earlier repro.
 */
function writeScenario(definition: FileDefinition): string {
  const node = { ...definition.node, file: portable(path.relative(FOLDER, definition.node.file)) };
  const name = `${definition.workload}-${hashJson({ ...definition, node }).slice(0, 6)}`;
  const fields = Object.entries({ name, ...definition, node }).map(
    ([key, value]) => `  ${key}: ${JSON.stringify(value)},`,
  );
  const file = path.join(FOLDER, `${name}.mjs`);
  const text = [
    'import { maelstrom } from "seedbed/maelstrom";',
    "",
    "export default maelstrom({",
    ...fields,
    "});",
    "",
  ];
  try {
    fs.mkdirSync(FOLDER, { recursive: true });
    fs.writeFileSync(file, text.join("\n"));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new UsageError(`${file} cannot be written (${code}). Run the command in a directory that you can write to.`);
  }
  return file;
}

type LogRequest = {
  readonly args: MaelstromArguments;
  readonly file: string;
  readonly nodes: readonly string[];
  readonly folder: string;
};

/**
 * Writes the node logs of one run, and prints the logs that the `--log-*` flags request. A failed run uses its stored
 * trace. A run with an unknown verdict may be expensive, so only its start is rerun unless such a flag is given.
 */
async function showLogs(line: RunLine, { args, file, nodes, folder }: LogRequest): Promise<void> {
  const { repro, seed, verdict, events } = line;
  const terminal = makeTerminal(args);
  const failure = repro === null ? null : new StoredFailure(path.dirname(repro));
  const isAsked = args.logStderr || args.logNetSend || args.logNetRecv;
  if (!isAsked && verdict === "held") return;
  const isStored = !isAsked && failure?.has("trace") === true;
  const isCut = !isAsked && !isStored && events > LOGGED_EVENTS_MAX;
  // Run a truncated run from its seed, because a truncated replay would be reported as differing from the repro.
  const run = repro === null || isCut ? { target: file, seed, plan: args.plan } : { target: repro };
  const limit = isCut ? { eventsMax: LOGGED_EVENTS_MAX } : {};
  const trace = isStored
    ? failure.trace()
    : (await tracedRun("maelstrom test", { ...run, set: [] }, limit)).outcome.trace;
  for (const text of isAsked ? logLines(trace, args) : []) terminal.err(`${text}\n`);
  writeNodeLogs(folder, nodes, trace);
  const part = isCut ? ` (its first ${LOGGED_EVENTS_MAX} events; --log-stderr gives all)` : "";
  if (!args.json) terminal.err(`node logs of ${runLabel(line)}${part}: ${path.relative(process.cwd(), folder)}\n`);
}

function figuresOf({ floors: { counts } }: ScenarioReport, runs: number): string[] {
  const of = (name: string): number | undefined => counts[name]?.median;
  const scope = runs > 1 ? ` (median of ${runs} runs)` : "";
  const messages = `${of("serverMessagesPerOperation")} between servers, ${of("allMessagesPerOperation")} in all`;
  const latencies = ["Median", "P95", "P99", "Max"].map(
    (name) => `${name.toLowerCase()} ${of(`stableLatencyMs${name}`)}`,
  );
  return [
    ...(of("allMessagesPerOperation") ? [`messages per operation: ${messages}${scope}`] : []),
    ...(of("stableLatencyMsMax") === undefined ? [] : [`stable latency in ms: ${latencies.join(", ")}${scope}`]),
    ...(counts["malformedReplies"]?.runsPerCent
      ? ['some replies were malformed, and count as unknown outcomes: replay a seed, and look for "replied with"']
      : []),
  ];
}

function printNextSteps(
  { err, command }: Terminal,
  { file, lines }: { file: string; lines: readonly RunLine[] },
): void {
  if (lines.length === 1 && lines[0]!.verdict === "held")
    err(`One seed is one test. For more, add --test-count 100, or run: ${command(`campaign ${shellPath(file)}`)}\n`);
}
