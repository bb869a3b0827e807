import { expect, test } from "vitest";
import { segmentName } from "../../systems/raft/recovery.ts";
import { snapshotName } from "../../systems/raft/snapshot-file.ts";
import { encodeBatch } from "../../systems/raft/wal-format.ts";
import { RaftFilesMonitor } from "./files-monitor.ts";
import { RaftWireMonitor } from "./wire-monitor.ts";

const messagesOf = ({ violations }) => violations.map(({ message }) => message);

test("a node may hear only what was sent, and a message must survive the codec", () => {
  const beat = { kind: "heartbeat-reply", from: 1, to: 2, term: 3, round: 4 };
  const play = (sent, input) => {
    const monitor = new RaftWireMonitor();
    monitor.listens["raft.turn"]({ node: 1, input: { kind: "tick" }, sent: [sent] }, { host: "n1" });
    monitor.listens["raft.turn"]({ node: 2, input, sent: [] }, { host: "n2" });
    return messagesOf(monitor);
  };
  expect(play(beat, beat)).toEqual([]);
  expect(play(beat, { ...beat, term: 9 })).toEqual([expect.stringMatching(/n2 heard .* no member had sent/)]);
  expect(play({ ...beat, notEncoded: 1 }, beat)).toEqual([expect.stringMatching(/decodes to another message/)]);
});

const segment = (number, ...lastIndexesBefore) => {
  const state = { term: 1, vote: 0, commit: 0, baseIndex: 0, baseTerm: 0, entries: [] };
  const batches = lastIndexesBefore.flatMap((lastIndexBefore, i) => [
    ...encodeBatch({ ...state, segment: number, number: i, syncedBytes: 512 * i, lastIndexBefore }),
  ]);
  return { [segmentName(number)]: Uint8Array.from(batches) };
};
const SNAPSHOT = { [snapshotName(5)]: new Uint8Array(1) };

test.each([
  [null, { ...SNAPSHOT, ...segment(1, 0, 4), ...segment(2, 6) }],
  ["its file is not durable", segment(1, 0)],
  ["it keeps /raft/snapshot", { ...SNAPSHOT, [snapshotName(2)]: new Uint8Array(1), ...segment(1, 0) }],
  ["it closed /raft/wal", { ...SNAPSHOT, ...segment(1, 0), ...segment(2, 6) }],
  ["it keeps /raft/wal", { ...SNAPSHOT, ...segment(1, 0, 4), ...segment(2, 5) }],
  ["it appended to", { ...SNAPSHOT, ...segment(1, 0, 4, 6) }],
])("files after a snapshot: %s", (flaw, contents) => {
  const files = Object.entries(contents).map(([name, bytes]) => ({ path: `/raft/${name}`, bytes }));
  const sizes = files.map(({ path, bytes }) => ({ path, bytes: bytes.length, durableBytes: bytes.length }));
  const monitor = new RaftFilesMonitor(() => ({ durableFiles: () => files, fileSizes: () => sizes }));
  const input = { kind: "boot", options: { segmentBytes: 1_024 } };
  monitor.listens["raft.turn"]({ input, after: { snapshotIndex: 5 } }, { host: "n1" });
  expect(messagesOf(monitor)).toEqual(flaw === null ? [] : [expect.stringContaining(flaw)]);
});
