/**
 * The table CRDT: each key has a value of any CRDT type, and a disable-wins flag that says whether the key is present.
 *
 * Unlike in `crdtMap`, the values share no causal context, and a remove only hides a value. Lists need both properties,
 * because a list numbers its own elements without gaps, and later inserts refer to its tombstones. All replicas start a
 * key from the same empty state, so concurrent creations of one key merge.
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { codecName } from "../arguments.ts";
import type { Actor } from "../causal/clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { compareKeys, copyIn, copyOut, type ValueCodec, type ValueKey, validateValue } from "../value-codec.ts";
import type { Violation } from "../violation.ts";
import type { MvOp } from "./mv-store.ts";
import { disableWinsFlag, type Flag } from "./registers.ts";

type AnyType = CrdtType<unknown, unknown>;
export type StateOf<T extends AnyType> = ReturnType<T["create"]>;
export type OpOf<T extends AnyType> = ReturnType<T["readOp"]>;

export type TableEntry<K, S> = { readonly key: K; readonly presence: Flag; readonly value: S };
/** The state of a table. It has an entry for every key that any operation has used, including removed keys. */
export type CrdtTable<K, S> = Map<ValueKey, TableEntry<K, S>>;
export type TableOp<K, O> =
  | { readonly kind: "update"; readonly key: K; readonly op: O }
  | { readonly kind: "presence"; readonly key: K; readonly op: MvOp<boolean> };

export type TableType<K, T extends AnyType> = CrdtType<CrdtTable<K, StateOf<T>>, TableOp<K, OpOf<T>>> & {
  /** The codec of the keys. */
  readonly codec: ValueCodec<K>;
  /** The type of the values. */
  readonly inner: T;
  /** Prepares an operation that makes the key present. A key that was removed gets its value back. */
  add(table: CrdtTable<K, StateOf<T>>, actor: Actor, key: K): TableOp<K, OpOf<T>>;
  /** Prepares an operation that removes the key by hiding its value. It wins over concurrent adds and updates. */
  remove(table: CrdtTable<K, StateOf<T>>, actor: Actor, key: K): TableOp<K, OpOf<T>>;
  /** Prepares an update of the key's value, which does not change its presence. `prepare` gets that value. */
  update(table: CrdtTable<K, StateOf<T>>, key: K, prepare: (value: StateOf<T>) => OpOf<T>): TableOp<K, OpOf<T>>;
  /** Returns the key's value, or undefined if it is absent. Do not modify the value. */
  get(table: CrdtTable<K, StateOf<T>>, key: K): StateOf<T> | undefined;
  /** The present keys in order. */
  keys(table: CrdtTable<K, StateOf<T>>): K[];
};

type AnyTable = CrdtTable<unknown, unknown>;
type Entry = TableEntry<unknown, unknown>;
type AnyOp = TableOp<unknown, unknown>;

/** A table of values of any type, by key. A removed key is only hidden, so its value stays in the state. */
export function crdtTable<K, T extends AnyType>(codec: ValueCodec<K>, inner: T): TableType<K, T>;
export function crdtTable(codec: ValueCodec<unknown>, inner: AnyType): TableType<unknown, AnyType> {
  const name = `table(${codecName(codec)}, ${demandType(inner, "A table").name})`;
  const entryOf = (table: AnyTable, key: unknown): Entry => table.get(codec.keyOf(key)) ?? emptyEntry(inner, key);
  const setPresence = (table: AnyTable, actor: Actor, key: unknown, isPresent: boolean): AnyOp => {
    const op = disableWinsFlag.set(entryOf(table, key).presence, actor, isPresent);
    return { kind: "presence", key: copyIn(codec, key), op };
  };
  return {
    codec,
    inner,
    name,
    signature: [TYPE_TAG.table, codec.tag, ...inner.signature],
    create: () => new Map(),
    validateMerge: (table, other) => validateMerge(inner, table, other),
    merge: (table, other) => {
      for (const [id, theirs] of other) {
        const mine = addEntry(inner, table, id, theirs.key);
        disableWinsFlag.merge(mine.presence, theirs.presence);
        inner.merge(mine.value, theirs.value);
      }
    },
    validateOp: (table, { kind, key, op }) => {
      const unfit = validateValue(codec, key);
      if (unfit !== null) return unfit;
      const { presence, value } = entryOf(table, key);
      return kind === "update" ? inner.validateOp(value, op) : disableWinsFlag.validateOp(presence, op);
    },
    apply: (table, { kind, key, op }) => {
      const { presence, value } = addEntry(inner, table, codec.keyOf(key), key);
      if (kind === "update") inner.apply(value, op);
      else disableWinsFlag.apply(presence, op);
    },
    deltaOf: (table, { kind, key, op }) => {
      const before = entryOf(table, key);
      const presence = kind === "update" ? disableWinsFlag.create() : disableWinsFlag.deltaOf(before.presence, op);
      const value = kind === "update" ? inner.deltaOf(before.value, op) : inner.create();
      return new Map([[codec.keyOf(key), { key, presence, value }]]);
    },
    writeState: (writer, table) => write(codec, inner, writer, table),
    readState: (reader) => read(codec, inner, reader),
    writeOp: (writer, { kind, key, op }) => {
      writer.byte(kind === "update" ? 0 : 1);
      codec.write(writer, key);
      if (kind === "update") inner.writeOp(writer, op);
      else disableWinsFlag.writeOp(writer, op);
    },
    readOp: (reader) =>
      reader.flag("the kind of a table operation")
        ? { kind: "presence", key: codec.read(reader), op: disableWinsFlag.readOp(reader) }
        : { kind: "update", key: codec.read(reader), op: inner.readOp(reader) },
    add: (table, actor, key) => setPresence(table, actor, key, true),
    remove: (table, actor, key) => setPresence(table, actor, key, false),
    update: (table, key, prepare) => ({
      kind: "update",
      key: copyIn(codec, key),
      op: prepare(entryOf(table, key).value),
    }),
    get: (table, key) => {
      const entry = table.get(codec.keyOf(key));
      return entry !== undefined && isPresent(entry) ? entry.value : undefined;
    },
    keys: (table) => sorted(table).flatMap((entry) => (isPresent(entry) ? [copyOut(codec, entry.key)] : [])),
  };
}

/** Returns `type` if it is a CRDT type. Otherwise throws a TypeError whose message begins with `container`. */
export function demandType<T extends AnyType>(type: T, container: string): T {
  if (typeof type?.merge === "function") return type;
  throw new TypeError(`${container} needs a CRDT type for its values, such as fugueText or crdtRecord({ … }).`);
}

/** Returns the table's entry for a key, after adding an empty one if there is none. */
export function addEntry(inner: AnyType, table: AnyTable, id: ValueKey, key: unknown): Entry {
  let entry = table.get(id);
  if (entry === undefined) table.set(id, (entry = emptyEntry(inner, key)));
  return entry;
}

function emptyEntry(inner: AnyType, key: unknown): Entry {
  return { key, presence: disableWinsFlag.create(), value: inner.create() };
}

function isPresent({ presence }: Entry): boolean {
  return disableWinsFlag.isEnabled(presence.store);
}

function sorted(table: AnyTable): Entry[] {
  return [...table.keys()].sort(compareKeys).map((id) => table.get(id)!);
}

function validateMerge(inner: AnyType, table: AnyTable, other: AnyTable): Violation | null {
  // Validate new keys too, against an empty entry, because even an empty register can refuse a timestamp from the
  // future.
  const empty = emptyEntry(inner, null);
  for (const [id, theirs] of other) {
    const { presence, value } = table.get(id) ?? empty;
    const found = disableWinsFlag.validateMerge(presence, theirs.presence) ?? inner.validateMerge(value, theirs.value);
    if (found !== null) return found;
  }
  return null;
}

function write(codec: ValueCodec<unknown>, inner: AnyType, writer: ByteWriter, table: AnyTable): void {
  writer.uint(table.size);
  for (const { key, presence, value } of sorted(table)) {
    codec.write(writer, key);
    disableWinsFlag.writeState(writer, presence);
    inner.writeState(writer, value);
  }
}

function read(codec: ValueCodec<unknown>, inner: AnyType, reader: ByteReader): AnyTable {
  const table: AnyTable = new Map();
  const count = reader.count("the number of keys", 3);
  let previous: ValueKey | null = null;
  for (let i = 0; i < count; i++) {
    const key = codec.read(reader);
    const id = codec.keyOf(key);
    if (previous !== null && compareKeys(previous, id) >= 0) reader.fail("the keys are not ascending.");
    table.set(id, { key, presence: disableWinsFlag.readState(reader), value: inner.readState(reader) });
    previous = id;
  }
  return table;
}
