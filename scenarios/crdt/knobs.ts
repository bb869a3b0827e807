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
import type { Lowerings } from "../knobs.ts";

const OF_TYPES: Lowerings = {
  scannedActorsMax: { knob: SCANNED_ACTORS_MAX, to: [1, 2], about: "actors of a clock that is searched linearly" },
  scannedEntriesMax: {
    knob: SCANNED_ENTRIES_MAX,
    to: [0, 1],
    about: "entries of a set or map without an index of dots",
  },
  scannedWritesMax: { knob: FEW, to: [0, 1], about: "writes of a register that a merge always scans" },
  uncachedKeysMax: { knob: UNCACHED_KEYS_MAX, to: [1, 2], about: "keys of a collection whose order is not cached" },
  chunkRunsMax: { knob: CHUNK_MAX, to: [2, 4], about: "runs in a chunk of a list's index" },
  fanoutMax: { knob: FANOUT_MAX, to: [3, 5], about: "children of a node in a list's tree" },
};

export const REPLICA_KNOBS: Lowerings = {
  ...OF_TYPES,
  hashedBytesMax: { knob: HASHED_BYTES_MAX, to: [32, 200], oneIn: 4, about: "bytes of a state that is always hashed" },
  quietSummaries: { knob: QUIET_SUMMARIES, to: [3, 10], about: "summaries after which a large state is hashed" },
};

export const DOCUMENT_KNOBS: Lowerings = {
  ...OF_TYPES,
  uncachedMembersMax: { knob: UNCACHED_MEMBERS_MAX, to: [1, 3], about: "members of a set whose ranks are not cached" },
  eagerKeysMax: { knob: EAGER_MAX, to: [0, 2], about: "keys of a collection that a draft copies at once" },
  scannedChangesMax: { knob: SCANNED_CHANGES_MAX, to: [1, 2], about: "changed keys that a catch-up scans" },
  recentKeysSlack: { knob: SLACK, to: [1, 4], about: "extra entries in a log of changed keys" },
  scannedDotsMax: { knob: SCANNED_DOTS_MAX, to: [2, 8], about: "dots of a collection that is scanned for removals" },
  removalsJoinedEvery: { knob: JOINED_EVERY, to: [2, 8], about: "batches of removed dots between two joins" },
  looseRangesMax: { knob: LOOSE_RANGES, to: [0, 2], about: "extra ranges in a batch of removed dots" },
  splicesMax: { knob: SPLICES_MAX, to: [0, 2], oneIn: 4, about: "splices that are applied to a snapshot" },
  pendingPatchesMax: { knob: PATCHES_MAX, to: [1, 4], oneIn: 4, about: "patches that wait for the next snapshot" },
};

const FEW_WAITING = [1, 4];

/** `crdt-document` keeps this limit, because it checks that a document accepts all of a run's events in any order. */
export const EDITOR_KNOBS: Lowerings = {
  waitingMax: {
    knob: WAITING_MAX,
    to: FEW_WAITING,
    oneIn: 6,
    about: "received changes that may wait for earlier ones",
  },
};

/** True if a document may drop early changes in this run, so that only an exchange of versions delivers them. */
export function dropsWaiting(): boolean {
  return FEW_WAITING.includes(WAITING_MAX.value);
}
