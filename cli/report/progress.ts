/**
 * Shows the progress of slow work on stderr: one line that is redrawn on a terminal, or an occasional new line in a
 * log.
 */
import { runAs } from "../../runtime/guards/kit.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import type { Terminal } from "./reporters.ts";

/**
 * The text of a progress line, or a function that computes it from the elapsed milliseconds whenever the line is drawn.
 */
type ProgressText = string | ((elapsedMs: number) => string);

export type ProgressPrinter = {
  readonly show: (text: ProgressText) => void;
  /** Erases the progress line. Call it before printing anything else. */
  readonly clear: () => void;
  /** Erases the progress line, and stops redrawing it until the next `show`. */
  readonly stop: () => void;
};

type Screen = Pick<Terminal, "isQuiet" | "isLive" | "status" | "err">;

const REDRAW_MS = 200;
/** When stderr is not a terminal: the delay before the first progress line, and the interval between later lines. */
const LOG_MS = { first: 3_000, every: 10_000 };

/**
 * Creates a progress printer. Its line includes the elapsed time, and is redrawn periodically even if the text does not
 * change.
 */
export function progressPrinter(
  { isQuiet, isLive, status, err }: Screen,
  nowMs: () => number = () => performance.now(),
): ProgressPrinter {
  const startMs = nowMs();
  let dueMs = isLive ? 0 : LOG_MS.first;
  let text: ProgressText = "";
  let timer: NodeJS.Timeout | undefined;
  let isDrawn = false;
  const draw = (): void => {
    const elapsedMs = nowMs() - startMs;
    if (elapsedMs < dueMs) return;
    dueMs = elapsedMs + (isLive ? REDRAW_MS : LOG_MS.every);
    const line = `${Math.round(elapsedMs / 1000)} s: ${escapeControls(typeof text === "string" ? text : text(elapsedMs))} …`;
    if (isLive) status(line);
    else err(`${line}\n`);
    isDrawn = isLive;
  };
  const clear = (): void => {
    if (isDrawn) status("");
    isDrawn = false;
  };
  return {
    show: (given) => {
      if (isQuiet) return;
      text = given;
      draw();
      // The timer may fire during a simulated run in this process, so `runAs(null, …)` keeps the callback outside of
      // any simulated host.
      timer ??= setInterval(() => runAs(null, draw), REDRAW_MS).unref();
    },
    clear,
    stop: () => {
      clearInterval(timer);
      timer = undefined;
      clear();
    },
  };
}

/** Runs `work` with a progress line, which appears when `work` first calls `show` and is removed when it ends. */
export async function withProgress<T>(
  terminal: Screen,
  work: (show: (text: string) => void, clear: () => void) => Promise<T>,
): Promise<T> {
  const progress = progressPrinter(terminal);
  return work(progress.show, progress.clear).finally(progress.stop);
}
