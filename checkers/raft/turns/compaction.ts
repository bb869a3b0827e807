/**
 * A node forgets entries only when a durable snapshot covers them, and then forgets all that it may. It keeps
 * `snapshotKeepEntries`, and a leader keeps what a responsive follower needs after the snapshot that it receives.
 */
import type { LeadershipRules } from "./leadership.ts";
import { describe, type Turn } from "./turn.ts";

export class CompactionRules {
  /** A damaged peer or the store may ask for a snapshot before one is due. */
  #wantedIndex = 0;

  judge(turn: Turn, leadership: LeadershipRules | null): void {
    const { input, before, after, options, report } = turn;
    if (input.kind === "repair-request" || input.kind === "snapshot-request")
      this.#wantedIndex = Math.max(this.#wantedIndex, input.index, 1);
    if (input.kind === "snapshot-installed") return;
    let lowest = before.baseIndex;
    let highest = before.baseIndex;
    if (input.kind === "snapshot-taken") {
      const entries = after.snapshotIndex - before.snapshotIndex;
      if (entries <= 0 || (entries < options.snapshotThresholdEntries && before.snapshotIndex >= this.#wantedIndex))
        report(
          "raft.compaction",
          `took snapshot ${after.snapshotIndex} only ${entries} entries after the previous one`,
        );
      highest = Math.max(before.baseIndex, after.snapshotIndex - options.snapshotKeepEntries);
      lowest = highest;
      const reach = highest - (options.catchUpEntriesMax ?? Number.POSITIVE_INFINITY);
      for (const [id, { replication }] of leadership?.followers ?? []) {
        const holds = replication.transfer?.index ?? replication.match;
        if (!replication.isCatchingUp || holds < Math.max(before.baseIndex, reach)) continue;
        // The leader's clock reading is as old as its last input, so it may take a silent follower for responsive.
        if (leadership!.isUp({ ...turn, nowUs: turn.nowUs - options.electionTimeoutUsMax }, id) || turn.isResuming)
          lowest = Math.min(lowest, holds);
        if (leadership!.isUp(turn, id)) highest = Math.min(highest, holds);
      }
    }
    if (after.baseIndex >= lowest && after.baseIndex <= highest) return;
    report(
      "raft.compaction",
      `compacted its log to ${after.baseIndex} after ${describe(input)}, instead of ${highest}`,
    );
  }
}
