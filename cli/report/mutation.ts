/** The progress and the report of a mutation test, as terminal text. */
import type { MutationEvent } from "../../campaign/mutation/conduct.ts";
import type { Mutant } from "../../campaign/mutation/mutant.ts";
import type { Prepared } from "../../campaign/mutation/prepare.ts";
import type { MutationReport, ReportedMutant } from "../../campaign/mutation/report.ts";
import type { Trial } from "../../campaign/mutation/trial.ts";
import type { Terminal } from "./reporters.ts";
import { counted, grouped, table } from "./style.ts";

type Progress = { readonly onEvent: (event: MutationEvent) => void; readonly end: () => void };

/** Without `--verbose`, the removed and the added lines of a mutant's diff are each truncated to about this many. */
const DIFF_LINES_MAX = 8;

/**
 * Prints the start of a mutation test, and returns the handler that prints its progress. On a terminal it also shows a
 * status line, which `end` removes.
 */
export function mutationProgress(
  { mutants, total, texts, choice }: Prepared,
  folder: string,
  terminal: Terminal,
): Progress {
  const status = (text: string): void => {
    if (terminal.isLive && !terminal.isQuiet) terminal.status(text);
  };
  const line = (text: string): void => {
    status("");
    if (!terminal.isQuiet) terminal.err(`${text}\n`);
  };
  const budget = seconds(choice.budgetMs);
  line(
    `${grouped(mutants.length)} of ${counted(total, "mutant")} in ${counted(texts.size, "file")}, a budget of ${budget} of processor time each; results are in ${folder}`,
  );
  const onEvent = (event: MutationEvent): void => {
    if (event.type === "notice") {
      status("");
      terminal.err(`${event.message}\n`);
    } else if (event.type === "baseline") {
      const text = `without mutants: ${counted(event.runs, "run")} in ${seconds(event.cpuMs)}`;
      (event.isDone ? line : status)(text);
    } else if (event.type === "trying") status(`${event.done}/${mutants.length} trying ${event.mutant.id} …`);
    else line(`${event.done}/${mutants.length} ${nameOf(event.mutant)}: ${outcomeOf(event.trial)}`);
  };
  return { onEvent, end: () => status("") };
}

export function mutationText(report: MutationReport, terminal: Pick<Terminal, "style" | "isVerbose">): string {
  const { counts, mutants, score } = report;
  const shown = ["survived", "unreached", ...(terminal.isVerbose ? ["killed"] : [])];
  const details = shown.flatMap((status) => mutants.filter((mutant) => mutant.status === status));
  const rows: [string, number][] = [
    ["killed by a check", counts.check],
    ["killed only by an exception", counts.exception],
    ["killed only by a timeout", counts.timeout],
    ["survived", counts.survived],
    ["never reached", counts.unreached],
  ];
  if (counts.pending > 0) rows.push(["not tested yet", counts.pending]);
  const killed = counts.check + counts.exception + counts.timeout;
  const finished = counted(mutants.length - counts.pending, "mutant");
  return [
    ...details.flatMap((mutant) => [...detailLines(mutant, terminal), ""]),
    ...table(rows.map(([name, count]) => [name, grouped(count)])),
    ...(score === null
      ? []
      : [terminal.style.bold(`${grouped(killed)} of ${finished} killed (${Math.floor(score)}%)`)]),
    "",
  ].join("\n");
}

function detailLines(mutant: ReportedMutant, { style, isVerbose }: Pick<Terminal, "style" | "isVerbose">): string[] {
  if (mutant.status === "pending") return [];
  const changed = mutant.diff.split("\n").slice(3);
  const side = (sign: string, paint: (text: string) => string): string[] => {
    const lines = changed.filter((line) => line.startsWith(sign));
    const cut = isVerbose || lines.length <= DIFF_LINES_MAX + 1 ? 0 : lines.length - DIFF_LINES_MAX;
    const kept = lines.slice(0, lines.length - cut).map((line) => paint(line));
    return cut === 0 ? kept : [...kept, style.dim(`${sign} … ${counted(cut, "more line")}`)];
  };
  return [
    `${style.bold(nameOf(mutant))}: ${outcomeOf(mutant)}`,
    ...(mutant.kill === null ? [] : [mutant.kill.reason]),
    ...side("-", style.red),
    ...side("+", style.green),
  ];
}

function nameOf({ id, file, location, mutator }: Mutant): string {
  return `${id} ${file}:${location.start.line} ${mutator}`;
}

function outcomeOf({ status, kill, runs, reachingRuns, unknownRuns, comparedRuns, changedRuns, cpuMs }: Trial): string {
  if (status === "unreached") return "never reached";
  if (kill !== null) {
    const by = { check: kill.property, exception: "an exception", timeout: "a timeout" }[kill.by];
    return `killed by ${by} (${kill.scenario}, run ${kill.seed}) after ${counted(runs, "run")}, ${seconds(cpuMs)}`;
  }
  const unknown = unknownRuns === 0 ? "" : `, ${grouped(unknownRuns)} unknown`;
  const digests = `${grouped(changedRuns)} of ${counted(comparedRuns, "digest")} changed`;
  return `survived ${counted(runs, "run")} (${grouped(reachingRuns)} reached it${unknown}; ${digests})`;
}

function seconds(ms: number): string {
  return `${Number((ms / 1000).toFixed(1))} s`;
}
