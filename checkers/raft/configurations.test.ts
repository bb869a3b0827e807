/** What the monitor says of groups whose members change: records that it must accept, and some to reject for each rule. */
import { expect, test } from "vitest";
import { RaftMonitor } from "./monitor.ts";
import type { RaftConfigurationRecord, RaftEntryRecord, RaftStateRecord } from "./record.ts";

const group = (voters: number[], outgoing: number[] = [], learners: number[] = []): RaftConfigurationRecord => ({
  voters,
  outgoing,
  learners,
});

/** Members 1 to 3 of a group, and as many others; all are in term 1, where node 1 leads and committed its first entry. */
class Group {
  readonly monitor: RaftMonitor = new RaftMonitor({ voters: 3 });
  readonly #last: Map<number, RaftStateRecord> = new Map();

  constructor(size: number) {
    for (let node = 1; node <= size; node += 1) {
      this.say(node, { change: { kind: "boot", baseIndex: 0, baseTerm: 0, entries: [] } });
      this.say(node, { term: 1, vote: 1, durableTerm: 1, durableVote: 1 });
    }
    this.say(1, { role: "leader" });
    for (const node of [1, 2, 3]) this.append(node, 1, { term: 1, hash: 1 });
    this.say(1, { commit: 1 });
  }

  say(node: number, fields: Partial<RaftStateRecord>): void {
    const zeros = { term: 0, vote: 0, commit: 0, applied: 0, appliedHash: 0, snapshotIndex: 0 };
    const durable = { durableTerm: 0, durableVote: 0, durableIndex: 0 };
    const first = { host: `n${node}`, node, incarnation: 1, role: "follower", ...zeros, ...durable } as const;
    const record: RaftStateRecord = { ...first, ...this.#last.get(node), change: null, ...fields };
    this.#last.set(node, record);
    this.monitor.observe(record);
  }

  append(node: number, index: number, entry: RaftEntryRecord): void {
    this.say(node, { change: { kind: "suffix", from: index, entries: [entry] }, durableIndex: index });
  }

  get properties(): readonly string[] {
    return this.monitor.violations.map(({ property }) => property);
  }
}

const entryOf = (configuration: RaftConfigurationRecord, term = 1): RaftEntryRecord => ({
  term,
  hash: 7,
  configuration,
});

test("accepts a joint change that a majority of before and one of after hold, and its end", () => {
  const script = new Group(5);
  const joint = entryOf(group([1, 4, 5], [1, 2, 3]));
  for (const node of [1, 2, 4]) {
    if (node === 4) script.append(4, 1, { term: 1, hash: 1 });
    script.append(node, 2, joint);
  }
  script.say(1, { commit: 2 });
  script.append(1, 3, entryOf(group([1, 4, 5])));
  expect(script.properties).toEqual([]);
});

test.each([
  ["before", [1, 2, 3]],
  ["after", [1, 4, 5]],
])("rejects a commit in a joint configuration with a majority of %s alone", (_half, holders) => {
  const script = new Group(5);
  for (const node of holders) {
    if (node > 3) script.append(node, 1, { term: 1, hash: 1 });
    script.append(node, 2, entryOf(group([1, 4, 5], [1, 2, 3])));
  }
  script.say(1, { commit: 2 });
  expect(script.properties).toEqual(["raft.commit-quorum"]);
});

test("rejects a commit that a learner was counted for", () => {
  const script = new Group(4);
  script.append(4, 1, { term: 1, hash: 1 });
  for (const node of [1, 4]) script.append(node, 2, entryOf(group([1, 2, 3], [], [4])));
  script.say(1, { commit: 2 });
  expect(script.properties).toEqual(["raft.commit-quorum"]);
});

test("rejects a commit that a voter was counted for which has never run", () => {
  const script = new Group(3);
  for (const node of [1, 2]) script.append(node, 2, entryOf(group([1, 2, 3, 4])));
  script.say(1, { commit: 2 });
  expect(script.properties).toEqual(["raft.commit-quorum"]);
});

test("rejects a second change before the first is committed", () => {
  const script = new Group(5);
  script.append(1, 2, entryOf(group([1, 2, 3, 4])));
  script.append(1, 3, entryOf(group([1, 2, 3, 4, 5])));
  expect(script.properties).toEqual(["raft.one-change-at-a-time"]);
});

test("rejects a change by a leader that has committed nothing in its term", () => {
  const script = new Group(4);
  for (const node of [2, 3]) script.say(node, { term: 2, vote: 2, durableTerm: 2, durableVote: 2, commit: 1 });
  script.say(2, { role: "leader" });
  script.append(2, 2, entryOf(group([2, 3]), 2));
  expect(script.properties).toEqual(["raft.one-change-at-a-time"]);
});

test("rejects a change of two voters without a joint configuration", () => {
  const script = new Group(5);
  script.append(1, 2, entryOf(group([1, 2, 3, 4, 5])));
  expect(script.properties).toEqual(["raft.one-change-at-a-time"]);
});

test("rejects a node that goes by another group than its log says", () => {
  const script = new Group(4);
  script.append(1, 2, entryOf(group([1, 2, 3, 4])));
  script.say(1, { configuration: group([1, 2, 3, 4]) });
  expect(script.properties).toEqual([]);
  script.say(1, { configuration: group([1, 2, 3]) });
  expect(script.properties).toEqual(["raft.configuration"]);
});
