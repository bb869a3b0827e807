// A toy that keeps its subscribers in memory.
import { call, serve } from "./rpc.mjs";

const subscribers = new Set();

serve({
  subscribe: (host) => void subscribers.add(host),
  publish(message) {
    for (const host of subscribers) call(host, "deliver", message);
  },
});
