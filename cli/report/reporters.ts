/** The reporters, which print a campaign's progress to stderr and its results to stdout. */
import type { ChalkInstance } from "chalk";
import type { CampaignEvent } from "../../campaign/campaign-options.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { isKnown, kindsOfLine, knownReason } from "../../campaign/failures/kinds.ts";
import { CampaignProgress } from "./campaign-progress.ts";
import { UNSUPPORTED_PROPERTY } from "../../run/verdict/denials.ts";
import { progressPrinter } from "./progress.ts";
import { formatSummary, type SummaryOptions } from "./summary.ts";
import { type Origin, runLabel } from "../../campaign/runs/run-name.ts";

export const REPORTERS = ["progress", "dot", "json", "junit", "github", "html"] as const;
export type ReporterName = (typeof REPORTERS)[number];

export type Terminal = {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Replaces the current line of stderr; an empty text clears it. Use it only if `isLive` is true. */
  readonly status: (text: string) => void;
  readonly style: ChalkInstance;
  /** True if stderr is a terminal, on which a status line can be redrawn. */
  readonly isLive: boolean;
  readonly isQuiet: boolean;
  readonly isVerbose: boolean;
  /** Turns a subcommand into the full command that the user should type, such as "list" into "npx seedbed list". */
  readonly command: (words: string) => string;
  /** True while printing a round of `--watch` whose pass has not yet been confirmed in fresh processes. */
  readonly isUnconfirmed?: boolean;
  /** Returns the command that replays a run: from its repro file, or from its scenario and seed if `repro` is null. */
  readonly replayCommand: (repro: string | null, scenario: string, seed: string, origin?: Origin) => string;
};

/** The event that reporters receive just before a campaign's first run starts. */
type Started = { readonly type: "started"; readonly isSimulated: boolean; readonly isInTrials?: () => boolean };

export type Reporter = {
  onEvent(event: CampaignEvent | Started): void;
  /** Called when the campaign's runs have ended, before failures are shrunk. */
  onEnd(report: CampaignReport): void;
  /** Called last, after shrinking has ended, to print the summary. */
  onSummary?(report: CampaignReport, options: SummaryOptions): void;
};

/**
 * Maximum number of kinds of failure announced while a campaign runs. It matters for a check whose every failure is a
 * different kind.
 */
const ANNOUNCED_MAX = 20;

/**
 * Creates the named reporters. With `json`, the others print to stderr, so that stdout has only the JSON document.
 * `junit`, `html` and `github` print nothing here: junit.xml is written for every campaign, and the other two are
 * produced after shrinking (cli/campaign-end.ts).
 */
export function makeReporters(names: readonly ReporterName[], terminal: Terminal, timeLimitMs?: number): Reporter[] {
  const beside = names.includes("json") ? { ...terminal, out: terminal.err } : terminal;
  const onSummary: Reporter["onSummary"] = (report, options) =>
    beside.out(
      `${formatSummary(report, terminal.style, { ...options, isUnconfirmed: terminal.isUnconfirmed }).join("\n")}\n`,
    );
  const silent: Reporter = { onEvent: () => {}, onEnd: () => {} };
  const make: { readonly [name in ReporterName]: () => Reporter } = {
    progress: () => ({ ...progressReporter(terminal, timeLimitMs), onSummary }),
    dot: () => ({ ...dotReporter(terminal), onSummary }),
    json: () => ({ ...silent, onEnd: (report) => terminal.out(`${JSON.stringify(report, null, 2)}\n`) }),
    github: () => silent,
    junit: () => silent,
    html: () => silent,
  };
  return names.map((name) => make[name]());
}

/** Returns a reporter that prints a campaign's progress, but no summary. */
export function progressReporter(terminal: Terminal, timeLimitMs?: number): Reporter {
  let printer: ReturnType<typeof progressPrinter> | undefined;
  const announce = announcer(terminal, () => printer?.clear());
  const progress = new CampaignProgress(timeLimitMs);
  let started: Started | undefined;
  return {
    onEvent: (event) => {
      if (event.type === "run" && terminal.isVerbose) {
        const { line } = event;
        printer?.clear();
        terminal.err(
          `${(isKnown(line) ? "known" : line.verdict).padEnd(8)} ${line.scenario} ${line.seed} ${line.digest ?? "-"} ${line.wallMs.toFixed(0)} ms\n`,
        );
      }
      // Runs against real processes show their own phases instead of this progress line.
      if (event.type === "started") started = event;
      if (event.type === "run" || event.type === "search") progress.add(event);
      printer ??= progressPrinter(terminal);
      if (started?.isSimulated !== false)
        printer.show((elapsedMs) => progress.text(elapsedMs, started?.isInTrials?.()));
      announce(event);
    },
    onEnd: () => printer?.stop(),
  };
}

/** Returns a reporter that prints one character for each run. */
function dotReporter(terminal: Terminal): Reporter {
  let column = 0;
  const endLine = (): void => {
    if (column > 0) terminal.err("\n");
    column = 0;
  };
  const announce = announcer(terminal, endLine);
  return {
    onEvent: (event) => {
      if (event.type === "run" && !terminal.isQuiet) {
        terminal.err(isKnown(event.line) ? "k" : { held: ".", failed: "F", unknown: "?" }[event.line.verdict]);
        if (++column >= 80) endLine();
      }
      announce(event);
    },
    onEnd: endLine,
  };
}

/**
 * Returns an event handler that prints notices, nondeterminism, the first unsupported feature that each scenario uses,
 * and one line for each new kind of failure. It calls `before` ahead of each message.
 */
function announcer({ err, style, isQuiet }: Terminal, before: () => void): Reporter["onEvent"] {
  const announced = new Set<string>();
  const refused = new Set<string>();
  const print = (text: string): void => {
    before();
    err(`${text}\n`);
  };
  return (event) => {
    if (event.type === "notice") print(event.message);
    if (event.type === "divergence")
      print(
        `${style.red.bold("NONDETERMINISM")}  ${event.scenario}  ${runLabel(event)}: two executions differ.\n${event.difference}`,
      );
    // Runs with findings of episodes are not announced, because those findings are grouped by cause rather than by kind
    // of failure.
    if (event.type !== "run" || isQuiet || (event.line.episodes?.findings.length ?? 0) > 0) return;
    const { line } = event;
    const refusal = line.properties.find(({ name }) => line.happened?.wasRefused || name === UNSUPPORTED_PROPERTY);
    if (refusal !== undefined && !refused.has(line.scenario)) {
      refused.add(line.scenario);
      print(`${style.yellow("refused")} in ${line.scenario}: ${refusal.reason.split("\n", 1)[0]}`);
    }
    for (const kind of kindsOfLine(line)) {
      const text = `${line.scenario}: ${kind}`;
      if (announced.has(text) || announced.size >= ANNOUNCED_MAX || knownReason(line, kind) !== undefined) continue;
      announced.add(text);
      print(`${style.red("found")} in ${text.replaceAll("\n", " ")}`);
    }
  };
}
