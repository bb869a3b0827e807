/**
 * The replicated record of how a group began: whether its initial state is committed, which identity it got in an
 * upgrade from release 0.10.0, and which of its initial members have taken part. The leader proposes the log entries
 * that change this record (polls.ts).
 */
import { concatenate } from "../../kit/bytes.ts";
import { withVersion } from "../../kit/sealed.ts";
import { BLOB, decode, encode, FLAG, listOf, nullable, oneOf, struct, UINT, union } from "../../kit/shape.ts";
import { GROUP_ID, type GroupId } from "../group-id.ts";
import { type Part, partEntry } from "./envelope.ts";

/**
 * What leaders know of an initial member: "unseen" if it has never replied, "changeable" if it last replied with the
 * option `canChange`, and "fixed" if without.
 */
export type Sighting = "unseen" | "fixed" | "changeable";

export type RecordChange =
  /**
   * A chunk of the group's initial state, which the leader replicates through the log. Chunk 0 discards the chunks of
   * an earlier leader that did not finish.
   */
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
const ENTRY_PREFIX = partEntry(NAME, new Uint8Array(0)).subarray(0, -1);
const EMPTY: Stored = { isCurrent: false, upgradedTo: null, founders: [], pieces: [] };

/**
 * The `GroupRecord` that is written into a backup. It says that the initial state is complete, and holds nothing about
 * the group that the backup came from.
 */
export const RESTORED_RECORD: Pick<Part, "name" | "save"> = {
  name: NAME,
  save: () => encode(STORED, { ...EMPTY, isCurrent: true }),
};

export function recordEntry(change: RecordChange): Uint8Array {
  return partEntry(NAME, encode(CHANGE, change));
}

/** Returns true if the log entry is an update of the group record, as `recordEntry` encodes it. */
export function isRecordEntry(data: Uint8Array): boolean {
  return ENTRY_PREFIX.every((byte, i) => data[i] === byte);
}

export class GroupRecord implements Part {
  readonly name: string = NAME;
  /**
   * True once the group's initial state, or its upgrade from release 0.10.0, has been applied from the log. From then
   * on, the group has sessions, and counts its commands.
   */
  isCurrent = false;
  /** The identity that the upgrade from release 0.10.0 has given the group, or null if there was no such upgrade. */
  upgradedTo: GroupId | null = null;
  /**
   * For each initial member, in the order of their ids: whether a leader has heard from it, and whether it then had
   * `canChange`. Empty until a leader has recorded this.
   */
  founders: readonly Sighting[] = [];
  /**
   * The chunks of the group's initial state that have been applied from the log so far. The list is emptied when the
   * last chunk completes the state.
   */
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
