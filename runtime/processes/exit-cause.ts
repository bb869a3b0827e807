/**
 * Determines why a child process died. V8 aborts in the same way for a full heap and for a failed assertion, so only
 * the child's standard error distinguishes them.
 */
import type { ChildProcess } from "node:child_process";
import type { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { kernelMemoryKills } from "./capacity.ts";
import { escapeControls } from "../text/printable.ts";

export type ExitCause = {
  readonly isOutOfMemory: boolean;
  /** A description of how the child ended, followed by its last lines on standard error. */
  readonly lines: readonly string[];
};

/**
 * How much of a child's standard error to keep. It must exceed the native stack trace that V8 prints after the cause.
 */
const KEPT_CHARACTERS_MAX = 32_768;
const SHOWN = { linesMax: 6, charactersMax: 200 };
const OUT_OF_MEMORY = /^(?:FATAL ERROR:|# Fatal ).*(?:out of memory|OOM|invalid (?:size|array length))|std::bad_alloc/m;
/**
 * Matches lines of standard error that are not shown: native stack frames, their headings, separators and blank lines.
 */
const NOISE = /^\s*(?:\d+: (?:0x)?[\da-f]{6,}\b|-----|==== |\S+\(.*\) ?\[0x|#?\s*$)/;

const watched = new WeakMap<ChildProcess, { text: string; readonly earlierKills: number }>();

/** Starts keeping the tail of a child's standard error, which must be a pipe, for `exitCauseOf`. */
export function captureStderr(child: ChildProcess): void {
  const kept = { text: "", earlierKills: kernelMemoryKills() };
  watched.set(child, kept);
  const onData = (text: string): void => {
    kept.text = (kept.text + text).slice(-KEPT_CHARACTERS_MAX);
  };
  // An idle child must not keep this process alive.
  (child.stderr as Socket | null)
    ?.setEncoding("utf8")
    .on("data", onData)
    .on("error", () => {})
    .unref();
}

/** Describes why a child process died. Call it only after the child has exited. */
export async function exitCauseOf(child: ChildProcess): Promise<ExitCause> {
  // Wait for a full iteration of the event loop, because the exit may be reported before the pipe has been read. Do not
  // wait for the pipe to close, since a grandchild can inherit it.
  await nextTurn();
  await nextTurn();
  const { text, earlierKills } = watched.get(child)!; // `spawnRunner` registers every child
  // The kernel's OOM killer leaves no output, so detect it by the kernel's counter of such kills.
  const isKernelKill = child.signalCode === "SIGKILL" && kernelMemoryKills() > earlierKills;
  const words = text.split("\n").filter((line) => !NOISE.test(line));
  const shown = words.slice(-SHOWN.linesMax).map((line) => `  ${escapeControls(line.slice(0, SHOWN.charactersMax))}`);
  const how = isKernelKill
    ? "a kill by the kernel, which lacked memory"
    : (child.signalCode ?? `exit code ${child.exitCode}`);
  return {
    isOutOfMemory: isKernelKill || OUT_OF_MEMORY.test(text),
    lines: [`The process ended with ${how}.${shown.length > 0 ? " Its last output:" : ""}`, ...shown],
  };
}
