/** Prints the progress of model checking a TLA+ specification. */
import type { Progress } from "../../../tla/index.ts";
import type { ProgressLine } from "../../../tla/runner/engine.ts";
import type { Terminal } from "../reporters.ts";
import { compact, grouped } from "../style.ts";

const REDRAW_MS = 100;
const LINE_EVERY_MS = 10_000;

/** Creates the progress display: one line that is redrawn on a terminal, or a new line every ten seconds in a log. */
export function progressLine(terminal: Terminal): ProgressLine {
  const startMs = performance.now();
  let drawnMs = startMs;
  let isDrawn = false;
  return {
    draw: ({ distinct, total, depth, queued }: Progress): void => {
      const nowMs = performance.now();
      if (terminal.isQuiet || nowMs - drawnMs < (terminal.isLive ? REDRAW_MS : LINE_EVERY_MS)) return;
      drawnMs = nowMs;
      const rate = compact(total / Math.max(0.001, (nowMs - startMs) / 1000));
      const text =
        `depth ${depth}: ${grouped(total)} states generated (${rate}/s), ${grouped(distinct)} distinct, ` +
        `${grouped(queued)} left on the queue`;
      if (terminal.isLive) terminal.status(text);
      else terminal.err(`${text}\n`);
      isDrawn = terminal.isLive;
    },
    clear: (): void => {
      if (isDrawn) terminal.status("");
      isDrawn = false;
    },
  };
}
