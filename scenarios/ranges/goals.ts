/** What routing and the split policy must achieve in a calm cluster. Each goal is tried until it is reached. */
import type { Host } from "../../sim/host.ts";
import { kvCollection, openRouter, PREFIXES, type Router } from "../../systems/ranges/index.ts";
import { type RangesContext, routerOptions } from "./settings.ts";
import { namesOf } from "./workload.ts";

/** No workload uses them. */
const HOT_KEYS = namesOf("y", 4);

type Goal = () => Promise<boolean>;

export function goalsOf(host: Host, router: Router, context: RangesContext): Record<"direct" | "hot", Goal> {
  return {
    /** Once a client has read some keys, it reads each of them again with a single message. */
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
    /** The attempts follow each other at more than the load at which a range splits. */
    hot: async () => {
      if (context.settings.splitRequestsPerSecond === 0) return true;
      await Promise.all(HOT_KEYS.map((key) => kvCollection(router).get(key)));
      const { end } = await router.boundsOf(PREFIXES.kv, HOT_KEYS[0]!);
      return end !== null && end <= HOT_KEYS.at(-1)!;
    },
  };
}
