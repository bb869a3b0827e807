// Serves every workload from the memory of one node, so it is correct alone and wrong in a cluster.
import { call, node, serve } from "../../examples/maelstrom/node.mjs";

const [workload, service] = process.argv.slice(2);
const values = new Map();
const elements = [];
let total = 0;

const listOf = (key) => values.get(key) ?? values.set(key, []).get(key);
const mapValues = (object, change) => Object.fromEntries(Object.entries(object).map(change));

function register({ type, key, value, from, to }) {
  if (service !== undefined) return call(service, { type, key, value, from, to });
  if (type !== "write" && !values.has(key)) return { type: "error", code: 20 };
  if (type === "cas" && values.get(key) !== from) return { type: "error", code: 22 };
  if (type !== "read") values.set(key, value ?? to);
  return type === "read" ? { value: values.get(key) } : {};
}

function step([f, key, value]) {
  if (f === "append") values.set(key, [...listOf(key), value]);
  if (f === "w") values.set(key, value);
  return [f, key, f === "r" ? values.get(key) : value];
}

serve({
  echo: ({ echo }) => ({ echo: node.id === "n0" ? echo : "another" }),
  generate: () => ({ id: total++ }),
  topology: () => {},
  broadcast: ({ message }) => void elements.push(message, message),
  add: ({ element, delta = 0 }) => {
    elements.push(element);
    total += delta;
  },
  read: (body) => {
    if (workload === "lin-kv") return register(body);
    return workload === "broadcast" ? { messages: elements } : { value: workload === "g-set" ? elements : total };
  },
  write: register,
  cas: register,
  txn: ({ txn }) => ({ txn: txn.map(step) }),
  send: ({ key, msg }) => ({ offset: listOf(key).push([listOf(key).length, msg]) - 1 }),
  poll: ({ offsets }) => ({ msgs: mapValues(offsets, ([key, from]) => [key, listOf(key).slice(from, from + 2)]) }),
  commit_offsets: () => {},
  list_committed_offsets: () => ({ offsets: null }),
});
