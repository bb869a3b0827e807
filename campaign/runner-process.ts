/** Starts the processes of runners. The first one of a campaign can load its modules while the parent still plans. */
import type { ChildProcess } from "node:child_process";
import { spawnRunner } from "../runtime/spawn.ts";

/** See PoolOptions. */
type RunnerKind = {
  readonly execPath?: string;
  readonly entry?: URL;
  readonly isLongLived?: boolean;
  readonly measurement?: object | undefined;
};

const HEAP_MB_MAX = 512;

let spare: ChildProcess | null = null;

/** Calls `work` with an ordinary runner already starting, for the next pool to take. It is ended if none does. */
export async function withSpareRunner<T>(work: () => Promise<T>): Promise<T> {
  const own = startRunner({}).on("error", () => {});
  // It must not hide that a user's file waits for nothing (load-file.ts).
  own.unref();
  own.channel?.unref();
  spare = own;
  try {
    return await work();
  } finally {
    if (spare === own) takeSpare()?.kill("SIGKILL");
  }
}

export function startRunner({ execPath, entry, measurement, isLongLived = false }: RunnerKind): ChildProcess {
  const isOrdinary = !isLongLived && [execPath, entry, measurement].every((each) => each === undefined);
  const started = takeSpare();
  if (isOrdinary && started?.connected === true) return started;
  started?.kill("SIGKILL");
  const own = measurement === undefined ? "./runner" : "./coverage/runner";
  return spawnRunner({
    entry: entry ?? new URL(`${own}.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
    heapMbMax: HEAP_MB_MAX,
    isMemoryWatched: true,
    hasWatchdog: true,
    isLongLived,
    ...(execPath === undefined ? {} : { execPath }),
  });
}

function takeSpare(): ChildProcess | null {
  const taken = spare;
  spare = null;
  taken?.ref();
  taken?.channel?.ref();
  return taken;
}
