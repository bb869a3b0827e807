/**
 * The private interface between a document and its undo histories and snapshot stores. It is separate so that an
 * application bundles their code only if it uses them.
 */
import type { Renaming } from "../undo/renamed-dots.ts";
import type { ValueKey } from "../value-codec.ts";
import type { Follower } from "./listeners.ts";
import type { Place } from "./place.ts";
import type { Watcher } from "./states.ts";

export type Recorder = {
  /**
   * Called when a local update is about to commit. Returns a watcher for its operations, or null to ignore the update.
   */
  begin(origin: unknown): Watcher | null;
  /**
   * Called on every history of a document when any of them has restored data under new dots, so that it can update its
   * references to the old dots.
   */
  rename(renamings: readonly Renaming[]): void;
};

export type Internals = {
  /** The root of the document's committed state. It is read-only: operations emitted through it are discarded. */
  readonly committed: Place;
  /**
   * The root of the document's draft, the working copy of its state. It may be edited only inside `update`. Unlike the
   * public editors, it also allows edits inside deleted keys and items, which undo needs.
   */
  readonly draft: Place;
  readonly recorders: Set<Recorder>;
  isUpdating(): boolean;
  /** True if another actor has changed the value at `path`, a list of fields, keys and item ids. */
  isChangedByOthers(path: readonly ValueKey[]): boolean;
  /**
   * Registers a callback that gets the patches of each change before any listener does. Returns the function that
   * removes the callback.
   */
  follow(follower: Follower): () => void;
  /** Commits the edits that `edit` makes through `draft` as one atomic update. */
  update<R>(edit: () => R, origin: unknown): R;
};

/**
 * The property key of a document's internals. The symbol is registered globally, so that an undo history from a second
 * copy of the library works with this copy's documents.
 */
const INTERNALS = Symbol.for("seedbed.crdt.internals");

export function attachInternals(document: object, internals: Internals): void {
  Object.defineProperty(document, INTERNALS, { value: internals });
}

/** Returns the internals of a `CrdtDocument`, or undefined if the argument is not a document. */
export function internalsOf(document: unknown): Internals | undefined {
  return (document as { readonly [INTERNALS]?: Internals } | null | undefined)?.[INTERNALS];
}
