/**
 * The record type, which combines several CRDTs as named fields. Each field has its own state, and each operation
 * applies to one field.
 */
import { ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { type Violation, violation } from "../violation.ts";

/** The type of each field of a record. */
export type RecordFields = { readonly [field: string]: CrdtType<unknown, unknown> };
export type RecordState<F extends RecordFields = RecordFields> = {
  -readonly [K in keyof F]: ReturnType<F[K]["create"]>;
};
export type RecordOp<F extends RecordFields = RecordFields> = {
  [K in keyof F & string]: { readonly field: K; readonly op: ReturnType<F[K]["readOp"]> };
}[keyof F & string];
export type RecordType<F extends RecordFields = RecordFields> = CrdtType<RecordState<F>, RecordOp<F>> & {
  /** The type of each field. */
  readonly fields: F;
};

/**
 * Combines CRDT types into a record with named fields, for a `CrdtDocument` or a replica. The order of the fields does
 * not matter.
 *
 * @throws {TypeError} If a field is not a CRDT type.
 * @example
 * ```ts
 * import { CrdtDocument, crdtRecord, fugueText, orSet, pnCounter, textCodec } from "seedbed/crdt";
 *
 * const post = crdtRecord({ text: fugueText, tags: orSet(textCodec), likes: pnCounter });
 * const document = new CrdtDocument(post);
 * document.update(({ text, tags, likes }) => {
 *   text.push("Hello");
 *   tags.add("news");
 *   likes.add(1);
 * });
 * console.log(document.read()); // { text: 'Hello', tags: [ 'news' ], likes: 1 }
 * ```
 */
export function crdtRecord<F extends RecordFields>(fields: F): RecordType<F>;
export function crdtRecord(fields: RecordFields): RecordType {
  const names = Object.keys(fields).sort(compareText);
  for (const name of names) {
    if (typeof fields[name]?.merge !== "function")
      throw new TypeError(`The field "${name}" needs a CRDT type, such as fugueText or orSet(textCodec).`);
  }
  // A template for states. Its copies have each field as an own property, so assignment works even for a field named
  // "__proto__".
  const blank: RecordState = Object.fromEntries(names.map((name) => [name, null]));
  const each = (call: (type: CrdtType<unknown, unknown>, name: string) => unknown): RecordState => {
    const state = { ...blank };
    for (const name of names) state[name] = call(fields[name]!, name);
    return state;
  };
  return {
    fields,
    name: `record(${names.map((name) => `${name}: ${fields[name]!.name}`).join(", ")})`,
    signature: [...recordSignature(names.map((name) => [name, fields[name]!.signature]))],
    create: () => each((type) => type.create()),
    validateMerge: (state, other) =>
      names.reduce<Violation | null>((found, at) => found ?? fields[at]!.validateMerge(state[at], other[at]), null),
    merge: (state, other) => void each((type, name) => type.merge(state[name], other[name])),
    validateOp: (state, { field, op }) =>
      names.includes(field)
        ? fields[field]!.validateOp(state[field], op)
        : violation("out-of-range", `the record has no field "${field}".`),
    apply: (state, { field, op }) => fields[field]!.apply(state[field], op),
    deltaOf: (state, { field, op }) => each((type, at) => (at === field ? type.deltaOf(state[at], op) : type.create())),
    writeState: (writer, state) => void each((type, name) => type.writeState(writer, state[name])),
    readState: (reader) => each((type) => type.readState(reader)),
    writeOp: (writer, { field, op }) => {
      writer.uint(names.indexOf(field));
      fields[field]!.writeOp(writer, op);
    },
    readOp: (reader) => {
      const field = names[reader.uint("a field")] ?? reader.fail("the record has no such field.");
      return { field, op: fields[field]!.readOp(reader) };
    },
    ...(names.some((name) => fields[name]!.inherit !== undefined) && {
      inherit: (state, heir, hasEnded) =>
        names.flatMap(
          (field) => fields[field]!.inherit?.(state[field], heir, hasEnded).map((op) => ({ field, op })) ?? [],
        ),
    }),
  };
}

export function isRecord(type: CrdtType<unknown, unknown>): type is RecordType {
  return "fields" in Object(type);
}

/** Returns the type signature of a record with these fields, which must be sorted by name. */
function recordSignature(fields: readonly [name: string, signature: Uint8Array | readonly number[]][]): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(TYPE_TAG.record);
  writer.uint(fields.length);
  for (const [name, signature] of fields) {
    writer.text(name);
    writer.uint(signature.length);
    for (const byte of signature) writer.byte(byte);
  }
  return writer.finish();
}
