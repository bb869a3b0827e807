/**
 * Starts the processes of runners, and keeps the idle ones of a campaign for its later work: a new process loads and
 * compiles everything again. The first one can load its modules while the parent still plans.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { spawnRunner } from "../../runtime/processes/spawn.ts";
import { LOOP_MB, type RunnerLimits } from "./runner-limits.ts";
import { BUNDLE_VARIABLE, bundleUrl } from "../../runtime/loader/build.mjs";
import { pinnedEnvironment, savedFiles } from "./pinned-files.ts";
import type { Forgotten, FromRunner, ToRunner } from "./protocol.ts";

/**
 * What a runner is used for. A repeat checks that a run has the same digest in another process, so no runner does both
 * seeds and repeats. Shrinking and control runs take any.
 */
export type Use = "seeds" | "repeats" | "any";

/** See PoolOptions. */
type RunnerKind = Pick<RunnerLimits, "loop"> & {
  readonly execPath?: string | undefined;
  readonly entry?: URL | undefined;
  readonly isLongLived?: boolean;
  readonly measurement?: object | undefined;
  readonly use?: Use | undefined;
};

const HEAP_MB_MAX = 512;
/** To wait longer for the end of a run would save nothing, since a new runner takes about as long to start. */
const FORGET_MS_MAX = 1_000;

/** The one that worked last is at the end. */
const idle: ChildProcess[] = [];
/** A runner that has done nothing yet has no use. */
const uses = new WeakMap<ChildProcess, Use>();
const overlaid = new WeakSet<ChildProcess>();
let campaigns = 0;
/** Campaigns overlap in this process. They keep no runners, which may have loaded another version of a file. */
let isShared = false;
/** Not null if idle runners outlive their campaign. It has a promise for each runner that is to forget its files. */
let forgetting: Promise<void>[] | null = null;

/** Calls `work` with an ordinary runner already starting, for the next pool to take. Then it ends the idle runners. */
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

/** Call it before each campaign of a series, which then shares its runners. They read the files of users again. */
export async function renewRunners(): Promise<void> {
  await Promise.all(forgetting ?? []);
  forgetting = [];
  await Promise.all(idle.splice(0).map(keepIfItForgets));
}

/** Ends the series. */
export async function endRunners(): Promise<void> {
  await Promise.all(forgetting ?? []);
  forgetting = null;
  await endIdle();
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

/** `isBusy`: it has jobs, whose results are no longer wanted. */
export function releaseRunner(child: ChildProcess, kind: RunnerKind, isBusy = false): void {
  const isUseful = campaigns > 0 && !isShared && kind.use !== undefined && isOrdinary(kind);
  if (isUseful && !uses.has(child)) uses.set(child, kind.use === "any" ? "repeats" : kind.use);
  // One that has started after an edit has an overlay with the earlier files.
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

/** Waits for their exits, because `time` counts only the children that a process has waited for. */
async function endIdle(): Promise<void> {
  if (forgetting !== null) return;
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
  const pinned = pinnedEnvironment();
  const child = spawnRunner({
    entry: entry ?? new URL(`${own}.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
    heapMbMax: loop === undefined ? HEAP_MB_MAX : LOOP_MB,
    isMemoryWatched: true,
    hasWatchdog: true,
    ...(entry === undefined && { env: { [BUNDLE_VARIABLE]: bundleUrl ?? "", ...pinned } }),
    isLongLived,
    ...(execPath === undefined ? {} : { execPath }),
  });
  if (Object.keys(pinned).length > 0) overlaid.add(child);
  return child;
}
