/**
 * A monitor for SQL on a single node. It checks that a transaction never reads a write whose COMMIT was sent after the
 * statement that took the reader's snapshot had returned.
 */
import type { Monitor, Violation } from "../monitor.ts";

/**
 * A step within a client's current transaction, which the history does not show because it records only the start and
 * the end. `items` are the list elements that were read or appended. Each element is unique in the run.
 */
export type ClientStep =
  | { readonly kind: "snapshot" }
  | { readonly kind: "read" | "committing"; readonly items: readonly number[] };

export function snapshotMonitor(): Monitor<{ readonly "sql.client": ClientStep }> {
  const violations: Violation[] = [];
  /**
   * `snapshots` maps each client to a time by which its snapshot had been taken. `commits` maps each appended item to
   * the time just before its transaction sent COMMIT.
   */
  const snapshots = new Map<string, number>();
  const commits = new Map<number, number>();
  return {
    name: "snapshots-see-no-later-commit",
    violations,
    listens: {
      "sql.client": (step, { host, timeUs }) => {
        if (step.kind === "snapshot") snapshots.set(host, timeUs);
        if (step.kind === "committing") for (const item of step.items) commits.set(item, timeUs);
        if (step.kind !== "read") return;
        const takenUs = snapshots.get(host)!;
        const late = step.items.find((item) => (commits.get(item) ?? 0) > takenUs);
        if (late === undefined) return;
        const afterUs = commits.get(late)! - takenUs;
        violations.push({
          message: `${host} read ${late}, which was committed at least ${afterUs} µs after its snapshot.`,
        });
      },
    },
  };
}
