/**
 * Membership's replicated map. Every node holds every key and updates it without coordination, and all nodes converge.
 *
 * An operation is a transaction on one key, against this node's value. If the caller passes the context of a read, it
 * applies only if the key has not changed since. It completes once the change is durable on this node. The whole value
 * is then multicast, and anti-entropy delivers it wherever the multicast was lost. A value replaces another that it
 * includes. Concurrent values are merged, both fields and clocks, so no acknowledged update is lost while one node that
 * has it keeps its disk.
 *
 * Each boot uses its own actor name, so a counter never denotes two operations, even after a disk loss. The cost is one
 * entry in a key's clock for each boot that changed the key; owner.ts avoids it for the balancer's directory. As in
 * lashup, keys cannot be removed; drop their fields instead.
 */
import { DecodeError } from "../../kit/decode-error.ts";
import { demandLike } from "../../kit/demands.ts";
import { Journal } from "../../kit/journal.ts";
import type { Protection } from "../../kit/journal-damage.ts";
import { FILE_KIND, labelled, unlabelled } from "../files.ts";
import type { Host } from "../../../sim/host.ts";
import { Clock } from "../../crdt/causal/clock.ts";
import type {
  KvContext,
  KvNotice,
  KvReading,
  KvResult,
  KvUpdate,
  MembershipKv,
  Multicast,
  Routes,
} from "../membership.ts";
import type { KvRecord, KvReady, KvTaken } from "../../../checkers/membership/record.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { Entropy } from "./entropy.ts";
import { hashOf, joinEntries, type KvEntry, makeEntry, plainClock, readEntry, stateOf, stateOrEmpty } from "./entry.ts";
import type { KvOptions } from "./options.ts";
import { applyOwned, type OwnedWrites } from "./owner.ts";
import { Subscriptions } from "./subscriptions.ts";
import { EntryTable } from "./table.ts";
import { applyUpdates, EMPTY_VALUE, kvMap, plainValue, refuse } from "./value.ts";

export type KvParts = {
  readonly host: Host;
  readonly overlay: Overlay;
  readonly routes: Routes;
  readonly multicast: Multicast;
  /** Decides whether the map opens with damaged files. By default it does, and fetches lost values from its peers. */
  readonly protection?: Protection;
};

/** The internal interface through which a stopping membership closes its replicated map. */
export type Closable = {
  /** True once `close` has been called. `requestOp` then rejects. */
  readonly isClosed: boolean;
  /** Refuses further operations, and resolves once the earlier ones are durable. */
  close(): Promise<void>;
};

/** True if the map was closed because its membership has stopped. Always false for a user's own implementation. */
export function isClosed(kv: object): boolean {
  return (kv as Partial<Closable>).isClosed === true;
}

/** Lets the balancer's directory confirm that a write has reached another node. It is not part of the public API. */
export type Receipts = {
  /**
   * Returns a function that reports whether a neighbour has the current values of these keys, and otherwise asks the
   * neighbours again. A new call cancels the previous request.
   */
  receiptOf(keys: readonly string[]): () => boolean;
};

/**
 * Loads the map from disk, then starts replicating it. Writes wait while the disk is full, and a disk failure ends the
 * process (kit/journal.ts).
 */
export async function startKv(parts: KvParts, options: KvOptions): Promise<MembershipKv & Closable> {
  const { host, protection = { hasPeers: true, skipsDamage: false } } = parts;
  const table = new EntryTable();
  const journal = await Journal.open(host, {
    folder: options.folder,
    name: "kv",
    bytesMax: options.journalBytesMax,
    protection,
    absorb: (record) => {
      const bytes = unlabelled(FILE_KIND.kv, record);
      if (bytes === null) {
        host.mark("kv.foreign-record");
        return true; // continue: later entries do not depend on this record
      }
      const entry = readEntry(bytes);
      const joined = joinEntries(table.get(entry.key), entry, host);
      if (joined !== null) table.put(joined);
      return true;
    },
    snapshot: () => table.entries().map(({ bytes }) => labelled(FILE_KIND.kv, bytes)),
  });
  return new KvStore(parts, options, table, journal);
}

class KvStore implements MembershipKv, OwnedWrites, Receipts, Closable {
  readonly #host: Host;
  readonly #options: KvOptions;
  readonly #multicast: Multicast;
  readonly #table: EntryTable;
  readonly #journal: Journal;
  readonly #subscriptions: Subscriptions;
  readonly #entropy: Entropy;
  readonly #actor: string;
  /** Caches the decoded value of each entry, because a balancer reads all entries again at each poll. */
  readonly #readings: WeakMap<KvEntry, KvReading> = new WeakMap();
  /** The number of local and remote updates that are not yet durable. */
  #pending = 0;
  /** How many of the pending updates came from anti-entropy. */
  #pendingRepairs = 0;
  #lastWrite: Promise<void> | null = null;
  isClosed = false;

  constructor(parts: KvParts, options: KvOptions, table: EntryTable, journal: Journal) {
    const { host, overlay, routes, multicast } = parts;
    this.#host = host;
    this.#options = options;
    this.#multicast = multicast;
    this.#table = table;
    this.#journal = journal;
    this.#actor = `${host.name}#${host.boot.incarnation}`;
    this.#subscriptions = new Subscriptions({
      host,
      flushUs: options.flushUs,
      keys: (prefix) => table.keys(prefix),
      read: (key) => this.read(key),
    });
    const take = (bytes: Uint8Array, from: string): void => this.#takeLater(bytes, from);
    // Let values from anti-entropy use at most half of `pendingMax`, so that local callers can still write.
    const isBusy = (): boolean => this.#pendingRepairs >= options.pendingMax / 2;
    this.#entropy = new Entropy({ host, options, overlay, routes, table, take, isBusy });
    multicast.subscribe(options.topic, ({ payload }) => this.#takeLater(payload, null));
    for (const entry of table.entries()) this.#observe(entry);
    const { name, boot } = host;
    host.observe("membership.kv-ready", (): KvReady => ({ host: name, incarnation: boot.incarnation }));
  }

  keys(prefix = ""): readonly string[] {
    return this.#table.keys(prefix);
  }

  read(key: string): KvReading {
    const entry = this.#table.get(key);
    if (entry === undefined) return { key, value: EMPTY_VALUE, context: new Clock() };
    let reading = this.#readings.get(entry);
    if (reading === undefined) {
      reading = { key, value: plainValue(stateOrEmpty(this.#host, entry)), context: entry.clock.copy() };
      this.#readings.set(entry, reading);
    }
    return reading;
  }

  subscribe(prefix: string, listener: (notice: KvNotice) => void): () => void {
    demandLike("subscribe", { prefix, listener }, { prefix: "", listener: Function });
    return this.#subscriptions.add(prefix, listener);
  }

  receiptOf(keys: readonly string[]): () => boolean {
    return this.#entropy.receiptOf(keys);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.#lastWrite;
  }

  requestOp(key: string, context: KvContext | null, updates: readonly KvUpdate[]): Promise<KvResult> {
    return this.#write(key, context, updates);
  }

  requestOwnedOp(key: string, owner: string, updates: readonly KvUpdate[]): Promise<KvResult> {
    return this.#write(key, null, updates, owner);
  }

  async #write(
    key: string,
    context: KvContext | null,
    updates: readonly KvUpdate[],
    owner?: string,
  ): Promise<KvResult> {
    if (this.isClosed) throw new Error("requestOp: this membership was stopped, so nothing was changed.");
    if (typeof key !== "string") refuse("key", "a string", key);
    if (context !== null && typeof context?.equals !== "function")
      refuse("context", "null, or that of a read", context);
    if (this.#isOverflowing()) return { kind: "error", error: "overflow" };
    const mine = this.#table.get(key);
    const seen = mine?.clock ?? new Clock();
    if (context !== null && !context.equals(seen)) return { kind: "error", error: "concurrency-violation" };
    const state = mine === undefined ? kvMap.create() : stateOrEmpty(this.#host, mine);
    const clock = seen.copy();
    if (owner === undefined) applyUpdates(state, this.#actor, updates);
    const isOfBoot = owner === undefined || applyOwned(this.#host, owner, { clock, state }, updates);
    if (isOfBoot) clock.raise(this.#actor, clock.get(this.#actor) + 1);
    const entry = makeEntry(key, clock, state);
    if (entry.bytes.length > this.#options.warnBytes) this.#host.mark("kv.value-large");
    if (entry.bytes.length > this.#options.rejectBytes) return { kind: "error", error: "too-large" };
    this.#pending += 1;
    await this.#put(entry);
    this.#multicast.send(this.#options.topic, entry.bytes);
    return { kind: "ok", key, value: plainValue(state), context: clock.copy() };
  }

  #isOverflowing(): boolean {
    if (this.#pending < this.#options.pendingMax) return false;
    this.#host.mark("kv.overflow");
    return true;
  }

  /**
   * Applies an entry in memory immediately, and resolves once it is durable. The caller must have incremented
   * `#pending`.
   */
  async #put(entry: KvEntry): Promise<void> {
    this.#table.put(entry);
    const { name, boot } = this.#host;
    this.#host.observe(
      "membership.kv-taken",
      (): KvTaken => ({ host: name, incarnation: boot.incarnation, key: entry.key, clock: plainClock(entry) }),
    );
    this.#subscriptions.changed(entry.key);
    this.#lastWrite = this.#journal.append(labelled(FILE_KIND.kv, entry.bytes));
    await this.#lastWrite;
    this.#pending -= 1;
    this.#observe(entry);
  }

  /**
   * Queues an entry from another node for merging, in a separate event that may wait for the disk. Drops it if too many
   * updates are pending. `from` is the neighbour that sent it by anti-entropy, or null for a multicast.
   */
  #takeLater(bytes: Uint8Array, from: string | null): void {
    if (this.#isOverflowing()) return;
    this.#pending += 1;
    if (from !== null) this.#pendingRepairs += 1;
    this.#host.timers.after(0, async () => {
      await this.#take(bytes, from);
      if (from !== null) this.#pendingRepairs -= 1;
    });
  }

  async #take(bytes: Uint8Array, from: string | null): Promise<void> {
    const joined = this.#join(bytes);
    if (joined === null) {
      this.#pending -= 1;
      return;
    }
    if (from !== null) this.#entropy.passOn(from);
    await this.#put(joined);
  }

  /**
   * Returns the result of merging a received entry with the local one. Null if the entry adds nothing or cannot be
   * decoded.
   */
  #join(bytes: Uint8Array): KvEntry | null {
    try {
      const entry = readEntry(bytes);
      return joinEntries(this.#table.get(entry.key), entry, this.#host);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#host.mark("kv.no-entry");
      return null;
    }
  }

  /** Reports to monitors that the entry is durable at this node. */
  #observe(entry: KvEntry): void {
    this.#host.observe(
      "membership.kv",
      (): KvRecord => ({
        host: this.#host.name,
        incarnation: this.#host.boot.incarnation,
        key: entry.key,
        clock: plainClock(entry),
        hash: hashOf(entry),
        value: () => plainValue(stateOf(entry)),
      }),
    );
  }
}
