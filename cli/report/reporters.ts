/** Reporters: what a campaign tells while it runs and when it is over. Progress goes to stderr, results to stdout. */
import type { ChalkInstance } from "chalk";
import type { CampaignEvent } from "../../campaign/campaign-options.ts";
import type { CampaignReport } from "../../campaign/campaign-report.ts";
import { isKnown } from "../../campaign/kinds.ts";
import { failurePrinter } from "./failure-printer.ts";
import { compact, counted, grouped } from "./style.ts";
import { formatSummary } from "./summary.ts";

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
  /** The command that replays a repro file. */
  readonly replayCommand: (repro: string | null, scenario: string, seed: string) => string;
};

export type Reporter = {
  onEvent(event: CampaignEvent): void;
  onEnd(report: CampaignReport): void;
};

const REDRAW_MS = 100;
const LINE_EVERY_MS = 10_000;
/** A campaign that would take longer is meant to be stopped. */
const DAY_SECONDS = 86_400;

/**
 * The reporters of these names. Beside `json` the others speak on stderr: the document is alone on stdout. `junit` and
 * `html` say nothing: files in the store are theirs, junit.xml in every campaign. `github` speaks when failures have
 * been made small (github.ts).
 */
export function makeReporters(names: readonly ReporterName[], terminal: Terminal): Reporter[] {
  const beside = names.includes("json") ? { ...terminal, out: terminal.err } : terminal;
  const silent: Reporter = { onEvent: () => {}, onEnd: () => {} };
  const make: { readonly [name in ReporterName]: () => Reporter } = {
    progress: () => progressReporter(beside),
    dot: () => dotReporter(beside),
    json: () => jsonReporter(terminal),
    github: () => silent,
    junit: () => silent,
    html: () => silent,
  };
  return names.map((name) => make[name]());
}

/** A line that is redrawn on a terminal, and one line every ten seconds elsewhere. */
export function progressReporter(terminal: Terminal): Reporter {
  const failures = failurePrinter(terminal, () => clear());
  const startMs = performance.now();
  let drawnMs = 0;
  let events = 0;
  let failed = 0;
  let isDrawn = false;
  const clear = (): void => {
    if (isDrawn) terminal.status("");
    isDrawn = false;
  };
  const draw = (done: number, total: number): void => {
    const nowMs = performance.now();
    if (terminal.isQuiet || nowMs - drawnMs < (terminal.isLive ? REDRAW_MS : LINE_EVERY_MS)) return;
    drawnMs = nowMs;
    const perSecond = events / Math.max(0.001, (nowMs - startMs) / 1000);
    const leftSeconds = done === 0 ? DAY_SECONDS : (((nowMs - startMs) / done) * (total - done)) / 1000;
    const left = leftSeconds >= DAY_SECONDS ? "" : `, about ${Math.ceil(leftSeconds)} s left`;
    const runs = Number.isFinite(total) ? `${grouped(done)}/${counted(total, "run")}` : counted(done, "run");
    const text = `${runs}, ${failed} failed, ${compact(perSecond)} events/s${left}`;
    if (terminal.isLive) terminal.status(text);
    else terminal.err(`${text}\n`);
    isDrawn = terminal.isLive;
  };
  return {
    onEvent: (event) => {
      if (event.type === "run") {
        events += event.line.events;
        if (event.line.verdict === "failed" && !isKnown(event.line)) failed++;
        if (terminal.isVerbose) {
          clear();
          terminal.err(
            `${(isKnown(event.line) ? "known" : event.line.verdict).padEnd(8)} ${event.line.scenario} ${event.line.seed} ${event.line.digest ?? "-"} ${event.line.wallMs.toFixed(0)} ms\n`,
          );
        }
        // Real processes have no events, and show their phases instead.
        if (events > 0 || event.line.episodes === undefined) draw(event.done, event.total);
      }
      failures.onEvent(event);
    },
    onEnd: (report) => {
      failures.onEnd(report);
      clear();
      for (const line of formatSummary(report, terminal.style, terminal)) terminal.out(`${line}\n`);
    },
  };
}

/** One character a run. */
export function dotReporter(terminal: Terminal): Reporter {
  let column = 0;
  const endLine = (): void => {
    if (column > 0) terminal.err("\n");
    column = 0;
  };
  const failures = failurePrinter(terminal, endLine);
  return {
    onEvent: (event) => {
      if (event.type === "run" && !terminal.isQuiet) {
        terminal.err(isKnown(event.line) ? "k" : { held: ".", failed: "F", unknown: "?" }[event.line.verdict]);
        if (++column >= 80) endLine();
      }
      failures.onEvent(event);
    },
    onEnd: (report) => {
      failures.onEnd(report);
      endLine();
      for (const line of formatSummary(report, terminal.style, terminal)) terminal.out(`${line}\n`);
    },
  };
}

/** The document alone. */
export function jsonReporter(terminal: Terminal): Reporter {
  return { onEvent: () => {}, onEnd: (report) => terminal.out(`${JSON.stringify(report, null, 2)}\n`) };
}
