/**
 * Starts worker processes (runners), and keeps idle ones for a campaign's later work, because a new process must load
 * and compile everything again. The first runner can load its modules while the parent is still planning.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { spawnRunner } from "../../runtime/processes/spawn.ts";
import { LOOP_MB, type RunnerLimits } from "./runner-limits.ts";
import { BUNDLE_VARIABLE, bundleUrl } from "../../runtime/loader/build.mjs";
import { OVERLAY_VARIABLE } from "../../runtime/loader/overlay.mjs";
import { pinnedEnvironment, savedFiles } from "./pinned-files.ts";
import type { Forgotten, FromRunner, ToRunner } from "./protocol.ts";

/**
 * What a worker process is used for. A repeat checks that a run has the same digest in another process, so no worker
 * does both seeds and repeats. Shrinking and control runs can use any worker.
 */
export type Use = "seeds" | "repeats" | "any";

/**
 * An overlay is a `folder` of patched files that a worker loads instead of the real ones (runtime/loader/overlay.mjs).
 * `changesSeedbed` is true if it patches Seedbed itself, so that the worker cannot load Seedbed from its bundle.
 * `bundle` is the URL of a patched copy of that bundle.
 */
export type Overlay = { readonly folder: string; readonly changesSeedbed: boolean; readonly bundle?: string };

/** The fields of PoolOptions that determine how a worker process is started, and whether it can be reused. */
type RunnerKind = Pick<RunnerLimits, "loop"> & {
  readonly execPath?: string | undefined;
  readonly entry?: URL | undefined;
  readonly overlay?: Overlay | undefined;
  readonly isLongLived?: boolean;
  readonly measurement?: object | undefined;
  readonly use?: Use | undefined;
};

const HEAP_MB_MAX = 512;
/** How long to wait for a runner to finish its run and reset itself. Starting a new runner takes about as long. */
const FORGET_MS_MAX = 1_000;

/** The idle worker processes, with the most recently used last. */
const idle: ChildProcess[] = [];
/** What each worker process has been used for. A process that has not run anything yet has no entry. */
const uses = new WeakMap<ChildProcess, Use>();
const overlaid = new WeakSet<ChildProcess>();
let campaigns = 0;
/**
 * True if several campaigns overlap in this process. Workers are then not reused, since they may have loaded another
 * version of a file.
 */
let isShared = false;
/**
 * Non-null during a series of campaigns that share their workers. It holds a promise for each busy worker that is
 * discarding its loaded user files.
 */
let forgetting: Promise<void>[] | null = null;

/**
 * Starts one worker process ahead of time for the next pool to take, and calls `work`. Afterwards it ends the idle
 * workers.
 */
export async function withSpareRunner<T>(work: () => Promise<T>): Promise<T> {
  void endIdle();
  campaigns++;
  isShared ||= campaigns > 1;
  try {
    if (idle.length === 0) keep(spawn({}));
    return await work();
  } finally {
    if (--campaigns === 0) isShared = false;
    await endIdle();
  }
}

/**
 * Call it before each campaign of a series that shares its workers. It makes the idle workers reload the user's files.
 */
export async function renewRunners(): Promise<void> {
  await Promise.all(forgetting ?? []);
  forgetting = [];
  await Promise.all(idle.splice(0).map(keepIfItForgets));
}

/** Ends a series of campaigns that share their workers (see `renewRunners`), and kills the idle workers. */
export async function endRunners(): Promise<void> {
  await Promise.all(forgetting ?? []);
  forgetting = null;
  await endIdle();
}

export function startRunner(kind: RunnerKind): ChildProcess {
  // A worker that was started ahead of time lacks the flags for long-lived processes, so leave it for the repeats in
  // that case.
  const fits = (child: ChildProcess): boolean =>
    child.connected && (uses.has(child) ? kind.use === "any" || kind.use === uses.get(child) : !kind.isLongLived);
  // Do not reuse a worker after a file was edited. An idle worker has no overlay, and might load the edited file.
  const child = isOrdinary(kind) && savedFiles().length === 0 ? idle.findLast(fits) : undefined;
  if (child === undefined) return spawn(kind);
  idle.splice(idle.indexOf(child), 1);
  child.ref();
  child.channel?.ref();
  return child;
}

/**
 * Keeps a worker process for reuse if possible, and otherwise kills it. `isBusy` means that it still has jobs, whose
 * results are no longer wanted.
 */
export function releaseRunner(child: ChildProcess, kind: RunnerKind, isBusy = false): void {
  const isUseful = campaigns > 0 && !isShared && kind.use !== undefined && isOrdinary(kind);
  if (isUseful && !uses.has(child)) uses.set(child, kind.use === "any" ? "repeats" : kind.use);
  // Never reuse a worker that started after an edit, because it has an overlay with the earlier files.
  if (!isUseful || overlaid.has(child) || (isBusy && forgetting === null)) child.kill("SIGKILL");
  else if (isBusy) forgetting?.push(keepIfItForgets(child));
  else keep(child);
}

async function keepIfItForgets(child: ChildProcess): Promise<void> {
  child.on("error", () => {});
  const isFit = await new Promise<boolean>((resolve) => {
    const timer = setTimeout(resolve, FORGET_MS_MAX, false);
    child.on("message", (message: FromRunner | Forgotten) => {
      if (message.type !== "forgotten") return;
      clearTimeout(timer);
      resolve(message.isFit);
    });
    child.send({ type: "forget" } satisfies ToRunner, () => {});
  });
  child.removeAllListeners();
  if (isFit) keep(child);
  else child.on("error", () => {}).kill("SIGKILL");
}

/**
 * Kills the idle workers, and waits for them to exit, because the `time` command counts only children that were waited
 * for.
 */
async function endIdle(): Promise<void> {
  if (forgetting !== null) return;
  const killed = idle.splice(0).filter((child) => child.kill("SIGKILL"));
  for (const child of killed) child.ref();
  await Promise.allSettled(killed.map((child) => once(child, "exit")));
}

function isOrdinary({ execPath, entry, overlay, measurement, loop }: RunnerKind): boolean {
  return [execPath, entry, overlay, measurement, loop].every((each) => each === undefined);
}

function keep(child: ChildProcess): void {
  child.on("error", () => {});
  idle.push(child);
  // An idle worker must not keep the event loop alive, because load-file.ts relies on an empty loop to detect a stuck
  // import.
  child.unref();
  child.channel?.unref();
}

function spawn({ execPath, entry, overlay, measurement, loop, isLongLived = false }: RunnerKind): ChildProcess {
  const own = measurement === undefined ? "../runner" : "../coverage/runner";
  const pinned = overlay === undefined ? pinnedEnvironment() : { [OVERLAY_VARIABLE]: overlay.folder };
  const bundle = overlay?.changesSeedbed ? null : (overlay?.bundle ?? bundleUrl);
  const child = spawnRunner({
    entry: entry ?? new URL(`${own}.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
    heapMbMax: loop === undefined ? HEAP_MB_MAX : LOOP_MB,
    isMemoryWatched: true,
    hasWatchdog: true,
    ...(entry === undefined && { env: { [BUNDLE_VARIABLE]: bundle ?? "", ...pinned } }),
    isLongLived,
    ...(execPath === undefined ? {} : { execPath }),
  });
  if (Object.keys(pinned).length > 0) overlaid.add(child);
  return child;
}
