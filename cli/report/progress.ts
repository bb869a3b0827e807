/** Shows on stderr that slow work goes on: one line that is redrawn on a terminal, and a line now and then elsewhere. */
import { runAs } from "../../runtime/guards/kit.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import type { Terminal } from "./reporters.ts";

/** A function is called with the time so far, in milliseconds, whenever the line is drawn. */
type ProgressText = string | ((elapsedMs: number) => string);

export type ProgressPrinter = {
  readonly show: (text: ProgressText) => void;
  /** Call before anything else is printed. */
  readonly clear: () => void;
  /** Nothing is drawn until the next `show`. */
  readonly stop: () => void;
};

type Screen = Pick<Terminal, "isQuiet" | "isLive" | "status" | "err">;

const REDRAW_MS = 200;
/** In a log, work that ends sooner than `first` leaves no line. */
const LOG_MS = { first: 3_000, every: 10_000 };

/** The line has the time so far, and is drawn again while one step lasts. */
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
      // The timer may fire in the middle of a run in this process, and must stay outside of it.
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

/** Shows the present step of `work`. It begins with the first step. */
export async function withProgress<T>(
  terminal: Screen,
  work: (show: (text: string) => void, clear: () => void) => Promise<T>,
): Promise<T> {
  const progress = progressPrinter(terminal);
  return work(progress.show, progress.clear).finally(progress.stop);
}
