/** Connects a session to the terminal: it decodes keys, draws the lines that changed, and restores the terminal. */
import * as fs from "node:fs";
import { emitKeypressEvents, type Interface, type Key } from "node:readline";
import { shown } from "./cells.ts";
import { type Frame, frameOf } from "./frame.ts";
import { paste, press, quit } from "./input.ts";
import type { Session } from "./session.ts";

const CSI = "\u001b[";
/**
 * Escape sequences that enable the alternate screen and bracketed paste, and disable line wrapping, since the terminal
 * may compute character widths differently.
 */
const ENTER = `${CSI}?1049h${CSI}?2004h${CSI}?7l`;
const LEAVE = `${CSI}0m${CSI}?7h${CSI}?2004l${CSI}?25h${CSI}?1049l`;
const PASTE_END = `${CSI}201~`;
const PASTE_LENGTH_MAX = 1_000_000;
const ESCAPE_TIMEOUT_MS = 50;
/** Interval between redraws while idle. Due dates and plots change with the current day. */
const REFRESH_MS = 60_000;

/**
 * Runs the full-screen interface until the user quits, the terminal closes or `stop` is aborted. It then restores the
 * terminal.
 */
export async function showScreen(session: Session, hasColor: boolean, stop: AbortSignal): Promise<void> {
  const { stdin, stdout } = process;
  let drawn: readonly string[] = [];
  let pending: NodeJS.Immediate | null = null;
  let isShown = true;
  let finish = (): void => {};
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const draw = (): void => {
    pending = null;
    if (session.isQuitting) finish();
    const frame = frameOf(session, { width: stdout.columns || 80, height: stdout.rows || 24, hasColor });
    stdout.write(updateOf(drawn, frame));
    drawn = frame.lines;
  };
  const schedule = (): void => void (isShown && (pending ??= setImmediate(draw)));
  const onResize = (): void => {
    drawn = [];
    schedule();
  };
  const onEnd = (): void => {
    quit(session);
    finish();
  };
  const onKey = keyReader(session, schedule);
  const restore = (): void => {
    if (!isShown) return;
    isShown = false;
    try {
      stdin.setRawMode(false);
      fs.writeSync(stdout.fd, LEAVE);
    } catch {
      // The terminal has closed, so there is nothing to restore.
    }
  };
  // Restore the terminal on every exit. "uncaughtExceptionMonitor" fires before Node prints the error, so the message
  // stays visible.
  process.on("exit", restore).on("uncaughtExceptionMonitor", restore).prependListener("unhandledRejection", restore);
  emitKeypressEvents(stdin, { escapeCodeTimeout: ESCAPE_TIMEOUT_MS } as unknown as Interface);
  stdin.setRawMode(true).on("keypress", onKey).on("end", onEnd).on("error", onEnd);
  stdout.on("resize", onResize).write(ENTER);
  stop.addEventListener("abort", onEnd);
  session.onChange = schedule;
  const refresh = setInterval(schedule, REFRESH_MS);
  schedule();
  if (!stop.aborted) await finished;
  clearInterval(refresh);
  if (pending !== null) clearImmediate(pending);
  stdin.off("keypress", onKey).pause();
  restore();
  // Print a draft that could not be saved, so that the user does not lose the text.
  if (session.draft !== null && session.draft.purpose.kind !== "due")
    stdout.write(`Not saved: ${shown(session.draft.text)}\n`);
}

function updateOf(drawn: readonly string[], { lines, cursor }: Frame): string {
  const changed = lines.map((line, i) => (line === drawn[i] ? "" : `${CSI}${i + 1};1H${CSI}2K${line}`));
  const caret = cursor === undefined ? "" : `${CSI}${cursor.row + 1};${cursor.column + 1}H${CSI}?25h`;
  return `${CSI}?25l${drawn.length === 0 ? `${CSI}2J` : ""}${changed.join("")}${caret}`;
}

function keyReader(session: Session, onHandled: () => void): (text: string | undefined, key: Key) => void {
  let pasted: { text: string; tail: string } | null = null;
  return (_text, key) => {
    const { sequence = "" } = key;
    if (session.isQuitting) return;
    if (pasted !== null) {
      if (pasted.text.length <= PASTE_LENGTH_MAX) pasted.text += sequence;
      pasted.tail = (pasted.tail + sequence).slice(-PASTE_END.length);
      if (pasted.tail !== PASTE_END) return;
      if (pasted.text.length > PASTE_LENGTH_MAX) session.report("That is too much to paste. Use organize import.");
      else paste(session, pasted.text.slice(0, -PASTE_END.length));
      pasted = null;
    } else if (key.name === "paste-start") pasted = { text: "", tail: "" };
    else for (const name of namesOf(key)) press(session, name);
    onHandled();
  };
}

/**
 * Converts a Node keypress event to key names. Node reports Esc followed by a character as one Alt key. No binding uses
 * Alt, so that is split into two keys.
 */
function namesOf({ sequence = "", name = "", ctrl, shift, meta }: Key): string[] {
  const rest = sequence.replaceAll("\u001b", "");
  if (rest === "") return [...sequence].map(() => "escape");
  const isCharacter = [...rest].length === 1;
  const before = meta && (isCharacter || sequence[1] === "\u001b") ? ["escape"] : [];
  if (isCharacter && !/\p{Cc}/u.test(rest)) return [...before, rest];
  if (name === "return") return [...before, "enter"];
  return [...before, `${ctrl ? "ctrl-" : ""}${shift && name === "tab" ? "shift-" : ""}${name}`];
}
