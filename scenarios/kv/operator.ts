/**
 * A simulated operator of the KV store that periodically transfers the leadership to another member, as before
 * maintenance.
 */
import { Random } from "../../sim/random.ts";
import type { Host } from "../../sim/host.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { createKvAdmin, type KvAdmin } from "../../systems/kv/index.ts";
import { ignoreReplicaError } from "../raft/replica/ledger.ts";
import { bootUsOf } from "../untidy.ts";
import { storeOf } from "./options.ts";
import type { KvContext, KvExtension } from "./settings.ts";

/**
 * Maximum number of leadership transfers per boot of the operator's host. It limits how long a host that boots late
 * continues after the chaos phase.
 */
const TRANSFERS_MAX = 30;

export const leadershipTransfers: KvExtension = {
  start: (_control, context) => ({
    clientBoots(host) {
      if (host.name === context.clients[0]) operate(host, context, createKvAdmin(host, storeOf(context)));
    },
  }),
};

/** Starts a task that transfers the leadership to random members during the faults, unless `transferEveryUs` is 0. */
function operate(host: Host, { settings, nodes }: KvContext, admin: KvAdmin): void {
  const everyUs = settings.transferEveryUs;
  if (everyUs === 0 || nodes.length === 1) return;
  const random = new Random(String(settings.transferDraw), `transfers/${host.boot.incarnation}`);
  const transfer = (position: number): Promise<boolean | undefined> =>
    admin.transferLeadership(nodes[position % nodes.length]!).catch(ignoreReplicaError);
  host.spawn("operator", async () => {
    for (let i = 0; i < TRANSFERS_MAX && host.clock.monotonicUs() - bootUsOf(settings) < settings.chaosUs; i += 1) {
      await host.timers.sleep(random.between(1, 2 * everyUs));
      if (host.clock.monotonicUs() - bootUsOf(settings) >= chaosEndUs(settings)) return;
      const position = random.below(nodes.length);
      // If the chosen member is already the leader, choose the next node, so that most iterations request a transfer.
      if ((await transfer(position)) === false) await transfer(position + 1);
    }
  });
}
