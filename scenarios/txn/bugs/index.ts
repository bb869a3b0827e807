/** Catalogued bugs of distributed transactions. */
import type { Bug } from "../../bug.ts";

const ISOLATION: Bug["checks"] = ["transactions", "list-append", "sees-completed-appends"];
const BELOW_READ = "no value commits at or below a timestamp at which another transaction has read its key";

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-37",
    title: "A new leaseholder's timestamp cache forgets the reads that were served",
    source: "reported: cockroachdb/cockroach#66562, #34025",
    mechanism:
      "The cache of a new tenure starts at 0 instead of the range's floor. After a lease change, split or merge, an older transaction writes below a read.",
    invariant: BELOW_READ,
    scenario: "txn-append",
    checks: ISOLATION,
    difficulty: "medium",
  },
  {
    id: "PUB-39",
    title: "A transaction without a record is aborted without writing one",
    source: "reported: tikv/tikv#3290, #13426; tikv/sig-transaction#46",
    mechanism:
      "An older writer finds no record, takes the owner for aborted, and discards an intent. The delayed commit then creates the record, and a part of the transaction is missing.",
    invariant: "all writes of a transaction become visible, or none",
    scenario: "txn-append",
    checks: ISOLATION,
    difficulty: "medium",
  },
  {
    id: "PUB-40",
    title: "A read is checked against the last writer of its key only",
    source: "reported: PostgreSQL commit 5940ffb221, found by Jepsen in 12.3 (here in the refresh of reads)",
    mechanism:
      "One transaction writes a key that was read, and another soon replaces the value. The refresh looks at the newest version, finds it above the commit, and misses the conflict with the first.",
    invariant: "what a serializable transaction has read still holds at the timestamp of its commit",
    scenario: "txn-append",
    checks: ISOLATION,
    difficulty: "medium",
  },
  {
    id: "TXN-1",
    title: "Of two reads at one timestamp, the timestamp cache keeps the last reader",
    source: "reported: cockroachdb/cockroach#9083, #9100",
    mechanism:
      "The cache takes the entry for the last reader's own, and lets it write at the timestamp of the other's read.",
    invariant: BELOW_READ,
    scenario: "txn-append",
    checks: ISOLATION,
    difficulty: "medium",
  },
  {
    id: "TXN-2",
    title: "A read that finds nothing does not enter the timestamp cache",
    source: "reported: cockroachdb/cockroach#21297 (there, the read of a failed conditional put)",
    mechanism: "An older transaction then inserts the key below the read, which rewrites history.",
    invariant: BELOW_READ,
    scenario: "txn-phantoms",
    checks: ["transactions", "adya-g2"],
    difficulty: "easy",
  },
  {
    id: "TXN-3",
    title: "A repeated write reports the timestamp that was asked for",
    source: "reported: cockroachdb/cockroach#10401",
    mechanism:
      "An intent is moved above a read, and the response is lost. The retry finds the intent and does not report its timestamp, so the transaction commits below it.",
    invariant: "a transaction commits at or above all its intents",
    scenario: "txn-append",
    checks: ISOLATION,
    difficulty: "medium",
  },
  {
    id: "TXN-4",
    title: "A commit in one phase is not deduplicated",
    source: "invented: a retry is applied once",
    mechanism:
      "After a lost response, the retry commits the writes again, or meets its own write and reports a conflict.",
    invariant: "a transaction commits at most once, and never after it was reported as aborted",
    scenario: "txn-append",
    checks: ISOLATION,
    difficulty: "easy",
  },
  {
    id: "TXN-5",
    title: "A commit with a record does not verify its locks",
    source: "reported: cockroachdb/cockroach#83571 (there, locks are dropped at a lease transfer by design)",
    mechanism:
      "A lock on a key that is not written is lost with a lease or by expiry. Another session takes it, and both transactions commit.",
    invariant: "transactions that commit never held conflicting locks at the same time",
    scenario: "txn-locks",
    checks: ["locks", "list-append"],
    difficulty: "medium",
  },
  {
    id: "TXN-6",
    title: "The detector of deadlocks believes outdated reports",
    source: "invented: a deadlock is a cycle of waits that exist at the same time",
    mechanism:
      "A session stops waiting, and its last report stays with the detector. The session that it waited for then asks for one of its locks, and is told of a deadlock.",
    invariant: "a deadlock is reported only for a real cycle",
    scenario: "txn-locks",
    checks: ["locks"],
    difficulty: "easy",
  },
];
