import * as fc from "fast-check";
import { linearizable } from "../../run/named-checks.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { type Deadline, type Generators, type PlainModel, type WorkloadDefinition, workload } from "../index.ts";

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

const participant = () => ({
  add: async (amount: number) => ({ total: amount, note: undefined as string | undefined }),
  list: async () => [new Date()],
  status: async (): Promise<"open" | "closed" | "refused"> => "open",
  counts: () => new Map<string, number>(),
  clear: async () => {},
  raw: async (): Promise<unknown> => 1,
});
const writes = { add: () => [1] as const };
const initial = () => ({ total: 0 });

// @ts-expect-error: the participant returns an object
workload({ participant, writes, model: { initial, add: (state, n) => (state.total += n) } });
// @ts-expect-error: a field has another type
workload({ participant, writes, model: { initial, add: () => ({ total: "1" }) } });
// @ts-expect-error: a model must be synchronous
workload({ participant, writes, model: { initial, add: async (state) => state } });
// @ts-expect-error: the participant returns nothing
workload({ participant, writes: { clear: () => [] }, model: { initial, clear: (state) => (state.total = 0) } });

// Each of these results has the JSON of the participant's.
const declaredAlone = {
  initial,
  add: () => new Map([["total", 1]]),
  list: () => new Set(["2030-01-01T00:00:00.000Z"]),
  status: (state: { total: number }) => ["open", "closed"][state.total],
  counts: () => ({ a: 1 }),
  clear() {},
  raw: () => [1],
};
workload({ participant, writes, reads: { list: () => [], status: () => [] }, model: declaredAlone });
workload({ participant, writes, model: { initial, add: (state) => (state.total > 0 ? state : (it) => it.total > 0) } });
workload({ participant, writes, assert: () => true });
const anyWrites: Generators<ReturnType<typeof participant>> = writes;
workload({ participant, writes: anyWrites, model: { initial, add: (state) => state } });
workload<ReturnType<typeof participant>, { total: number }>({
  participant,
  writes,
  model: { initial, add: (it) => it },
});
const whole: WorkloadDefinition<ReturnType<typeof participant>> = { participant, writes, model: declaredAlone };
workload(whole);
workload({ participant: "./client.js", writes, model: { initial, add: (state) => state, helper: () => 1 } });

// The types of these results overlap those of the participants.
workload({
  participant: () => ({ open() {}, counts: () => ({ open: 0, done: 0 }) }),
  writes: { open: () => [] },
  reads: { counts: () => [] },
  model: {
    initial: () =>
      new Map([
        ["open", 0],
        ["done", 0],
      ]),
    open: (all) => void all.set("open", all.get("open")! + 1),
    counts: (all) => Object.fromEntries(all),
  },
});

// These results have the type of a parameter.
type Queue<T> = { push(item: T): Promise<void>; pop(): Promise<T | null> };
const queueTest = <T extends string>(participant: () => Queue<T>, item: T) =>
  workload({
    participant,
    writes: { push: () => [item], pop: () => [] },
    model: { initial: () => [] as T[], push: (all, it) => void all.push(it), pop: (all) => all.shift() },
  });
const cellTest = <T>(participant: () => { swap(): T; all(): Promise<T[]> }, item: T) =>
  workload({
    participant,
    writes: { swap: () => [] },
    model: { initial: () => [item], swap: () => item, all: (all) => all },
  });
workload({ participant, writes, model: { initial, raw: () => (result) => result === 1 } });
const queueModel = <T>(): PlainModel<T[], Queue<T> & { peek(): { first?: T | undefined } }> => ({
  initial: () => [],
  pop: (all) => all.shift(),
  peek: (all) => ({ first: all[0] }),
});
queueTest(() => ({ push: async () => {}, pop: async () => null }), "a");
cellTest(() => ({ swap: () => 1, all: async () => [1] }), 1);
queueModel<string>();
