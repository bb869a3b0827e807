/**
 * The workloads whose histories are checked by the standard checkers in checkers/: key-value, set, counter and unique
 * ids.
 */
import { z } from "zod";
import type { PlainJson } from "../checkers/history.ts";
import { linearizable, satisfies } from "../run/named-checks.ts";
import type { Scenario } from "../run/scenario.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { assemble, byEach, stepsOf } from "./assemble.ts";
import type { Awaitable, Definition, Refused } from "./definition.ts";
import { eventualKeys } from "./eventual-keys.ts";
import { hasVolleys, spreadWithReserve } from "./load.ts";
import type { CallLogOptions } from "./logged-calls.ts";
import { outcomeOf, toJson } from "./participant.ts";
import type { Step } from "./stress.ts";

/** Usual number of operations per participant. */
export const OPERATIONS = 60;
export const LOAD_MAX = 5;
export const KEYS: readonly string[] = ["k0", "k1", "k2"];
/**
 * The keys that the final reads sample after thousands of writes at once (`hasBulk`). Even the smaller of its two sizes
 * writes them all.
 */
const BULK_KEYS = ["b0", "b100", "b512", "b1000", "b1024", "b1099"];
const READ: Step = { f: "read", value: null };
/**
 * The setting `hasOneWriter`. A client that writes soon notices that its server has been replaced, but a client that
 * only reads keeps using the old server.
 */
const ONE_WRITER = {
  kind: "boolean",
  truePerMillion: 500_000,
  inOlderRepros: false,
  inProfile: false,
  about: "without volleys, only the first participant writes",
} as const;

const LAST_WRITES: CallLogOptions["lastWrites"] = {
  write: (id) => ({ f: "write", key: KEYS[id % KEYS.length]!, value: `again${id}` }),
  cas: (id) => ({ f: "cas", key: "last", value: ["last1", `again${id}`] }),
};

const renewed = (value: PlainJson): PlainJson => (typeof value === "string" ? `${value}r` : value);

/**
 * Returns the minimum of operations, including writes `f`, that a run must complete. A run that faults kept below it
 * continues after healing.
 */
export const floorsOf = (f: string): NonNullable<Scenario["floors"]> => ({
  operationsMin: 10,
  byPrefix: { [f]: 3 },
  catchUpUsMax: 60_000_000,
});

export type KeyValueFunctions = {
  /** Returns the value of a key, or null or undefined if it has none. */
  readonly read: (key: string) => Awaitable<string | Uint8Array | null | undefined>;
  /** Stores the value under the key. */
  readonly write: (key: string, value: string) => unknown;
  /** Writes `to` if the current value is `from`, and returns whether it did. It requires the option `hasCas`. */
  readonly cas?: (key: string, from: string, to: string) => Awaitable<boolean | Refused>;
};

export type KeyValueDefinition = Definition<KeyValueFunctions> & {
  /**
   * The consistency to check. With "sequential", a read may be stale. With "eventual", only reads after healing are
   * checked. "read-your-writes" also forbids a read that is older than a write of the same process. Default:
   * "linearizable".
   */
  readonly guarantee?: "linearizable" | "sequential" | "eventual" | "read-your-writes";
  /** Whether the participant has a `cas` function. Default: false. */
  readonly hasCas?: boolean;
};

/**
 * Builds a scenario that tests a key-value store. It checks that reads and writes of a few keys are linearizable, or
 * sequentially or eventually consistent.
 *
 * @throws {UsageError} If a field is unknown or invalid, or `hasCas` is combined with "eventual" or "read-your-writes".
 * @example
 * ```ts
 * import { rpc } from "seedbed";
 * import { keyValue } from "seedbed/workloads";
 *
 * type Store = { read(key: string): string | undefined; write(key: string, value: string): void };
 * const api = rpc<Store>(7000, ["read", "write"]);
 *
 * export const store = keyValue({
 *   server: (host) => {
 *     const values = new Map<string, string>();
 *     api.serve(host, {
 *       read: (key) => values.get(key),
 *       write: (key, value) => void values.set(key, value),
 *     });
 *   },
 *   participant: (host) => api.client(host, "n1"),
 * });
 * ```
 */
export function keyValue(definition: KeyValueDefinition): Scenario {
  const { guarantee = "linearizable", hasCas = false } = definition ?? {};
  const options = guarantee === "sequential" ? { "consistency-models": guarantee } : {};
  const isCache = guarantee === "eventual" || guarantee === "read-your-writes";
  if (isCache && hasCas)
    throw new UsageError(
      `keyValue(): hasCas: the guarantee "${guarantee}" does not check cas(). Remove one of the two.`,
    );
  return assemble(definition, {
    workload: "keyValue",
    fields: {
      guarantee: z.enum(["linearizable", "sequential", "eventual", "read-your-writes"]).optional(),
      hasCas: z.boolean().optional(),
    },
    operationNames: ["read", "write", ...(hasCas ? ["cas"] : [])],
    writes: ["write", ...(hasCas ? ["cas"] : [])],
    signatures: { read: "key", write: "key, value", [hasCas ? "cas" : "cas?"]: "key, from, to" },
    lastWrites: LAST_WRITES,
    problemWith: ({ cas }) => (cas && !hasCas ? "cas() is not called unless the workload has hasCas: true." : null),
    killsParticipants: false,
    coldStarts: !isCache && { readsFirst: true },
    // A cache's entries expire, so its guarantee depends on the clock, and clock steps are not injected by default.
    measuresTime: isCache,
    usualCalls: OPERATIONS,
    loadMax: LOAD_MAX,
    ...(!isCache && { readFor: () => READ }),
    // Limit concurrent calls: these histories need the general search, whose time is exponential in the number of open
    // calls.
    ...((hasCas || guarantee === "sequential") && { callsMax: 3 }),
    // Forwarded writes get a new value. With `hasCas`, half keep theirs, because a compare-and-set expects a planned
    // value.
    renew: (value) => (hasCas && /[02468]$/.test(`${value}`) ? value : renewed(value)),
    ...(!isCache && { bulks: [(item) => ({ f: "write", key: `b${item}`, value: `b${item}` })] }),
    invoker:
      (participant) =>
      async ({ f, key = "", value }) => {
        if (f === "read") return participant.read((functions) => functions.read(key));
        if (f === "write") return participant.write((functions) => functions.write(key, `${value}`));
        const answer = await participant.call((functions) => functions.cas!(key, ...(value as [string, string])));
        return outcomeOf(answer, (result) => ({ type: "ok", result: Boolean(result) }));
      },
    scenario: {
      title: `reads and writes are ${guarantee === "sequential" ? "sequentially consistent" : guarantee}`,
      settings: { hasOneWriter: ONE_WRITER },
      operations: (random, context) => {
        const keys = KEYS.slice(0, hasVolleys(context) ? 1 : random.between(1, KEYS.length));
        // A write hides earlier errors in the value, so some single-key runs consist mostly of reads.
        const reads = Array<string>(hasVolleys(context) ? random.pick([0, 1, 4]) : 0).fill("read");
        const planned = spreadWithReserve(OPERATIONS, (_, id) => {
          const f = random.pick([...(hasCas ? ["read", "read", "write", "cas"] : ["read", "write"]), ...reads]);
          return { f, key: random.pick(keys), value: f === "read" ? null : `v${id}` };
        })(random, context);
        // Each compare-and-set expects the last value that was planned for its key.
        const latest = new Map<string | undefined, PlainJson>();
        const hasOneWriter = context.settings["hasOneWriter"] === true && context.settings["hasBulk"] !== true;
        return planned.map((operation) => {
          if (hasOneWriter && !operation.isShared && operation.process > 0) return { ...operation, ...READ };
          const { f, key, value } = operation;
          const from = latest.get(key) ?? "v0";
          if (f !== "read") latest.set(key, value);
          return f === "cas" ? { ...operation, value: [from, value] } : operation;
        });
      },
      // After healing, write a separate key, so that the final reads show what survived under the other keys.
      livenessOperations: (process) => stepsOf(process, { f: "write", key: "last", value: `last${process + 1}` }),
      finalOperations: (context) => {
        const keys = [...KEYS, "last", ...(context.settings["hasBulk"] ? BULK_KEYS : [])];
        return byEach(context, ...keys.map((key) => ({ ...READ, key })));
      },
      checks: [{ ...linearizable("kv", options), name: guarantee }],
      floors: floorsOf("write"),
    },
    ...(isCache && eventualKeys(definition, floorsOf("write"))),
  });
}

export type SetFunctions = {
  /** Adds a new element. */
  readonly add: (element: string) => unknown;
  /** Returns all elements, in any order. */
  readonly read: () => Awaitable<Iterable<string>>;
};

/**
 * Builds a scenario that tests a set. Once an element is acknowledged or read, every later read must return it. For
 * eventual consistency, use `replicas`.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { rpc } from "seedbed";
 * import { set } from "seedbed/workloads";
 *
 * const api = rpc<{ add(tag: string): void; read(): string[] }>(7000, ["add", "read"]);
 *
 * export const tags = set({
 *   server: (host) => {
 *     const stored = new Set<string>();
 *     api.serve(host, { add: (tag) => void stored.add(tag), read: () => [...stored] });
 *   },
 *   participant: (host) => api.client(host, "n1"),
 * });
 * ```
 */
export function set(definition: Definition<SetFunctions>): Scenario {
  return assemble(definition, {
    workload: "set",
    fields: {},
    operationNames: ["add", "read"],
    writes: ["add"],
    signatures: { add: "element", read: "" },
    lastWrites: { add: (id) => ({ f: "add", value: `again${id}` }) },
    renew: renewed,
    readFor: () => READ,
    bulks: [(item) => ({ f: "add", value: `b${item}` })],
    killsParticipants: false,
    coldStarts: { readsFirst: true },
    usualCalls: OPERATIONS,
    loadMax: LOAD_MAX,
    invoker: (participant) => {
      const elementsOf = (found: unknown): PlainJson => [...new Set(participant.listOf("read", found))];
      return ({ f, value }) =>
        f === "add"
          ? participant.write((functions) => functions.add(`${value}`))
          : participant.read((functions) => functions.read(), elementsOf);
    },
    scenario: {
      title: "every read has all acknowledged elements",
      operations: spreadWithReserve(OPERATIONS, (random, id) =>
        random.chance(700_000) ? { f: "add", value: `e${id}` } : READ,
      ),
      // Add a new element in each round. If an element were added twice, the checker would report it as read too early.
      livenessOperations: (process, { clients }, round = 0) =>
        stepsOf(process, { f: "add", value: `last${round * clients.length + process + 1}` }),
      finalOperations: (context) => byEach(context, READ),
      checks: [satisfies("set-full", { linearizable: true })],
      floors: floorsOf("add"),
    },
  });
}

export type CounterFunctions = {
  /** Adds the amount to the total. */
  readonly add: (amount: number) => unknown;
  /** Returns the total. A string of digits counts as a number, and null as 0. */
  readonly read: () => Awaitable<number | string | null | undefined>;
};

/**
 * Builds a scenario that tests a counter. Each read must lie between the sum of the acknowledged additions and the sum
 * of the attempted additions.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { rpc } from "seedbed";
 * import { counter } from "seedbed/workloads";
 *
 * const api = rpc<{ add(amount: number): number; read(): number }>(7000, ["add", "read"]);
 *
 * export const visits = counter({
 *   server: (host) => {
 *     let total = 0;
 *     api.serve(host, { add: (amount) => (total += amount), read: () => total });
 *   },
 *   participant: (host) => api.client(host, "n1"),
 * });
 * ```
 */
export function counter(definition: Definition<CounterFunctions>): Scenario {
  const add = (value: number): Step => ({ f: "add", value });
  const totalOf = (found: unknown): PlainJson => toJson(Number(toJson(found)));
  return assemble(definition, {
    workload: "counter",
    fields: {},
    operationNames: ["add", "read"],
    writes: ["add"],
    signatures: { add: "amount", read: "" },
    lastWrites: { add: () => add(1) },
    readFor: () => READ,
    killsParticipants: false,
    coldStarts: { readsFirst: true },
    usualCalls: OPERATIONS,
    loadMax: LOAD_MAX,
    invoker:
      (participant) =>
      ({ f, value }) =>
        f === "add"
          ? participant.write((functions) => functions.add(Number(value)))
          : participant.read((functions) => functions.read(), totalOf),
    scenario: {
      title: "no addition is lost or doubled",
      operations: spreadWithReserve(OPERATIONS, (random) =>
        random.chance(600_000) ? add(random.logarithmic(1, 1000)) : READ,
      ),
      livenessOperations: (process) => stepsOf(process, add(1)),
      finalOperations: (context) => byEach(context, READ),
      checks: [satisfies("counter-bounds")],
      floors: floorsOf("add"),
    },
  });
}

export type IdFunctions = { readonly generate: () => Awaitable<number | bigint | string> };

export type UniqueIdsDefinition = Definition<IdFunctions> & {
  /**
   * With "increasing", ids must be integers below 2^53, and each must exceed all ids that were returned before its call
   * began. Default: "unique".
   */
  readonly guarantee?: "unique" | "increasing";
};

/**
 * Builds a scenario that tests an id generator: no id may be returned twice. If ids depend on the time, add the clock
 * faults, which are off by default.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { uniqueIds } from "seedbed/workloads";
 *
 * export const ids = uniqueIds({
 *   participant: (host) => {
 *     let count = 0;
 *     // The boot's number keeps ids unique after a restart has reset the count.
 *     return { generate: () => `${host.name}-${host.boot.incarnation}-${count++}` };
 *   },
 * });
 * ```
 */
export function uniqueIds(definition: UniqueIdsDefinition): Scenario {
  const isIncreasing = definition?.guarantee === "increasing";
  const generate: Step = { f: "generate", value: null };
  return assemble(definition, {
    workload: "uniqueIds",
    fields: { guarantee: z.enum(["unique", "increasing"]).optional() },
    operationNames: ["generate"],
    writes: ["generate"],
    signatures: { generate: "" },
    lastWrites: { generate: () => generate },
    killsParticipants: true,
    usualCalls: OPERATIONS,
    loadMax: LOAD_MAX,
    // Treat the call as a read, which fails if it has no result: an id that no caller received cannot be a duplicate or
    // out of order.
    invoker: (participant) => () =>
      participant.read(
        (functions) => functions.generate(),
        (id) => {
          if (id === undefined || id === null) throw participant.mistake("generate() must return an id.");
          return isIncreasing ? Number(id) : toJson(id);
        },
      ),
    scenario: {
      title: isIncreasing ? "ids increase" : "no id is issued twice",
      operations: spreadWithReserve(OPERATIONS, () => generate),
      livenessOperations: (process) => stepsOf(process, generate),
      checks: [isIncreasing ? linearizable("monotonic-ids") : satisfies("unique-ids")],
      floors: floorsOf("generate"),
    },
  });
}
