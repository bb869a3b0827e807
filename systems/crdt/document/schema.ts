/**
 * A document's record, and the earlier versions of it, which have fewer fields.
 *
 * Bytes name their record only by a checksum, which keeps a keystroke small. An earlier record is therefore found by
 * leaving out fields until the checksum matches. A foreign record matches one of the candidates with a probability
 * below 4 in a million, and its bytes must then still decode.
 */
import { crc32 } from "../../kit/checksum.ts";
import { compareText } from "../../kit/text.ts";
import type { CrdtType } from "../crdt.ts";
import { crdtRecord, isRecord, type RecordState, type RecordType, recordSignature } from "../types/record.ts";
import { isContainer, tableOf, withInner } from "./container.ts";

type AnyType = CrdtType<unknown, unknown>;
/**
 * `index` counts the fields of all levels in the order of their declaration. `inner` is sorted by name. It has the
 * fields of the record that the type is, or that its containers hold.
 */
type Field = { readonly name: string; readonly type: AnyType; readonly index: number; readonly inner: Field[] | null };

/** Enough for any of 14 fields, 4 of 25, or 3 of 46. */
const CANDIDATES_MAX = 16_384;
const KNOWN_MAX = 1_000;

export class Schema {
  readonly type: RecordType;
  readonly checksum: number;
  /** By checksum. Null after a search that has failed. */
  readonly #known: Map<number, RecordType | null>;

  /** Throws TypeError unless `type` only adds fields to each of the `earlier` records. */
  constructor(type: RecordType, earlier: readonly AnyType[]) {
    if (!Array.isArray(earlier) || !earlier.every((each) => isPartOf(each, type)))
      throw new TypeError(`The option "earlier" must list records whose fields are all in ${type.name}.`);
    this.type = type;
    this.checksum = checksumOf(type.signature);
    this.#known = new Map([...earlier, type].map((each) => [checksumOf(each.signature), each]));
  }

  /** The present or an earlier record with this checksum, or null. */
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

/** Adds empty fields to the state of an earlier record. That takes no update, so all devices get the same state. */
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

/** The type inside all containers. */
function coreOf(type: AnyType): AnyType {
  return isContainer(type) ? coreOf(type.inner) : type;
}

function withCore(type: AnyType, core: AnyType): AnyType {
  return isContainer(type) ? withInner(type, withCore(type.inner, core)) : core;
}

/** The signature of a container ends with that of its values. */
function prefixOf(type: AnyType, inner: AnyType): number[] {
  return type.signature.slice(0, -inner.signature.length);
}

function signatureAround(type: AnyType, core: Uint8Array): Uint8Array | number[] {
  return isContainer(type) ? [...prefixOf(type, coreOf(type)), ...core] : core;
}

/** Which fields may have been added: any number at the end, and then few before many. */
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
