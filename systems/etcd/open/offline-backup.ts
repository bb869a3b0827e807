/** Reads the log position and the store from a stopped member's disk. It needs no quorum, and changes nothing. */
import { type Disk, DiskError } from "../../../sim/host.ts";
import type { DiskHost } from "../../kit/files.ts";
import type { LsmHost } from "../../lsm/files.ts";
import { type RecoveredState, UntrustedDiskError } from "../../raft/recovery.ts";
import { decodeImage } from "../../raft/snapshot-image.ts";
import { loadData } from "../../raft/snapshot-reader.ts";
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
  /**
   * The highest index that the member knew to be committed. Later entries may have been acknowledged to clients too.
   */
  readonly commit: number;
};

export type OfflineBackup = LogPosition & {
  readonly revision: number;
  /** The backup's bytes, to pass as the option `backup` to the founding members of a new cluster. */
  readonly backup: readonly Uint8Array[];
};

/** Positive if `a` is the more recent log, by Raft's rule for elections. Only logs of one cluster can be compared. */
export function compareLogPositions(
  a: Pick<LogPosition, "term" | "index">,
  b: Pick<LogPosition, "term" | "index">,
): number {
  return a.term - b.term || a.index - b.index;
}

/**
 * Returns where a stopped member's log ends, or null if the disk has no log. Rejects with MemberError if the data is
 * damaged, and with DiskError if the disk fails.
 */
export async function readLogPosition(host: DiskHost): Promise<LogPosition | null> {
  return await withLog(host, await readIdentity(host), async ({ position }) => position);
}

/** Like `readLogPosition`, but passes the position of the snapshot and of each later entry to `describe`. */
export async function describeLog<T>(
  host: DiskHost,
  describe: (log: readonly Pick<LogPosition, "term" | "index">[], commit: number) => T,
): Promise<T | null> {
  return await withLog(host, await readIdentity(host), async ({ position, snapshot, entries }) =>
    describe([snapshot ?? { term: 0, index: 0 }, ...entries], position.commit),
  );
}

/**
 * Returns a backup of a stopped member's store with every log entry applied, including those above `commit`: the leader
 * may have acknowledged them before this member learned that they were committed. Returns null if the disk has no log.
 * Rejects with MemberError or DiskError, as `readLogPosition` does.
 */
export async function backUpMember(host: DiskHost): Promise<OfflineBackup | null> {
  const backup: Uint8Array[] = [];
  const found = await streamBackup(host, async (parts) => {
    for await (const part of parts) backup.push(part);
  });
  return found === null ? null : { ...found, backup };
}

/** Like `backUpMember`, but streams the backup to `take`, so that an on-disk store need not fit in memory. */
export async function streamBackup(
  host: DiskHost,
  take: (parts: ReturnType<OpenBackup["read"]>) => Promise<void>,
): Promise<Omit<OfflineBackup, "backup"> | null> {
  return await withLog(host, await readIdentity(host), async ({ position, snapshot, entries, disk, database }) => {
    // Use the lowest minimum time to live. The members of the new cluster raise short leases to their own minimum.
    const store = new Store({ ttlMin: 1, nowUs: () => 0 });
    const isOnDisk = snapshot?.isMarker === true;
    const queue = isOnDisk ? eagerQueue(disk.engine) : instantQueue(new MemoryEngine());
    if (isOnDisk)
      await queue.run(loadStore(disk.engine, database!, store)); // a snapshot that is a marker implies a database
    else if (snapshot !== null)
      await queue.run(restoreImage(store, decodeImage(await loadData(host, RAFT_DIRECTORY, snapshot)).state));
    for (const { data, isConfiguration } of entries) {
      if (data.length === 0 || isConfiguration === true) continue;
      try {
        await queue.run(store.apply(decode("Command", data)));
      } catch (error) {
        // Ignore a refusal: every member refuses this command in the same way.
        if (!(error instanceof EtcdError)) throw error;
      }
    }
    const { revision, read, close } = await queue.run(openBackup(store));
    await take(read()).finally(close);
    return { ...position, revision };
  });
}

/**
 * Verifies the files that a boot reads before it loads the store, without writing. Returns the disk's identity, or null
 * if it is empty. Rejects with MemberError or DiskError.
 */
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
    // The log is empty: the member has joined but has not received anything yet.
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

/** Returns a minimal host for offline reads. Its sleeps resolve at once, because there is no other work to yield to. */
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
