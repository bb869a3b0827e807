/** A correct FIFO queue on the log of raft.mjs. Its clients retry, and get the stored reply of their first attempt. */
import { workload } from "seedbed/workloads";
import { server } from "./raft.mjs";
import { client } from "./store.mjs";

function apply(host, { data, sessions }, command) {
  const { session, seq, key, value } = command;
  data.index = (data.index ?? 0) + 1;
  host.agree(data.index, command);
  if (seq > (sessions[session]?.seq ?? 0)) {
    const items = data.items ?? [];
    data.items = key === "enqueue" ? [...items, value] : items.slice(1);
    sessions[session] = { seq, value: key === "enqueue" ? null : (items[0] ?? null) };
  }
  return { type: "result", session, ...sessions[session] };
}

export const fifo = workload({
  name: "fifo",
  server: (host, neighbors) => server(host, neighbors, apply.bind(null, host)),
  servers: 3,
  participant: (host, { servers }) => {
    const { read, write } = client(host, servers);
    return { enqueue: (item) => write("enqueue", item), dequeue: () => read("dequeue") };
  },
  writes: { enqueue: (_, { unique }) => [`v${unique}`], dequeue: () => [] },
  model: {
    initial: () => [],
    enqueue: (items, item) => void items.push(item),
    dequeue: (items) => items.shift() ?? null,
  },
  faults: { also: { servers: ["kill", "power-loss"] } },
  survivesMinorityDown: true,
});
