import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { kv } from "./kv.ts";

const SETTINGS = { nodes: 3, clients: 8, chaosUs: 1_000_000, hasFaults: false, pace: "usual", isReplica: false };
const SLOW = { ...SETTINGS, latencyUs: 10_000, thinkUsMax: 25_000, batchBytesMax: 60_000, hasUntidyData: false };

test("narrow limits raise the counts of Raft's work", async () => {
  const runWith = (settings) => run(kv, { seed: "1", settings: { ...SLOW, ...settings } });
  const narrow = await runWith({ batchEntriesMax: 1, inflightMax: 1, snapshotKeepEntries: 3 });
  const wide = await runWith({ batchEntriesMax: 64, inflightMax: 16, snapshotKeepEntries: 0 });
  for (const name of ["raft.batch-split", "raft.command-held-back", "raft.entry-kept-after-snapshot"])
    expect(narrow.marks[name], name).toBeGreaterThan(2 * (wide.marks[name] ?? 0));
  expect(wide.marks["raft.file-kept-after-snapshot"]).toBeGreaterThan(wide.marks["raft.snapshot-taken"]);
});
