/**
 * Finds the earlier versions of a document's record, which have fewer fields.
 *
 * Format 1 identifies its record only by a checksum. An earlier record is therefore found by leaving out fields until
 * the checksum matches. An unrelated record matches a candidate with a probability below 4 in a million, and its data
 * must then still decode.
 */
import { ByteWriter, concatenate } from "../../kit/bytes.ts";
import { crc32 } from "../../kit/checksum.ts";
import { compareText } from "../../kit/text.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { crdtRecord, isRecord, type RecordType } from "../types/record.ts";
import { isContainer, withInner } from "./container.ts";

type AnyType = CrdtType<unknown, unknown>;
/**
 * A field of a record, for the search for earlier versions. `index` numbers the fields of all nesting levels in
 * declaration order. If the field's type is a record or a container of records, `inner` has that record's fields,
 * sorted by name. Otherwise it is null. `whole` is the field's part of the signature if no nested field is left out.
 */
type Field = {
  readonly name: string;
  readonly type: AnyType;
  readonly index: number;
  readonly inner: Field[] | null;
  readonly whole: Uint8Array;
};

/**
 * Maximum number of sets of omitted fields that the search for an earlier record tries. That covers every subset of 14
 * fields, up to 4 omitted fields of 25, or up to 3 of 46.
 */
const CANDIDATES_MAX = 16_384;
const KNOWN_MAX = 1_000;

/** The results of searches, by record and checksum. Null marks a checksum for which no record was found. */
const KNOWN = new WeakMap<RecordType, Map<number, RecordType | null>>();

/** Returns the version of `record` that has this checksum, or null if none is found. */
export function findEarlier(record: RecordType, checksum: number): RecordType | null {
  if (!KNOWN.has(record)) KNOWN.set(record, new Map([[checksumOf(record), record]]));
  const known = KNOWN.get(record)!;
  if (known.has(checksum)) return known.get(checksum)!;
  const found = search(record, checksum);
  if (known.size < KNOWN_MAX) known.set(checksum, found);
  return found;
}

export function checksumOf({ signature }: AnyType): number {
  return crc32(new Uint8Array(signature));
}

/** True if `whole` results from adding fields to `part`. */
export function isPartOf(part: AnyType, whole: AnyType): boolean {
  if (isContainer(part) && isContainer(whole))
    return `${prefixOf(part, part.inner)}` === `${prefixOf(whole, whole.inner)}` && isPartOf(part.inner, whole.inner);
  if (!isRecord(part) || !isRecord(whole)) return `${part?.signature}` === `${whole.signature}`;
  const { fields } = whole;
  return Object.entries(part.fields).every(
    ([name, type]) => Object.hasOwn(fields, name) && isPartOf(type, fields[name]!),
  );
}

function search(record: RecordType, checksum: number): RecordType | null {
  let count = 0;
  const innerOf = (core: AnyType): Field[] | null => (isRecord(core) ? fieldsOf(core) : null);
  const fieldsOf = ({ fields }: RecordType): Field[] =>
    Object.entries(fields)
      .map(([name, type]) => ({
        name,
        type,
        index: count++,
        inner: innerOf(coreOf(type)),
        whole: fieldBytes(name, new Uint8Array(type.signature)),
      }))
      .sort((a, b) => compareText(a.name, b.name));
  const all = fieldsOf(record);
  for (const isAdded of candidates(count)) {
    const kept = (fields: Field[]): Field[] => fields.filter(({ index }) => !isAdded(index));
    const recordOf = (fields: Field[]): RecordType =>
      crdtRecord(
        Object.fromEntries(
          kept(fields).map(({ name, type, inner }) => [name, inner ? withCore(type, recordOf(inner)) : type]),
        ),
      );
    if (crc32(signatureOf(all, isAdded)) === checksum) return recordOf(all);
  }
  return null;
}

/**
 * Returns the type signature of a record without the fields that `isAdded` selects. The result equals the signature
 * that `crdtRecord` would compute, but is built faster.
 */
function signatureOf(fields: readonly Field[], isAdded: (index: number) => boolean): Uint8Array {
  const kept = fields.filter(({ index }) => !isAdded(index));
  const isChanged = ({ index, inner }: Field): boolean => isAdded(index) || (inner?.some(isChanged) ?? false);
  const writer = new ByteWriter(kept.reduce((sum, { whole }) => sum + whole.length, 2));
  writer.byte(TYPE_TAG.record);
  writer.uint(kept.length);
  for (const { name, type, inner, whole } of kept)
    writer.raw(inner?.some(isChanged) ? fieldBytes(name, signatureAround(type, signatureOf(inner, isAdded))) : whole);
  return writer.finish();
}

function fieldBytes(name: string, signature: Uint8Array): Uint8Array {
  const writer = new ByteWriter();
  writer.text(name);
  writer.blob(signature);
  return writer.finish();
}

/** Returns the innermost value type, after unwrapping all tables and movable lists. */
function coreOf(type: AnyType): AnyType {
  return isContainer(type) ? coreOf(type.inner) : type;
}

function withCore(type: AnyType, core: AnyType): AnyType {
  return isContainer(type) ? withInner(type, withCore(type.inner, core)) : core;
}

/** Returns the container's own part of its signature, by removing the signature of its `inner` type from the end. */
function prefixOf(type: AnyType, inner: AnyType): number[] {
  return type.signature.slice(0, -inner.signature.length);
}

function signatureAround(type: AnyType, core: Uint8Array): Uint8Array {
  return isContainer(type) ? concatenate([new Uint8Array(prefixOf(type, coreOf(type))), core]) : core;
}

/**
 * Yields guesses of which field indexes were added since an earlier record. It first tries every suffix of the fields,
 * and then subsets in order of increasing size.
 */
function* candidates(count: number): Generator<(index: number) => boolean> {
  for (let first = count - 1; first >= 0; first--) yield (index) => index >= first;
  const sets: number[][] = [[]];
  for (const smaller of sets) {
    for (let next = (smaller.at(-1) ?? -1) + 1; next < count && sets.length < CANDIDATES_MAX; next++) {
      const added = [...smaller, next];
      sets.push(added);
      yield (index) => added.includes(index);
    }
  }
}
