/** Reads the disk of a stopped member, without a quorum and without changing it: where its log ends, and its store. */
import { type Disk, DiskError } from "../../../sim/host.ts";
import type { DiskHost } from "../../kit/files.ts";
import type { LsmHost } from "../../lsm/files.ts";
import { type RecoveredState, UntrustedDiskError } from "../../raft/recovery.ts";
import { decodeImage } from "../../raft/snapshot-image.ts";
import { verifyStorage } from "../../raft/storage.ts";
import { markerAt } from "../../raft/stored-state.ts";
import { type OpenBackup, openBackup, restoreImage } from "../backup.ts";
import { eagerQueue } from "../eager-queue.ts";
import { EtcdError } from "../errors.ts";
import { MemoryEngine } from "../memory-engine.ts";
import { decode } from "../protobuf.ts";
import { Store } from "../store.ts";
import type { Database } from "../stored/database.ts";
import { isDamage, StoreDisk } from "../stored/disk.ts";
import { loadStore } from "../stored/machine.ts";
import { instantQueue } from "../work-queue.ts";
import { damaged, type Identity, RAFT_DIRECTORY, readIdentity } from "./identity.ts";

export type LogPosition = {
  readonly cluster: number;
  readonly member: number;
  /** The term and index of the last entry of the log. */
  readonly term: number;
  readonly index: number;
  /** Entries up to here are known to be committed. Later ones may have been acknowledged too. */
  readonly commit: number;
};

export type OfflineBackup = LogPosition & {
  readonly revision: number;
  /** For the option `backup` of the members that found a new cluster. */
  readonly backup: readonly Uint8Array[];
};

/** Positive if `a` is the more recent log, by Raft's rule for elections. Only logs of one cluster can be compared. */
export function compareLogPositions(
  a: Pick<LogPosition, "term" | "index">,
  b: Pick<LogPosition, "term" | "index">,
): number {
  return a.term - b.term || a.index - b.index;
}

/** Null for a disk without a log. Rejects with MemberError for a damaged one, and with DiskError. */
export async function readLogPosition(host: DiskHost): Promise<LogPosition | null> {
  return await withLog(host, await readIdentity(host), async ({ position }) => position);
}

/**
 * The store after every entry of the log, including those above `commit`: the leader may have acknowledged them before
 * this member learned that they were committed. Resolves and rejects as `readLogPosition` does.
 */
export async function backUpMember(host: DiskHost): Promise<OfflineBackup | null> {
  const backup: Uint8Array[] = [];
  const found = await streamBackup(host, async (parts) => {
    for await (const part of parts) backup.push(part);
  });
  return found === null ? null : { ...found, backup };
}

/** The same, without holding a store on disk in memory. */
export async function streamBackup(
  host: DiskHost,
  take: (parts: ReturnType<OpenBackup["read"]>) => Promise<void>,
): Promise<Omit<OfflineBackup, "backup"> | null> {
  return await withLog(host, await readIdentity(host), async ({ position, snapshot, entries, disk, database }) => {
    // The members of the new cluster raise short leases to their own minimum.
    const store = new Store({ ttlMin: 1, nowUs: () => 0 });
    const isOnDisk = snapshot?.isMarker === true;
    const queue = isOnDisk ? eagerQueue(disk.engine) : instantQueue(new MemoryEngine());
    if (isOnDisk)
      await queue.run(loadStore(disk.engine, database!, store)); // it has the marker
    else if (snapshot !== null) await queue.run(restoreImage(store, decodeImage(snapshot.data).state));
    for (const { data, isConfiguration } of entries) {
      if (data.length === 0 || isConfiguration === true) continue;
      try {
        await queue.run(store.apply(decode("Command", data)));
      } catch (error) {
        // Every member refuses this command.
        if (!(error instanceof EtcdError)) throw error;
      }
    }
    const { revision, read, close } = await queue.run(openBackup(store));
    await take(read()).finally(close);
    return { ...position, revision };
  });
}

/** Reads what a boot would read before it loads the store, and writes nothing. Rejects with MemberError or DiskError. */
export async function verifyDisk(disk: Disk): Promise<Identity | null> {
  const host = readerOf(disk);
  const identity = await readIdentity(host);
  await withLog(host, identity, async () => undefined);
  return identity;
}

type Log = RecoveredState & {
  readonly position: LogPosition;
  readonly disk: StoreDisk;
  readonly database: Database | null;
};

async function withLog<T>(host: DiskHost, identity: Identity | null, use: (log: Log) => Promise<T>): Promise<T | null> {
  if (identity?.hasLog !== true) return null;
  const disk = new StoreDisk(readerOf(host.disk), {}, (error) => Promise.reject(error));
  let database: Database | null = null;
  try {
    if (identity.isOnDisk === true) database = await disk.open(true);
    const log = await verifyStorage(host, RAFT_DIRECTORY, identity.id, markerAt(database?.head.position ?? null));
    const { term = 0, index = 0 } = log.entries.at(-1) ?? log.snapshot ?? {};
    // A member that has joined and received nothing yet.
    if (index === 0) return null;
    const { cluster, id: member } = identity;
    const position = { cluster, member, term, index, commit: log.hardState.commit };
    return await use({ ...log, position, disk, database });
  } catch (error) {
    if (error instanceof UntrustedDiskError || isDamage(error)) throw damaged(error.message);
    throw (error as Error).cause instanceof DiskError ? (error as Error).cause : error;
  } finally {
    await database?.lsm.close();
  }
}

/** Nothing else runs meanwhile, so it never waits. */
function readerOf(disk: Disk): LsmHost {
  const nothing = (): void => undefined;
  const timers = { sleep: async () => undefined, after: () => ({ cancel: nothing }) };
  return {
    disk,
    timers,
    mark: nothing,
    sometimes: nothing,
    channel: () => ({ hasSubscribers: false, publish: nothing }),
  };
}
