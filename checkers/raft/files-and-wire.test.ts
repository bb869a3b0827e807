import { expect, test } from "vitest";
import { segmentName } from "../../systems/raft/recovery.ts";
import { snapshotName } from "../../systems/raft/snapshot-file.ts";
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

test.each([
  [null, { [snapshotName(5)]: 8, [segmentName(1)]: 8 }],
  [null, { [snapshotName(2)]: 8, [snapshotName(5)]: 8, [segmentName(1)]: 8, [segmentName(2)]: 0 }],
  ["its file is not durable", { [segmentName(1)]: 8 }],
  ["its file is not durable", { [snapshotName(5)]: 4, [segmentName(1)]: 8 }],
  ["it has no log", { [snapshotName(5)]: 8 }],
])("files after a snapshot: %s", (flaw, durable) => {
  const sizes = Object.entries(durable).map(([name, durableBytes]) => ({
    path: `/raft/${name}`,
    bytes: 8,
    durableBytes,
  }));
  const monitor = new RaftFilesMonitor(() => ({ fileSizes: () => sizes }));
  monitor.listens["raft.turn"]({ input: { kind: "snapshot-taken" }, after: { snapshotIndex: 5 } }, { host: "n1" });
  expect(messagesOf(monitor)).toEqual(flaw === null ? [] : [expect.stringContaining(flaw)]);
});
