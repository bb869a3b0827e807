/**
 * A simulated operator of the KV store that periodically transfers the leadership to another member, as before
 * maintenance. It uses its own client.
 */
import { Random } from "../../sim/random.ts";
import type { Host, HostRandom } from "../../sim/host.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { KvClient } from "../../systems/kv/client.ts";
import { bootUsOf } from "../untidy.ts";
import type { KvContext } from "./settings.ts";

/**
 * Maximum number of leadership transfers per boot of the operator's host. It limits how long a host that boots late
 * continues after the chaos phase.
 */
const TRANSFERS_MAX = 30;

/**
 * Starts the operator that transfers the leadership. Does nothing unless `host` is the first client's host. `open`
 * creates the operator's client with the given random stream, so that the random draws of other clients do not change.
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
      // If the chosen member already leads, choose the next member, so that every iteration requests a real transfer.
      if ((await client.transferLeadership(to)) === "leads-already")
        await client.transferLeadership((to % nodes.length) + 1);
    }
  });
}
