import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { Random } from "../../sim/random.ts";
import { segmentName } from "../../systems/raft/recovery.ts";
import { encodeSnapshot, snapshotName } from "../../systems/raft/snapshot-file.ts";
import { encodeBatch, encodeExtentFile } from "../../systems/raft/wal-format.ts";
import { kvStorage } from "./storage.ts";
import { runDrill } from "../raft/storage/drill.ts";
import { FIRST_STORED } from "../raft/storage/model.ts";

const { hardState, snapshot } = FIRST_STORED;
const BATCH = { ...hardState, segment: 1, number: 1, syncedBytes: 0, isCheckpoint: true, entries: [] };
const FILES = new Map([
  ["extent", encodeExtentFile({ segment: 1, bytes: 512 })],
  [snapshotName(1), encodeSnapshot(snapshot).read(0, 100)],
  [segmentName(1), encodeBatch({ ...BATCH, baseIndex: 1, baseTerm: 1, lastIndexBefore: 1 })],
]);

async function violatedBy(state, isMidWrite = false) {
  const violated = new Set();
  const always = (isTrue, name) => isTrue || violated.add(name);
  const host = { random: new Random("drill", "damage"), mark: () => undefined, always };
  for (let i = 0; i < 5; i++) await runDrill(host, { files: FILES, written: state, acknowledged: state, isMidWrite });
  return [...violated].sort();
}

test("accepts files that hold what was written", async () => {
  expect(await violatedBy(FIRST_STORED)).toEqual([]);
});

test("rejects files that lack an acknowledged entry", async () => {
  const entries = [{ index: 2, term: 1, data: new Uint8Array(0), checksum: 0 }];
  expect(await violatedBy({ ...FIRST_STORED, hardState: { ...hardState, vote: 2 }, entries })).toEqual([
    "storage.durable-view",
    "storage.keeps-acknowledged",
    "storage.repairs",
  ]);
});

test("rejects a refusal of a batch that was still being written", async () => {
  expect(await violatedBy(FIRST_STORED, true)).toEqual(["storage.accepts-torn-write"]);
});

test("a run of kv-storage holds", async () => {
  expect((await run(kvStorage, { seed: "1" })).verdict).toBe("held");
});
