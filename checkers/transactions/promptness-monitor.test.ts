import { expect, test } from "vitest";
import { PromptnessMonitor } from "./promptness-monitor.ts";

const applied = (step, timeUs = 0) => ["txn.applied", { steps: [{ txn: "t", key: "k", ...step }] }, timeUs];
const COMMITTED = applied({ kind: "record", status: "committed", cause: "commit" });
const resolved = (timeUs) => applied({ kind: "resolved", timestamp: 1 }, timeUs);

test.each([
  ["a prompt resolution that a replica repeats", [COMMITTED, resolved(1_000), resolved(900_000)], 0],
  ["a late resolution", [COMMITTED, resolved(900_000)], 1],
  ["an expired record", [applied({ kind: "record", status: "aborted", cause: "expired" })], 1],
  ["an expired lock", [["txn.lock-table", { kind: "lost", session: "s", cause: "expired" }, 0]], 1],
])("%s", (_, records, count) => {
  const monitor = new PromptnessMonitor();
  for (const [kind, record, timeUs] of records) monitor.listens[kind](record, { timeUs });
  expect(monitor.violations).toHaveLength(count);
});
