/**
 * Scenario settings for the range store's storage engine. The sizes are tiny, so that saves, flushes, compactions and
 * cache misses are frequent.
 */
import type { EngineOptions } from "../../systems/ranges/options.ts";

export const ENGINE_SETTINGS = {
  hasEngine: {
    kind: "boolean",
    truePerMillion: 900_000,
    inOlderRepros: false,
    about: "rows are kept in the LSM engine, as in the servers",
  },
  beginsInMemory: {
    kind: "boolean",
    truePerMillion: 200_000,
    inOlderRepros: false,
    about: "with hasEngine, each node converts its directory to the engine at its first restart",
  },
  prefetches: { kind: "boolean", inOlderRepros: false, about: "even a request with two keys reads them in one scan" },
  memtableBytes: { kind: "choice", of: [1_024, 4_096], about: "size at which the engine flushes a memtable" },
  unsavedBytes: { kind: "choice", of: [8_192, 65_536], about: "memory for changes, beyond which a node saves ranges" },
  rowCacheBytes: { kind: "choice", of: [0, 2_048], about: "memory for rows that were read from the engine" },
} as const;

type Settings = {
  readonly hasEngine: boolean;
  readonly beginsInMemory: boolean;
  readonly prefetches?: boolean;
} & Readonly<Record<"memtableBytes" | "unsavedBytes" | "rowCacheBytes", number>>;

export function engineOptions(settings: Settings, isFirstBoot: boolean): EngineOptions | undefined {
  if (!settings.hasEngine || (settings.beginsInMemory && isFirstBoot)) return undefined;
  const { memtableBytes, unsavedBytes, rowCacheBytes: cacheBytes } = settings;
  const tables = { blockBytes: 256, tableBytes: 2 * memtableBytes, level0Tables: 3, level1Bytes: 2 * memtableBytes };
  const prefetch = settings.prefetches ? { prefetchKeysMin: 2 } : {};
  return { cacheBytes, unsavedBytes, ...prefetch, lsm: { ...tables, memtableBytes, cacheBytes }, isChecked: true };
}
