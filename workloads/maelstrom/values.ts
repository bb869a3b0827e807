/** The workloads whose requests carry one value: echo, unique-ids, the counters and lin-kv. */
import type { PlainJson } from "../../checkers/history.ts";
import { linearizable, satisfies } from "../../run/checks.ts";
import { COUNTERS_CONVERGE, ECHOED } from "./checks.ts";
import { field, integer } from "./client.ts";
import type { Test } from "./definition.ts";
import { READ, stateless, type Workload } from "./workload.ts";

/** Short histories keep the search for a linearization cheap. */
const OPERATIONS_PER_KEY = 60;
/** Few values, so that a compare-and-set often finds the one that it expects. */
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
  const deltaMin = workload === "g-counter" ? 0 : -5;
  return {
    title: "all nodes arrive at the sum of the additions",
    generator: (random) => () => (random.chance(500_000) ? { f: "add", value: random.between(deltaMin, 4) } : READ),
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
      const keys = new Map<number, { readonly key: string; left: number }>();
      let nextKey = 0;
      return (process) => {
        // Two clients of each node share a key.
        const group = Math.floor(process / (2 * nodes.length));
        if (!keys.get(group)?.left) keys.set(group, { key: `${nextKey++}`, left: OPERATIONS_PER_KEY });
        const current = keys.get(group)!;
        current.left--;
        const f = random.pick(["read", "read", "write", "cas"]);
        const draw = (): number => random.below(REGISTER_VALUES);
        return { f, key: current.key, value: f === "read" ? null : f === "write" ? draw() : [draw(), draw()] };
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
