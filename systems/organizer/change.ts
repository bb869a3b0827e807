/**
 * Types and encoding of a change, the unit of edits that a device saves and sends. The encoding is the same on disk and
 * on the wire.
 */
import { decodeOp, encodeOp } from "../crdt/crdt.ts";
import { fugueText } from "../crdt/lists/lists.ts";
import type { OriginOp } from "../crdt/lists/origin-run.ts";
import { withVersion } from "../kit/sealed.ts";
import { BLOB, checked, converted, listOf, type Shape, struct, TEXT, UINT, union } from "../kit/shape.ts";
import type { Position } from "./position.ts";

export type NoteId = string;
export type TextOp = OriginOp<string>;

/**
 * The status of a note: "note" for a plain note, "open" for an open task, or a number for a completed task. The number
 * is the completion time in milliseconds since 1970, or 0 if unknown.
 */
export type Status = "note" | "open" | number;

type Placing = { readonly note: NoteId; readonly parent: NoteId; readonly position: Position };

/**
 * An edit that sets a note's place in the tree. For a deletion, `parent` and `position` give the note's previous place.
 */
export type TreeEdit =
  | ({ readonly kind: "create"; readonly text: string; readonly status: Status; readonly createdMs: number } & Placing)
  | ({ readonly kind: "move" } & Placing)
  | ({ readonly kind: "delete"; readonly stamp: number } & Placing);

export type Edit =
  | TreeEdit
  | { readonly kind: "text"; readonly note: NoteId; readonly ops: readonly TextOp[] }
  | { readonly kind: "status"; readonly note: NoteId; readonly status: Status };

export type Change = {
  /**
   * The author of the change: a random name for one boot of one device, so that a copied or restored directory never
   * reuses a name.
   */
  readonly actor: string;
  /** The change's number among those of its actor, starting at 1. */
  readonly sequence: number;
  /**
   * The Lamport time of the first edit. Each further edit has the next time. Ordering never depends on a wall clock.
   */
  readonly time: number;
  readonly edits: readonly Edit[];
};

export const FORMAT_VERSION = 1;
export const CHANGE_BYTES_MAX = 15_000_000;
export const ID_ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";
export const ID_LENGTH = 10;
/** The source of a regular expression that matches a note id. */
export const ID_PATTERN = "[0-9a-hjkmnp-tv-z]{10}";

const ID = new RegExp(`^${ID_PATTERN}$`);
const NOTE = checked(TEXT, (id, reader) => ID.test(id) || reader.fail("a note has a malformed id."));
const SIGNED = converted<number, number>(
  UINT,
  (value) => (value < 0 ? -2 * value - 1 : 2 * value),
  (stored) => (stored % 2 === 0 ? stored / 2 : -(stored + 1) / 2),
);
const POSITION = checked(listOf(SIGNED), (list, reader) => list.length > 0 || reader.fail("a position is empty."));
const STATUS = converted<Status, number>(
  UINT,
  (status) => (status === "note" ? 0 : status === "open" ? 1 : status + 2),
  (stored) => (stored === 0 ? "note" : stored === 1 ? "open" : stored - 2),
);
const TEXT_OP = converted<TextOp, Uint8Array>(
  BLOB,
  (op) => encodeOp(fugueText, op),
  (bytes) => decodeOp(fugueText, bytes),
);
const PLACING = { note: NOTE, parent: TEXT, position: POSITION };

export const EDIT: Shape<Edit> = union<Edit>({
  create: { ...PLACING, text: TEXT, status: STATUS, createdMs: UINT },
  move: PLACING,
  delete: { ...PLACING, stamp: UINT },
  text: { note: NOTE, ops: listOf(TEXT_OP) },
  status: { note: NOTE, status: STATUS },
});

export const CHANGE: Shape<Change> = withVersion(
  FORMAT_VERSION,
  struct<Change>({ actor: TEXT, sequence: UINT, time: UINT, edits: listOf(EDIT) }),
);

/**
 * Returns the CRDT actor name for the text operations of a change. Each change has its own name, so that an edit can be
 * based on any earlier version of a text.
 */
export function writerOf({ actor, sequence }: Pick<Change, "actor" | "sequence">): string {
  return `${actor}.${sequence}`;
}
