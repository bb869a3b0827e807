/**
 * A thread of a runner that works while the main thread is stuck in a loop. It listens on a pipe to the parent. When the
 * parent writes, it answers with the host whose event is running. When the pipe closes, the parent is gone, and it ends
 * the process.
 */
import type { ChildProcess } from "node:child_process";
import type { Socket } from "node:net";
import { Worker } from "node:worker_threads";
import { current } from "./guards/kit.ts";
import { longEvents } from "./progress.ts";

/** Tells a runner the descriptor of its pipe. */
export const WATCHDOG_VARIABLE = "SEEDBED_WATCHDOG";
export const WATCHDOG_DESCRIPTOR = 4;

const ANSWER_MS_MAX = 2_000;
/** A runner that is not stuck ends by itself in this time, and cleans up. */
const GRACE_MS = 1_000;
const DOOR = "seedbed.running-host";

/** The inspector interrupts the main thread, also within WebAssembly. */
const SOURCE = `
const pipe = new (require("node:net").Socket)({ fd: ${WATCHDOG_DESCRIPTOR} });
pipe.on("error", () => {});
pipe.on("close", () => setTimeout(() => process.kill(process.pid, "SIGKILL"), ${GRACE_MS}));
pipe.on("data", () => {
  const session = new (require("node:inspector").Session)();
  session.connectToMainThread();
  const expression = 'process[Symbol.for("${DOOR}")]()';
  session.post("Runtime.evaluate", { expression }, (_, answer) => pipe.write((answer?.result.value ?? "") + "\\n"));
});`;

/** In the runner. Does nothing if the parent has given it no pipe. */
export function startWatchdog(): void {
  if (process.env[WATCHDOG_VARIABLE] === undefined) return;
  delete process.env[WATCHDOG_VARIABLE];
  const value = (): string =>
    `${Math.round(longEvents.abandonedMs + longEvents.longestMs)} ${longEvents.areWatched()} ${current()?.hostName ?? ""}`;
  Object.defineProperty(process, Symbol.for(DOOR), { value });
  new Worker(SOURCE, { eval: true, execArgv: [], env: {} }).on("error", () => {}).unref();
}

/** `host` is null between events. The others are from `longEvents`; `longMs` is null if the runner did not answer. */
type RunnerState = { readonly host: string | null; readonly longMs: number | null; readonly isWatched: boolean };

/** In the parent. */
export async function askRunner(runner: ChildProcess): Promise<RunnerState> {
  const pipe = runner.stdio[WATCHDOG_DESCRIPTOR] as Socket;
  const text = await new Promise<string>((resolve) => {
    setTimeout(resolve, ANSWER_MS_MAX, "").unref();
    pipe.once("data", (line) => resolve(String(line))).write("?");
  });
  const [, ms, watched, host] = /(\d+) (\w+) (.*)\n$/.exec(text) ?? [];
  return { host: host || null, longMs: ms === undefined ? null : Number(ms), isWatched: watched === "true" };
}
