// A counter in the service seq-kv. With the argument "stale" it has a deliberate bug: it trusts a read of that service.
import { call, node, serve } from "./node.mjs";

let writes = 0;
const total = async () => (await call("seq-kv", { type: "read", key: "total" })).value ?? 0;

serve({
  add: async ({ delta }) => {
    for (;;) {
      const from = await total();
      const reply = await call("seq-kv", {
        type: "cas",
        key: "total",
        from,
        to: from + delta,
        create_if_not_exists: true,
      });
      if (reply.type === "cas_ok") return;
    }
  },
  read: async () => {
    // After a write of its own, a caller sees everything that was written before.
    if (process.argv[2] !== "stale") await call("seq-kv", { type: "write", key: node.id, value: ++writes });
    return { value: await total() };
  },
});
