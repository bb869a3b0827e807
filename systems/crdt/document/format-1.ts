/**
 * Reads format 1, which releases up to 0.11.0 wrote, and converts it. Each update keeps its actor and sequence number,
 * so all devices convert an update to the same result.
 *
 * After the format's number, the bytes have a CRC-32 of the record's signature, and a kind byte. The rest is a clock, a
 * list of updates, or a state followed by its most recent updates. A field is identified by its index in the record.
 */
import { ByteReader } from "../../kit/bytes.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { Clock, type Dot, readDot } from "../causal/clock.ts";
import type { RecordOp, RecordType } from "../types/record.ts";
import type { Delta } from "./format.ts";
import { Marks } from "./marks.ts";
import type { Schema } from "./schema.ts";
import { INCOMPATIBLE_RECORD } from "./signature.ts";

type Update = { readonly dot: Dot; readonly needs: Clock; readonly ops: readonly RecordOp[] };

const KIND = { version: 0, changes: 1, save: 2 } as const;
const UNKNOWN_RECORD =
  "the bytes have format 1, which does not describe its record, and that record is not recognized. List the record " +
  'with which they were written in the option "earlier".';

/**
 * Reads a peer's `version()` in format 1. It skips the checksum of the peer's record type, because the changes that are
 * sent in reply describe their own fields.
 */
export function readVersionOfFormat1(reader: ByteReader): Clock {
  reader.u32("the record's checksum");
  if (reader.byte() !== KIND.version) reader.failBefore("expected the result of version().");
  const version = Clock.read(reader);
  reader.end();
  return version;
}

/** Reads updates or a save. The returned `schema` is `current` plus the fields of the record type that wrote them. */
export function readChangesOfFormat1(
  current: Schema,
  reader: ByteReader,
): { readonly schema: Schema; readonly updates: readonly Update[]; readonly snapshot?: Delta } {
  const record = current.find(reader.u32("the record's checksum"));
  if (record === null) throw new DecodeError(reader.offset, UNKNOWN_RECORD, INCOMPATIBLE_RECORD);
  const schema = current.including(record);
  const kind = reader.byte();
  // A save ends with its most recent updates. Do not read them, because its state already contains them.
  if (kind === KIND.save) return { schema, updates: [], snapshot: readSave(record, reader) };
  if (kind !== KIND.changes) reader.failBefore("expected the result of changesSince() or save().");
  const updates: Update[] = [];
  while (reader.remaining > 0) updates.push(readUpdate(record, new ByteReader(reader.blob("a change"))));
  return { schema, updates };
}

/** Reads a saved state. Format 1 does not record what each update changed, so all updates are listed in `unmarked`. */
function readSave(record: RecordType, reader: ByteReader): Delta {
  const version = Clock.read(reader);
  const heads = Clock.read(reader);
  const state = record.readState(reader);
  // Map each actor to an update that depends on its last one. That is known only if there is a single causal head,
  // which depends on all other updates.
  const successors = new Map(heads.size === 1 ? version.entries.map(({ actor }) => [actor, heads.entries[0]!]) : []);
  return { version, heads, state, base: new Clock(), marks: new Marks(), unmarked: version, successors };
}

function readUpdate(record: RecordType, reader: ByteReader): Update {
  const dot = readDot(reader);
  const needs = Clock.read(reader);
  const ops: RecordOp[] = [];
  while (reader.remaining > 0) ops.push(record.readOp(reader));
  return { dot, needs, ops };
}
