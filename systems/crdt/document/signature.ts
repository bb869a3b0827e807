/**
 * Combines a document's record with the record of a peer, which is given by its type signature. The result has the
 * fields of both, so that a document can keep and forward fields that its application does not know.
 */
import { ByteReader, equalBytes } from "../../kit/bytes.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { compareText } from "../../kit/text.ts";
import type { DotStore } from "../causal/dot-store.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { jsonValueCodec } from "../json-value-codec.ts";
import { type ContentKind, textContent } from "../lists/content.ts";
import { fugueList, fugueText, identifierList, identifierText, rgaList, rgaText } from "../lists/lists.ts";
import { movableList } from "../lists/movable-list.ts";
import { gCounter, pnCounter } from "../types/counters.ts";
import { lwwRegister } from "../types/lww-register.ts";
import { crdtMap } from "../types/or-map.ts";
import { orSet } from "../types/or-set.ts";
import { crdtRecord, isRecord, type RecordType } from "../types/record.ts";
import { counter, disableWinsFlag, enableWinsFlag, mvRegister } from "../types/registers.ts";
import { crdtTable } from "../types/table.ts";
import { booleanCodec, bytesCodec, integerCodec, numberCodec, textCodec, type ValueCodec } from "../value-codec.ts";
import { isContainer, withInner } from "./container.ts";

type AnyType = CrdtType<unknown, unknown>;
type AnyCodec = ValueCodec<unknown>;
type AnyStore = DotStore<unknown, unknown>;
/** What the application has told a document: its own record, earlier versions of it, and further custom codecs. */
export type Declared = {
  readonly own: RecordType;
  readonly earlier: readonly AnyType[];
  readonly codecs: readonly AnyCodec[];
};

/** The `code` of a DecodeError for intact bytes whose record cannot be combined with the document's. */
export const INCOMPATIBLE_RECORD = "incompatible-record";
/** Maximum number of fields, at all levels, that a document keeps without knowing them. */
const UNKNOWN_FIELDS_MAX = 1_000;
/** Maximum nesting depth of the types in an unknown field. */
const DEPTH_MAX = 32;

const CODECS: readonly AnyCodec[] = [textCodec, integerCodec, numberCodec, booleanCodec, bytesCodec, jsonValueCodec];
const PLAIN_TYPES: readonly AnyType[] = [
  ...[fugueText, rgaText, identifierText],
  ...[gCounter, pnCounter, counter, enableWinsFlag, disableWinsFlag],
];
const TYPES_OF_CODEC: { readonly [tag: number]: (codec: AnyCodec) => AnyType } = {
  [TYPE_TAG.fugueList]: fugueList,
  [TYPE_TAG.rgaList]: rgaList,
  [TYPE_TAG.identifierList]: identifierList,
  [TYPE_TAG.orSet]: orSet,
  [TYPE_TAG.mvRegister]: mvRegister,
  // An unknown field is never written, so its register needs no clock.
  [TYPE_TAG.lwwRegister]: (codec) => lwwRegister({ codec, nowUs: () => 0, aheadUsMax: Infinity }),
};
/** The byte that ends the signature of a list whose codec has the same tag as the content of a text. */
const NOT_TEXT = 0;
/** Caches the results of `signatureOf`, which depend only on the type. Callers must not change the bytes. */
const SIGNATURES = new WeakMap<AnyType, Uint8Array>();

/**
 * Returns the signature that describes a type in format 2. It equals `type.signature`, except that it tells a text from
 * a list whose custom codec has the text's tag. `type.signature` cannot change, because format 1 stores its checksum.
 */
export function signatureOf(type: AnyType): Uint8Array {
  if (!SIGNATURES.has(type)) SIGNATURES.set(type, new Uint8Array(withDistinctLists(type).signature));
  return SIGNATURES.get(type)!;
}

/** Returns a variant of `type` in which no list of values, at any depth, has the signature of a text. */
function withDistinctLists(type: AnyType): AnyType {
  if (isContainer(type)) return withInner(type, withDistinctLists(type.inner));
  if (isRecord(type)) {
    const fields = Object.entries(type.fields).map(([name, inner]) => [name, withDistinctLists(inner)] as const);
    return fields.every(([name, inner]) => inner === type.fields[name]) ? type : crdtRecord(Object.fromEntries(fields));
  }
  const codec = "lengthOf" in type ? codecsOf(type)[0] : undefined;
  return hasTag(codec, textContent.tag) ? { ...type, signature: [...type.signature, NOT_TEXT] } : type;
}

/**
 * Returns a record with the fields of `known` and of the record that has this signature. Returns `known` itself if the
 * signature adds nothing.
 *
 * @throws {DecodeError} If the signature is damaged, too large or incompatible.
 */
export function unite(known: RecordType, signature: Uint8Array, { own, earlier, codecs }: Declared): RecordType {
  if (hasSignature(known, signature)) return known;
  const room = UNKNOWN_FIELDS_MAX - countFields(known) + countFields(own);
  const union = new Union([...codecs, ...CODECS, ...[own, ...earlier].flatMap(codecsOf)], room);
  if (signature[0] !== TYPE_TAG.record) throw new DecodeError(0, "the document's type is not a record.");
  return union.of(known, signature, [], 0) as RecordType;
}

class Union {
  readonly #codecs: readonly AnyCodec[];
  /** How many more fields that the application does not know may be accepted from the peer's record. */
  #room: number;

  constructor(codecs: readonly AnyCodec[], room: number) {
    this.#codecs = codecs;
    this.#room = room;
  }

  /**
   * Returns the union of `known`, the local type at `path`, and the peer's type there, which `signature` describes.
   * `known` is undefined inside a field that only the peer has.
   */
  of(known: AnyType | undefined, signature: Uint8Array, path: readonly string[], depth: number): AnyType {
    if (known !== undefined && hasSignature(known, signature)) return known;
    if (depth > DEPTH_MAX) throw new DecodeError(0, `an unknown field has more than ${DEPTH_MAX} nested types.`);
    const [tag, codecTag] = signature;
    const below = (inner: AnyType | undefined, start: number): AnyType =>
      this.of(inner, signature.subarray(start), path, inner === undefined ? depth + 1 : 0);
    if (tag === TYPE_TAG.record && (known === undefined || isRecord(known)))
      return this.#record(known, signature, path, depth);
    if (known !== undefined) {
      const start = tag === TYPE_TAG.table ? 2 : 1;
      if (
        isContainer(known) &&
        signatureOf(known)
          .subarray(0, start)
          .every((byte, i) => byte === signature[i])
      )
        return withInner(known, below(known.inner, start));
      return refuse(`the field ${quoted(path)} has another type than ${known.name}. A field cannot be retyped.`);
    }
    if (tag === TYPE_TAG.movableList) return movableList(below(undefined, 1));
    if (tag === TYPE_TAG.table) return crdtTable(this.#codec(codecTag, path), below(undefined, 2));
    if (tag === TYPE_TAG.map) {
      const { store } = below(undefined, 2) as { readonly store?: AnyStore };
      if (store !== undefined) return crdtMap(this.#codec(codecTag, path), store);
    }
    const plain = PLAIN_TYPES.find((type) => hasSignature(type, signature));
    const type = plain ?? TYPES_OF_CODEC[tag!]?.(this.#codec(codecTag, path));
    if (type !== undefined && hasSignature(type, signature)) return type;
    return refuse(`the field ${quoted(path)} has an unknown type.`);
  }

  #record(known: RecordType | undefined, signature: Uint8Array, path: readonly string[], depth: number): RecordType {
    const fields = new Map(Object.entries(known?.fields ?? {}));
    const theirs = readFields(signature);
    if (path.length === 0 && fields.size > 0 && theirs.length > 0 && !theirs.some(([name]) => fields.has(name)))
      refuse(`the writer's record has no field in common with ${known!.name}.`);
    for (const [name, inner] of theirs) {
      const mine = fields.get(name);
      if (mine === undefined && --this.#room < 0)
        throw new DecodeError(0, `the record has more than ${UNKNOWN_FIELDS_MAX} unknown fields.`);
      fields.set(name, this.of(mine, inner, [...path, name], mine === undefined ? depth + 1 : 0));
    }
    const isSame = known !== undefined && [...fields].every(([name, type]) => known.fields[name] === type);
    return isSame ? known : crdtRecord(Object.fromEntries(fields));
  }

  #codec(tag: number | undefined, path: readonly string[]): AnyCodec {
    const codec = this.#codecs.find((each) => hasTag(each, tag));
    return (
      codec ?? refuse(`the field ${quoted(path)} needs the codec with tag ${tag}. List it in the option "codecs".`)
    );
  }
}

function readFields(signature: Uint8Array): [name: string, signature: Uint8Array][] {
  const reader = new ByteReader(signature, 1);
  const fields: [string, Uint8Array][] = [];
  for (let rest = reader.count("the number of fields", 3); rest > 0; rest--) {
    const name = reader.text("the name of a field");
    if (fields.length > 0 && compareText(fields.at(-1)![0], name) >= 0) reader.fail("the fields are not ascending.");
    fields.push([name, reader.blob("the type of a field")]);
  }
  reader.end();
  return fields;
}

function hasSignature(type: AnyType, signature: Uint8Array): boolean {
  return equalBytes(signatureOf(type), signature);
}

/** True if a signature names this codec by the byte `tag`. It stores only the lowest byte of a codec's tag. */
function hasTag(codec: AnyCodec | undefined, tag: number | undefined): boolean {
  return codec !== undefined && (codec.tag & 0xff) === tag;
}

function countFields(type: AnyType): number {
  if (isContainer(type)) return countFields(type.inner);
  return isRecord(type) ? Object.values(type.fields).reduce((sum, inner) => sum + 1 + countFields(inner), 0) : 0;
}

/** Returns the codecs that a type or a dot store exposes, at any depth. */
function codecsOf(type: AnyType | AnyStore): AnyCodec[] {
  const parts = type as Partial<RecordType & AnyStore & { inner: AnyType; store: AnyStore }>;
  const codec = "lengthOf" in type ? (type.create() as { kind?: ContentKind<unknown> }).kind?.codec : parts.codec;
  const nested = [...Object.values(parts.fields ?? {}), parts.inner, parts.store, parts.nested];
  return nested.flatMap((inner) => (inner === undefined ? [] : codecsOf(inner))).concat(codec ?? []);
}

function quoted(path: readonly string[]): string {
  return JSON.stringify(path.join(".").slice(0, 200));
}

function refuse(message: string): never {
  throw new DecodeError(0, message, INCOMPATIBLE_RECORD);
}
