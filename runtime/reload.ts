/** Lets a process read the files of users again. What it has compiled of Seedbed and of packages stays. */
import { getHeapStatistics } from "node:v8";
import { collectGarbage } from "./garbage.ts";
import { MIB } from "./text-file.ts";

/** Node never frees a module, so a process that has grown by this much should be replaced. */
const GROWTH_BYTES_MAX = 100 * MIB;

const listeners: (() => void)[] = [];
let count = 0;
let firstBytes: number | undefined;

export function forgetUserFiles(): void {
  count++;
  for (const listener of listeners) listener();
}

/** For a module that keeps anything which depends on the files of users. */
export function onForget(listener: () => void): void {
  listeners.push(listener);
}

/** Returns the cache, which `forgetUserFiles` empties. */
export function forgettable<Cache extends { clear(): void }>(cache: Cache): Cache {
  onForget(() => cache.clear());
  return cache;
}

/** Ends the URL of a user's module, since Node keeps one module for each URL. loader/self.mjs passes it on to imports. */
export function loadQuery(): string {
  return count === 0 ? "" : `?load=${count}`;
}

/** Whether the heap has grown too much since the first call. */
export function hasGrown(): boolean {
  const usedBytes = (): number => getHeapStatistics().used_heap_size + getHeapStatistics().external_memory;
  if (firstBytes !== undefined && usedBytes() < firstBytes + GROWTH_BYTES_MAX) return false;
  collectGarbage();
  firstBytes ??= usedBytes();
  return usedBytes() >= firstBytes + GROWTH_BYTES_MAX;
}
