/**
 * The observations that replicas of every mode publish for monitors: which updates a replica contains, and which stage
 * each update has reached.
 *
 * An update is identified by (key, actor, sequence). `key` is "" for a replica of one object (`Replica`, `OpReplica`),
 * and the object's key in a `KeyedReplica`. `actor` is `<host>#<boot id>`, which is new for each boot, so an id is
 * never reused. `sequence` numbers the actor's updates of the object from 1 without gaps. A replica always contains a
 * gapless prefix of every actor's updates, so one number per actor identifies them exactly.
 *
 * With these records a checker can verify:
 * - Strong eventual consistency: any two "crdt.replica" records, from any hosts and times, with equal `key`, `seen` and
 *   `trimmed` have equal `stateHash`.
 * - Growth: within one incarnation, `seen` and `durable` never shrink, and `durable` never exceeds `seen`. The first
 *   record of an incarnation (cause "start") shows what was recovered from disk.
 * - Durability: update (key, actor, n) is on the disk of host h from h's first record with `durable[actor] >= n`, until
 *   that disk is wiped or damaged. An update on a disk that is never damaged must be in `seen` of every replica after
 *   healing.
 * - Acknowledgements: `update(…, copies)` resolves only after the stage "durable" and, if copies > 0, after a record of
 *   stage "copies" with at least that many.
 * - Causality: an update's causal past is `seen` in the record with cause "update" that directly follows its stage
 *   "made".
 *
 * Records are built only if there is an observer. They are plain data, and may be kept.
 */
import type { Host, PlainData } from "../../../sim/host.ts";
import { bootIdOf } from "../../kit/boot-ids.ts";
import { shown } from "../../kit/demands.ts";
import type { Actor, Clock } from "../causal/clock.ts";

/** The number of updates per actor, with actors in code point order. Actors without updates are omitted. */
export type UpdateCounts = { readonly [actor: Actor]: number };

/**
 * The observation "crdt.replica", emitted when a replica starts and whenever its contents, durable contents or trim
 * point change.
 */
export type ReplicaRecord = {
  readonly host: string;
  readonly incarnation: number;
  /** The actor name that this boot uses for its updates. */
  readonly actor: Actor;
  readonly mode: "deltas" | "operations" | "keyed";
  /** The object's key, or "" for a replica of a single object. */
  readonly key: string;
  /** The event that caused this record. */
  readonly cause: "start" | "update" | "merge" | "durable" | "trim";
  /** The updates that the state contains. */
  readonly seen: UpdateCounts;
  /** The subset of `seen` that would survive a power loss now. */
  readonly durable: UpdateCounts;
  /** The logical time up to which history was trimmed, as a string, or "" if nothing has been trimmed. */
  readonly trimmed: string;
  /** A 64-bit hash of the state's canonical encoding, in hex. */
  readonly stateHash: string;
  /** Decodes a copy of the state as it was at this record. */
  readonly decoded?: () => unknown;
};

/** The observation "crdt.update", emitted by the replica that created an update as it passes each stage. */
export type UpdateRecord = {
  readonly host: string;
  readonly incarnation: number;
  readonly actor: Actor;
  /** The object's key, or "" for a replica of a single object. */
  readonly key: string;
  readonly sequence: number;
  /**
   * "made": the update is visible on this replica. "durable": it is synced to this replica's disk. "copies": at least
   * `copies` peers have synced it; emitted each time that number grows.
   */
  readonly stage: "made" | "durable" | "copies";
  /**
   * The number of peers that have acknowledged the update, excluding this replica. It is 0 at the stages "made" and
   * "durable".
   */
  readonly copies: number;
  /** At the stage "made", the result of `options.describe` if that is set. Otherwise null. */
  readonly operation: PlainData;
};

/** Identifies an update by its actor and sequence number. A replica's `update` resolves to this id. */
export type UpdateId = { readonly actor: Actor; readonly sequence: number };

export const REPLICA_KIND = "crdt.replica";
export const UPDATE_KIND = "crdt.update";

/**
 * The data from which a "crdt.replica" observation is built, apart from the host's identity. It is computed only if
 * there is an observer.
 */
export type ReplicaView = {
  readonly seen: Clock;
  readonly durable: Clock;
  readonly trimmed: string;
  readonly encoded: Uint8Array;
  readonly decode: (encoded: Uint8Array) => unknown;
};

/**
 * Returns the actor name, "host#boot", under which a boot makes its updates. Each boot needs a new name, because it may
 * have lost the update counters of earlier boots.
 */
export function actorName(host: string, boot: number): Actor {
  return `${host}#${boot}`;
}

export function actorOf(host: Host): Actor {
  return actorName(host.name, bootIdOf(host));
}

export function observeReplica(
  host: Host,
  about: Pick<ReplicaRecord, "mode" | "key" | "cause">,
  view: () => ReplicaView,
): void {
  host.observe(REPLICA_KIND, (): ReplicaRecord => {
    const { seen, durable, trimmed, encoded, decode } = view();
    return {
      host: host.name,
      incarnation: bootIdOf(host),
      actor: actorOf(host),
      mode: about.mode,
      key: about.key,
      cause: about.cause,
      seen: countsOf(seen),
      durable: countsOf(durable),
      trimmed,
      stateHash: hash64(encoded),
      decoded: () => decode(encoded),
    };
  });
}

export function observeUpdate(
  host: Host,
  about: Pick<UpdateRecord, "key" | "sequence" | "stage" | "copies">,
  describe: () => PlainData = () => null,
): void {
  host.observe(
    UPDATE_KIND,
    (): UpdateRecord => ({
      host: host.name,
      incarnation: bootIdOf(host),
      actor: actorOf(host),
      key: about.key,
      sequence: about.sequence,
      stage: about.stage,
      copies: about.copies,
      operation: describeSafely(describe),
    }),
  );
}

export function countsOf(clock: Clock): UpdateCounts {
  const counts: { [actor: Actor]: number } = {};
  clock.forEach((actor, count) => {
    counts[actor] = count;
  });
  return counts;
}

/** Returns a fast 64-bit hash as 16 hex digits, from two variants of 32-bit FNV-1a. It is not cryptographic. */
export function hash64(bytes: Uint8Array): string {
  let high = 0x811c9dc5;
  let low = 0x9747b28c ^ bytes.length;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i]!;
    high = Math.imul(high ^ byte, 0x01000193);
    low = Math.imul(low ^ byte ^ (high >>> 24), 0x01000193);
  }
  return (high >>> 0).toString(16).padStart(8, "0") + (low >>> 0).toString(16).padStart(8, "0");
}

/**
 * Returns the description of an operation, or the text of the error that the user's function throws. The update is
 * already in the state, so an error must not prevent its write: recovery would drop all later updates too.
 */
function describeSafely(describe: () => PlainData): PlainData {
  try {
    return describe();
  } catch (error) {
    return `describe threw ${error instanceof Error ? String(error) : shown(error)}`;
  }
}
