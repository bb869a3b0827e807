/**
 * The record type with which a document reads and writes. A schema is immutable: a document replaces its schema when it
 * learns new fields.
 */
import type { CrdtType } from "../crdt.ts";
import { isRecord, type RecordState, type RecordType } from "../types/record.ts";
import { isContainer, tableOf } from "./container.ts";
import { checksumOf, findEarlier, isPartOf } from "./earlier-records.ts";
import { withNamedFields } from "./named-fields.ts";
import { type Shape, shapeOf } from "./shape.ts";
import { type Declared, signatureOf, unite } from "./signature.ts";

type AnyType = CrdtType<unknown, unknown>;
/** The parts of a schema that are computed from the record type alone. All documents of that type share them. */
type Derived = Pick<Schema, "named" | "shape" | "signature" | "checksum">;

const DERIVED = new WeakMap<RecordType, Derived>();

export class Schema {
  /** The record type that the application declared, without any fields learned from peers. */
  readonly own: RecordType;
  /** The application's record type plus all fields that the document has learned from peers. */
  readonly union: RecordType;
  /**
   * The document's record type, including learned fields, in the variant that encodes fields by name and can merge
   * partial states.
   */
  readonly named: RecordType;
  readonly shape: Shape;
  readonly signature: Uint8Array;
  readonly checksum: number;
  readonly #declared: Declared;

  private constructor(declared: Declared, union: RecordType) {
    const { named, shape, signature, checksum } = derivedFrom(union);
    this.#declared = declared;
    this.own = declared.own;
    this.union = union;
    this.named = named;
    this.shape = shape;
    this.signature = signature;
    this.checksum = checksum;
  }

  /**
   * Returns a document's first schema. Throws TypeError if an `earlier` record type is incompatible with the current.
   */
  static of(declared: Declared): Schema {
    const { own, earlier, codecs } = declared;
    if (!Array.isArray(earlier) || !earlier.every(isRecord))
      throw new TypeError('The option "earlier" must list records, which are results of crdtRecord({ … }).');
    if (!Array.isArray(codecs) || !codecs.every((codec) => typeof codec?.keyOf === "function"))
      throw new TypeError('The option "codecs" must list codecs, such as textCodec.');
    const schema = new Schema(declared, own);
    try {
      for (const each of earlier) schema.including(each as RecordType);
    } catch (cause) {
      throw new TypeError(`The option "earlier" lists an incompatible record: ${(cause as Error).message}`, { cause });
    }
    return schema;
  }

  /** Returns the schema that also has the fields in a peer's `signature`. Throws DecodeError if they are incompatible. */
  unitedWith(signature: Uint8Array): Schema {
    const union = unite(this.union, signature, this.#declared);
    return union === this.union ? this : new Schema(this.#declared, union);
  }

  /** Returns the schema after the document has received bytes of format 1 that were written with `record`. */
  including(record: RecordType): Schema {
    if (record === this.union || isPartOf(record, this.union)) return this;
    return this.unitedWith(signatureOf(record));
  }

  /** Returns the record that has this checksum in format 1, or null if none is found. */
  find(checksum: number): RecordType | null {
    if (checksum === this.checksum) return this.union;
    const listed = this.#declared.earlier.find((each) => checksumOf(each) === checksum) as RecordType | undefined;
    if (listed !== undefined) return listed;
    // The search has a limit, so a listed record can lead to a predecessor that differs too much from `own`.
    for (const record of [this.own, ...(this.#declared.earlier as RecordType[]), this.union]) {
      const found = findEarlier(record, checksum);
      if (found !== null) return found;
    }
    return null;
  }
}

function derivedFrom(record: RecordType): Derived {
  let derived = DERIVED.get(record);
  if (derived === undefined) {
    const shape = shapeOf(record);
    const named = withNamedFields(record) as RecordType;
    derived = { named, shape, signature: signatureOf(record), checksum: checksumOf(record) };
    DERIVED.set(record, derived);
  }
  return derived;
}

/**
 * Adds an empty value for each field of `type` that the state lacks, at any depth. This creates no update, so all
 * devices get the same state.
 */
export function widen(type: AnyType, state: unknown): void {
  if (isContainer(type)) {
    if (isRecord(type.inner) || isContainer(type.inner))
      for (const { value } of tableOf(state).values()) widen(type.inner, value);
  } else if (isRecord(type)) {
    const record = state as RecordState;
    for (const [name, inner] of Object.entries(type.fields)) {
      if (Object.hasOwn(record, name) && record[name] !== undefined) widen(inner, record[name]);
      // An assignment would not create a field named "__proto__".
      else Object.defineProperty(record, name, { value: inner.create(), writable: true, enumerable: true });
    }
  }
}
