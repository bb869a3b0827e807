/** On one node, a snapshot holds no transaction whose COMMIT was sent after the snapshot's first statement had returned. */
import type { Monitor, Violation } from "../monitor.ts";

/** A step of a client's current transaction. A history has only its start and end. `items` are unique in the run. */
export type ClientStep =
  | { readonly kind: "snapshot" }
  | { readonly kind: "read" | "committing"; readonly items: readonly number[] };

export function snapshotMonitor(): Monitor<{ readonly "sql.client": ClientStep }> {
  const violations: Violation[] = [];
  /** When each client's snapshot was known to exist, and when each item's COMMIT was not yet sent. */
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
