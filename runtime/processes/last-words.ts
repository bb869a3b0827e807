/** Why a child process has died. V8 aborts for a full heap as for a failed assertion, so only its output can tell. */
import type { ChildProcess } from "node:child_process";
import type { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { kernelMemoryKills } from "./capacity.ts";
import { escapeControls } from "../text/printable.ts";

export type Death = {
  readonly isOutOfMemory: boolean;
  /** How it ended, and its last lines on standard error. */
  readonly lines: readonly string[];
};

/** V8 prints a native stack trace of some kilobytes after the cause. */
const KEPT_CHARACTERS_MAX = 32_768;
const SHOWN = { linesMax: 6, charactersMax: 200 };
const OUT_OF_MEMORY = /^(?:FATAL ERROR:|# Fatal ).*(?:out of memory|OOM|invalid (?:size|array length))|std::bad_alloc/m;
/** Native frames, the headings of traces, and rules. */
const NOISE = /^\s*(?:\d+: (?:0x)?[\da-f]{6,}\b|-----|==== |\S+\(.*\) ?\[0x|#?\s*$)/;

const watched = new WeakMap<ChildProcess, { text: string; readonly earlierKills: number }>();

/** The child's standard error must be a pipe. */
export function keepLastWords(child: ChildProcess): void {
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

/** For a child that has exited. */
export async function deathOf(child: ChildProcess): Promise<Death> {
  // The exit may be reported before the pipe is read, which a whole turn of the loop does. The pipe's end may never
  // come, since a grandchild can inherit it.
  await nextTurn();
  await nextTurn();
  const { text, earlierKills } = watched.get(child)!; // `spawnRunner` watches every child
  // The kernel leaves a process no time for last words.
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
