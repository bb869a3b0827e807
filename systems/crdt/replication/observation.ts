/**
 * What replicas of every mode tell monitors: which updates a replica contains, and how far each update has come.
 *
 * An update is named by (key, actor, sequence). `key` is "" for a replica of one object (`Replica`, `OpReplica`) and
 * the object's key in a `KeyedReplica`. `actor` is `<host>#<incarnation>`: each boot has its own, so a name never
 * stands for two updates. `sequence` counts the updates of this actor on this object from 1 without gaps. A replica
 * always contains a gapless start of every actor's updates, so one number for each actor says exactly which ones it
 * contains.
 *
 * With these records a checker can decide:
 *   - strong eventual consistency: any two "crdt.replica" records (of any hosts, at any times) with equal `key`, equal `seen` and equal
 *     `trimmed` have equal `stateHash`. Two records of one host with equal `seen` also do.
 *   - growth: in one incarnation `seen` and `durable` never shrink, and `durable` never exceeds `seen`. The first record of an
 *     incarnation (cause "start") says what its disk gave back.
 *   - durability: update (key, actor, n) is on the disk of host h from the first record of h with `durable[actor] >= n` on, until h is
 *     wiped (or its disk otherwise harmed). One that is on a disk that is never harmed must be in `seen` of every replica after healing.
 *   - acknowledgements: `update(…, copies)` resolves only after the stage "durable", and for copies > 0 after a record of stage
 *     "copies" with at least that many.
 *   - causality: the causal past of an update is `seen` of the record with cause "update" that follows its stage "made" at once.
 *
 * The records are made only where somebody observes; they are plain data and may be kept.
 */
import type { Host, PlainData } from "../../../sim/host.ts";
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
  /** Identifies the trim point: equally trimmed states have equal values. "" if nothing has been trimmed. */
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
  /** Peers that have acknowledged it, this replica not counted; 0 for "made" and "durable". */
  readonly copies: number;
  /** At the stage "made", the result of `options.describe` if that is set. Otherwise null. */
  readonly operation: PlainData;
};

/** Identifies an update. `update` resolves to it. */
export type UpdateId = { readonly actor: Actor; readonly sequence: number };

export const REPLICA_KIND = "crdt.replica";
export const UPDATE_KIND = "crdt.update";

/** What a record says beyond the host's own part. Called only where somebody observes. */
export type ReplicaView = {
  readonly seen: Clock;
  readonly durable: Clock;
  readonly trimmed: string;
  readonly encoded: Uint8Array;
  readonly decode: (encoded: Uint8Array) => unknown;
};

/**
 * Under which a boot makes its updates. Each boot has a name of its own: it may have lost what an earlier one has
 * numbered.
 */
export function actorName(host: string, boot: number): Actor {
  return `${host}#${boot}`;
}

export function actorOf(host: Host): Actor {
  return actorName(host.name, host.boot.incarnation);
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
      incarnation: host.boot.incarnation,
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
      incarnation: host.boot.incarnation,
      actor: actorOf(host),
      key: about.key,
      sequence: about.sequence,
      stage: about.stage,
      copies: about.copies,
      operation: describe(),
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

/** Two lanes of FNV-1a with different offsets, as 16 hex digits: cheap, and no checksum against malice. */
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
