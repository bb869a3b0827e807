import { expect, test } from "vitest";
import type { Moment } from "../monitor.ts";
import { LockMonitor } from "./lock-monitor.ts";
import type { LockerStep, LockLoss, ModeRecord } from "./record.ts";

type Event = readonly [kind: string, record: unknown, moment?: Partial<Moment>];

const locker = (session: string, step: LockerStep): Event => ["txn.locker", { ...step, session }];
const grant = (session: string, key: string, mode: ModeRecord = "update", value: string | null = null): Event[] => [
  ["txn.lock-table", { kind: "granted", session, number: 1 }],
  locker(session, { kind: "granted", number: 1, txn: `${session}/1`, key, mode, isWrite: false, value }),
];
const step = (session: string, fields: object): Event => ["txn.coordinator", { txn: `${session}/1`, ...fields }];
const commit = (session: string, key = session): Event[] => [
  step(session, { kind: "commit", writes: [{ key, value: "v" }] }),
  step(session, { kind: "outcome", outcome: "committed", timestamp: 50 }),
  locker(session, { kind: "released", numbers: [1] }),
];
const snapshot = (timestamp: number): Event => step("t", { kind: "snapshot", timestamp });
const wait = (session: string, key: string): Event => locker(session, { kind: "waiting", key, mode: "update" });
const tenure = (host: string): Event => ["ranges.tenure", { host, start: "", end: null, isOpen: true }];
const drop = (loss: LockLoss, timeUs = 0): Event => [
  "txn.lock-table",
  { kind: "lost", session: "s", number: 1, key: "k", ...loss },
  { timeUs },
];

const HELD = [
  tenure("n"),
  ["txn.lock-table", { kind: "heard", session: "s", lifeUs: 100 }] as const,
  ...grant("s", "k"),
];
const CROSSED = [...HELD, ...grant("t", "j"), wait("s", "j")];
const DEADLOCK = [wait("t", "k"), locker("t", { kind: "deadlock" })];
const LOST = locker("s", { kind: "lost", key: null, isUnconfirmed: false });
const WRITTEN = drop({ cause: "written", by: "t/1" });
const CAUSE = "lost-lock-has-cause";
const OWN: readonly Event[] = [
  tenure("n"),
  ["txn.lock-table", { kind: "granted", session: "s", number: 1 }],
  locker("s", { kind: "granted", number: 1, txn: "", key: "k", mode: "share", isWrite: false, value: null }),
];
const ASKED = step("s", { kind: "commit", writes: [{ key: "j", value: "v" }] });
const giveUp = (isUnconfirmed: boolean): Event[] => [
  locker("s", { kind: "lost", key: "k", isUnconfirmed }),
  locker("s", { kind: "released", numbers: [1] }),
];
const RELEASED: Event = ["txn.lock-table", { kind: "released", session: "s", number: 1 }];
const FORGOTTEN = locker("s", { kind: "released", numbers: [1] });
const wanted = (mode: ModeRecord, isOfSession = false): Event => ["txn.wanted", [{ key: "k", mode, isOfSession }]];
const MOVED = [tenure("m"), ...giveUp(false)];

const CASES: readonly (readonly [name: string, rule: string | null, events: readonly Event[]])[] = [
  [
    "holders in turn",
    null,
    [...HELD, ...commit("s", "k"), ...grant("t", "k", "share", "v"), snapshot(50), ...commit("t")],
  ],
  [
    "compatible holders",
    null,
    [...grant("s", "k", "share"), ...grant("t", "k", "share"), ...commit("s"), ...commit("t")],
  ],
  ["two holders of which one commits", null, [...HELD, ...grant("t", "k"), ...commit("t")]],
  ["two holders that commit", "locks-exclude", [...HELD, ...grant("t", "k"), ...commit("t"), ...commit("s")]],
  ["an old value", "locked-value-is-newest", [...HELD, ...commit("s", "k"), ...grant("t", "k"), ...commit("t")]],
  [
    "an old snapshot",
    "next-holder-sees-commit",
    [...HELD, ...commit("s"), ...grant("t", "k"), snapshot(49), ...commit("t")],
  ],
  ["a release by the commit", null, [...HELD, wanted("update"), ASKED, RELEASED]],
  ["a release by the session", null, [...HELD, FORGOTTEN, RELEASED, ["txn.wanted", []], ASKED]],
  ["a wanted lock that is lost", null, [...OWN, ...MOVED, wanted("share", true), ASKED]],
  ["a node's release without a request", "release-has-cause", [...HELD, RELEASED]],
  ["a release of a session's lock by a commit", "release-has-cause", [...OWN, ASKED, RELEASED]],
  ["a release of a wanted lock", "release-has-cause", [...HELD, FORGOTTEN, wanted("share"), ASKED]],
  ["a lock that is not wanted", "unwanted-lock-is-released", [...HELD, ["txn.wanted", []], ASKED]],
  ["a lock that goes unconfirmed at once", CAUSE, [...HELD, ...giveUp(true)]],
  ["a deadlock", null, [...CROSSED, ...DEADLOCK]],
  [
    "a deadlock with a wait that has ended",
    "real-deadlock",
    [...CROSSED, locker("s", { kind: "resumed" }), ...DEADLOCK],
  ],
  ["an expiry", null, [...HELD, drop({ cause: "expired" }, 100), LOST]],
  ["an early expiry", CAUSE, [...HELD, drop({ cause: "expired" }, 10)]],
  ["a lease that was away", null, [...HELD, tenure("m"), LOST, tenure("n"), drop({ cause: "tenure" })]],
  ["a drop after a split", CAUSE, [...HELD, tenure("n"), drop({ cause: "tenure" })]],
  ["a write without a lock", null, [...HELD, ...commit("t", "k"), WRITTEN]],
  ["a write of another key", CAUSE, [...HELD, ...commit("t"), WRITTEN]],
  ["the loss of a lock that is there", CAUSE, [...HELD, tenure("n"), LOST]],
  ["a commit during which a heartbeat finds a loss", null, [...OWN, ASKED, ...MOVED, LOST]],
  ["a commit during which a lock goes unconfirmed", null, [...OWN, ASKED, ...giveUp(true), LOST]],
  ["a commit during which a heartbeat invents a loss", CAUSE, [...OWN, ASKED, ...giveUp(false), LOST]],
  ["a commit that fails for a lock given up before it", CAUSE, [...OWN, ...MOVED, ASKED, LOST]],
  [
    "a commit without writes that fails for a lock of its session",
    CAUSE,
    [...OWN, step("s", { kind: "commit", writes: [] }), ...MOVED, LOST],
  ],
  [
    "a loss after the commit that had a cause",
    CAUSE,
    [...OWN, ASKED, ...MOVED, LOST, step("s", { kind: "outcome", outcome: "aborted", timestamp: 0 }), LOST],
  ],
];

function monitorAfter(events: readonly Event[]): LockMonitor {
  const monitor = new LockMonitor("");
  const listens = monitor.listens as Record<string, (record: unknown, moment: Partial<Moment>) => void>;
  for (const [kind, record, moment] of events)
    listens[kind]!(record, { host: "n", incarnation: 1, timeUs: 0, ...moment });
  return monitor;
}

test.each(CASES)("%s breaks the rule %s", (_, rule, events) => {
  expect(monitorAfter(events).violations.map(({ property }) => property)).toEqual(rule === null ? [] : [rule]);
});

test("a lock is left over until its node goes down", () => {
  const table: Event = ["txn.lock-table", { kind: "table", inspect: () => ["k"] }];
  expect(monitorAfter([table]).leftover()).toBe('n still has a lock or a waiter on "k"');
  expect(monitorAfter([table, ["host.down", "n"]]).leftover()).toBeNull();
});
