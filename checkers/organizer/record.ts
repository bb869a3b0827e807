/**
 * Types of the observations that a simulated organizer device publishes: its user's actions, and the contents of its
 * screen.
 */

/** A set of changes, as a version vector: for each actor, the set contains that actor's changes 1 to n. */
export type Counts = ReadonlyMap<string, number>;

/**
 * The intended effect of one change on one note. Every word in a note's text is unique, so edits can be tracked by
 * word.
 */
export type Intent = {
  readonly actor: string;
  readonly sequence: number;
  /** The changes that the device had received or made before this change. */
  readonly seen: Counts;
  readonly note: string;
  readonly isCreation?: boolean;
  /** The note's new parent: the id of a note, "root" or "trash". Absent if the change does not place the note. */
  readonly parent?: string;
  readonly status?: string | number;
  readonly added?: readonly string[];
  readonly removed?: readonly string[];
  /** The changes that the device had when the user began to edit the text. Default: `seen`. */
  readonly base?: Counts;
};

export type ShownNote = {
  readonly id: string;
  readonly parent: string;
  readonly text: string;
  readonly status: string | number;
  readonly createdMs: number;
  /** True if the note is in the trash and marked as having an edit that the deleting device had not seen. */
  readonly isFlagged: boolean;
};

/**
 * A device's state: the changes that it has, and all notes reachable from the root or the trash, in depth-first order.
 */
export type View = { readonly have: Counts; readonly notes: readonly ShownNote[] };

export type OrganizerRecords = {
  readonly "organizer-intent": Intent;
  readonly "organizer-view": View;
  /** The device has shown its user that these changes are saved. */
  readonly "organizer-saved": Counts;
  /**
   * The device has shown its user that it is in sync with `peer`, and that the peer has saved the changes in `have`.
   */
  readonly "organizer-synced": { readonly peer: string; readonly have: Counts };
};
