/**
 * The table CRDT: each key has a value of any CRDT type, and a disable-wins flag that says whether the key is present.
 *
 * Unlike in `crdtMap`, the values share no causal context, and a remove only hides a value. Lists need both properties,
 * because a list numbers its own elements without gaps, and later inserts refer to its tombstones. All replicas start a
 * key from the same empty state, so concurrent creations of one key merge.
 *
 * A document erases a key by starting its next generation, whose flag and value are empty. Operations and states of a
 * lower generation are ignored, so an erasure wins over every concurrent edit of the erased value.
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { codecName } from "../arguments.ts";
import type { Actor } from "../causal/clock.ts";
import { type CrdtType, equalStates, TYPE_TAG } from "../crdt.ts";
import { readMarker, writeMarker } from "../extensions.ts";
import { compareKeys, copyIn, copyOut, type ValueCodec, type ValueKey, validateValue } from "../value-codec.ts";
import { type Violation, violation } from "../violation.ts";
import type { MvOp } from "./mv-store.ts";
import { disableWinsFlag, type Flag } from "./registers.ts";
import { sortedValues } from "./sorted-keys.ts";

type AnyType = CrdtType<unknown, unknown>;
export type StateOf<T extends AnyType> = ReturnType<T["create"]>;
export type OpOf<T extends AnyType> = ReturnType<T["readOp"]>;

/** The generation of a key counts how often a document has erased it. It is absent until the first erasure. */
type Generation = { readonly generation?: number };
export type TableEntry<K, S> = Generation & { readonly key: K; readonly presence: Flag; readonly value: S };
/** The state of a table. It has an entry for every key that any operation has used, including removed keys. */
export type CrdtTable<K, S> = Map<ValueKey, TableEntry<K, S>>;
export type TableOp<K, O> =
  | (Generation & { readonly kind: "update"; readonly key: K; readonly op: O })
  | (Generation & { readonly kind: "presence"; readonly key: K; readonly op: MvOp<boolean> });
/** The operation with which a document erases a key or an item. It starts a generation, and writes nothing in it. */
export type Erasure = {
  readonly kind: "presence";
  readonly key: unknown;
  readonly generation: number;
  readonly op: null;
};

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

/** The kind byte of an erasure. An update has 0, and a write of the presence flag 1. */
const ERASURE = 2;
const GENERATION_MAX = 0xffff_ffff;

/** A table of values of any type, by key. A removed key is only hidden, so its value stays in the state. */
export function crdtTable<K, T extends AnyType>(codec: ValueCodec<K>, inner: T): TableType<K, T>;
export function crdtTable(codec: ValueCodec<unknown>, inner: AnyType): TableType<unknown, AnyType> {
  const name = `table(${codecName(codec)}, ${demandType(inner, "A table").name})`;
  const entryOf = (table: AnyTable, key: unknown): Entry => table.get(codec.keyOf(key)) ?? emptyEntry(inner, key);
  const setPresence = (table: AnyTable, actor: Actor, key: unknown, isPresent: boolean): AnyOp => {
    const entry = entryOf(table, key);
    const op = disableWinsFlag.set(entry.presence, actor, isPresent);
    return inGeneration({ kind: "presence", key: copyIn(codec, key), op }, generationOf(entry));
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
        const mine = entryFor(inner, table, id, theirs);
        if (mine === null) continue;
        disableWinsFlag.merge(mine.presence, theirs.presence);
        inner.merge(mine.value, theirs.value);
      }
    },
    validateOp: (table, edit) => {
      const { kind, key, op } = edit;
      const unfit = validateValue(codec, key);
      if (unfit !== null) return unfit;
      const entry = entryOf(table, key);
      if (isErasure(edit) || generationOf(edit) < generationOf(entry)) return null;
      if (generationOf(edit) > generationOf(entry))
        return violation("missing-dots", "the edit came before the erasure that it follows.");
      const { presence, value } = entry;
      return kind === "update" ? inner.validateOp(value, op) : disableWinsFlag.validateOp(presence, op);
    },
    apply: (table, edit) => {
      const entry = entryFor(inner, table, codec.keyOf(edit.key), edit);
      if (entry === null || isErasure(edit)) return;
      if (edit.kind === "update") inner.apply(entry.value, edit.op);
      else disableWinsFlag.apply(entry.presence, edit.op);
    },
    deltaOf: (table, { kind, key, op }) => {
      const before = entryOf(table, key);
      const presence = kind === "update" ? disableWinsFlag.create() : disableWinsFlag.deltaOf(before.presence, op);
      const value = kind === "update" ? inner.deltaOf(before.value, op) : inner.create();
      return new Map([[codec.keyOf(key), { key, presence, value }]]);
    },
    writeState: (writer, table) => write(codec, inner, writer, table),
    readState: (reader) => read(codec, inner, reader),
    writeOp: (writer, edit) => {
      writeMarker(writer, generationOf(edit));
      writer.byte(edit.kind === "update" ? 0 : isErasure(edit) ? ERASURE : 1);
      codec.write(writer, edit.key);
      if (edit.kind === "update") inner.writeOp(writer, edit.op);
      else if (!isErasure(edit)) disableWinsFlag.writeOp(writer, edit.op);
    },
    readOp: (reader) => readOp(codec, inner, reader) as AnyOp,
    ...(inner.inherit !== undefined && {
      inherit: (table, heir, hasEnded) =>
        sortedValues(table).flatMap(({ key, value }) =>
          inner.inherit!(value, heir, hasEnded).map((op): AnyOp => ({ kind: "update", key, op })),
        ),
    }),
    add: (table, actor, key) => setPresence(table, actor, key, true),
    remove: (table, actor, key) => setPresence(table, actor, key, false),
    update: (table, key, prepare) => {
      const entry = entryOf(table, key);
      return inGeneration({ kind: "update", key: copyIn(codec, key), op: prepare(entry.value) }, generationOf(entry));
    },
    get: (table, key) => {
      const entry = table.get(codec.keyOf(key));
      return entry !== undefined && isPresent(entry) ? entry.value : undefined;
    },
    keys: (table) =>
      sortedValues(table)
        .filter(isPresent)
        .map(({ key }) => copyOut(codec, key)),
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

/** Returns the generation of an entry or an operation. It is 0 for a key that was never erased. */
export function generationOf(part: Generation | undefined): number {
  return part?.generation ?? 0;
}

/** Returns an entry or an operation with the given generation. */
export function inGeneration<const P extends object>(part: P, generation: number): P {
  return generation === 0 ? part : { ...part, generation };
}

/** True if the key was erased, and has not been added since. */
export function isStillErased(entry: Entry): boolean {
  return generationOf(entry) > 0 && entry.presence.seen.isEmpty;
}

export function isErasure({ kind, op }: { readonly kind: string; readonly op: unknown }): boolean {
  return kind === "presence" && op === null;
}

/**
 * Returns the local entry to which `theirs`, an operation or another replica's entry, applies. If `theirs` has a higher
 * generation (erasure count), the local entry is erased first. Returns null if `theirs` has a lower one.
 */
function entryFor(inner: AnyType, table: AnyTable, id: ValueKey, theirs: AnyOp | Entry): Entry | null {
  const generation = generationOf(theirs);
  if (generation > generationOf(table.get(id))) table.set(id, { ...emptyEntry(inner, theirs.key), generation });
  const mine = addEntry(inner, table, id, theirs.key);
  return generationOf(mine) === generation ? mine : null;
}

function emptyEntry(inner: AnyType, key: unknown): Entry {
  return { key, presence: disableWinsFlag.create(), value: inner.create() };
}

function isPresent({ presence }: Entry): boolean {
  return disableWinsFlag.isEnabled(presence.store);
}

function validateMerge(inner: AnyType, table: AnyTable, other: AnyTable): Violation | null {
  // Validate new keys too, against an empty entry, because even an empty register can refuse a timestamp from the
  // future.
  const empty = emptyEntry(inner, null);
  for (const [id, theirs] of other) {
    const mine = table.get(id) ?? empty;
    if (generationOf(theirs) < generationOf(mine)) continue;
    const { presence, value } = generationOf(theirs) === generationOf(mine) ? mine : empty;
    const found = disableWinsFlag.validateMerge(presence, theirs.presence) ?? inner.validateMerge(value, theirs.value);
    if (found !== null) return found;
  }
  return null;
}

function readOp(codec: ValueCodec<unknown>, inner: AnyType, reader: ByteReader): AnyOp | Erasure {
  const generation = readMarker(reader, "the generation of a key", GENERATION_MAX);
  const kind = reader.byte("the kind of a table operation");
  if (kind === ERASURE && generation > 0) return { kind: "presence", key: codec.read(reader), generation, op: null };
  if (kind > 1) reader.failBefore(`the kind of a table operation is ${kind}, expected 0 or 1.`);
  const key = codec.read(reader);
  if (kind === 0) return inGeneration({ kind: "update", key, op: inner.readOp(reader) }, generation);
  return inGeneration({ kind: "presence", key, op: disableWinsFlag.readOp(reader) }, generation);
}

function write(codec: ValueCodec<unknown>, inner: AnyType, writer: ByteWriter, table: AnyTable): void {
  writer.uint(table.size);
  for (const entry of sortedValues(table)) {
    const { key, presence, value, generation = 0 } = entry;
    codec.write(writer, key);
    // Encode the key's erasure count, doubled. An odd number (one less) means that the key is unused since its erasure,
    // so its empty presence flag and value are omitted.
    const isUnused = isStillErased(entry) && equalStates(inner, value, inner.create());
    writeMarker(writer, 2 * generation - Number(isUnused));
    if (isUnused) continue;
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
    const marker = readMarker(reader, "the generation of a key", 2 * GENERATION_MAX);
    const entry =
      marker % 2 === 1
        ? emptyEntry(inner, key)
        : { key, presence: disableWinsFlag.readState(reader), value: inner.readState(reader) };
    table.set(id, inGeneration(entry, Math.ceil(marker / 2)));
    previous = id;
  }
  return table;
}
