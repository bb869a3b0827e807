/** Catalogued bugs of the B-link tree. */
import type { Bug } from "../../bug.ts";

const STRUCTURE: Bug["checks"] = ["tree-structure", "storage-model", "specification"];
const DURABILITY: Bug["checks"] = ["storage-model", "tree-structure", "log-is-bounded"];
const SYNCED = "a synced write survives a power loss, and the database opens";

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-34",
    title: "A write does not check that its leaf still covers its key",
    source: "reported: spacejam/sled#717 (a merge without a check of the current timestamp)",
    mechanism:
      "The leaf splits or merges between the descent and the commit. The delta lands in a page where no descent looks for its key.",
    invariant: "the keys of a page lie between its low and high keys",
    scenario: "blink",
    checks: STRUCTURE,
    difficulty: "easy",
  },
  {
    id: "PUB-35",
    title: "Recovery forgets that a split is incomplete",
    source: "reported: PostgreSQL commit 40dae7ec53 (INCOMPLETE_SPLIT); eBay/HomeStore#409",
    mechanism:
      "A crash comes between a split and the entry in the parent. Nobody adds the entry afterwards, and writes for the right page go to the left one.",
    invariant: "every page has an entry in the level above, or a left sibling that says it has none",
    scenario: "blink",
    checks: STRUCTURE,
    difficulty: "medium",
  },
  {
    id: "PUB-36",
    title: "The left page of a split is recovered before its right sibling exists",
    source: "reported: PostgreSQL bug #7648 (Tom Lane's analysis of RestoreBkpBlocks, November 2012)",
    mechanism:
      "The pages of a split are logged one by one, the left one first. A crash between them leaves a link to a page that is not there.",
    invariant: "a right link leads to a page of the same level that begins where the left one ends",
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "BLINK-1",
    title: "The directory is not synced after a segment is created",
    source: "reported: spacejam/sled#1229 (found with ALICE)",
    mechanism: "A write is synced in a new segment. A power loss removes the segment's name.",
    invariant: SYNCED,
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "easy",
  },
  {
    id: "BLINK-2",
    title: "The directory is not synced after the snapshot is renamed",
    source: "reported: spacejam/sled#1229 (found with ALICE)",
    mechanism: "A power loss keeps the deletion of old segments, but brings back the old snapshot, which needs them.",
    invariant: SYNCED,
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "BLINK-3",
    title: "The snapshot is renamed before it is synced",
    source: "invented: the empty snapshots of spacejam/sled#1527 and #1533 are its symptom",
    mechanism: "After a power loss, the name of the snapshot leads to an empty or partial file.",
    invariant: SYNCED,
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "easy",
  },
  {
    id: "BLINK-4",
    title: "A sync covers only the last of the segments that were written",
    source: "invented: after komora-io/marble#12 (slabs that were not synced)",
    mechanism: "The log moves to a new segment between two syncs. A power loss takes the end of the previous one.",
    invariant: SYNCED,
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "easy",
  },
  {
    id: "BLINK-5",
    title: "Segments are released before the pages that left them are durable",
    source:
      "invented: the rule of sled's segment accountant never to reuse a segment with the latest stable state of a page",
    mechanism:
      "A checkpoint stores the page table and deletes old segments without syncing the log, which holds the only other copy.",
    invariant: SYNCED,
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "easy",
  },
  {
    id: "BLINK-6",
    title: "Ids are handed out before their reservation is durable",
    source: "reported: spacejam/sled#1229 (duplicate ids after recovery)",
    mechanism: "A crash loses the record that reserves a range of ids. The next boot reserves the same range.",
    invariant: "a generated id is above all earlier ones",
    scenario: "blink",
    checks: ["ids-and-subscribers"],
    difficulty: "medium",
  },
  {
    id: "BLINK-7",
    title: "Recovery leaves the segments behind a torn write on the disk",
    source: "invented: after spacejam/sled commit d64c36a9 (the stale body of a torn segment was replayed)",
    mechanism:
      "The log is written again from the tear. The next recovery takes a segment from before the crash for its continuation.",
    invariant: "what a recovery has discarded never comes back",
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "BLINK-8",
    title: "The writes of a batch are recovered one by one",
    source: "invented: the rule of sled's batch manifest",
    mechanism: "Each delta of a batch ends an atomic group. A crash keeps the first ones.",
    invariant: "a batch survives a crash completely or not at all",
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "BLINK-9",
    title: "Recovery trusts what it reads after a failed sync",
    source: "reported: PostgreSQL's fsyncgate (2018); Rebello et al., USENIX ATC 2020",
    mechanism:
      "The bytes of a failed sync stay readable, and the next boot syncs them without writing them again. A power loss leaves a hole below synced writes.",
    invariant: SYNCED,
    scenario: "blink",
    checks: DURABILITY,
    difficulty: "medium",
  },
  {
    id: "BLINK-10",
    title: "A traversal trusts a page whose id has been used again",
    source: "invented: the rule of epoch-based reclamation, that nothing is reused while a reader may hold it",
    mechanism:
      "A reader learns the id of a page, which is then merged away and reused for higher keys. The reader finds its key absent there.",
    invariant: "a read finds every key that is present throughout",
    scenario: "blink",
    checks: [...STRUCTURE, "a compare-and-swap fails only on another value", "a tree that was opened is listed once"],
    difficulty: "medium",
  },
  {
    id: "BLINK-11",
    title: "A merge does not check that the right page is unchanged",
    source: "invented",
    mechanism: "A write reaches the right page after the merge has read it. The merged page lacks the write.",
    invariant: "a split or merge keeps the contents of the tree",
    scenario: "blink",
    checks: STRUCTURE,
    difficulty: "medium",
  },
  {
    id: "BLINK-12",
    title: "A separator is truncated by one byte too many",
    source: "reported: the postmortems in spacejam/sled's tests/test_tree.rs (suffix truncation made keys unreachable)",
    mechanism:
      "The separator is only the common prefix of the two keys, so it is not above the last key of the left page.",
    invariant: "the keys of a page lie between its low and high keys",
    scenario: "blink",
    checks: STRUCTURE,
    difficulty: "easy",
  },
];
