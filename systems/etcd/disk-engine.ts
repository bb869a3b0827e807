/**
 * A storage engine backed by an on-disk store, such as the LSM tree or the B-link tree. Each boot refills the engine
 * from Raft's snapshot and log, so it starts with an empty directory and never syncs. A storage error exits the
 * process.
 */
import { DiskError, type Host } from "../../sim/host.ts";
import { listFolder, removeFile } from "../kit/files.ts";
import type { Engine, EngineEntry, EngineWrite } from "../storage/engine.ts";
import { type KeyRange, StorageError, type Store } from "../storage/store.ts";
import { arrayOfBytes, bytesOfArray } from "./bytes.ts";
import { chunksOf, entriesOf } from "./checkpoint.ts";

const PAGE_ENTRIES = 256;

async function read(store: Store, range: KeyRange, limit: number): Promise<EngineEntry[]> {
  const entries: EngineEntry[] = [];
  const cursor = store.iterator(range);
  while (entries.length < limit) {
    const page = await cursor.nextMany(Math.min(PAGE_ENTRIES, limit - entries.length));
    if (page.length === 0) break;
    for (const [key, value] of page) entries.push({ key: bytesOfArray(key), value });
  }
  cursor.close();
  return entries;
}

export function diskEngine(host: Host, directory: string, open: () => Promise<Store>): Engine {
  let opening: Promise<Store> | null = null;
  /**
   * Total size of keys and values, counted as in MemoryEngine, because the quota must not depend on a member's files.
   */
  let bytes = 0;
  const openEmpty = async (): Promise<Store> => {
    for (const name of (await listFolder(host.disk, directory)) ?? [])
      await removeFile(host.disk, `${directory}/${name}`);
    return await open();
  };
  const using = async <T>(work: (store: Store) => Promise<T>): Promise<T> => {
    try {
      opening ??= openEmpty();
      return await work(await opening);
    } catch (error) {
      if (!(error instanceof StorageError || error instanceof DiskError)) throw error;
      host.exit(`The storage engine failed: ${error.message}`);
      return new Promise(() => undefined);
    }
  };
  const write = async (store: Store, batch: readonly EngineWrite[]): Promise<void> => {
    const writes = [...new Map(batch.map(({ key, value }) => [key, value]))].map(([key, value]) => ({
      key: arrayOfBytes(key),
      value,
    }));
    for (const { key, value } of writes) {
      const before = await store.get(key);
      if (before !== undefined) bytes -= key.length + before.length;
      if (value !== null) bytes += key.length + value.length;
    }
    await store.write(writes);
  };
  const readAll = (store: Store): Promise<EngineEntry[]> => read(store, {}, Number.POSITIVE_INFINITY);
  return {
    get: (key) => using(async (store) => (await store.get(arrayOfBytes(key))) ?? null),
    range: ({ from, to, limit }) =>
      using((store) => read(store, { gte: arrayOfBytes(from), lt: arrayOfBytes(to) }, limit)),
    write: (batch) => using((store) => write(store, batch)),
    size: async () => bytes,
    checkpoint: () => using(async (store) => chunksOf(await readAll(store), bytes)),
    restore: (chunks) =>
      using(async (store) => {
        const removals: EngineWrite[] = (await readAll(store)).map(({ key }) => ({ key, value: null }));
        const writes = [...removals, ...chunks.flatMap(entriesOf)];
        for (let at = 0; at < writes.length; at += PAGE_ENTRIES)
          await write(store, writes.slice(at, at + PAGE_ENTRIES));
      }),
  };
}
