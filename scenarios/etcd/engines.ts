/** The storage engines that a member of the etcd scenarios can run on. */
import type { Host } from "../../sim/host.ts";
import { diskEngine } from "../../systems/etcd/disk-engine.ts";
import { MemoryEngine, pausing } from "../../systems/etcd/memory-engine.ts";
import { instantQueue, type WorkQueue, waitingQueue } from "../../systems/etcd/work-queue.ts";
import { openBlink } from "../../systems/blink/database.ts";
import { openLsm } from "../../systems/lsm/lsm.ts";
import type { LsmOptions } from "../../systems/lsm/options.ts";
import type { Store } from "../../systems/storage/store.ts";
import type { EtcdContext } from "./settings.ts";

const DIRECTORY = "/engine";

/** Options of the LSM engine, small enough for a run to write tables and compact them. */
export const SMALL_LSM: LsmOptions = {
  memtableBytes: 4_096,
  blockBytes: 512,
  tableBytes: 4_096,
  level1Bytes: 16_384,
  cacheBytes: 16_384,
};

const STORES: { readonly [name in "lsm" | "blink"]: (host: Host) => Promise<Store> } = {
  lsm: (host) => openLsm(host, DIRECTORY, SMALL_LSM),
  blink: (host) =>
    openBlink(host, DIRECTORY, { pageBytes: 512, segmentBytes: 16_384, bufferBytes: 2_048, cacheBytes: 16_384 }),
};

export function engineOf(host: Host, { engine, engineUsMax }: EtcdContext["settings"]): WorkQueue {
  if (engine !== "memory")
    return waitingQueue(
      host,
      diskEngine(host, DIRECTORY, () => STORES[engine](host)),
    );
  if (engineUsMax === 0) return instantQueue(new MemoryEngine());
  const pause = (): Promise<void> => host.timers.sleep(host.random.between(1, engineUsMax));
  return waitingQueue(host, pausing(new MemoryEngine(), pause));
}
