/**
 * Starts the processes of runners, and keeps the idle ones of a campaign for its later work: a new process loads and
 * compiles everything again. The first one can load its modules while the parent still plans.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { spawnRunner } from "../../runtime/spawn.ts";
import { LOOP_MB, type RunnerLimits } from "./runner-limits.ts";
import { BUNDLE_VARIABLE, bundleUrl } from "../../runtime/loader/build.mjs";
import { pinnedEnvironment, savedFiles } from "./pinned-files.ts";

/**
 * What a runner is used for. A repeat checks that a run has the same digest in another process, so no runner does both
 * seeds and repeats. Shrinking and control runs take any.
 */
export type Use = "seeds" | "repeats" | "any";

/** See PoolOptions. */
type RunnerKind = Pick<RunnerLimits, "loop"> & {
  readonly execPath?: string;
  readonly entry?: URL;
  readonly isLongLived?: boolean;
  readonly measurement?: object | undefined;
  readonly use?: Use | undefined;
};

const HEAP_MB_MAX = 512;

/** The one that worked last is at the end. */
const idle: ChildProcess[] = [];
/** A runner that has done nothing yet has no use. */
const uses = new WeakMap<ChildProcess, Use>();
let campaigns = 0;
/** Campaigns overlap in this process. They keep no runners, which may have loaded another version of a file. */
let isShared = false;

/** Calls `work` with an ordinary runner already starting, for the next pool to take. Then it ends the idle runners. */
export async function withSpareRunner<T>(work: () => Promise<T>): Promise<T> {
  void endIdle();
  campaigns++;
  isShared ||= campaigns > 1;
  try {
    keep(spawn({}));
    return await work();
  } finally {
    if (--campaigns === 0) isShared = false;
    await endIdle();
  }
}

export function startRunner(kind: RunnerKind): ChildProcess {
  // The runner that was started ahead lacks the flags for a long life, so it waits for the repeats.
  const fits = (child: ChildProcess): boolean =>
    child.connected && (uses.has(child) ? kind.use === "any" || kind.use === uses.get(child) : !kind.isLongLived);
  // An idle runner has no overlay, and may not have loaded the scenario yet.
  const child = isOrdinary(kind) && savedFiles().length === 0 ? idle.findLast(fits) : undefined;
  if (child === undefined) return spawn(kind);
  idle.splice(idle.indexOf(child), 1);
  child.ref();
  child.channel?.ref();
  return child;
}

/** For a runner without a job. */
export function releaseRunner(child: ChildProcess, kind: RunnerKind): void {
  if (campaigns > 0 && !isShared && kind.use !== undefined && isOrdinary(kind)) {
    if (!uses.has(child)) uses.set(child, kind.use === "any" ? "repeats" : kind.use);
    keep(child);
  } else child.kill("SIGKILL");
}

/** Waits for their exits, because `time` counts only the children that a process has waited for. */
async function endIdle(): Promise<void> {
  const killed = idle.splice(0).filter((child) => child.kill("SIGKILL"));
  for (const child of killed) child.ref();
  await Promise.allSettled(killed.map((child) => once(child, "exit")));
}

function isOrdinary({ execPath, entry, measurement, loop }: RunnerKind): boolean {
  return [execPath, entry, measurement, loop].every((each) => each === undefined);
}

function keep(child: ChildProcess): void {
  child.on("error", () => {});
  idle.push(child);
  // It must not hide that a user's file waits for nothing (load-file.ts).
  child.unref();
  child.channel?.unref();
}

function spawn({ execPath, entry, measurement, loop, isLongLived = false }: RunnerKind): ChildProcess {
  const own = measurement === undefined ? "../runner" : "../coverage/runner";
  return spawnRunner({
    entry: entry ?? new URL(`${own}.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
    heapMbMax: loop === undefined ? HEAP_MB_MAX : LOOP_MB,
    isMemoryWatched: true,
    hasWatchdog: true,
    ...(entry === undefined && { env: { [BUNDLE_VARIABLE]: bundleUrl ?? "", ...pinnedEnvironment() } }),
    isLongLived,
    ...(execPath === undefined ? {} : { execPath }),
  });
}
