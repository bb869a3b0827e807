/**
 * The parent's end of the pipe to a runner's watchdog thread (engine/long-events.ts), which replies even while the
 * runner is stuck.
 */
import type { ChildProcess } from "node:child_process";
import type { Socket } from "node:net";

/** The environment variable that tells a runner that it has a watchdog pipe, at `WATCHDOG_DESCRIPTOR`. */
export const WATCHDOG_VARIABLE = "SEEDBED_WATCHDOG";
export const WATCHDOG_DESCRIPTOR = 4;

const REPLY_MS_MAX = 2_000;

/**
 * A watchdog's report on its runner. `host` is the simulated host whose event is running, or null between events.
 * `longMs` is the processor time of long events, or null if the runner did not reply. progress.ts defines the rest.
 */
type RunnerState = {
  readonly host: string | null;
  readonly longMs: number | null;
  readonly isWatched: boolean;
  readonly openCalls: string | undefined;
};

export async function queryRunner(runner: ChildProcess): Promise<RunnerState> {
  const pipe = runner.stdio[WATCHDOG_DESCRIPTOR] as Socket;
  const text = await new Promise<string>((resolve) => {
    setTimeout(resolve, REPLY_MS_MAX, "").unref();
    pipe.once("data", (line) => resolve(String(line))).write("?");
  });
  const [, ms, watched, host, openCalls] = /(\d+) (\w+) (.*)\t(.*)\n$/.exec(text) ?? [];
  return { host: host || null, longMs: ms === undefined ? null : Number(ms), isWatched: watched === "true", openCalls };
}
