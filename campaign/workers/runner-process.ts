/**
 * Starts the processes of runners, and keeps the idle ones of a campaign for its later work: a new process loads and
 * compiles everything again. The first one can load its modules while the parent still plans.
 */
import type { ChildProcess } from "node:child_process";
import { spawnRunner } from "../../runtime/spawn.ts";

/**
 * What a runner is used for. A repeat checks that a run has the same digest in another process, so no runner does both
 * seeds and repeats. Shrinking takes any.
 */
export type Use = "seeds" | "repeats" | "shrinking";

/** See PoolOptions. */
type RunnerKind = {
  readonly execPath?: string;
  readonly entry?: URL;
  readonly isLongLived?: boolean;
  readonly measurement?: object | undefined;
  readonly use?: Use | undefined;
};

const HEAP_MB_MAX = 512;

/** A runner that has done nothing yet has no use. */
const idle = new Map<ChildProcess, Use | undefined>();
let campaigns = 0;
/** Campaigns overlap in this process. They keep no runners, which may have loaded another version of a file. */
let isShared = false;

/** Calls `work` with an ordinary runner already starting, for the next pool to take. Then it ends the idle runners. */
export async function withSpareRunner<T>(work: () => Promise<T>): Promise<T> {
  endIdle();
  campaigns++;
  isShared ||= campaigns > 1;
  try {
    keep(spawn({}), undefined);
    return await work();
  } finally {
    endIdle();
    if (--campaigns === 0) isShared = false;
  }
}

export function startRunner(kind: RunnerKind): ChildProcess {
  for (const [child, use] of idle) {
    if (use !== undefined && use !== kind.use && kind.use !== "shrinking") continue;
    idle.delete(child);
    if (isOrdinary(kind) && child.connected) {
      child.ref();
      child.channel?.ref();
      return child;
    }
    child.kill("SIGKILL");
  }
  return spawn(kind);
}

/** For a runner without a job. */
export function releaseRunner(child: ChildProcess, kind: RunnerKind): void {
  if (campaigns > 0 && !isShared && kind.use !== undefined && isOrdinary(kind)) keep(child, kind.use);
  else child.kill("SIGKILL");
}

function endIdle(): void {
  for (const child of idle.keys()) child.kill("SIGKILL");
  idle.clear();
}

function isOrdinary({ execPath, entry, measurement, isLongLived = false }: RunnerKind): boolean {
  return !isLongLived && [execPath, entry, measurement].every((each) => each === undefined);
}

function keep(child: ChildProcess, use: Use | undefined): void {
  child.on("error", () => {});
  idle.set(child, use);
  // It must not hide that a user's file waits for nothing (load-file.ts).
  child.unref();
  child.channel?.unref();
}

function spawn({ execPath, entry, measurement, isLongLived = false }: RunnerKind): ChildProcess {
  const own = measurement === undefined ? "../runner" : "../coverage/runner";
  return spawnRunner({
    entry: entry ?? new URL(`${own}.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
    heapMbMax: HEAP_MB_MAX,
    isMemoryWatched: true,
    hasWatchdog: true,
    isLongLived,
    ...(execPath === undefined ? {} : { execPath }),
  });
}
