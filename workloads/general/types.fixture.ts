import * as fc from "fast-check";
import { linearizable } from "../../run/named-checks.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { type Deadline, type PlainModel, workload } from "../index.ts";

type Api = { open(us: number): string; bid(id: string, amount: number): boolean; best(id: string): number | null };
const api = rpc<Api>(7000, ["open", "bid", "best"]);

workload({
  participant: (host) => api.client(host, "n1"),
  writes: { open: fc.tuple(fc.nat()), bid: (random, { earlier }) => [earlier("open"), random.below(9)] },
  reads: { best: (_, { earlier }) => [earlier("open")] },
  model: {
    initial: () => new Map<string, { best: number; end: Deadline }>(),
    keyOf: (call) => (call.f === "open" ? call.result : call.args[0].trim()),
    open(all, us) {
      return (id) => !all.has(id) && all.set(id, { best: 0, end: this.after(us) });
    },
    bid(all, id, amount) {
      // @ts-expect-error: the amount is a number
      all.get(amount);
      return !this.hasPassed(all.get(id)!.end);
    },
    best: (all, id) => all.get(id)?.best,
  },
  assert: (calls) => calls.every((call) => call.f !== "bid" || call.args[1] > 0),
});

const machine = { initial: () => ({ sum: 0 }), apply: (state: { sum: number }, n: number) => (state.sum += n) };
workload({
  participant: async (host) => api.client(host, "n1"),
  // @ts-expect-error: the argument is a number
  writes: { open: () => ["1"] },
  // @ts-expect-error: there is no such function
  reads: { worst: () => [] },
  model: machine,
});

workload({
  participant: "./client.js",
  writes: { add: (random, { earlier }) => [random.below(2), earlier("add").id] },
  model: { initial: () => [0], keyOf: ({ args }) => args[0], add: (all, n) => (id) => all.push(n, id) },
});

const named: PlainModel<number[], Api> = { initial: () => [], open: (all, us) => `${all.push(us)}` };
workload({ participant: (host) => api.client(host, "n1"), writes: { open: () => [1] }, model: named });
linearizable(named);
linearizable(machine);
linearizable({ initial: () => [0], add: (all, n) => all.push(n) });
