/**
 * The rows of the object collection, and the commands that change them. An object has one head row, which names its
 * visible version, and chunk rows that may lie in other ranges. The head also lists every other version until that
 * version's chunks are deleted.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import type { Timestamp } from "../../kit/hybrid-clock.ts";
import { bytesUpTo, FLAG, listOf, nullable, type Shape, struct, UINT, union } from "../../kit/shape.ts";
import { KEY, PREFIXES } from "../keys.ts";
import type { Applying, Protocol, Rows } from "../service.ts";
import { bytesOfOrdinal, VALUE } from "./data.ts";
import { applySweep, SWEEP_FIELDS, type Sweep, type Swept } from "./sweep.ts";

export const HEAD = "h";
export const CHUNK = "c";
/** Maximum number of hidden versions per object: uploads in progress, plus old versions awaiting garbage collection. */
export const HIDDEN_MAX = 1_024;

export type Version = { readonly id: Bytes; readonly chunks: number; readonly size: number; readonly checksum: number };

/**
 * A version of an object that is not visible: an upload in progress (`isOpen`), which can still be committed, or a
 * replaced or abandoned version. Its chunks are garbage-collected after `due`.
 */
export type Hidden = { readonly id: Bytes; readonly isOpen: boolean; readonly due: Timestamp };

export type Head = { readonly kind: "head"; readonly visible: Version | null; readonly hidden: readonly Hidden[] };
type Chunk = { readonly kind: "chunk"; readonly bytes: Bytes };
export type ObjectRow = Head | Chunk;

type Store = { readonly kind: "store"; readonly bytes: Bytes; readonly deadline: Timestamp };

export type ObjectRequest =
  | { readonly kind: "begin" | "find" | "load" }
  /** Makes an uploaded version the visible version of the object. A null `version` deletes the object. */
  | { readonly kind: "commit"; readonly version: Version | null }
  | Store
  | Sweep;

export type ObjectResponse =
  | { readonly kind: "done" | "refused" }
  | { readonly kind: "begun"; readonly id: Bytes; readonly deadline: Timestamp }
  | { readonly kind: "found"; readonly version: Version | null }
  | { readonly kind: "loaded"; readonly bytes: Bytes | null }
  | Swept;

/**
 * A replicated change to an object's rows. It carries the leaseholder's settings (`uploadUs`, `keepUs`), so that every
 * replica applies it identically.
 */
export type ObjectChange =
  | { readonly kind: "begin"; readonly uploadUs: number }
  | { readonly kind: "commit"; readonly version: Version | null; readonly keepUs: number }
  | { readonly kind: "abandon" | "forget"; readonly id: Bytes }
  | Store
  | Sweep;

export type ObjectCommand = { readonly key: Bytes; readonly change: ObjectChange };

const ID = bytesUpTo(12);
const VERSION = nullable(struct<Version>({ id: ID, chunks: UINT, size: UINT, checksum: UINT }));
const STORE = { bytes: VALUE, deadline: UINT };

export const OBJECT_PROTOCOL: Protocol<ObjectRequest, ObjectResponse> = {
  prefix: PREFIXES.objects,
  request: union<ObjectRequest>({
    begin: {},
    find: {},
    load: {},
    commit: { version: VERSION },
    store: STORE,
    sweep: SWEEP_FIELDS,
  }),
  response: union<ObjectResponse>({
    done: {},
    refused: {},
    begun: { id: ID, deadline: UINT },
    found: { version: VERSION },
    loaded: { bytes: nullable(VALUE) },
    swept: { end: KEY },
  }),
};

export const OBJECT_ROW: Shape<ObjectRow> = union<ObjectRow>({
  head: { visible: VERSION, hidden: listOf(struct<Hidden>({ id: ID, isOpen: FLAG, due: UINT })) },
  chunk: { bytes: VALUE },
});

export const OBJECT_COMMAND: Shape<ObjectCommand> = struct<ObjectCommand>({
  key: KEY,
  change: union<ObjectChange>({
    begin: { uploadUs: UINT },
    commit: { version: VERSION, keepUs: UINT },
    abandon: { id: ID },
    forget: { id: ID },
    store: STORE,
    sweep: SWEEP_FIELDS,
  }),
});

export function chunkKey(id: Bytes, index: number): Bytes {
  return CHUNK + id + bytesOfOrdinal(index);
}

export function headOf(row: ObjectRow | undefined): Head {
  return row?.kind === "head" ? row : { kind: "head", visible: null, hidden: [] };
}

export function applyObjectCommand(
  rows: Rows<ObjectRow>,
  { key, change }: ObjectCommand,
  at: Applying,
): ObjectResponse {
  if (change.kind === "sweep") return applySweep(rows, key, change, at);
  if (change.kind === "store") {
    if (at.timestamp > change.deadline) return { kind: "refused" };
    rows.put(key, { kind: "chunk", bytes: change.bytes });
    return { kind: "done" };
  }
  const head = headOf(rows.get(key));
  if (change.kind === "begin") {
    if (head.hidden.length >= HIDDEN_MAX) return { kind: "refused" };
    // The range id and log index identify this command, so they make a unique version id.
    const id = bytesOfOrdinal(at.range) + bytesOfOrdinal(at.index);
    const deadline = Math.min(at.timestamp + change.uploadUs, Number.MAX_SAFE_INTEGER);
    rows.put(key, { ...head, hidden: [...head.hidden, { id, isOpen: true, due: deadline }] });
    return { kind: "begun", id, deadline };
  }
  const next = change.kind === "commit" ? committed(head, change, at) : collected(head, change);
  if (next === null) return { kind: "refused" };
  if (next.visible === null && next.hidden.length === 0) rows.delete(key);
  else rows.put(key, next);
  return { kind: "done" };
}

function committed(head: Head, { version, keepUs }: ObjectChange & { kind: "commit" }, at: Applying): Head | null {
  if (version !== null && !head.hidden.some(({ id, isOpen }) => id === version.id && isOpen)) return null;
  const hidden = head.hidden.filter(({ id }) => id !== version?.id);
  const due = Math.min(at.timestamp + keepUs, Number.MAX_SAFE_INTEGER);
  if (head.visible !== null) hidden.push({ id: head.visible.id, isOpen: false, due });
  return { kind: "head", visible: version, hidden };
}

/**
 * Returns the head row after garbage collection abandons an open upload, or forgets a closed version. Returns null if
 * the version is no longer in that state, for example because it was committed first.
 */
function collected(head: Head, { kind, id }: ObjectChange & { kind: "abandon" | "forget" }): Head | null {
  const version = head.hidden.find((each) => each.id === id);
  if (version?.isOpen !== (kind === "abandon")) return null;
  const hidden = head.hidden.filter((each) => each !== version);
  return { ...head, hidden: kind === "abandon" ? [...hidden, { ...version, isOpen: false }] : hidden };
}
