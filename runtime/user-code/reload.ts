/** Lets a process read the files of users again. What it has compiled of Seedbed and of packages stays. */
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { collectGarbage } from "../processes/garbage.ts";
import { MIB } from "../files/text-file.ts";

/** Node never frees a module, so a process that has grown by this much should be replaced. */
const GROWTH_BYTES_MAX = 150 * MIB;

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

/**
 * Whether the heap has grown too much since the first call. It collects garbage only as a last resort: between runs,
 * that frees the hidden classes of a run's objects, and V8 then discards nearly all optimized code.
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
