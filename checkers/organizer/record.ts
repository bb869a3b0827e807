/** What a simulated device of the organizer reports: what its user did, and what its screen shows. */

/** A set of changes: for each actor, the number of its first changes. */
export type Counts = ReadonlyMap<string, number>;

/** What one change did to one note. Texts consist of unique words. */
export type Intent = {
  readonly actor: string;
  readonly sequence: number;
  /** What the device had before the change. */
  readonly seen: Counts;
  readonly note: string;
  readonly isCreation?: boolean;
  /** A note, "root" or "trash". */
  readonly parent?: string;
  readonly status?: string | number;
  readonly added?: readonly string[];
  readonly removed?: readonly string[];
  /** What the device had when the user began to edit the text. Default: `seen`. */
  readonly base?: Counts;
};

export type ShownNote = {
  readonly id: string;
  readonly parent: string;
  readonly text: string;
  readonly status: string | number;
  readonly createdMs: number;
  /** It is marked as changed after its deletion. */
  readonly isFlagged: boolean;
};

/** `notes` are all that can be reached from the root and from the trash, in reading order. */
export type View = { readonly have: Counts; readonly notes: readonly ShownNote[] };

export type OrganizerRecords = {
  readonly "organizer-intent": Intent;
  readonly "organizer-view": View;
  /** The device has told its user that these changes are saved. */
  readonly "organizer-saved": Counts;
  /** The device has told its user that it is in sync with `peer`, and that the peer has saved these changes. */
  readonly "organizer-synced": { readonly peer: string; readonly have: Counts };
};
