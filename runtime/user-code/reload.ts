/** Lets a process reload users' files, while the modules of Seedbed and of packages stay loaded and compiled. */
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { collectGarbage } from "../processes/garbage.ts";
import { MIB } from "../files/text-file.ts";

/** Heap growth after which a process that reloads files should be replaced. Node never frees a loaded module. */
const GROWTH_BYTES_MAX = 150 * MIB;

const listeners: (() => void)[] = [];
let count = 0;
let firstBytes: number | undefined;

export function forgetUserFiles(): void {
  count++;
  for (const listener of listeners) listener();
}

/** Registers a listener that `forgetUserFiles` calls, for modules that cache anything derived from users' files. */
export function onForget(listener: () => void): void {
  listeners.push(listener);
}

/** Registers a cache to be cleared by `forgetUserFiles`, and returns it. */
export function forgettable<Cache extends { clear(): void }>(cache: Cache): Cache {
  onForget(() => cache.clear());
  return cache;
}

/**
 * Returns the query to append to the URL of a user's module. It changes with each reload, because Node caches modules
 * by URL. loader/self.mjs passes it on to the module's imports.
 */
export function loadQuery(): string {
  return count === 0 ? "" : `?load=${count}`;
}

/**
 * True if the heap has grown by `GROWTH_BYTES_MAX` since the first call. It collects garbage only as a last resort:
 * between runs, a collection frees the hidden classes of a run's objects, and V8 then discards nearly all optimized
 * code.
 */
export function hasGrown(): boolean {
  firstBytes ??= oldBytes();
  if (oldBytes() < firstBytes + GROWTH_BYTES_MAX) return false;
  collectGarbage();
  return oldBytes() >= firstBytes + GROWTH_BYTES_MAX;
}

function oldBytes(): number {
  const old = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith("new_"));
  return old.reduce((sum, { space_used_size }) => sum + space_used_size, getHeapStatistics().external_memory);
}
