/**
 * Stores the objects of a keyed replica in memory and in a journal, and maintains a Merkle tree of them that is updated
 * on demand.
 */
import type { Host } from "../../../sim/host.ts";
import { Journal } from "../../kit/journal.ts";
import { Clock } from "../causal/clock.ts";
import { type CrdtType, encodeState } from "../crdt.ts";
import { isGap } from "./hold-back.ts";
import type { ObjectRecord } from "./keyed-message.ts";
import { digestOf, MerkleTree } from "./merkle-tree.ts";
import { decodeRecord, encodeRecord, JOURNAL, raise, type StoreRecord } from "./record.ts";
import { type BaseOptions, protectionOf } from "./options.ts";
import { mergeStored } from "./succession.ts";

/**
 * One object of a keyed replica. Invariant: `state` is the join of exactly the updates in `seen`, which include all of
 * `durable`.
 */
export type StoredObject<S> = { readonly state: S; readonly seen: Clock; readonly durable: Clock };
export type JoinRecord = StoreRecord & { readonly kind: "delta" | "state" };

export type ObjectStoreOptions<S, O> = BaseOptions<S, O>;

export class ObjectStore<S, O> {
  readonly #options: ObjectStoreOptions<S, O>;
  readonly #objects: Map<string, StoredObject<S>>;
  readonly #journal: Journal;
  readonly #tree: MerkleTree = new MerkleTree();
  /** The cached size in bytes of each object's encoded record. */
  readonly #sizes: Map<string, number> = new Map();
  /** The keys of objects that have changed since their size and Merkle digest were last computed. */
  readonly #changed: Set<string>;

  private constructor(options: ObjectStoreOptions<S, O>, journal: Journal, objects: Map<string, StoredObject<S>>) {
    this.#options = options;
    this.#journal = journal;
    this.#objects = objects;
    this.#changed = new Set(objects.keys());
  }

  /** Opens the journal and recovers all objects from it. Every recovered update counts as durable. */
  static async open<S, O>(host: Host, options: ObjectStoreOptions<S, O>): Promise<ObjectStore<S, O>> {
    const { type } = options;
    const objects = new Map<string, StoredObject<S>>();
    const journal = await Journal.open(host, {
      name: JOURNAL.name,
      folder: options.folder ?? JOURNAL.folder,
      bytesMax: options.journalBytesMax,
      protection: protectionOf(options),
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

  get size(): number {
    return this.#objects.size;
  }

  /** Returns the keys of all objects, unsorted. */
  keys(): string[] {
    return [...this.#objects.keys()];
  }

  /** Stores a new or modified object, and marks its size and digest as stale. */
  set(key: string, object: StoredObject<S>): void {
    this.#objects.set(key, object);
    this.#changed.add(key);
  }

  /** The Merkle tree, after updating the digests of all changed objects. */
  get tree(): MerkleTree {
    for (const key of this.#changed) this.#refresh(key);
    return this.#tree;
  }

  /** Returns the encoded size in bytes of `recordOf(key)`. The size is cached until the object changes. */
  sizeOf(key: string): number {
    if (this.#changed.has(key)) this.#refresh(key);
    return this.#sizes.get(key)!; // `#refresh` has set the size.
  }

  #refresh(key: string): void {
    const bytes = encodeRecord(this.recordOf(key));
    this.#tree.set(key, digestOf(bytes));
    this.#sizes.set(key, bytes.length);
    this.#changed.delete(key);
  }

  /** Returns a record with the object's current state and version vector. The key must exist. */
  recordOf(key: string): ObjectRecord {
    const { state, seen } = this.#objects.get(key)!; // The key exists, and objects are never removed.
    return { kind: "state", key, seen: seen.copy(), bytes: encodeState(this.#options.type, state) };
  }

  /** Appends records that were already merged into their objects to the journal. Resolves once they are durable. */
  async write(records: readonly JoinRecord[]): Promise<void> {
    await Promise.all(records.map((record) => this.#journal.append(encodeRecord(record))));
    for (const record of records) raise(this.#objects.get(record.key)!.durable, record); // The merge stored the object.
  }
}

export function newObject<S, O>(type: CrdtType<S, O>): StoredObject<S> {
  return { state: type.create(), seen: new Clock(), durable: new Clock() };
}

function absorb<S, O>(type: CrdtType<S, O>, objects: Map<string, StoredObject<S>>, record: StoreRecord): boolean {
  if (record.kind === "operation") throw new RangeError("The folder belongs to an OpReplica.");
  const object = objects.get(record.key) ?? newObject(type);
  if (isGap(record, object.seen) || !mergeStored(type, object.state, record)) return false;
  raise(object.seen, record);
  raise(object.durable, record);
  objects.set(record.key, object);
  return true;
}
