/** Reads the disk of a stopped member, without a quorum and without changing it: where its log ends, and its store. */
import type { DiskHost } from "../../kit/files.ts";
import { type RecoveredState, UntrustedDiskError } from "../../raft/recovery.ts";
import { decodeImage } from "../../raft/snapshot-image.ts";
import { verifyStorage } from "../../raft/storage.ts";
import { restoreImage, takeBackup } from "../backup.ts";
import { runNow } from "../engine.ts";
import { EtcdError } from "../errors.ts";
import { MemoryEngine } from "../memory-engine.ts";
import { decode } from "../protobuf.ts";
import { Store } from "../store.ts";
import { damaged, RAFT_DIRECTORY, readIdentity } from "./identity.ts";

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
  return (await readLog(host))?.position ?? null;
}

/**
 * The store after every entry of the log, including those above `commit`: the leader may have acknowledged them before
 * this member learned that they were committed. Resolves and rejects as `readLogPosition` does.
 */
export async function backUpMember(host: DiskHost): Promise<OfflineBackup | null> {
  const log = await readLog(host);
  if (log === null) return null;
  const engine = new MemoryEngine();
  // The members of the new cluster raise short leases to their own minimum.
  const store = new Store({ ttlMin: 1, nowUs: () => 0 });
  if (log.snapshot !== null) runNow(engine, restoreImage(store, decodeImage(log.snapshot.data).state));
  for (const { data, isConfiguration } of log.entries) {
    if (data.length === 0 || isConfiguration === true) continue;
    try {
      runNow(engine, store.apply(decode("Command", data)));
    } catch (error) {
      // Every member refuses this command.
      if (!(error instanceof EtcdError)) throw error;
    }
  }
  const { revision, backup } = runNow(engine, takeBackup(store));
  return { ...log.position, revision, backup: backup.parts };
}

async function readLog(host: DiskHost): Promise<(RecoveredState & { readonly position: LogPosition }) | null> {
  const identity = await readIdentity(host);
  if (identity?.hasLog !== true) return null;
  try {
    const log = await verifyStorage(host, RAFT_DIRECTORY, identity.id);
    const { term = 0, index = 0 } = log.entries.at(-1) ?? log.snapshot ?? {};
    // A member that has joined and received nothing yet.
    if (index === 0) return null;
    const { cluster, id: member } = identity;
    return { ...log, position: { cluster, member, term, index, commit: log.hardState.commit } };
  } catch (error) {
    throw error instanceof UntrustedDiskError ? damaged(error.message) : error;
  }
}
