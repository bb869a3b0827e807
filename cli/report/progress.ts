/** Shows on stderr that slow work goes on: one line that is redrawn on a terminal, and a line now and then elsewhere. */
import type { Terminal } from "./reporters.ts";

export type ProgressPrinter = {
  readonly show: (text: string) => void;
  /** Call before anything else is printed. */
  readonly clear: () => void;
};

const REDRAW_MS = 100;
const LINE_EVERY_MS = 3_000;

/** The first text is shown at once. */
export function progressPrinter(
  { isQuiet, isLive, status, err }: Pick<Terminal, "isQuiet" | "isLive" | "status" | "err">,
  nowMs: () => number = () => performance.now(),
): ProgressPrinter {
  let shownMs = Number.NEGATIVE_INFINITY;
  let isDrawn = false;
  return {
    show: (text) => {
      if (isQuiet || nowMs() - shownMs < (isLive ? REDRAW_MS : LINE_EVERY_MS)) return;
      shownMs = nowMs();
      if (isLive) status(text);
      else err(`${text}\n`);
      isDrawn = isLive;
    },
    clear: () => {
      if (isDrawn) status("");
      isDrawn = false;
    },
  };
}
