/** A store on three servers, and a counter on top of it. main.js runs this code, and counter.scenario.js tests it. */
import { kvServer } from "seedbed/kv";

export const store = { members: ["n1", "n2", "n3"], raftPort: 7000, clientPort: 7001 };
export const server = kvServer(store);

/** Reads the counter. The outcome's `value` is the total. */
export async function read(client) {
  const outcome = await client.invoke({ f: "get", key: "total" });
  return outcome.type === "ok" ? { type: "ok", value: Number(outcome.value ?? 0) } : outcome;
}

/** Adds to the counter. The outcome's `result` is the new total. */
export async function add(client, amount) {
  for (;;) {
    const before = await client.invoke({ f: "get", key: "total" });
    if (before.type !== "ok") return before;
    const total = Number(before.value ?? 0) + amount;
    const swap = await client.invoke({ f: "cas", key: "total", value: [before.value, String(total)] });
    // After "info", the write may have taken effect, so another attempt could add the amount twice.
    if (swap.type !== "ok") return swap;
    if (swap.result) return { type: "ok", result: total };
  }
}
