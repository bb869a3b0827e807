/**
 * The encoding of records in documents, which identifies a field by its name. Unlike an index, a name does not change
 * when fields are added, so the same bytes suit every version of a record.
 *
 * A state may leave out fields, whose values are then undefined. Such a state can only be encoded, or be merged into a
 * complete one.
 */
import type { CrdtType } from "../crdt.ts";
import { crdtRecord, isRecord, type RecordState } from "../types/record.ts";
import { isContainer, withInner } from "./container.ts";

type AnyType = CrdtType<unknown, unknown>;

/** Returns those of a record's `names` that `state` has a value for. A whole state needs no new array. */
export function presentFields(names: readonly string[], state: RecordState): readonly string[] {
  for (let i = 0; i < names.length; i++)
    if (state[names[i]!] === undefined) return names.filter((name) => state[name] !== undefined);
  return names;
}

/** Returns a variant of `type` whose records, at any depth, encode the names of their fields. */
export function withNamedFields(type: AnyType): AnyType {
  if (isContainer(type)) return withInner(type, withNamedFields(type.inner));
  if (!isRecord(type)) return type;
  const fields = new Map(Object.entries(type.fields).map(([name, inner]) => [name, withNamedFields(inner)]));
  const names = [...fields.keys()].sort();
  // Intern the field names of decoded operations, because a freshly decoded string is slow as a property key.
  const interned = new Map(names.map((name) => [name, name]));
  const blank: RecordState = Object.fromEntries(names.map((name) => [name, undefined]));
  const namesIn = (state: RecordState): readonly string[] => presentFields(names, state);
  const record = crdtRecord(Object.fromEntries(fields));
  const named: typeof record = {
    ...record,
    validateMerge: (state, other) => {
      for (const name of namesIn(other)) {
        const found = fields.get(name)!.validateMerge(state[name], other[name]);
        if (found !== null) return found;
      }
      return null;
    },
    merge: (state, other) => {
      for (const name of namesIn(other)) fields.get(name)!.merge(state[name], other[name]);
    },
    writeState: (writer, state) => {
      const present = namesIn(state);
      writer.uint(present.length);
      for (const name of present) {
        writer.name(name);
        fields.get(name)!.writeState(writer, state[name]);
      }
    },
    readState: (reader) => {
      const state = { ...blank };
      for (let rest = reader.count("the number of fields", 2); rest > 0; rest--) {
        const name = reader.name("a field");
        const inner = fields.get(name) ?? reader.fail("the record has no such field.");
        if (state[name] !== undefined) reader.fail("a field occurs twice.");
        state[name] = inner.readState(reader);
      }
      return state;
    },
    writeOp: (writer, { field, op }) => {
      writer.text(field);
      fields.get(field)!.writeOp(writer, op);
    },
    readOp: (reader) => {
      const field = interned.get(reader.text("a field")) ?? reader.fail("the record has no such field.");
      return { field, op: fields.get(field)!.readOp(reader) };
    },
  };
  return named;
}
