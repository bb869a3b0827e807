/** Lowers the size constants of Raft and of the KV store, so that a run's small commands and states exceed them. */
import * as buffer from "../../systems/kit/reused-buffer.ts";
import * as admin from "../../systems/kv/admin-service.ts";
import { CHEAP_REQUEST_BYTES } from "../../systems/kv/transport.ts";
import { LONG_BYTES } from "../../systems/kv/value.ts";
import { CHECKED_BYTES_MIN } from "../../systems/raft/codec.ts";
import { QUEUE_BYTES_MAX } from "../../systems/raft/connections.ts";
import { SLICE_VALUES } from "../../systems/raft/json/decode.ts";
import { DEPTH_MAX, MANY_KEYS } from "../../systems/raft/json/encode.ts";
import { CATCH_UP_ENTRIES_MAX, SMALL_CHUNK_BYTES } from "../../systems/raft/leader.ts";
import { KEPT_BYTES_MAX } from "../../systems/raft/node.ts";
import { PIECE_BYTES } from "../../systems/raft/pieces.ts";
import { FIRST_CHUNK_BYTES } from "../../systems/raft/progress.ts";
import { CONTEXTS_MAX } from "../../systems/raft/proposals.ts";
import * as polls from "../../systems/raft/replica/polls.ts";
import { CHEAP_REPEAT_BYTES, WINDOW_BYTES_MIN } from "../../systems/raft/replica/send-window.ts";
import { COUNT_KEPT, LENGTH_KEPT } from "../../systems/raft/replica/sessions.ts";
import { HISTORY_MIN } from "../../systems/raft/replica/throws.ts";
import { BACKLOG_BYTES_MAX, BACKLOG_MAX } from "../../systems/raft/replica/watchers.ts";
import type { Knob } from "../../systems/kit/knob.ts";
import { feature } from "../features.ts";
import { allLow, type Lowering, low, lowering } from "../knobs.ts";
import { briefGoal } from "./goals.ts";
import type { KvExtension } from "./settings.ts";

function rare(knob: Knob, to: readonly number[], about: string): Lowering {
  return low(knob, to, about, 5);
}

const LIMITS = {
  windowBytesMin: rare(WINDOW_BYTES_MIN, [16, 100], "bytes of commands that a member may always have in flight"),
  cheapRepeatBytes: rare(CHEAP_REPEAT_BYTES, [100], "bytes in flight above which a command is forwarded again later"),
  forwardsKept: rare(CONTEXTS_MAX, [2, 8], "ids of forwarded commands that a leader keeps for each follower"),
  catchUpEntries: rare(CATCH_UP_ENTRIES_MAX, [1, 8], "entries that a leader always keeps for a lagging follower"),
  keptLogBytes: rare(KEPT_BYTES_MAX, [50], "bytes of entries that are kept after a snapshot"),
  smallChunkBytes: rare(SMALL_CHUNK_BYTES, [32], "chunk size above which chunks adapt to a connection"),
  firstChunkBytes: rare(FIRST_CHUNK_BYTES, [32], "first size of chunks that adapt"),
  queueBytes: rare(QUEUE_BYTES_MAX, [300], "bytes that may wait for a connection between members"),
  checkedBytesMin: rare(CHECKED_BYTES_MIN, [1, 40], "size from which a command's checksum is reused"),
  pieceBytes: rare(PIECE_BYTES, [48, 200], "size of the pieces of snapshots and backups"),
  firstStateBytes: rare(polls.PIECE_BYTES, [3, 20], "size of the entries with a new group's first state"),
  backupPieceBytes: rare(admin.PIECE_BYTES, [100], "size of the pieces in which a server sends a backup"),
  jsonSliceValues: rare(SLICE_VALUES, [2], "JSON values that are decoded between two pauses"),
  jsonDepth: rare(DEPTH_MAX, [1], "depth from which JSON objects are encoded property by property"),
  jsonManyKeys: rare(MANY_KEYS, [2], "number of keys from which a JSON object's keys are cached"),
  throwsKept: rare(HISTORY_MIN, [1, 3], "commands that threw and that a member remembers"),
  listenerCommands: rare(BACKLOG_MAX, [2], "commands that may wait for a listener"),
  listenerBytes: rare(BACKLOG_BYTES_MAX, [400], "bytes of commands that may wait for a listener"),
  cheapRequestBytes: rare(CHEAP_REQUEST_BYTES, [24], "size above which a client first looks for the leader"),
  longValueBytes: rare(LONG_BYTES, [1, 5], "size from which a server keeps a value as bytes"),
  reusedBytesMin: rare(buffer.REUSED_BYTES_MIN, [1, 64], "size from which a message's memory is reused"),
  reusedBytesMax: rare(buffer.KEPT_BYTES_MAX, [500], "bytes that are kept for reuse"),
};

// Every run lowers the last two knobs, but its own commands stay below even the lower values. Only a backup with
// synthetic clients (raft/replica/crowd.ts) reaches them, which would take several times as long at production values.
const knobs = lowering({
  ...LIMITS,
  sessionsKept: low(COUNT_KEPT, [4_000], "deduplication records that a group keeps", 1),
  resultsKept: low(LENGTH_KEPT, [2_097_152], "total length of the results in those records", 1),
});

const hasLowLimits = feature(50_000, "all size constants are lowered at once", allLow(LIMITS));

export const lowLimits: KvExtension = {
  ...knobs,
  settings: { hasLowLimits, ...knobs.settings },
  goals: [
    briefGoal(
      "a store above its size limits",
      "snapshotInstalls",
      { hasLowLimits: [true] },
      {
        transport: ["datagrams"],
        sessions: ["few"],
        isReplica: [false],
        hasUntidyData: [true],
        hasStorageDrills: [true],
        hasMembershipChanges: [false],
      },
    ),
    briefGoal(
      "connections above their size limits",
      "snapshotInstalls",
      { hasLowLimits: [true], transport: ["connections"] },
      { bufferBytes: [1_024], isReplica: [false], hasRestores: [true], restoresNear: ["snapshot"] },
    ),
  ],
};
