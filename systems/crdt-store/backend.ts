/**
 * The backend of a CRDT store: a common interface over a replica of a single object and a replica with one object per
 * key.
 */
import { demandFit } from "../crdt/crdt.ts";
import {
  type Actor,
  Clock,
  type CrdtType,
  CrdtError,
  decodeState,
  encodeState,
  KeyedReplica,
  OpReplica,
  type ReadContext,
  Replica,
  type TrimmingOptions,
  type UpdateId,
  WHOLE,
} from "../crdt/index.ts";
import { violation } from "../crdt/violation.ts";
import { countsOf } from "../crdt/replication/observation.ts";
import type { Host, PlainData } from "../../sim/host.ts";
import { ActorNames } from "./actor-names.ts";
import type { PreparedOperation, Service, StoreCall } from "./kind.ts";

export type ReplicationOptions = {
  readonly peers: readonly string[];
  readonly replicaPort: number;
  readonly roundUs: number;
  readonly roundBytesMax: number;
  readonly journalBytesMax: number;
  /**
   * Whether replicas exchange deltas, or operations by causal broadcast. Keyed stores ignore this, and always compare
   * Merkle digests.
   */
  readonly mode: "deltas" | "operations";
  /** Maximum number of deltas or operations that a replica buffers for unresponsive peers. */
  readonly logCountMax: number;
  /** Maximum number of received operations that a replica holds back until their causal dependencies arrive. */
  readonly holdBackCountMax: number;
  /** How replicas trim their history. Null means that they keep all of it. */
  readonly trimming: TrimmingOptions | null;
};

/**
 * An update that the store has made but not yet acknowledged. `held` is the version vector of its object before the
 * update, and `told` has the details to return to the client.
 */
export type PreparedUpdate = { readonly id: UpdateId; readonly told: PlainData; readonly held: Clock };

/**
 * A call that made no update. `held` is the version vector of its object at that time, and `error` is the refusal's
 * code, or null for a no-op.
 */
export type Refusal = { readonly actor: Actor; readonly held: Clock; readonly error: string | null };

/**
 * Callbacks by which `Backend.update` reports whether a call made an update or was declined. They are called as soon as
 * that is decided, before the update is durable.
 */
export type Outcomes = { made(made: PreparedUpdate): void; declined(declined: Refusal): void };

/** A snapshot of a replica's version vectors and queue sizes, for monitors. */
export type ReplicaStatus = {
  /** The version vector of each object, by key. A replica of a single object uses the key "". */
  readonly objects: ReadonlyMap<string, Clock>;
  readonly durable: Clock | null;
  readonly trimmedAt: number;
  readonly unacknowledgedCount: number;
  readonly heldBackCount: number;
  readonly refusedCount: number;
};

export type Backend = {
  status(): ReplicaStatus;
  /**
   * The store's CRDT service. It and `stateOf` are exposed for explanations, which must not modify the state. A single
   * object has the key "".
   */
  readonly service: Service<unknown, unknown>;
  stateOf(key: string): unknown;
  /** True if the store has one object per key, and false if it has a single object. */
  readonly isKeyed: boolean;
  /**
   * Returns the number of each actor's updates that the store holds. In a keyed store, actors are named
   * "<key>|<actor>".
   */
  held(): Clock;
  /**
   * Executes a call. Resolves to the update's id once it is durable locally and on `copies` peers, or to null if the
   * call was a no-op. Rejects with CrdtError if the call is refused.
   */
  update(call: StoreCall, copies: number, outcomes: Outcomes): Promise<UpdateId | null>;
  show(): PlainData;
  /**
   * Returns the causal context of the current value, which a client can attach to a later call. Returns null if the
   * type has no contexts.
   */
  context(): PlainData | null;
  /** Returns a hash of the encoded state, so equal states have equal digests. */
  digest(): string;
  /** Returns the encoded state, or null for a keyed store, which has one state per key. */
  encoded(): Uint8Array | null;
  /** Merges two encoded states, and returns the encoded result. */
  join(a: Uint8Array, b: Uint8Array): Uint8Array;
  /** Returns the logical time up to which history was trimmed, as a string, or "" if nothing was trimmed. */
  trimmed(): string;
};

/** The smallest `roundBytesMax` that a `KeyedReplica` accepts. */
export const KEYED_ROUND_BYTES_MIN = 1000;

/**
 * Distinguishes the operations that clients have requested from those that a replica makes by itself. Only the latter
 * get a description in the observation "crdt.update", because the store's own observation describes the former.
 */
function describerOf<S, O>(service: Service<S, O>): { note(op: O | null): O | null; describe(op: O): PlainData } {
  let requested: O | null = null;
  return {
    note: (op) => (requested = op),
    describe: (op) => (op === requested ? null : (service.describeOwn?.(op) ?? null)),
  };
}

/** Starts a backend that replicates a single object, by deltas or by operations. */
export async function singleBackend<S, O>(
  host: Host,
  service: Service<S, O>,
  options: ReplicationOptions,
): Promise<Backend> {
  const { type } = service;
  const { peers, replicaPort: port, roundUs, roundBytesMax, journalBytesMax, logCountMax, holdBackCountMax } = options;
  const trimming = options.trimming === null ? {} : { trimming: options.trimming };
  const { note, describe } = describerOf(service);
  const common = { type, peers, port, roundUs, roundBytesMax, journalBytesMax, describe, ...trimming };
  const replica: Replica<S, O> | OpReplica<S, O> =
    options.mode === "deltas"
      ? await Replica.start(host, { ...common, deltaCountMax: logCountMax })
      : await OpReplica.start(host, { ...common, operationCountMax: logCountMax, holdBackCountMax });
  return {
    status: () => ({
      objects: new Map<string, Clock>().set("", replica.seen.copy()),
      durable: replica.durable.copy(),
      trimmedAt: type.trimming?.trimmedAt(replica.state) ?? 0,
      unacknowledgedCount: replica.unacknowledgedCount,
      heldBackCount: replica.heldBackCount,
      refusedCount: replica.refusedCount,
    }),
    service: service as Service<unknown, unknown>,
    stateOf: () => replica.state,
    isKeyed: false,
    held: () => replica.seen.copy(),
    update: (call, copies, outcomes) => {
      const prepare = (state: S, actor: Actor): O | null => {
        const held = replica.seen.copy();
        return decide({ actor, held, sequence: held.get(actor) + 1 }, outcomes, () => {
          const context = call.context === undefined ? null : contextOf(service, call.context.clock);
          const prepared = service.prepare(state, actor, call, context);
          // Validate the operation now, so that one which the replica would reject is reported as declined and not as
          // made.
          if (prepared !== null) demandFit(type, state, prepared.op, options.mode === "operations");
          return prepared;
        });
      };
      return replica.update((state, actor) => note(prepare(state, actor)), copies);
    },
    show: () => service.show(replica.state),
    context: () => plainContext(service, replica.state),
    digest: () => digestOf(encodeState(type, replica.state)),
    encoded: () => encodeState(type, replica.state),
    join: (a, b) => join(type, a, b),
    trimmed: () => String(type.trimming?.trimmedAt(replica.state) || ""),
  };
}

/**
 * Starts a backend with one object per key. A call's key selects the object, and its value serves as both the key and
 * the value of the call on that object. A read returns [key, value] pairs.
 */
export async function keyedBackend<S, O>(
  host: Host,
  service: Service<S, O>,
  options: ReplicationOptions,
): Promise<Backend> {
  const { type } = service;
  const { peers, replicaPort: port, roundUs, journalBytesMax } = options;
  const roundBytesMax = Math.max(KEYED_ROUND_BYTES_MIN, options.roundBytesMax);
  const { note, describe } = describerOf(service);
  const replica = await KeyedReplica.start(host, {
    type,
    peers,
    port,
    roundUs,
    roundBytesMax,
    journalBytesMax,
    describe,
  });
  const names = new ActorNames();
  let objects: ReplicaStatus["objects"] = new Map();
  const named = (key: string, clock: Clock): Clock =>
    Clock.of(clock.dots().map(({ actor, counter }) => ({ actor: names.within(key, actor), counter })));
  const stateOf = (key: string): S => replica.get(key) ?? type.create();
  return {
    status: () => ({
      objects: (objects = clocksOf(replica, objects)),
      durable: null,
      trimmedAt: 0,
      unacknowledgedCount: replica.pendingCount,
      heldBackCount: 0,
      refusedCount: replica.refusedCount,
    }),
    service: service as Service<unknown, unknown>,
    stateOf,
    isKeyed: true,
    held: () => {
      const held = new Clock();
      for (const key of replica.keys())
        replica
          .seenOf(key)
          .forEach((actor, counter) => void held.raiseTo({ actor: names.within(key, actor), counter }));
      return held;
    },
    update: async (call, copies, outcomes) => {
      const key = call.key ?? "";
      const inner = { f: call.f, key: String(call.value), value: call.value };
      // If the key did not exist at the client's read, its context is the empty clock.
      const clockOf = (clocks: PlainData): PlainData => (clocks as { readonly [key: string]: PlainData })[key] ?? {};
      const prepare = (state: S, actor: Actor): O | null => {
        const seen = replica.seenOf(key);
        const by = { actor: names.within(key, actor), held: named(key, seen), sequence: seen.get(actor) + 1 };
        return decide(by, outcomes, () => {
          const context = call.context === undefined ? null : contextOf(service, clockOf(call.context.clock));
          const prepared = service.prepare(state, actor, inner, context);
          if (prepared !== null) demandFit(type, state, prepared.op, false);
          return prepared;
        });
      };
      const id = await replica.update(key, (state, actor) => note(prepare(state, actor)), copies);
      return id === null ? null : { ...id, actor: names.within(key, id.actor) };
    },
    show: () => replica.keys().map((key) => [key, service.show(stateOf(key))]),
    context: () => {
      if (service.read === undefined) return null;
      // `plainContext` cannot return null here, because `service.read` exists.
      return Object.fromEntries(replica.keys().map((key) => [key, plainContext(service, stateOf(key))!]));
    },
    digest: () => {
      const digests = replica.keys().map((key) => `${key}=${digestOf(encodeState(type, stateOf(key)))}`);
      return digestOf(new TextEncoder().encode(digests.join()));
    },
    encoded: () => null,
    join: (a, b) => join(type, a, b),
    trimmed: () => "",
  };
}

/**
 * Calls `prepare`, and reports to `outcomes` whether the call made an update or was declined. Returns the operation, or
 * null for a no-op. Errors of `prepare` are rethrown.
 */
function decide<O>(
  { actor, held, sequence }: { readonly actor: Actor; readonly held: Clock; readonly sequence: number },
  outcomes: Outcomes,
  prepare: () => PreparedOperation<O> | null,
): O | null {
  let prepared: PreparedOperation<O> | null;
  try {
    prepared = prepare();
  } catch (error) {
    if (error instanceof CrdtError) outcomes.declined({ actor, held, error: error.code });
    throw error;
  }
  if (prepared === null) outcomes.declined({ actor, held, error: null });
  else outcomes.made({ id: { actor, sequence }, told: prepared.told ?? null, held });
  return prepared?.op ?? null;
}

function plainContext<S, O>({ read }: Service<S, O>, state: S): PlainData | null {
  return read === undefined ? null : countsOf(read(state).removes);
}

/**
 * Rebuilds a read context from the clock that a client sent back. Throws CrdtError "foreign-context" if the type's
 * reads have no context.
 */
function contextOf<S, O>({ type, read }: Service<S, O>, clock: PlainData): ReadContext<null> {
  if (read === undefined) throw new CrdtError(violation("foreign-context", `reads of ${type.name} have no context.`));
  const dots = Object.entries(clock as { readonly [actor: string]: number });
  const removes = Clock.of(dots.map(([actor, counter]) => ({ actor, counter })));
  return { value: null, removes, seen: removes, subject: WHOLE };
}

function join<S, O>(type: CrdtType<S, O>, a: Uint8Array, b: Uint8Array): Uint8Array {
  const state = decodeState(type, a);
  type.merge(state, decodeState(type, b));
  return encodeState(type, state);
}

/**
 * Returns the version vector of every object, by key. Returns the previous result, `last`, if none of them has changed.
 */
function clocksOf<S, O>(replica: KeyedReplica<S, O>, last: ReplicaStatus["objects"]): ReplicaStatus["objects"] {
  const keys = replica.keys();
  const isSame = (key: string): boolean => last.has(key) && hasSameDots(last.get(key)!, replica.seenOf(key));
  if (keys.length === last.size && keys.every(isSame)) return last;
  const clocks = new Map<string, Clock>();
  for (const key of keys) clocks.set(key, replica.seenOf(key));
  return clocks;
}

/**
 * True if two clocks have the identical entry objects. It avoids `Clock.equals`, so that a bug there cannot hide a
 * change from the monitors.
 */
function hasSameDots({ entries }: Clock, { entries: others }: Clock): boolean {
  if (entries.length !== others.length) return false;
  for (let i = 0; i < entries.length; i++) if (entries[i] !== others[i]) return false;
  return true;
}

/** Returns a 64-bit hash as 16 hex digits: a 32-bit FNV-1a hash, followed by a second 32-bit multiplicative hash. */
function digestOf(bytes: Uint8Array): string {
  let a = 0x811c9dc5;
  let b = 0x9747b28c;
  for (const byte of bytes) {
    a = Math.imul(a ^ byte, 0x01000193);
    b = Math.imul(b ^ byte, 0x5bd1e995) ^ (b >>> 15);
  }
  const hex = (lane: number): string => (lane >>> 0).toString(16).padStart(8, "0");
  return hex(a) + hex(b);
}
