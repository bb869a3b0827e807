/** Catalogued bugs of the LSM tree. */
import type { Bug } from "../../bug.ts";

/**
 * The checks that may detect a durability bug. The engine often notices the loss itself and reports corruption on an
 * undamaged disk, which violates `errors-have-a-cause`.
 */
const DURABILITY: Bug["checks"] = [
  "synced-writes-survive",
  "recovers-a-prefix",
  "storage-model",
  "errors-have-a-cause",
  "lsm-durable",
  "specification",
];
const READS: Bug["checks"] = [
  "reads-are-current",
  "snapshots-are-stable",
  "recovers-a-prefix",
  "synced-writes-survive",
  "storage-model",
];
const SYNCED_SURVIVE = "after any crash the database opens, with every synced write";

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-29",
    title: "A new log is synced, but its directory is not",
    source: "reported: mongodb-partners/mongo-rocks#35; facebook/rocksdb#5287",
    mechanism:
      "The first synced write in a log is acknowledged. A power loss removes the log's name, and the write with it.",
    invariant: SYNCED_SURVIVE,
    scenario: "lsm",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "PUB-30",
    title: "A compaction drops a delete above the last level of its key",
    source: "reported: facebook/rocksdb#2722; justrach/turbodb#94",
    mechanism:
      "The search for older entries skips the next level. The delete is dropped, and the value there becomes visible again.",
    invariant: "a deleted key stays deleted",
    scenario: "lsm",
    checks: READS,
    difficulty: "easy",
  },
  {
    id: "PUB-31",
    title: "A compaction drops a deleted key that a snapshot still sees",
    source: "reported: surrealdb/surrealkv#351; cockroachdb/cockroach#70886",
    mechanism:
      "If the newest entry is a delete in the last level, the whole key is dropped before the snapshots are consulted.",
    invariant: "the reads of a snapshot are repeatable",
    scenario: "lsm",
    checks: [...READS, "filters-spare-snapshots"],
    difficulty: "medium",
  },
  {
    id: "PUB-32",
    title: "Recovery skips the lost tail of a log and replays the next log",
    source: "reported: facebook/rocksdb#7701, #2900, #12918",
    mechanism:
      "A power loss drops the end of one log and keeps the start of the next. Later writes are recovered without earlier ones.",
    invariant: "recovery yields a prefix of the commit order",
    scenario: "lsm",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "PUB-33",
    title: "A failed sync of the log is repeated and believed",
    source: "reported: PostgreSQL's fsyncgate (wiki.postgresql.org/wiki/Fsync_Errors); Rebello et al., USENIX ATC 2020",
    mechanism:
      "The failed sync marks its pages clean, so the second one succeeds without writing them. A power loss reveals it.",
    invariant: SYNCED_SURVIVE,
    scenario: "lsm",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "LSM-1",
    title: "A table enters the manifest without being synced",
    source: "invented: a log may be removed only when its table is durable",
    mechanism: "The flush removes the log. A power loss then tears the table, which held the only copy.",
    invariant: SYNCED_SURVIVE,
    scenario: "lsm",
    checks: DURABILITY,
    difficulty: "easy",
  },
  {
    id: "LSM-2",
    title: "The directory is not synced after the manifest is renamed",
    source: "invented: a rename is durable only after a sync of the directory (Pillai et al., OSDI 2014)",
    mechanism: "A power loss keeps the removal of a log or table, and brings back the manifest that needs it.",
    invariant: SYNCED_SURVIVE,
    scenario: "lsm",
    checks: [...DURABILITY, "lsm-files"],
    difficulty: "easy",
  },
  {
    id: "LSM-3",
    title: "The manifest is renamed before the names of its tables are durable",
    source: "invented: directory operations may be reordered (Pillai et al., OSDI 2014)",
    mechanism: "A power loss between the rename and the sync of the directory keeps the manifest, but not a new table.",
    invariant: SYNCED_SURVIVE,
    scenario: "lsm",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "LSM-4",
    title: "The manifest is renamed without being synced",
    source: "invented: write, sync, then rename (Pillai et al., OSDI 2014)",
    mechanism: "A power loss keeps the rename and loses the contents, so the database cannot be opened.",
    invariant: SYNCED_SURVIVE,
    scenario: "lsm",
    checks: [...DURABILITY, "lsm-files"],
    difficulty: "easy",
  },
  {
    id: "LSM-5",
    title: "A sync leaves out the tail of the previous log",
    source: "reported: facebook/rocksdb#10560 (an inactive log was assumed to be fully synced)",
    mechanism:
      "Only the newest log is synced. A power loss before the flush cuts the older log short, and recovery must stop there.",
    invariant: SYNCED_SURVIVE,
    scenario: "lsm",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "LSM-6",
    title: "Closing the database does not make its writes durable",
    source: "reported: facebook/rocksdb#12556",
    mechanism:
      "Close resolves with an unsynced log. A power loss before the next recovery has finished loses its writes.",
    invariant: "every write that resolved before a successful close survives",
    scenario: "lsm",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "LSM-7",
    title: "A compaction applies merge operands newest first",
    source: "invented: merge operands apply in the order of their commits",
    mechanism:
      "Reads fold the operands correctly, but a flush or compaction folds them in reverse, so the value changes.",
    invariant: "a compaction changes no result of a read",
    scenario: "lsm",
    checks: READS,
    difficulty: "easy",
  },
  {
    id: "LSM-8",
    title: "A compaction filter deletes a value that a snapshot sees",
    source: "invented: a snapshot outlives the time to live of a value",
    mechanism:
      "The filter is applied to every value. A snapshot reads a key, and after a compaction it does not find it.",
    invariant: "the reads of a snapshot are repeatable",
    scenario: "lsm",
    checks: ["filters-spare-snapshots"],
    difficulty: "medium",
  },
  {
    id: "LSM-9",
    title: "A range delete is forgotten while a snapshot keeps entries under it",
    source: "invented: a range delete must outlive every entry that it hides",
    mechanism:
      "A compaction keeps a hidden entry for a snapshot, yet records the range delete as applied. The entry reappears.",
    invariant: "a deleted key stays deleted",
    scenario: "lsm",
    checks: READS,
    difficulty: "medium",
  },
];
