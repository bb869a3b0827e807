/** Runs a crash check in a child process, because a script can loop forever or exhaust the memory. */
import type { CrashReport } from "../run/crash/report.ts";
import { formatDuration } from "../runtime/text/duration.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { deathOf } from "../runtime/processes/last-words.ts";
import { processorMs, spawnRunner } from "../runtime/processes/spawn.ts";
import type { CrashJob, CrashMessage, StuckBoot } from "./crash/messages.ts";

export type Supervision = {
  /** The processor time that one boot may take. */
  readonly timeoutMs: number;
  /** Called a few times a second, with the number of boots so far. */
  readonly onProgress: (boots: number) => void;
};

const ENTRY = new URL(`./crash/main${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url);
const HEAP_MB = 2_048;
const POLL_MS = 200;
/** A blocked thread uses no processor time, so real time has a limit too. */
const REAL_TIME_FACTOR = 20;

/** Rejects with UsageError for scripts that cannot be checked. */
export async function checkScripts(job: CrashJob, supervision: Supervision): Promise<CrashReport> {
  const first = await attempt(job, supervision);
  if ("verdict" in first) return first;
  // The check is deterministic: a second attempt reaches the same state, and can describe it.
  const second = await attempt({ ...job, stuck: first }, supervision);
  if ("verdict" in second) return second;
  throw new UsageError(`The scripts cannot be checked, because a run fails irreproducibly: ${second.reason}.`);
}

function attempt(job: CrashJob, { timeoutMs, onProgress }: Supervision): Promise<CrashReport | StuckBoot> {
  const child = spawnRunner({ entry: ENTRY, heapMbMax: HEAP_MB });
  const stop = (): void => void child.kill("SIGKILL");
  const now = (): { realMs: number; usedMs: number } => {
    const realMs = performance.now();
    return { realMs, usedMs: processorMs(child.pid ?? 0) ?? realMs };
  };
  let boot = 0;
  let timer: NodeJS.Timeout | undefined;
  process.once("exit", stop);
  return new Promise<CrashReport | StuckBoot>((resolve, reject) => {
    let since = { boot, ...now() };
    timer = setInterval(() => {
      const { realMs, usedMs } = now();
      onProgress(boot);
      if (boot === 0 || boot !== since.boot) since = { boot, realMs, usedMs };
      else if (usedMs - since.usedMs > timeoutMs || realMs - since.realMs > timeoutMs * REAL_TIME_FACTOR)
        resolve({ boot, reason: `it does not finish within ${formatDuration(timeoutMs)} (--run-timeout)` });
    }, POLL_MS);
    child.on("message", (message: CrashMessage) => {
      if (message.type === "boot") boot = message.boot;
      else if (message.type === "report") resolve(message.report);
      else reject(message.isUsage ? new UsageError(message.message) : new Error(message.message));
    });
    child.on("error", reject).on("close", async (code, signal) => {
      const { isOutOfMemory, lines } = await deathOf(child);
      if (boot > 0 && isOutOfMemory) resolve({ boot, reason: `it needs more than ${HEAP_MB} MiB of memory` });
      else
        reject(
          new Error(
            `the process of the crash check ended with ${signal ?? `exit code ${code}`}\n${lines.slice(1).join("\n")}`.trim(),
          ),
        );
    });
    child.send(job, () => {});
  }).finally(() => {
    clearInterval(timer);
    stop();
    process.off("exit", stop);
  });
}
