/** The workload kafka: clients append to logs, poll the logs that are assigned to them, and commit their offsets. */
import type { PlainJson } from "../../checkers/history.ts";
import { satisfies } from "../../run/checks.ts";
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";
import { type Caller, integer, listIn, type Reply, type Result } from "./client.ts";
import type { Test } from "./definition.ts";
import { Keys } from "./keys.ts";
import { type Body, isObject } from "./messages.ts";
import type { Workload } from "./workload.ts";

type Entry = readonly [offset: number, value: PlainJson];
type Logs = { [key: string]: readonly Entry[] };

/** The argument of the final `assign`: the client's share of all keys, from their beginning. */
const REWIND = "rewind";
const KEYS_PER_POLL_MAX = 4;

export function kafka(test: Test): Workload {
  const poll = { f: "poll", value: [["poll"]] };
  return {
    title: "logs lose, skip and reorder no message",
    generator: (random) => {
      const keys = new Keys(random, test);
      const assigned = new Set<number>();
      return (process) => {
        if (!assigned.has(process) || random.chance(100_000)) {
          assigned.add(process);
          const drawn = Array.from({ length: random.between(1, KEYS_PER_POLL_MAX) }, () => `${keys.toRead()}`);
          return { f: "assign", value: [...new Set(drawn)] };
        }
        if (random.chance(500_000)) return poll;
        const [key, value] = keys.toWrite();
        return { f: "send", value: [["send", `${key}`, value]] };
      };
    },
    final: [{ f: "assign", value: REWIND }, poll],
    start: ({ requestIds }) => {
      const sentKeys = new Set<string>();
      return {
        invoker: (caller, process) => {
          const share = (): string[] => [...sentKeys].filter((_, i) => i % requestIds.size === process);
          const consumer = new Consumer(caller);
          return ({ f, value }: PlannedOperation) => {
            if (f === "poll") return consumer.poll();
            if (f === "assign") return value === REWIND ? consumer.rewind(share()) : consumer.assign(value as string[]);
            const [[, key, message]] = value as [[string, string, PlainJson]];
            sentKeys.add(key);
            return send(caller, key, message);
          };
        },
      };
    },
    // A message counts as lost if no poll returned it, which only the final polls can show.
    checks: [{ ...satisfies("kafka"), needsFinal: true }],
  };
}

async function send(caller: Caller, key: string, message: PlainJson): Promise<Outcome> {
  const reply = await caller.call({ type: "send", key, msg: message }, integer("offset"));
  return reply.type === "ok" ? { type: "ok", value: [["send", key, [reply.value, message]]] } : reply;
}

class Consumer {
  readonly #caller: Caller;
  /** For each assigned key, the offset to poll next. */
  #offsets: Map<string, number> = new Map();
  #isDraining = false;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** A key that was not assigned before starts at its committed offset. */
  async assign(keys: readonly string[]): Promise<Outcome> {
    const reply = await this.#caller.read({ type: "list_committed_offsets", keys }, COMMITTED);
    if (reply.type !== "ok") return reply;
    const committed = reply.value as Body;
    const offsetOf = (key: string): number => this.#offsets.get(key) ?? Math.max(0, Number(committed[key] ?? 0));
    this.#offsets = new Map(keys.map((key) => [key, offsetOf(key)]));
    return { type: "ok" };
  }

  /** The next poll reads these logs from their beginning to their end. */
  async rewind(keys: readonly string[]): Promise<Outcome> {
    this.#offsets = new Map(keys.map((key) => [key, 0]));
    this.#isDraining = true;
    return this.assign(keys);
  }

  async poll(): Promise<Outcome> {
    const reply = await (this.#isDraining ? this.#drain() : this.#fetch(this.#offsets));
    if (reply.type !== "ok") return reply;
    const highest = highestOffsets(reply.value as Logs);
    if (highest.size > 0) {
      const outcome = await this.#caller.write({ type: "commit_offsets", offsets: Object.fromEntries(highest) });
      if (outcome.type !== "ok") return { ...outcome, error: `commit_offsets: ${outcome.error}` };
    }
    for (const [key, offset] of highest) this.#offsets.set(key, Math.max(offset + 1, this.#offsets.get(key) ?? 0));
    return { type: "ok", value: [["poll", reply.value]] };
  }

  /** A few keys at a time, since a node may need a round trip for each message. */
  async #drain(): Promise<Reply> {
    const logs: Logs = {};
    const open = new Map(this.#offsets);
    while (open.size > 0) {
      const asked = new Map([...open].slice(0, KEYS_PER_POLL_MAX));
      const reply = await this.#fetch(asked);
      if (reply.type !== "ok") return reply;
      const highest = highestOffsets(reply.value as Logs);
      for (const [key, offset] of asked) {
        logs[key] = [...(logs[key] ?? []), ...((reply.value as Logs)[key] ?? [])];
        if ((highest.get(key) ?? -1) < offset) open.delete(key);
        else open.set(key, highest.get(key)! + 1);
      }
    }
    return { type: "ok", value: logs };
  }

  #fetch(offsets: ReadonlyMap<string, number>): Promise<Reply> {
    return this.#caller.read({ type: "poll", offsets: Object.fromEntries(offsets) }, POLLED);
  }
}

function highestOffsets(logs: Logs): Map<string, number> {
  const filled = Object.entries(logs).filter(([, entries]) => entries.length > 0);
  return new Map(filled.map(([key, entries]) => [key, entries.reduce((most, [offset]) => Math.max(most, offset), -1)]));
}

/** An object whose values `convert` accepts. Go writes an empty map as null. */
function objectOf(name: string, values: string, convert: (value: PlainJson) => PlainJson | undefined): Result {
  return {
    expected: `an object of ${values} in "${name}"`,
    from: ({ [name]: given }) => {
      if (given !== null && !isObject(given)) return undefined;
      const entries = Object.entries(given ?? {}).map(([key, value]) => [key, convert(value ?? null)] as const);
      return entries.every(([, value]) => value !== undefined) ? (Object.fromEntries(entries) as PlainJson) : undefined;
    },
  };
}

const isEntry = (entry: PlainJson): boolean => Array.isArray(entry) && entry.length === 2 && Number.isInteger(entry[0]);
const COMMITTED = objectOf("offsets", "integers", (offset) => (Number.isInteger(offset ?? 0) ? offset : undefined));
const POLLED = objectOf("msgs", "lists of [offset, message]", (list) =>
  listIn(list)?.every(isEntry) ? listIn(list) : undefined,
);
