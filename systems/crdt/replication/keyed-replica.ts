/**
 * A durable replica of many objects of one type, by key. It pushes its own updates to peers, and finds other
 * differences by comparing Merkle trees (anti-entropy).
 *
 * - An update is applied and made durable. Its object is then pushed to the peers in rounds until each has acknowledged
 *   it.
 * - In each round, one random peer is sent the root digest. Where digests differ, both sides descend level by level to
 *   the buckets, and exchange only the objects that differ. Each step is one stateless message, so a difference missed
 *   through message loss is found again in a later round. This also updates late joiners and wiped replicas.
 * - The bytes sent to a peer in one round stay within a budget, except that a larger object is sent alone. A quarter of
 *   the budget is reserved for tree comparison.
 * - Updates are numbered per object and actor, and every boot is a new actor: see replica.ts.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Address, DatagramSocket, Host } from "../../../sim/host.ts";
import { openLarge } from "../../kit/large-datagrams.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { compareText } from "../../kit/text.ts";
import { type Actor, Clock } from "../causal/clock.ts";
import { decodeState, demandFit, encodeState, mergeValidated } from "../crdt.ts";
import { CrdtError } from "../violation.ts";
import {
  type Bucket,
  type KeyAck,
  type KeyedMessage,
  keyedCodec,
  NODE_BYTES,
  type NodeDigest,
  type Nodes,
  type ObjectRecord,
} from "./keyed-message.ts";
import type { Boots } from "./message.ts";
import { bucketOf, childrenOf, EMPTY, FANOUT, type KeyDigest, LEVELS } from "./merkle-tree.ts";
import { type JoinRecord, newObject, ObjectStore } from "./object-store.ts";
import { actorOf, observeReplica, observeUpdate, type ReplicaRecord, type UpdateId } from "./observation.ts";
import { Peers, repeatRounds } from "./peers.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { PushQueue } from "./push-queue.ts";
import { Succession } from "./succession.ts";
import { BASE_NAMES, type BaseOptions, integerOf, limitOf, type RequiredOptions, startWith } from "./options.ts";
import { refuse } from "../arguments.ts";

export type KeyedReplicaOptions<S, O> = BaseOptions<S, O>;

type Waiter = { readonly key: string; readonly sequence: number; readonly copies: number; readonly done: () => void };
type Body<M = KeyedMessage> = M extends Boots ? Omit<M, keyof Boots> : never;

/**
 * The smallest allowed `roundBytesMax`. The digests of one Merkle node's children must fit into the quarter of the
 * budget that is reserved for tree comparison.
 */
const ROUND_BYTES_MIN = 1000;
/** 1 / COMPARING_SHARE of each round's byte budget is reserved for Merkle tree comparison. */
const COMPARING_SHARE = 4;

/** A durable replica of many objects of one type, by key. It replicates whole objects. */
export class KeyedReplica<S, O> {
  /** The actor name that this boot of the replica uses for its updates. */
  readonly actor: Actor;
  readonly #host: Host;
  readonly #options: BaseOptions<S, O>;
  readonly #store: ObjectStore<S, O>;
  readonly #peers: Peers;
  readonly #queues: Map<string, PushQueue>;
  /** For each object key and peer, the number of this boot's updates to that object that the peer holds durably. */
  readonly #acks: Map<string, Map<string, number>> = new Map();
  readonly #socket: DatagramSocket<KeyedMessage>;
  readonly #succession: Succession<S, O> | null;
  #waiters: Waiter[] = [];
  /** The keys whose `update` is running a callback. If the callback updates the same key, that update must wait. */
  readonly #updating: Set<string> = new Set();
  #sortedKeys: readonly string[] = [];
  #refusedCount = 0;

  private constructor(host: Host, options: BaseOptions<S, O>, store: ObjectStore<S, O>) {
    this.actor = actorOf(host);
    this.#host = host;
    this.#options = options;
    this.#store = store;
    this.#peers = new Peers(host, options, (peer) => this.#forgetAcks(peer));
    this.#succession = Succession.create(host, options);
    this.#queues = new Map(options.peers.map((peer) => [peer, new PushQueue()]));
    this.#socket = openLarge(host, {
      port: options.port,
      codec: keyedCodec,
      onMessage: (message, from) => this.#receive(message, from),
    });
    for (const key of store.keys()) this.#observe("start", key);
  }

  /** Recovers from disk and starts replicating. Throws RangeError if `roundBytesMax` is below 1,000. */
  static async start<S, O>(
    given: ReplicaHost,
    options: RequiredOptions<S, O> & Partial<KeyedReplicaOptions<S, O>>,
  ): Promise<KeyedReplica<S, O>> {
    const host = given as Host;
    refuseUnknown("KeyedReplica", options, { names: BASE_NAMES });
    limitOf("roundBytesMax", options.roundBytesMax ?? ROUND_BYTES_MIN, ROUND_BYTES_MIN);
    return await startWith(host, options, async (all) => {
      const replica = new KeyedReplica(host, all, await ObjectStore.open(host, all));
      repeatRounds(host, all.roundUs, () => replica.#round());
      return replica;
    });
  }

  /** Returns the object's state, or undefined if this replica has no update for it. Do not modify the state. */
  get(key: string): S | undefined {
    return this.#store.get(key)?.state;
  }

  /** The keys of all objects, in order. */
  keys(): string[] {
    // Objects are never removed, so the cached list is stale only if it is shorter than the store.
    if (this.#sortedKeys.length < this.#store.size) this.#sortedKeys = this.#store.keys().sort(compareText);
    return this.#sortedKeys.slice();
  }

  /** Returns how many of each actor's updates the object contains. */
  seenOf(key: string): Clock {
    return this.#store.get(key)?.seen.copy() ?? new Clock();
  }

  /** A hash that is equal on replicas that contain the same updates. */
  get digest(): string {
    return this.#store.tree.digestOf(0, 0);
  }

  /** The number of received objects that were rejected because they conflict with the local state. */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  /**
   * The number of objects that are queued for sending or await an acknowledgement. An object counts once for each such
   * peer.
   */
  get pendingCount(): number {
    let count = 0;
    for (const queue of this.#queues.values()) count += queue.size;
    return count;
  }

  /**
   * Updates one object. `prepare` receives the object's state, which is empty for a new key, and returns an operation
   * or null. The update is visible immediately. Resolves to its id, which is unique within this object, once it is
   * durable locally and on `copies` peers. Resolves to null if `prepare` returned null. Rejects with CrdtError for an
   * invalid key or operation, and with RangeError for an invalid `copies`. An update of the same object that `prepare`
   * makes is applied after this one.
   */
  async update(key: string, prepare: (state: S, actor: Actor) => O | null, copies = 0): Promise<UpdateId | null> {
    integerOf("copies", copies, [0, this.#peers.names.length]);
    if (typeof key !== "string") refuse(key, "a string, as a key must be");
    while (this.#awaitsInheritance(key)) await this.#succession!.whenChanged();
    if (this.#updating.has(key)) await Promise.resolve();
    this.#inherit(key);
    const made = this.#make(key, prepare);
    if (made === null) return null;
    const { sequence } = made;
    await made.written;
    this.#publish(key, sequence);
    if (copies > 0 && this.#countAcked(key, sequence) < copies) {
      await new Promise<void>((done) => this.#waiters.push({ key, sequence, copies, done }));
    }
    return { actor: this.actor, sequence };
  }

  /** Queues an object for all peers, after its update `sequence` has become durable. */
  #publish(key: string, sequence: number): void {
    observeUpdate(this.#host, { key, sequence, stage: "durable", copies: 0 });
    for (const queue of this.#queues.values()) queue.update(key);
  }

  /**
   * True if updates of this object should wait, because the replica has just started and has not yet taken over what
   * its earlier boots own in the object, such as the rights of a bounded counter.
   */
  #awaitsInheritance(key: string): boolean {
    if (this.#succession?.isStarting !== true || this.#succession.isConfirmed(partsWith(key))) return false;
    const state = this.get(key);
    return state !== undefined && this.#succession.inheritanceOf(state).length > 0;
  }

  /**
   * Transfers to this boot what earlier boots own in an object, such as the rights of a bounded counter. It does
   * nothing until all peers have confirmed that this replica has every update of those boots (succession.ts).
   */
  #inherit(key: string): void {
    const state = this.get(key);
    if (this.#succession === null || state === undefined) return;
    const ops = this.#succession.inheritanceOf(state);
    if (ops.length === 0 || !this.#succession.isConfirmed(partsWith(key))) return;
    for (const op of ops) {
      const { sequence, written } = this.#make(key, () => op)!;
      void written.then(() => this.#publish(key, sequence));
    }
  }

  /** Applies the operation that `prepare` returns to one object, and starts to write the update to disk. */
  #make(
    key: string,
    prepare: (state: S, actor: Actor) => O | null,
  ): { sequence: number; written: Promise<void> } | null {
    const { type, describe } = this.#options;
    const { actor } = this;
    const stored = this.#store.get(key) ?? newObject(type);
    this.#updating.add(key);
    try {
      const op = prepare(stored.state, actor);
      if (op === null) return null;
      demandFit(type, stored.state, op, false);
      const bytes = encodeState(type, type.deltaOf(stored.state, op));
      type.apply(stored.state, op);
      const sequence = stored.seen.get(actor) + 1;
      stored.seen.raise(actor, sequence);
      this.#store.set(key, stored);
      observeUpdate(this.#host, { key, sequence, stage: "made", copies: 0 }, () => describe?.(op) ?? null);
      this.#observe("update", key);
      const record = { kind: "delta", key, actor, from: sequence, through: sequence, bytes } as const;
      return { sequence, written: this.#write([record]) };
    } finally {
      this.#updating.delete(key);
    }
  }

  #round(): void {
    const { peers } = this.#options;
    this.#peers.beginRound();
    for (const [peer, queue] of this.#queues) {
      queue.endRound();
      this.#push(peer, queue);
    }
    if (peers.length > 0) this.#sendNodes(this.#host.random.pick(peers), 0, [0]);
    this.#succession?.endRound();
  }

  /** Sends the peer its queued objects that are due, using up to three quarters of the round's byte budget. */
  #push(peer: string, queue: PushQueue): void {
    const { roundBytesMax } = this.#options;
    const bytesMax = Math.floor(roundBytesMax - roundBytesMax / COMPARING_SHARE);
    const records: ObjectRecord[] = [];
    let bytes = 0;
    queue.send((key) => {
      const size = this.#store.sizeOf(key);
      // Send an oversized object only in every second round, because it leaves no budget for tree comparison.
      if (size > bytesMax && this.#peers.isForPieces) return false;
      if (bytes > 0 && bytes + size > bytesMax) return false;
      bytes += size;
      records.push(this.#store.recordOf(key));
      return true;
    });
    if (records.length === 0) return;
    this.#peers.spend(peer, bytes);
    this.#send(peer, { type: "objects", records });
  }

  #sendNodes(peer: string, level: number, indices: readonly number[]): void {
    const room = Math.floor(this.#peers.bytesLeft(peer) / NODE_BYTES);
    const tree = this.#store.tree;
    const nodes: NodeDigest[] = indices.slice(0, room).map((index) => ({ index, digest: tree.digestOf(level, index) }));
    if (nodes.length === 0) return;
    this.#peers.spend(peer, nodes.length * NODE_BYTES);
    this.#send(peer, { type: "nodes", level, nodes });
  }

  /**
   * Compares a peer's Merkle nodes with the local ones, and replies with the children or buckets of those that differ.
   * It starts at a random node, because the budget may not cover them all.
   */
  #compareNodes(peer: string, { level, nodes }: Nodes): void {
    const tree = this.#store.tree;
    if (this.#succession !== null)
      for (const { index, digest } of nodes)
        if (tree.digestOf(level, index) === digest) this.#succession.confirm(peer, nodeName(level, index));
    const differing = nodes.filter(({ index, digest }) => tree.digestOf(level, index) !== digest);
    if (differing.length === 0) return;
    const first = this.#host.random.below(differing.length);
    const order = [...differing.slice(first), ...differing.slice(0, first)];
    if (level < LEVELS) {
      const room = Math.max(1, Math.floor(this.#peers.bytesLeft(peer) / (NODE_BYTES * FANOUT)));
      const chosen = order.slice(0, room);
      this.#sendNodes(peer, level + 1, childrenOf(chosen.map(({ index }) => index)));
    } else for (const { index } of order) this.#sendBucket(peer, index);
  }

  /**
   * Sends the keys and digests of a bucket's objects. If they do not all fit into the round's budget, it sends a part
   * that starts at a random key.
   */
  #sendBucket(peer: string, index: number): void {
    const all = this.#store.tree.bucket(index);
    const first = this.#host.random.below(all.length + 1);
    const start = sizeOfAll(all) <= this.#peers.bytesLeft(peer) ? 0 : first;
    const entries: KeyDigest[] = [];
    let bytes = 0;
    for (const entry of all.slice(start)) {
      if (!this.#hasRoom(peer, bytes, sizeOf(entry))) break;
      bytes += sizeOf(entry);
      entries.push(entry);
    }
    if (entries.length === 0 && all.length > 0) return;
    this.#peers.spend(peer, bytes);
    const isLast = start + entries.length === all.length;
    this.#send(peer, { type: "bucket", index, isFirst: start === 0, isLast, entries });
  }

  /**
   * True if `size` more bytes fit into the peer's budget, when the message already has `bytes`. An entry that exceeds
   * the whole share for tree comparison may still be sent alone.
   */
  #hasRoom(peer: string, bytes: number, size: number): boolean {
    const left = this.#peers.bytesLeft(peer);
    if (bytes + size <= left) return true;
    return bytes === 0 && left > 0 && size > this.#options.roundBytesMax / COMPARING_SHARE;
  }

  /**
   * Compares a peer's bucket with the local one. For each object that differs, it queues the local copy for the peer
   * and requests the peer's copy, as far as those exist.
   */
  #compareBucket(peer: string, { index, isFirst, isLast, entries }: Bucket): void {
    const tree = this.#store.tree;
    const theirs = new Map(entries.map(({ key, digest }) => [key, digest]));
    const low = entries[0]?.key ?? "";
    const high = entries.at(-1)?.key ?? "";
    const isNamed = (key: string): boolean =>
      (isFirst || compareText(key, low) >= 0) && (isLast || compareText(key, high) <= 0);
    for (const { key, digest } of tree.bucket(index)) {
      if (theirs.get(key) === digest) this.#succession?.confirm(peer, objectName(key));
      else if (isNamed(key)) this.#queues.get(peer)?.want(key);
    }
    const keys: string[] = [];
    let bytes = 0;
    for (const entry of entries) {
      if (tree.get(entry.key) === entry.digest) continue;
      if (!this.#hasRoom(peer, bytes, sizeOf(entry))) break;
      bytes += sizeOf(entry);
      keys.push(entry.key);
    }
    if (keys.length === 0) return;
    this.#peers.spend(peer, bytes);
    this.#send(peer, { type: "want", keys });
  }

  async #receive(message: KeyedMessage, from: Address): Promise<void> {
    const peer = from.host;
    const admission = this.#peers.admit(peer, message);
    if (admission === "stale") this.#send(peer, { type: "have", acks: [] });
    if (admission !== "taken") return;
    if (message.type === "nodes") this.#compareNodes(peer, message);
    else if (message.type === "bucket") this.#compareBucket(peer, message);
    else if (message.type === "objects") await this.#takeObjects(peer, message.records);
    else if (message.type === "have") this.#takeAcks(peer, message.acks);
    else if (message.type === "want") {
      for (const key of message.keys) if (this.#store.get(key) !== undefined) this.#queues.get(peer)?.want(key);
    }
  }

  async #takeObjects(peer: string, records: readonly ObjectRecord[]): Promise<void> {
    const news: ObjectRecord[] = [];
    for (const record of records) {
      const stored = this.#store.get(record.key) ?? newObject(this.#options.type);
      if (stored.seen.covers(record.seen) || !this.#merge(peer, stored.state, record)) continue;
      stored.seen.merge(record.seen);
      this.#store.set(record.key, stored);
      this.#observe("merge", record.key);
      news.push(record);
    }
    for (const { key, seen } of records)
      if (this.#succession?.covers(this.seenOf(key), seen)) this.#succession.confirm(peer, objectName(key));
    if (news.length > 0) await this.#write(news);
    const actor = this.#peers.actorOf(peer);
    const acks = records.map(({ key }) => ({ key, count: this.#store.get(key)?.durable.get(actor) ?? 0 }));
    this.#send(peer, { type: "have", acks });
  }

  #merge(peer: string, state: S, { key, bytes }: ObjectRecord): boolean {
    const { type } = this.#options;
    try {
      mergeValidated(type, state, decodeState(type, bytes));
      return true;
    } catch (error) {
      if (!(error instanceof CrdtError || error instanceof DecodeError)) throw error;
      this.#refusedCount += 1;
      this.#host.log(`refused an object: ${error.message}`, () => ({ peer, key }), "warn");
      return false;
    }
  }

  /**
   * Discards a restarted peer's acknowledgements, because it may have lost those updates. Objects whose callers still
   * wait for copies are pushed to it again.
   */
  #forgetAcks(peer: string): void {
    this.#succession?.forgetUnfinished();
    for (const counts of this.#acks.values()) counts.delete(peer);
    for (const { key } of this.#waiters) this.#queues.get(peer)?.update(key);
  }

  #takeAcks(peer: string, acks: readonly KeyAck[]): void {
    for (const { key, count } of acks) {
      const stored = this.#store.get(key);
      if (stored === undefined) continue;
      if (count >= stored.seen.get(this.actor)) this.#queues.get(peer)?.acknowledge(key);
      const counts = this.#acks.get(key) ?? new Map<string, number>();
      const before = counts.get(peer) ?? 0;
      if (count <= before) continue;
      counts.set(peer, count);
      this.#acks.set(key, counts);
      for (let sequence = before + 1; sequence <= count; sequence++) {
        observeUpdate(this.#host, { key, sequence, stage: "copies", copies: this.#countAcked(key, sequence) });
      }
    }
    const isDone = (waiter: Waiter): boolean => this.#countAcked(waiter.key, waiter.sequence) >= waiter.copies;
    const done = this.#waiters.filter(isDone);
    this.#waiters = this.#waiters.filter((waiter) => !isDone(waiter));
    for (const waiter of done) waiter.done();
  }

  #countAcked(key: string, sequence: number): number {
    let copies = 0;
    for (const count of this.#acks.get(key)?.values() ?? []) if (count >= sequence) copies += 1;
    return copies;
  }

  #send(peer: string, body: Body): void {
    this.#socket.send({ host: peer, port: this.#options.port }, Object.assign(this.#peers.headerFor(peer), body));
  }

  async #write(records: readonly JoinRecord[]): Promise<void> {
    await this.#store.write(records);
    for (const key of new Set(records.map((record) => record.key))) this.#observe("durable", key);
  }

  #observe(cause: ReplicaRecord["cause"], key: string): void {
    observeReplica(this.#host, { mode: "keyed", key, cause }, () => {
      const { state, seen, durable } = this.#store.get(key)!; // Only stored objects are observed.
      const { type } = this.#options;
      return {
        seen,
        durable,
        trimmed: "",
        encoded: encodeState(type, state),
        decode: (bytes) => decodeState(type, bytes),
      };
    });
  }
}

/**
 * Returns the names of an object and of its ancestors in the Merkle tree. If a peer confirms for any of these that this
 * replica has all updates of its earlier boots (succession.ts), that covers the object.
 */
function partsWith(key: string): string[] {
  const parts = [objectName(key)];
  for (let level = LEVELS, index = bucketOf(key); level >= 0; level--, index = Math.floor(index / FANOUT))
    parts.push(nodeName(level, index));
  return parts;
}

function objectName(key: string): string {
  return `object ${key}`;
}

function nodeName(level: number, index: number): string {
  return `node ${level} ${index}`;
}

/** Returns an upper bound on the encoded size in bytes of a key and its digest in a message. */
function sizeOf({ key }: KeyDigest): number {
  return key.length * 3 + EMPTY.length / 2 + 3;
}

function sizeOfAll(entries: readonly KeyDigest[]): number {
  return entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
}
