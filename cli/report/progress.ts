/** Shows on stderr that slow work goes on: one line that is redrawn on a terminal, and a line now and then elsewhere. */
import { escapeControls } from "../../runtime/printable.ts";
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

const PHASE_MS = { live: 250, logged: 10_000 };

/** Shows the present phase of `work` and the time so far, also while one phase lasts. It begins with the first phase. */
export async function withPhases<T>(
  terminal: Terminal,
  work: (onProgress: (text: string) => void) => Promise<T>,
): Promise<T> {
  const phases = phasePrinter(terminal);
  return work(phases.show).finally(phases.stop);
}

export function phasePrinter(terminal: Terminal): ProgressPrinter & { readonly stop: () => void } {
  const [printer, startMs] = [progressPrinter(terminal), performance.now()];
  let [phase, timer] = ["", undefined as NodeJS.Timeout | undefined];
  const draw = (): void =>
    printer.show(`${Math.round((performance.now() - startMs) / 1000)} s: ${escapeControls(phase)} …`);
  return {
    show: (text) => {
      phase = text;
      if (timer === undefined) draw();
      timer ??= setInterval(draw, terminal.isLive ? PHASE_MS.live : PHASE_MS.logged).unref();
    },
    clear: printer.clear,
    stop: () => {
      clearInterval(timer);
      printer.clear();
    },
  };
}
