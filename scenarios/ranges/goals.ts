/**
 * Goals that request routing and load-based splitting must reach in a cluster without faults. The client retries each
 * goal until it returns true.
 */
import type { Host } from "../../sim/host.ts";
import { kvCollection, openRouter, PREFIXES, type Router } from "../../systems/ranges/index.ts";
import { type RangesContext, routerOptions } from "./settings.ts";
import { namesOf } from "./workload.ts";

/** Keys that are read repeatedly to cause a load-based split. No other workload uses these keys. */
const HOT_KEYS = namesOf("y", 4);

type Goal = () => Promise<boolean>;

export function goalsOf(host: Host, router: Router, context: RangesContext): Record<"direct" | "hot", Goal> {
  return {
    /**
     * Reads some keys twice, and returns true if the second pass needed only one message per key, thanks to cached
     * routes.
     */
    direct: async () => {
      let sent = 0;
      const open: Host["net"]["open"] = (options) => {
        const socket = host.net.open(options);
        const send: typeof socket.send = (to, message) => {
          sent += 1;
          socket.send(to, message);
        };
        return { address: socket.address, close: () => socket.close(), send };
      };
      const counted = openRouter({ ...host, net: { ...host.net, open } }, routerOptions(context));
      const keys = [...namesOf("k", context.settings.keys), "z"];
      const readAll = async (): Promise<number> => {
        sent = 0;
        for (const key of keys) await kvCollection(counted).get(key);
        return sent;
      };
      const twice = readAll().then(readAll);
      return (await twice.finally(() => counted.close())) === keys.length;
    },
    /**
     * Reads the hot keys, and returns true once they span several ranges. Retries of this goal generate enough load to
     * trigger a split.
     */
    hot: async () => {
      if (context.settings.splitRequestsPerSecond === 0) return true;
      await Promise.all(HOT_KEYS.map((key) => kvCollection(router).get(key)));
      const { end } = await router.boundsOf(PREFIXES.kv, HOT_KEYS[0]!);
      return end !== null && end <= HOT_KEYS.at(-1)!;
    },
  };
}
