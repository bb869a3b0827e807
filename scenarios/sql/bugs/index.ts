/** Catalogued bugs of the SQL layer. */
import type { Bug } from "../../bug.ts";

const AGREE = "every index agrees with its table";
const UNIQUE = { scenario: "sql-single", settings: { workload: "unique" } };
const CHANGING = { scenario: "sql-single", settings: { schemaChangesPerMille: "200" } };
const CHECKS: Bug["checks"] = [
  "workload",
  "invariants-hold",
  "indexes-agree",
  "errors-have-a-cause",
  "no-internal-error",
];

export const BUGS: readonly Bug[] = [
  {
    id: "SQL-1",
    title: "An insert does not keep the lock on its unique key",
    source: "reported: matrixorigin/matrixone#10024",
    mechanism: "Two transactions find the key free, and both insert a row with it.",
    invariant: "no two rows have the same unique key",
    ...UNIQUE,
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "SQL-2",
    title: "CREATE INDEX does not wait for writers",
    source: "reported: matrixorigin/matrixone#28931",
    mechanism:
      "A transaction changes a row under the old definition. The index is built from the committed rows, and misses the change.",
    invariant: AGREE,
    ...CHANGING,
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "SQL-3",
    title: "The deletion of a parent looks for its children in the snapshot",
    source: "reported: yugabyte/yugabyte-db#26163; cockroachdb/cockroach#150282",
    mechanism: "A child commits after the snapshot was taken. The deletion neither cascades to it nor fails.",
    invariant: "every foreign key refers to a row",
    ...UNIQUE,
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "SQL-4",
    title: "An update at repeatable read revives a deleted row",
    source: "reported: yugabyte/yugabyte-db#2848",
    mechanism: "The row is deleted after the snapshot was taken. The update sees no newer version, and writes its own.",
    invariant: "under a transaction snapshot, a write to a row that has changed since fails with 40001",
    ...UNIQUE,
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "SQL-5",
    title: "A cached plan outlives a change of its table's indexes",
    source: "reported: matrixorigin/matrixone#25625 (there, for full-text and vector indexes)",
    mechanism:
      "The plan is checked by the table's id alone. It reads a dropped index, and does not maintain a new one.",
    invariant: AGREE,
    ...CHANGING,
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "SQL-6",
    title: "A commit with an unknown outcome is reported as a serialization failure",
    source: "reported: cockroachdb/cockroach#10154, #10703",
    mechanism: "The commit applies, but its response is lost. The client is told that it may repeat the transaction.",
    invariant: "a transaction that fails with 40001 has no effect",
    scenario: "sql-cluster",
    settings: { timeoutUs: "300000" },
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "SQL-7",
    title: "FOR UPDATE does not check its condition again on a changed row",
    source: "invented: read committed evaluates WHERE on the version that it has locked",
    mechanism: "A worker locks a job just after another has taken it and committed, and takes it too.",
    invariant: "each job is done once",
    scenario: "sql-single",
    settings: { workload: "queue" },
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "SQL-8",
    title: "A transaction reads through an index that is newer than its snapshot",
    source: "invented: an index has no entries before its creation",
    mechanism: "The snapshot has the rows but not their entries, so the lookup finds nothing.",
    invariant: AGREE,
    ...CHANGING,
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "SQL-9",
    title: "A serializable transaction commits below a snapshot that is already taken",
    source: "Seedbed: a bug in systems/transactions",
    mechanism:
      "It commits at its own snapshot, since no other transaction has read its keys yet. A later snapshot then gains the rows between two of its statements.",
    invariant: "a snapshot sees no transaction that commits after its first statement",
    scenario: "sql-single",
    settings: { workload: "append" },
    checks: ["snapshots-see-no-later-commit"],
    difficulty: "easy",
  },
];
