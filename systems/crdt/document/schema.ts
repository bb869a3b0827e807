/**
 * A document's record type, and its earlier versions, which have fewer fields.
 *
 * Encoded data identifies its record only by a checksum, which keeps the update for a keystroke small. An earlier
 * record is therefore found by leaving out fields until the checksum matches. An unrelated record matches a candidate
 * with a probability below 4 in a million, and its data must then still decode.
 */
import { crc32 } from "../../kit/checksum.ts";
import { compareText } from "../../kit/text.ts";
import type { CrdtType } from "../crdt.ts";
import { crdtRecord, isRecord, type RecordState, type RecordType, recordSignature } from "../types/record.ts";
import { isContainer, tableOf, withInner } from "./container.ts";

type AnyType = CrdtType<unknown, unknown>;
/**
 * A field of a record, for the search for earlier versions. `index` numbers the fields of all nesting levels in
 * declaration order. If the field's type is a record or a container of records, `inner` has that record's fields,
 * sorted by name. Otherwise it is null.
 */
type Field = { readonly name: string; readonly type: AnyType; readonly index: number; readonly inner: Field[] | null };

/**
 * Maximum number of sets of omitted fields that the search for an earlier record tries. That covers every subset of 14
 * fields, up to 4 omitted fields of 25, or up to 3 of 46.
 */
const CANDIDATES_MAX = 16_384;
const KNOWN_MAX = 1_000;

export class Schema {
  readonly type: RecordType;
  readonly checksum: number;
  /** The format in which the document writes. It becomes 2 for good once the document has read that format. */
  format: 1 | 2 = 1;
  /** A cache of record types by checksum. Null marks a checksum for which the search found no record. */
  readonly #known: Map<number, RecordType | null>;

  /** Throws TypeError unless each of the `earlier` records can be turned into `type` just by adding fields. */
  constructor(type: RecordType, earlier: readonly AnyType[]) {
    if (!Array.isArray(earlier) || !earlier.every((each) => isPartOf(each, type)))
      throw new TypeError(`The option "earlier" must list records whose fields are all in ${type.name}.`);
    this.type = type;
    this.checksum = checksumOf(type.signature);
    this.#known = new Map([...earlier, type].map((each) => [checksumOf(each.signature), each]));
  }

  /** Returns the current or earlier record type that has this checksum, or null if none is found. */
  find(checksum: number): RecordType | null {
    if (this.#known.has(checksum)) return this.#known.get(checksum)!;
    const found = search(this.type, checksum);
    if (this.#known.size < KNOWN_MAX) this.#known.set(checksum, found);
    return found;
  }
}

function checksumOf(signature: ArrayLike<number>): number {
  return crc32(new Uint8Array(signature));
}

/**
 * Converts the state of an earlier record to `type` by adding empty fields. This creates no update, so all devices get
 * the same state.
 */
export function widen(type: RecordType, state: RecordState): RecordState {
  const fields = Object.entries(type.fields).map(([name, inner]) => {
    if (!Object.hasOwn(state, name)) return [name, inner.create()];
    return [name, widenValue(inner, state[name])];
  });
  return Object.fromEntries(fields);
}

function widenValue(type: AnyType, state: unknown): unknown {
  if (isRecord(type)) return widen(type, state as RecordState);
  if (!isContainer(type)) return state;
  const table = tableOf(state);
  for (const [id, entry] of table) table.set(id, { ...entry, value: widenValue(type.inner, entry.value) });
  return state;
}

function isPartOf(part: AnyType, whole: AnyType): boolean {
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
      .map(([name, type]) => ({ name, type, index: count++, inner: innerOf(coreOf(type)) }))
      .sort((a, b) => compareText(a.name, b.name));
  const all = fieldsOf(record);
  for (const isAdded of candidates(count)) {
    const kept = (fields: Field[]): Field[] => fields.filter(({ index }) => !isAdded(index));
    const signatureOf = (fields: Field[]): Uint8Array =>
      recordSignature(
        kept(fields).map(({ name, type, inner }) => [
          name,
          inner ? signatureAround(type, signatureOf(inner)) : type.signature,
        ]),
      );
    const recordOf = (fields: Field[]): RecordType =>
      crdtRecord(
        Object.fromEntries(
          kept(fields).map(({ name, type, inner }) => [name, inner ? withCore(type, recordOf(inner)) : type]),
        ),
      );
    if (crc32(signatureOf(all)) === checksum) return recordOf(all);
  }
  return null;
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

function signatureAround(type: AnyType, core: Uint8Array): Uint8Array | number[] {
  return isContainer(type) ? [...prefixOf(type, coreOf(type)), ...core] : core;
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
