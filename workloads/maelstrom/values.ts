/** The workloads whose requests carry one value: echo, unique-ids, the counters and lin-kv. */
import type { PlainJson } from "../../checkers/history.ts";
import { linearizable, satisfies } from "../../run/named-checks.ts";
import { COUNTERS_CONVERGE, ECHOED } from "./checks.ts";
import { field, integer } from "./client.ts";
import type { Test } from "./definition.ts";
import { READ, stateless, type Workload } from "./workload.ts";

/** Operations per lin-kv key before it is replaced. Short histories keep the search for a linearization cheap. */
const OPERATIONS_PER_KEY = 60;
/** Number of distinct register values. It is small, so that a compare-and-set often finds the value that it expects. */
const REGISTER_VALUES = 5;

export function echo(): Workload {
  return {
    title: "every request is echoed",
    generator: (random) => () => ({ f: "echo", value: `Hello ${random.below(1000)}` }),
    start: stateless((caller, { value }) => caller.call({ type: "echo", echo: value }, field("echo"))),
    checks: [ECHOED],
  };
}

export function uniqueIds(): Workload {
  return {
    title: "no id is issued twice",
    generator: () => () => ({ f: "generate", value: null }),
    start: stateless((caller) => caller.call({ type: "generate" }, field("id"))),
    checks: [satisfies("unique-ids")],
  };
}

export function counter({ workload }: Test): Workload {
  // Maelstrom's g-counter is its pn-counter without the negative additions.
  const deltaMin = workload === "g-counter" ? 0 : -5;
  const addsPerMillion = workload === "g-counter" ? 333_333 : 500_000;
  return {
    title: "all nodes arrive at the sum of the additions",
    generator: (random) => () =>
      random.chance(addsPerMillion) ? { f: "add", value: random.between(deltaMin, 4) } : READ,
    final: [READ],
    start: stateless((caller, { f, value }) =>
      f === "read" ? caller.read({ type: f }, integer("value")) : caller.write({ type: f, delta: value }),
    ),
    checks: [COUNTERS_CONVERGE],
  };
}

export function linearizableStore({ nodes, latencyUs }: Test): Workload {
  return {
    title: "reads, writes and compare-and-sets are linearizable",
    timeoutUs: Math.max(1_000_000, 10 * latencyUs),
    generator: (random) => {
      const keys = new Map<number, { readonly key: string; left: number; value?: number }>();
      let nextKey = 0;
      return (process) => {
        // Each key is shared by a group of clients, with two clients per node.
        const group = Math.floor(process / (2 * nodes.length));
        if (!keys.get(group)?.left) keys.set(group, { key: `${nextKey++}`, left: OPERATIONS_PER_KEY });
        const current = keys.get(group)!;
        current.left--;
        const f = random.pick(["read", "read", "write", "cas"]);
        if (f === "read") return { f, key: current.key, value: null };
        const drawn = random.below(REGISTER_VALUES);
        const to = random.below(REGISTER_VALUES);
        // Half of the compare-and-sets expect the likely current value, so that one succeeds even in a short test.
        const from = random.chance(500_000) ? (current.value ?? drawn) : drawn;
        if (f === "write" || from === current.value) current.value = to;
        return { f, key: current.key, value: f === "write" ? to : [from, to] };
      };
    },
    start: stateless((caller, { f, key, value }) => {
      const request = { type: f, key: Number(key) };
      if (f === "read") return caller.read(request, field("value"));
      if (f === "write") return caller.write({ ...request, value });
      const [from, to] = value as readonly PlainJson[];
      return caller.write({ ...request, from, to });
    }),
    checks: [linearizable("kv")],
  };
}
