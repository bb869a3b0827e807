/**
 * The formats in which the library keeps its own replicated state beside the user's, in log entries and in snapshots.
 * That state is divided into named parts.
 *
 * An entry is the format's version, the name of a part, and bytes for that part. A snapshot is `MAGIC`, the format's
 * version, the list of parts, and the user's bytes. Version 1 of both formats holds only a roster (machine.ts).
 */
import { ByteReader } from "../../kit/bytes.ts";
import { withVersion } from "../../kit/sealed.ts";
import { BLOB, decode, encode, listOf, type Shape, struct, TEXT } from "../../kit/shape.ts";
import type { Entry } from "../message.ts";

/** One named piece of the state that the library replicates beside the user's state, such as the client sessions. */
export type Part = {
  /** The key under which the part is stored. */
  readonly name: string;
  /** Serializes the part for a snapshot or a backup. Returns null if there is nothing to store. */
  save(): Uint8Array | null;
  /** Replaces the part's state with the result of `save`. Null resets it. */
  load(bytes: Uint8Array | null): void;
  /** Applies the bytes of an entry that `partEntry` has made for this part, and returns a 32-bit hash of the result. */
  apply?(bytes: Uint8Array, entry: Entry): number;
};

export type Section = { readonly name: string; readonly bytes: Uint8Array };

export const ENVELOPE_VERSION = 2;
/** The first bytes of a snapshot that holds more than the user's state. */
export const MAGIC: Uint8Array = Uint8Array.from("\0seedbed/raft roster\0", (character) => character.charCodeAt(0));

const SECTION: Shape<Section> = struct({ name: TEXT, bytes: BLOB });
const ENTRY = withVersion(ENVELOPE_VERSION, SECTION);
const SECTIONS = withVersion(ENVELOPE_VERSION, listOf(SECTION));

/**
 * Encodes a log entry for the part of the library's replicated state that is called `name`. Every member passes `bytes`
 * to that part's `apply`.
 */
export function partEntry(name: string, bytes: Uint8Array): Uint8Array {
  return encode(ENTRY, { name, bytes });
}

export function applyPartEntry(parts: readonly Part[], entry: Entry): number {
  const { name, bytes } = decode(ENTRY, entry.data);
  const part = parts.find((each) => each.name === name);
  if (part?.apply === undefined) throw unknownPart(name);
  return part.apply(bytes, entry);
}

/**
 * Encodes a snapshot as a list of chunks. It holds `parts`, the library's own replicated state, and then the user's
 * serialized `state`.
 */
export function wrap(parts: readonly Pick<Part, "name" | "save">[], state: Uint8Array): readonly Uint8Array[] {
  return [...headOf(parts), state];
}

/** Returns the bytes of a snapshot that precede the user's state. */
export function headOf(parts: readonly Pick<Part, "name" | "save">[]): readonly Uint8Array[] {
  const sections = parts.flatMap((part) => {
    const bytes = part.save();
    return bytes === null ? [] : [{ name: part.name, bytes }];
  });
  return [MAGIC, encode(SECTIONS, sections)];
}

/**
 * Splits a snapshot that `wrap` has made into the sections of the library's own state, and the user's serialized state.
 */
export function unwrap(bytes: Uint8Array): { readonly sections: readonly Section[]; readonly state: Uint8Array } {
  const reader = new ByteReader(bytes, MAGIC.length);
  return { sections: readSections(reader), state: bytes.slice(reader.offset) };
}

/** Reads the sections of a snapshot that hold the library's own state. `reader` must be just after `MAGIC`. */
export function readSections(reader: ByteReader): readonly Section[] {
  return SECTIONS.read(reader);
}

/**
 * Loads each part of the library's replicated state from the snapshot section with its name. A part without a section
 * is reset.
 */
export function loadParts(parts: readonly Part[], sections: readonly Section[]): void {
  for (const { name } of sections) if (!parts.some((part) => part.name === name)) throw unknownPart(name);
  for (const part of parts) part.load(sections.find(({ name }) => name === part.name)?.bytes ?? null);
}

export function hasMagic(bytes: Uint8Array): boolean {
  return MAGIC.every((byte, i) => bytes[i] === byte);
}

function unknownPart(name: string): Error {
  return new Error(`The group's state has the part "${name}", which needs a newer version of Seedbed.`);
}
