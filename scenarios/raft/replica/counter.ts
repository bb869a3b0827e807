/**
 * The state machine of the counter that generations.ts runs, and a client that checks its calls. The client tests
 * documented features that the KV store's workload does not use: concurrent calls of one client, results of every
 * storable type, and bursts that exceed the documented limits. It also repeats commands that it sent before a restore,
 * to check that a backup keeps the records that deduplicate commands by client id.
 */
import { showCompactly } from "../../../checkers/differences.ts";
import type { Host } from "../../../sim/host.ts";
import type { Random } from "../../../sim/random.ts";
import { type RaftOptions, type Replica, ReplicaError } from "../../../systems/raft/index.ts";
import { commandBytesMax } from "../../../systems/raft/options.ts";
import type { Outcome } from "../../../systems/raft/replica/outcome.ts";
import { LENGTH_KEPT } from "../../../systems/raft/replica/sessions.ts";
import { type Crowd, CROWD_SEQUENCE } from "./crowd.ts";
import { expectEqual } from "./history.ts";
import { ignoreReplicaError } from "./ledger.ts";
import { CALLS_MAX } from "./model.ts";

/** Identifies a command by its client id and sequence number. `kind` is the index in `RESULTS` of its outcome. */
export type Id = { readonly client: string; readonly sequence: number; readonly kind: number };

export type State = {
  /** A value that differs for each call of `initial`, and so shows which initial state a member started from. */
  founder: string;
  count: number;
  version: number;
  /** For each client, its applied commands in order: the sequence number of each, and the count after it. */
  applied: { [client: string]: [sequence: number, count: number][] };
};

/**
 * A command that increments the counter. It carries the `founder` that its sender has read from the state, and the
 * number of the sender's group (`generation`), so that a command that is applied in another group is detected. A
 * command with an `id` has neither field, because it may be repeated in a later group.
 */
export type Command =
  | { readonly founder: string; readonly generation: number; readonly padding?: string }
  | { readonly id: Id };
/** The limits on a client's records, on what a stored result may be, on a command's size, and on concurrent calls. */
type Limit = "records" | "results" | "bytes" | "calls";
export type Counter = Replica<State, Command, unknown>;

/** The documented number of commands per client whose results a group keeps for deduplication. */
const RECORDS_MAX = 128;
const BURST_PER_MILLION = 40_000;
const FLOOD_PER_MILLION = 4_000;

/**
 * The outcomes that a command can have. `isStored` is false for an outcome that the library cannot store for
 * deduplication. Submitting such a command again must reject with a TypeError.
 */
const RESULTS: readonly { readonly of: (count: number) => Outcome; readonly isStored?: false }[] = [
  { of: (count) => ({ result: count }) },
  { of: (count) => ({ result: [undefined, -0, Number.NaN, BigInt(count), { count }] }) },
  { of: (count) => ({ result: new Map([[count, new Set([Uint8Array.of(count)])]]) }) },
  { of: (count) => ({ error: Object.assign(new RangeError("On purpose.", { cause: count }), { count }) }) },
  { of: (count) => ({ error: Object.assign(new Error("On purpose."), { name: "Custom", code: count }) }) },
  { of: (count) => ({ result: Float64Array.of(count) }), isStored: false },
  // A few of these results take a backup of crowd.ts over the limit on the total length of stored results.
  { of: (count) => ({ result: String(count).padEnd(LENGTH_KEPT.value / 210) }) },
  { of: (count) => ({ result: String(count).padEnd(1_048_577) }), isStored: false },
  { of: (count) => ({ result: JSON.parse(`${"[".repeat(102)}${count}${"]".repeat(102)}`) }), isStored: false },
];
/** The index in `RESULTS` of a long result. Runs use it to exceed the limit on the total size of stored results. */
const LONG_RESULT = 6;

/** Applies a command that has a client id, and fails the run if the state shows that the command was applied before. */
export function applyOnce(host: Host, state: State, { client, sequence, kind }: Id): Outcome {
  const applied = (state.applied[client] ??= []);
  const isRepeat = sequence === CROWD_SEQUENCE || applied.some(([earlier]) => earlier === sequence);
  host.always(!isRepeat, "replica-applies-once", () => `the command ${sequence} of ${client} was applied again`);
  applied.push([sequence, ++state.count]);
  return RESULTS[kind]!.of(state.count);
}

export class CounterClient {
  readonly #host: Host;
  readonly #random: Random;
  /** The commands that the clients of all hosts and generations have submitted. */
  readonly #issued: Id[];
  readonly #name: string;
  #sequence = CROWD_SEQUENCE;
  /** The limits that this client crosses at its next opportunity. It crosses the others only by chance. */
  readonly #due: Set<Limit>;

  constructor(host: Host, random: Random, issued: Id[], isEager: boolean) {
    this.#due = new Set(isEager ? (["records", "results", "bytes", "calls"] as const) : []);
    this.#host = host;
    this.#random = random;
    this.#issued = issued;
    this.#name = `${host.name}/${host.boot.incarnation}`;
  }

  /** Tests deduplication: submits new commands with client ids concurrently and in random order, then repeats some. */
  async useIds(counter: Counter, crowd: Crowd | null): Promise<void> {
    const random = this.#random;
    const isBurst = this.#crosses("records", BURST_PER_MILLION);
    const isVaried = !isBurst && this.#due.delete("results");
    const length = isBurst ? RECORDS_MAX + random.between(-1, 3) : isVaried ? RESULTS.length : random.between(1, 3);
    const ids = Array.from({ length }, (_, i): Id => {
      const drawn = isVaried ? i : random.below(random.chance(50_000) ? RESULTS.length : LONG_RESULT);
      const kind = crowd?.limit === "results" ? LONG_RESULT : drawn;
      // Use the plain result 0 in a burst, and in place of a long result unless the run tests the limits of stored
      // results (`crowd`). Long results make every later snapshot slow if its chunks are small.
      const isPlain = isBurst || (kind === LONG_RESULT && crowd === null);
      return { client: this.#name, sequence: (this.#sequence += random.between(1, 2)), kind: isPlain ? 0 : kind };
    });
    if (isBurst) this.#host.mark("kv.records-burst");
    this.#issued.push(...ids);
    await this.#submitAll(counter, random.shuffle(ids));
    await this.#submitAll(counter, [
      ...(isVaried ? ids : [ids[0]!]),
      random.pick(this.#issued),
      random.pick(this.#issued),
    ]);
    if (crowd !== null) await this.#repeatFromCrowd(counter, crowd);
  }

  /** Submits commands concurrently, and then checks each outcome against what the counter's state says was applied. */
  async #submitAll(counter: Counter, ids: readonly Id[]): Promise<void> {
    const outcomes = await Promise.all(ids.map((id) => submit(counter, id)));
    const applied = await counter.read((state) => state.applied);
    for (const [i, { client, sequence, kind }] of ids.entries()) {
      const outcome = outcomes[i]!;
      const records = applied[client] ?? [];
      const count = records.find(([recorded]) => recorded === sequence)?.[1];
      const { of, isStored = true } = RESULTS[kind]!;
      const error = "error" in outcome ? (outcome.error as Error) : null;
      if (isExpiry(error) && records.slice(0, -RECORDS_MAX).some(([expired]) => expired >= sequence)) continue;
      if (isInterruption(error) || (!isStored && count !== undefined && error?.name === "TypeError")) continue;
      const expected = count === undefined ? "none, because it was not applied" : textOf(of(count));
      expectEqual(this.#host, "replica-results", `the command ${sequence} of ${client}`, textOf(outcome), expected);
    }
  }

  /**
   * Repeats a command of a synthetic client (crowd.ts), and checks that it returns the stored result. An "expired"
   * error is allowed only for the oldest clients.
   */
  async #repeatFromCrowd(counter: Counter, { clients, keptFrom, result }: Crowd): Promise<void> {
    const number = this.#random.pick([0, keptFrom, this.#random.below(clients)]);
    const outcome = await submit(counter, { client: `c${number}`, sequence: CROWD_SEQUENCE, kind: 0 });
    const error = "error" in outcome ? (outcome.error as Error) : null;
    if (isExpiry(error) && number < keptFrom) this.#host.mark("kv.crowd-expired");
    else if (!isInterruption(error))
      expectEqual(this.#host, "replica-results", `the command of c${number}`, textOf(outcome), textOf({ result }));
  }

  #crosses(limit: Limit, perMillion: number): boolean {
    return this.#due.delete(limit) || this.#random.chance(perMillion);
  }

  /** Occasionally submits a command that is too large, or more concurrent calls than a member accepts. */
  async crossLimits(counter: Counter, command: Command, raft: RaftOptions): Promise<void> {
    const host = this.#host;
    const isServing = counter.status().problem === null;
    if (isServing && this.#crosses("bytes", raft.transport === "datagrams" ? BURST_PER_MILLION : FLOOD_PER_MILLION)) {
      const padding = " ".repeat(commandBytesMax(raft));
      const code = await counter.submit({ ...command, padding } as Command).catch((error: ReplicaError) => error.code);
      expectEqual(host, "replica-errors", "a command above the limit", code, "too-large");
    }
    if (this.#crosses("calls", FLOOD_PER_MILLION)) {
      host.mark("kv.calls-flood");
      // Make one call more than the limit allows, which must be refused. Abort the other calls, because completing them
      // would take most of the run.
      const controller = new AbortController();
      const { signal } = controller;
      const calls = Array.from({ length: CALLS_MAX }, () => counter.submit(command, { signal }));
      const surplus = counter.submit(command).catch((error: ReplicaError) => error.code);
      controller.abort();
      await Promise.all(calls.map((call) => call.catch(ignoreReplicaError)));
      expectEqual(host, "replica-errors", `call ${CALLS_MAX + 1} at once`, await surplus, "unavailable");
    }
  }
}

function submit(counter: Counter, id: Id): Promise<Outcome> {
  return counter.submit({ id }, { client: id.client, sequence: id.sequence }).then(
    (result) => ({ result }),
    (error: unknown) => ({ error }),
  );
}

function isExpiry(error: Error | null): boolean {
  return error instanceof ReplicaError && error.code === "indeterminate" && error.message.includes("expired");
}

/** Returns true if a fault or a timeout may have caused the error. */
function isInterruption(error: Error | null): boolean {
  return error instanceof ReplicaError && ["unavailable", "indeterminate"].includes(error.code) && !isExpiry(error);
}

/** Converts an outcome to text, so that the outcome of a repeated command can be compared with the original outcome. */
function textOf(outcome: Outcome): string {
  const show = (value: unknown): unknown => {
    if (typeof value === "string") return `${value.trim()} (${value.length})`;
    if (typeof value !== "object" || value === null) return `${typeof value} ${Object.is(value, -0) ? "-0" : value}`;
    const parts = Symbol.iterator in value ? [...(value as unknown[])] : Object.entries(value).sort();
    return [Object.prototype.toString.call(value), ...parts.map(show)];
  };
  if ("result" in outcome) return JSON.stringify(show(outcome.result));
  const error = outcome.error as Error;
  return showCompactly({ ...error, name: error.name, message: error.message, cause: error.cause });
}
