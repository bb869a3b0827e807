/**
 * The objects of a keyed replica: in memory, in a journal, and in a Merkle tree that is brought up to date when it is
 * asked for.
 */
import type { Host } from "../../../sim/host.ts";
import { Journal } from "../../kit/journal.ts";
import { Clock } from "../causal/clock.ts";
import { type CrdtType, decodeState, encodeState } from "../crdt.ts";
import { isGap } from "./hold-back.ts";
import type { ObjectRecord } from "./keyed-message.ts";
import { digestOf, MerkleTree } from "./merkle-tree.ts";
import { decodeRecord, encodeRecord, JOURNAL, raise, type StoreRecord } from "./record.ts";
import type { BaseOptions } from "./options.ts";

/** Invariant: the state is the join of exactly the updates in `seen`; `durable` is covered by it. */
export type StoredObject<S> = { readonly state: S; readonly seen: Clock; readonly durable: Clock };
export type JoinRecord = StoreRecord & { readonly kind: "delta" | "state" };

export type ObjectStoreOptions<S, O> = BaseOptions<S, O>;

export class ObjectStore<S, O> {
  readonly #options: ObjectStoreOptions<S, O>;
  readonly #objects: Map<string, StoredObject<S>>;
  readonly #journal: Journal;
  readonly #tree: MerkleTree = new MerkleTree();
  /** The length of each object's encoded record. */
  readonly #sizes: Map<string, number> = new Map();
  /** Keys whose size, and whose digest in the tree, are out of date. */
  readonly #changed: Set<string>;
  /** New objects that `withObject` has handed out, and that may never be stored. */
  readonly #drafts: Map<string, StoredObject<S>> = new Map();

  private constructor(options: ObjectStoreOptions<S, O>, journal: Journal, objects: Map<string, StoredObject<S>>) {
    this.#options = options;
    this.#journal = journal;
    this.#objects = objects;
    this.#changed = new Set(objects.keys());
  }

  /** Loads what the disk holds; all of it is durable. */
  static async open<S, O>(host: Host, options: ObjectStoreOptions<S, O>): Promise<ObjectStore<S, O>> {
    const { type } = options;
    const objects = new Map<string, StoredObject<S>>();
    const journal = await Journal.open(host, {
      name: JOURNAL.name,
      folder: options.folder ?? JOURNAL.folder,
      bytesMax: options.journalBytesMax,
      absorb: (bytes) => absorb(type, objects, decodeRecord(bytes)),
      *snapshot() {
        for (const [key, { state, seen }] of objects)
          yield encodeRecord({ kind: "state", key, seen, bytes: encodeState(type, state) });
      },
    });
    return new ObjectStore(options, journal, objects);
  }

  get(key: string): StoredObject<S> | undefined {
    return this.#objects.get(key);
  }

  /** Calls `use` with the key's object, or with a new one. A nested call for that key gets the same object. */
  withObject<R>(key: string, use: (object: StoredObject<S>) => R): R {
    const known = this.#objects.get(key) ?? this.#drafts.get(key);
    if (known !== undefined) return use(known);
    const draft = newObject(this.#options.type);
    this.#drafts.set(key, draft);
    try {
      return use(draft);
    } finally {
      this.#drafts.delete(key);
    }
  }

  get size(): number {
    return this.#objects.size;
  }

  /** The keys of all objects, in no order. */
  keys(): string[] {
    return [...this.#objects.keys()];
  }

  /** The object is new, or has changed. */
  set(key: string, object: StoredObject<S>): void {
    this.#objects.set(key, object);
    this.#changed.add(key);
  }

  /** The tree with the digests of all objects as they are. */
  get tree(): MerkleTree {
    for (const key of this.#changed) this.#refresh(key);
    return this.#tree;
  }

  /** The length of the encoding of `recordOf(key)`. An object is encoded for it only once after each change. */
  sizeOf(key: string): number {
    if (this.#changed.has(key)) this.#refresh(key);
    return this.#sizes.get(key)!; // set by every refresh
  }

  #refresh(key: string): void {
    const bytes = encodeRecord(this.recordOf(key));
    this.#tree.set(key, digestOf(bytes));
    this.#sizes.set(key, bytes.length);
    this.#changed.delete(key);
  }

  /** An object as it is. The key must be one of `keys`. */
  recordOf(key: string): ObjectRecord {
    const { state, seen } = this.#objects.get(key)!; // the caller knows that it is here; objects never go
    return { kind: "state", key, seen: seen.copy(), bytes: encodeState(this.#options.type, state) };
  }

  /** Resolves once the records, which were joined before, are durable. */
  async write(records: readonly JoinRecord[]): Promise<void> {
    await Promise.all(records.map((record) => this.#journal.append(encodeRecord(record))));
    for (const record of records) raise(this.#objects.get(record.key)!.durable, record); // joined before, so it is here
  }
}

export function newObject<S, O>(type: CrdtType<S, O>): StoredObject<S> {
  return { state: type.create(), seen: new Clock(), durable: new Clock() };
}

function absorb<S, O>(type: CrdtType<S, O>, objects: Map<string, StoredObject<S>>, record: StoreRecord): boolean {
  if (record.kind === "operation") throw new RangeError("The folder belongs to an OpReplica.");
  const object = objects.get(record.key) ?? newObject(type);
  // The rest of the file goes with a gap: what follows may stand on what is missing. The peers have what was
  // acknowledged.
  if (isGap(record, object.seen)) return false;
  type.merge(object.state, decodeState(type, record.bytes));
  raise(object.seen, record);
  raise(object.durable, record);
  objects.set(record.key, object);
  return true;
}
