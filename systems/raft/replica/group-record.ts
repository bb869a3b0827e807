/**
 * The replicated record of how a group began: whether its first state is committed, which identity an upgrade has given
 * it, and which of its founders have taken part. The leader writes its entries (polls.ts).
 */
import { concatenate } from "../../kit/bytes.ts";
import { withVersion } from "../../kit/sealed.ts";
import { BLOB, decode, encode, FLAG, listOf, nullable, oneOf, struct, UINT, union } from "../../kit/shape.ts";
import { GROUP_ID, type GroupId } from "../group-id.ts";
import { type Part, partEntry } from "./envelope.ts";

/** Whether a leader has ever had a reply from a founder, and whether the founder then had the option `canChange`. */
export type Sighting = "unseen" | "fixed" | "changeable";

export type RecordChange =
  /** A piece of the first state. Piece 0 discards the pieces of an earlier leader that did not finish. */
  | {
      readonly kind: "first-state";
      readonly piece: number;
      readonly isLast: boolean;
      readonly bytes: Uint8Array;
      /** The version of the state machine whose `initial` made the state. The group starts at that version. */
      readonly version: number;
    }
  | { readonly kind: "upgrade"; readonly group: GroupId }
  | { readonly kind: "founders"; readonly founders: readonly Sighting[] };

type Stored = Pick<GroupRecord, "isCurrent" | "upgradedTo" | "founders" | "pieces">;

const NAME = "group";
const SIGHTINGS = listOf(oneOf<Sighting>(["unseen", "fixed", "changeable"]));
const CHANGE = withVersion(
  1,
  union<RecordChange>({
    "first-state": { piece: UINT, isLast: FLAG, bytes: BLOB, version: UINT },
    upgrade: { group: GROUP_ID },
    founders: { founders: SIGHTINGS },
  }),
);
const STORED = withVersion(
  1,
  struct<Stored>({ isCurrent: FLAG, upgradedTo: nullable(GROUP_ID), founders: SIGHTINGS, pieces: listOf(BLOB) }),
);
const EMPTY: Stored = { isCurrent: false, upgradedTo: null, founders: [], pieces: [] };

/** The record that a backup holds. A restored group has its first state, and knows nothing of the earlier group. */
export const RESTORED_RECORD: Pick<Part, "name" | "save"> = {
  name: NAME,
  save: () => encode(STORED, { ...EMPTY, isCurrent: true }),
};

export function recordEntry(change: RecordChange): Uint8Array {
  return partEntry(NAME, encode(CHANGE, change));
}

export class GroupRecord implements Part {
  readonly name: string = NAME;
  /** True once the first state or the upgrade is applied. From then on, the group uses formats that 0.10.0 lacks. */
  isCurrent = false;
  /** The identity that the upgrade from release 0.10.0 has given the group, or null if there was no such upgrade. */
  upgradedTo: GroupId | null = null;
  /** The sighting of each founder, in the order of their ids. Empty until a leader has recorded it. */
  founders: readonly Sighting[] = [];
  /** The pieces of the first state that have been applied, while the last piece is missing. */
  pieces: readonly Uint8Array[] = [];
  readonly #onFirstState: (bytes: Uint8Array, version: number) => void;

  constructor(onFirstState: (bytes: Uint8Array, version: number) => void) {
    this.#onFirstState = onFirstState;
  }

  apply(bytes: Uint8Array): number {
    const change = decode(CHANGE, bytes);
    if (change.kind === "founders") this.founders = change.founders;
    else if (change.kind === "upgrade") {
      this.upgradedTo ??= change.group;
      this.isCurrent = true;
    } else {
      this.pieces = [...this.pieces.slice(0, change.piece), change.bytes];
      if (change.isLast) this.#completeFirstState(change.version);
    }
    return 0;
  }

  #completeFirstState(version: number): void {
    this.#onFirstState(concatenate(this.pieces), version);
    this.pieces = [];
    this.isCurrent = true;
  }

  save(): Uint8Array {
    return encode(STORED, this);
  }

  load(bytes: Uint8Array | null): void {
    Object.assign(this, bytes === null ? EMPTY : decode(STORED, bytes));
  }
}
