/** Runs a crash check in a child process, because a script can loop forever or exhaust the memory. */
import type { CrashReport } from "../run/crash/report.ts";
import { formatDuration } from "../runtime/text/duration.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { exitCauseOf } from "../runtime/processes/exit-cause.ts";
import { processorMs, spawnRunner } from "../runtime/processes/spawn.ts";
import type { CrashJob, CrashMessage, StuckBoot } from "./crash/messages.ts";

export type Supervision = {
  /** Maximum processor time of one boot, that is, of one execution of the script or the verifier. */
  readonly timeoutMs: number;
  /** Called a few times a second, with the number of times that a script has been started so far. */
  readonly onProgress: (boots: number) => void;
};

const ENTRY = new URL(`./crash/main${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url);
const HEAP_MB = 2_048;
const POLL_MS = 200;
/**
 * A boot may take this many times its processor time limit in real time. A blocked thread uses no processor time, so
 * that limit alone would not stop it.
 */
const REAL_TIME_FACTOR = 20;

/**
 * Runs the crash check in a child process, and returns its report. Rejects with UsageError if the scripts cannot be
 * checked.
 */
export async function checkScripts(job: CrashJob, supervision: Supervision): Promise<CrashReport> {
  const first = await attempt(job, supervision);
  if ("verdict" in first) return first;
  // A boot hung or ran out of memory. The check is deterministic, so a second attempt reaches the same boot and reports
  // it as the failure.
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
      const { isOutOfMemory, lines } = await exitCauseOf(child);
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
