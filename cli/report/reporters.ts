/** Reporters: what a campaign tells while it runs and when it is over. Progress goes to stderr, results to stdout. */
import type { ChalkInstance } from "chalk";
import type { CampaignEvent } from "../../campaign/campaign-options.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { isKnown, kindsOfLine, knownReason } from "../../campaign/failures/kinds.ts";
import { CampaignProgress } from "./campaign-progress.ts";
import { progressPrinter } from "./progress.ts";
import { formatSummary, type SummaryWish } from "./summary.ts";
import { type Origin, runLabel } from "../../campaign/runs/run-name.ts";

export const REPORTERS = ["progress", "dot", "json", "junit", "github", "html"] as const;
export type ReporterName = (typeof REPORTERS)[number];

export type Terminal = {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Replaces the current line of stderr; an empty text clears it. Only where `isLive`. */
  readonly status: (text: string) => void;
  readonly style: ChalkInstance;
  /** stderr is a terminal that a status line may be redrawn on. */
  readonly isLive: boolean;
  readonly isQuiet: boolean;
  readonly isVerbose: boolean;
  /** How the reader calls a command of the tool: "list" as "npx seedbed list". */
  readonly command: (words: string) => string;
  /** It prints a round of `--watch` that new processes have yet to confirm. */
  readonly isUnconfirmed?: boolean;
  /** The command that replays a repro file. */
  readonly replayCommand: (repro: string | null, scenario: string, seed: string, origin?: Origin) => string;
};

/** The first run is about to start. */
type Started = { readonly type: "started"; readonly isSimulated: boolean };

export type Reporter = {
  onEvent(event: CampaignEvent | Started): void;
  /** The runs have ended. */
  onEnd(report: CampaignReport): void;
  /** Shrinking has ended too. Nothing is printed after this. */
  onSummary?(report: CampaignReport, wish: SummaryWish): void;
};

/** For a check whose every failure is a kind of its own. */
const ANNOUNCED_MAX = 20;

/**
 * The reporters of these names. Beside `json` the others speak on stderr: the document is alone on stdout. `junit` and
 * `html` say nothing: files in the store are theirs, junit.xml in every campaign. `github` speaks when failures have
 * been made small (github.ts).
 */
export function makeReporters(names: readonly ReporterName[], terminal: Terminal, timeLimitMs?: number): Reporter[] {
  const beside = names.includes("json") ? { ...terminal, out: terminal.err } : terminal;
  const onSummary: Reporter["onSummary"] = (report, wish) =>
    beside.out(
      `${formatSummary(report, terminal.style, { ...wish, isUnconfirmed: terminal.isUnconfirmed }).join("\n")}\n`,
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

/** Prints how far the runs are, and no summary. */
export function progressReporter(terminal: Terminal, timeLimitMs?: number): Reporter {
  let printer: ReturnType<typeof progressPrinter> | undefined;
  const announce = announcer(terminal, () => printer?.clear());
  const progress = new CampaignProgress(timeLimitMs);
  let isSimulated = true;
  return {
    onEvent: (event) => {
      if (event.type === "run" && terminal.isVerbose) {
        const { line } = event;
        printer?.clear();
        terminal.err(
          `${(isKnown(line) ? "known" : line.verdict).padEnd(8)} ${line.scenario} ${line.seed} ${line.digest ?? "-"} ${line.wallMs.toFixed(0)} ms\n`,
        );
      }
      // Real processes show their phases instead.
      if (event.type === "started") isSimulated = event.isSimulated;
      if (event.type === "run" || event.type === "search") progress.add(event);
      printer ??= progressPrinter(terminal);
      if (isSimulated) printer.show((elapsedMs) => progress.text(elapsedMs));
      announce(event);
    },
    onEnd: () => printer?.stop(),
  };
}

/** One character a run. */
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

/** Prints each new kind of failure in one line, and divergences and notices. It calls `before` first. */
function announcer({ err, style, isQuiet }: Terminal, before: () => void): Reporter["onEvent"] {
  const announced = new Set<string>();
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
    // The findings of episodes are grouped by their cause, and not by kind.
    if (event.type !== "run" || isQuiet || (event.line.episodes?.findings.length ?? 0) > 0) return;
    const { line } = event;
    for (const kind of kindsOfLine(line)) {
      const text = `${line.scenario}: ${kind}`;
      if (announced.has(text) || announced.size >= ANNOUNCED_MAX || knownReason(line, kind) !== undefined) continue;
      announced.add(text);
      print(`${style.red("found")} in ${text.replaceAll("\n", " ")}`);
    }
  };
}
