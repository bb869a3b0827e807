import { expect, test } from "vitest";
import { TransactionMonitor } from "./monitor.ts";
import type { CoordinatorRecord, IsolationRecord, RecordCause, ServedRecord, TxnStep } from "./record.ts";

type Event = { coordinator: CoordinatorRecord } | { served: ServedRecord } | { step: TxnStep; at: number };

const RETENTION_US = 1_000;
const K = { start: "k", end: "k\0" };
const writes = [{ key: "k", value: "v" }];

/** Its priority is the timestamp of its snapshot. */
const begin = (txn: string, timestamp: number, isolation: IsolationRecord = "serializable"): Event[] => [
  { coordinator: { kind: "begin", txn, isolation, priority: timestamp } },
  { coordinator: { kind: "snapshot", txn, timestamp, limit: 99 } },
];
const read = (txn: string, timestamp: number, rows: typeof writes = []): Event[] => [
  { served: { kind: "read", txn, range: 1, span: K, timestamp, limit: 99, rows } },
  { coordinator: { kind: "read", txn, span: K, timestamp } },
];
const step = (taken: TxnStep, at = 50): Event => ({ step: taken, at });
const onePhase = (txn: string, timestamp: number): Event[] => [
  { coordinator: { kind: "commit", txn, writes } },
  step({ kind: "one-phase", txn, timestamp, writes }),
];
const record = (status: "pending" | "committed" | "aborted", cause: RecordCause, at = 50, timestamp = 10): Event =>
  step({ kind: "record", txn: "t", status, timestamp, expires: 100, cause, by: "u" }, at);
const outcome = (reported: "committed" | "aborted", timestamp: number): Event => ({
  coordinator: { kind: "outcome", txn: "t", outcome: reported, timestamp },
});
const resolved = (timestamp: number | null): Event => step({ kind: "resolved", txn: "t", key: "k", timestamp });
const removed = (at: number): Event => step({ kind: "removed", txn: "t" }, at);
const collected = (threshold: number, kept: number[], at: number): Event =>
  step({ kind: "collected", key: "k", threshold, kept }, at);
const missing = (at: number): Event => ({ served: { kind: "missing", txn: "t", range: 1, at } });
const BLOCKED: Event = { served: { kind: "blocked", txn: "u", range: 1, by: "t" } };

const PREPARED: Event[] = [
  ...begin("t", 10),
  ...read("t", 10),
  { coordinator: { kind: "commit", txn: "t", writes } },
  { coordinator: { kind: "prepare", txn: "t", expires: 100 } },
  step({ kind: "intents", txn: "t", timestamp: 10, writes }),
];
const COMMITTED = [...PREPARED, record("committed", "commit")];
const TWO_VERSIONS = [...begin("t", 10), ...onePhase("t", 10), ...begin("u", 20), ...onePhase("u", 20)];

function watch(events: readonly Event[]): TransactionMonitor {
  const monitor = new TransactionMonitor({ retentionUs: RETENTION_US, offsetUsMax: 100 });
  const moment = { timeUs: 0, host: "n1", incarnation: 1, isQuarantined: false };
  for (const [i, event] of events.entries()) {
    if ("coordinator" in event) monitor.listens["txn.coordinator"]!(event.coordinator, moment);
    else if ("served" in event) monitor.listens["txn.served"]!(event.served, moment);
    else
      for (const _replica of [1, 2])
        monitor.listens["txn.applied"]!({ range: 1, index: i + 1, at: event.at, steps: [event.step] }, moment);
  }
  return monitor;
}

test.each<[string, string | undefined, Event[]]>([
  ["a whole commit", undefined, [...COMMITTED, outcome("committed", 10), resolved(10), removed(100), missing(101)]],
  [
    "a wound by an older writer",
    undefined,
    [...PREPARED, ...begin("u", 5), BLOCKED, record("aborted", "wound"), resolved(null)],
  ],
  ["an expiry", undefined, [...PREPARED, record("pending", "heartbeat", 50, 0), record("aborted", "expired", 100)]],
  ["a collection", undefined, [...TWO_VERSIONS, collected(20, [20], 1_020)]],
  ["a commit at another's read", "no-commit-below-read", [...begin("u", 10), ...read("u", 10), ...COMMITTED]],
  [
    "a session's commit far below an earlier snapshot",
    "no-commit-in-the-past",
    [
      { coordinator: { kind: "begin", txn: "t", isolation: "serializable", priority: 10, isLocking: true } },
      ...begin("u", 1_111),
      ...onePhase("t", 10),
    ],
  ],
  ["a read of an intent", "reads-match-versions", [...PREPARED, ...begin("u", 20), ...read("u", 20, writes)]],
  ["a read that misses a commit", "reads-match-versions", [...COMMITTED, ...begin("u", 20), ...read("u", 20)]],
  ["a read below an earlier commit", "no-stale-read", [...COMMITTED, ...begin("u", 5), ...read("u", 5)]],
  [
    "a commit without a refresh",
    "reads-still-hold",
    [...begin("u", 5), ...read("u", 5), ...COMMITTED, resolved(10), ...onePhase("u", 20)],
  ],
  [
    "a lost update in a snapshot",
    "first-committer-wins",
    [...begin("s", 5, "snapshot"), ...TWO_VERSIONS, ...onePhase("s", 30)],
  ],
  ["a version below the newest", "versions-ascend", [...TWO_VERSIONS, ...begin("s", 15), ...onePhase("s", 15)]],
  ["a discarded intent of a commit", "atomicity", [...COMMITTED, resolved(null)]],
  ["a discarded intent of a pending transaction", "atomicity", [...PREPARED, resolved(null)]],
  ["a commit without its intent", "atomicity", [...PREPARED.slice(0, -1), record("committed", "commit")]],
  ["a write over an intent", "atomicity", [...PREPARED, ...begin("u", 20), ...onePhase("u", 20)]],
  ["an abort after the commit", "record-status", [...COMMITTED, record("aborted", "expired", 100)]],
  ["a record created too late", "record-status", [...PREPARED, record("committed", "commit", 100)]],
  [
    "a commit below a push",
    "record-status",
    [...PREPARED, ...begin("u", 5), record("pending", "push", 50, 11), record("committed", "commit")],
  ],
  ["an early expiry", "justified-abort", [...PREPARED, record("aborted", "expired", 99)]],
  ["an early missing record", "justified-abort", [...PREPARED, missing(99)]],
  [
    "a wound by a younger writer",
    "justified-abort",
    [...PREPARED, ...begin("u", 20), BLOCKED, record("aborted", "wound")],
  ],
  ["a wound without a conflict", "justified-abort", [...PREPARED, ...begin("u", 5), record("aborted", "wound")]],
  ["a push by a younger reader", "justified-abort", [...PREPARED, ...begin("u", 20), record("pending", "push")]],
  ["an early removal", "justified-removal", [...COMMITTED, resolved(10), removed(99)]],
  ["a removal before the resolution", "justified-removal", [...COMMITTED, removed(100)]],
  ["an early collection", "justified-collection", [...TWO_VERSIONS, collected(20, [20], 1_019)]],
  ["a collected version that is visible", "justified-collection", [...TWO_VERSIONS, collected(19, [20], 1_019)]],
  ["a commit reported as aborted", "true-outcome", [...COMMITTED, outcome("aborted", 0)]],
  [
    "a commit after it was reported as aborted",
    "true-outcome",
    [...PREPARED, outcome("aborted", 0), record("committed", "commit")],
  ],
  ["a success without a commit", "true-outcome", [...PREPARED, outcome("committed", 10)]],
])("%s breaks the rule %s", (_, rule, events) => {
  expect(watch(events).violations[0]?.property).toBe(rule);
});

test("intents, records and old versions are left over until they are cleaned up", () => {
  expect(watch(COMMITTED).leftover()).toContain("intent");
  expect(watch([...COMMITTED, resolved(10)]).leftover()).toContain("record");
  expect(watch(TWO_VERSIONS).leftover()).toContain("old versions");
  expect(watch([...COMMITTED, resolved(10), removed(100)]).leftover()).toBeNull();
});
