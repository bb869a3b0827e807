/** The size constants of the CRDT library that the seed lowers, so that small states take the paths for large ones. */
import { SCANNED_MAX as SCANNED_ACTORS_MAX } from "../../systems/crdt/causal/clock.ts";
import { SCANNED_MAX as SCANNED_ENTRIES_MAX } from "../../systems/crdt/causal/live-index.ts";
import { EAGER_MAX } from "../../systems/crdt/document/lazy-copy.ts";
import { SCANNED_MAX as SCANNED_CHANGES_MAX } from "../../systems/crdt/document/marks.ts";
import { SLACK } from "../../systems/crdt/document/recent-keys.ts";
import { JOINED_EVERY, LOOSE_RANGES } from "../../systems/crdt/document/removals.ts";
import { SCANNED_DOTS_MAX } from "../../systems/crdt/document/removed-dots.ts";
import { PATCHES_MAX } from "../../systems/crdt/document/snapshot-store.ts";
import { SPLICES_MAX } from "../../systems/crdt/document/ui-snapshot.ts";
import { COUNT_MAX as WAITING_MAX } from "../../systems/crdt/document/waiting.ts";
import { CHUNK_MAX } from "../../systems/crdt/lists/run-index.ts";
import { FANOUT_MAX } from "../../systems/crdt/lists/run-tree.ts";
import { HASHED_BYTES_MAX, QUIET_SUMMARIES } from "../../systems/crdt/replication/contents.ts";
import { UNCACHED_MAX as UNCACHED_MEMBERS_MAX } from "../../systems/crdt/types/member-order.ts";
import { FEW } from "../../systems/crdt/types/mv-store.ts";
import { UNCACHED_MAX as UNCACHED_KEYS_MAX } from "../../systems/crdt/types/sorted-keys.ts";
import { type Lowerings, low, productionValueOf } from "../knobs.ts";

const OF_TYPES: Lowerings = {
  scannedActorsMax: low(SCANNED_ACTORS_MAX, [1, 2], "actors of a clock that is searched linearly"),
  scannedEntriesMax: low(SCANNED_ENTRIES_MAX, [0, 1], "entries of a set or map without an index of dots"),
  scannedWritesMax: low(FEW, [0, 1], "writes of a register that a merge always scans"),
  uncachedKeysMax: low(UNCACHED_KEYS_MAX, [1, 2], "keys of a collection whose order is not cached"),
  chunkRunsMax: low(CHUNK_MAX, [2, 4], "runs in a chunk of a list's index"),
  fanoutMax: low(FANOUT_MAX, [3, 5], "children of a node in a list's tree"),
};

export const REPLICA_KNOBS: Lowerings = {
  ...OF_TYPES,
  hashedBytesMax: low(HASHED_BYTES_MAX, [32, 200], "bytes of a state that is always hashed", 4),
  quietSummaries: low(QUIET_SUMMARIES, [3, 10], "summaries after which a large state is hashed"),
};

export const DOCUMENT_KNOBS: Lowerings = {
  ...OF_TYPES,
  uncachedMembersMax: low(UNCACHED_MEMBERS_MAX, [1, 3], "members of a set whose ranks are not cached"),
  eagerKeysMax: low(EAGER_MAX, [0, 2], "keys of a collection that a draft copies at once"),
  scannedChangesMax: low(SCANNED_CHANGES_MAX, [1, 2], "changed keys that a catch-up scans"),
  recentKeysSlack: low(SLACK, [1, 4], "extra entries in a log of changed keys"),
  scannedDotsMax: low(SCANNED_DOTS_MAX, [2, 8], "dots of a collection that is scanned for removals"),
  removalsJoinedEvery: low(JOINED_EVERY, [2, 8], "batches of removed dots between two joins"),
  looseRangesMax: low(LOOSE_RANGES, [0, 2], "extra ranges in a batch of removed dots"),
  splicesMax: low(SPLICES_MAX, [0, 2], "splices that are applied to a snapshot", 4),
  pendingPatchesMax: low(PATCHES_MAX, [1, 4], "patches that wait for the next snapshot", 4),
};

/** Only `crdt-editors` lowers this limit. `crdt-document` requires that all of a run's changes can wait at once. */
export const EDITOR_KNOBS: Lowerings = {
  waitingMax: low(WAITING_MAX, [1, 4], "received changes that may wait for earlier ones", 6),
};

/** True if a document may drop early changes in this run, so that only an exchange of versions delivers them. */
export function dropsWaiting(): boolean {
  return WAITING_MAX.value < productionValueOf(WAITING_MAX);
}
