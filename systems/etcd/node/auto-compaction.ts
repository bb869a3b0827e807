/** Automatic compaction: the leader periodically discards history that is older than the retention. */
import type { Host } from "../../../sim/host.ts";
import { EtcdError } from "../errors.ts";
import type { RunningMember } from "../open/member.ts";

export type Retention = { readonly revisions: number } | { readonly durationUs: number };

/** Number of times per retention period that the revision is sampled and a compaction is attempted. */
const STEPS = 10;
const REVISIONS_EVERY_US = 10_000_000;

/** Compacts the store periodically while this member is the leader. Never resolves. */
export async function compactRegularly(
  host: Host,
  { server, node }: RunningMember,
  retention: Retention,
): Promise<void> {
  const { mvcc } = server.store;
  const past = [mvcc.revision];
  for (;;) {
    await host.timers.sleep("revisions" in retention ? REVISIONS_EVERY_US : Math.ceil(retention.durationUs / STEPS));
    const periodAgo = past.push(mvcc.revision) > STEPS ? past.shift()! : 0;
    const revision = "revisions" in retention ? mvcc.revision - retention.revisions : periodAgo;
    if (!node.isLeader || revision <= Math.max(1, mvcc.compacted)) continue;
    try {
      await server.handler.handle("kv/compaction", { revision, physical: false });
      host.log("compacted", () => ({ revision }));
    } catch (error) {
      // Ignore a refusal, because the next iteration tries again.
      if (!(error instanceof EtcdError)) throw error;
    }
  }
}
