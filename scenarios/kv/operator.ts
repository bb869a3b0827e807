/**
 * The operator of the store: a user who hands the lead to another member now and then, as before maintenance, with a
 * client of its own.
 */
import { Random } from "../../sim/random.ts";
import type { Host, HostRandom } from "../../sim/host.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { KvClient } from "../../systems/kv/client.ts";
import { bootUsOf } from "../untidy.ts";
import type { KvContext } from "./settings.ts";

/** A run never needs more; it bounds what a client host that boots late goes on with after the chaos phase. */
const TRANSFERS_MAX = 30;

/**
 * Runs on the host of the first client. `open` makes a client that draws from the stream it is given, so that others
 * keep theirs.
 */
export function operate(host: Host, context: KvContext, open: (random: HostRandom) => KvClient): void {
  const { settings, nodes, clients } = context;
  const everyUs = settings.transferEveryUs;
  if (everyUs === 0 || nodes.length === 1 || host.name !== clients[0]) return;
  const random = new Random(String(settings.transferDraw), `transfers/${host.boot.incarnation}`);
  const client = open(random.fork("client"));
  host.spawn("operator", async () => {
    for (let i = 0; i < TRANSFERS_MAX && host.clock.monotonicUs() - bootUsOf(settings) < settings.chaosUs; i += 1) {
      await host.timers.sleep(random.between(1, 2 * everyUs));
      if (host.clock.monotonicUs() - bootUsOf(settings) >= chaosEndUs(settings)) return;
      const to = random.between(1, nodes.length);
      // Nobody can be handed the lead that it has: then another member is, so that every turn is a transfer.
      if ((await client.transferLeadership(to)) === "leads-already")
        await client.transferLeadership((to % nodes.length) + 1);
    }
  });
}
