/** What a document offers to its undo histories, and to no other code. An application without undo bundles none. */
import type { Actor } from "../causal/clock.ts";
import type { Renaming } from "../undo/step.ts";
import type { Place } from "./place.ts";
import type { Watcher } from "./states.ts";

export type Recorder = {
  /** A local update is about to commit. Returns null to ignore it. */
  begin(origin: unknown): Watcher | null;
  /** Each history learns what the undo of any history has restored. */
  rename(renamings: readonly Renaming[], actor: Actor): void;
};

export type Internals = {
  /** The committed state, which is only for reading. */
  readonly committed: Place;
  readonly recorders: Set<Recorder>;
  isUpdating(): boolean;
  /** Like the document's `update`, but the places also accept edits of hidden values. */
  update<R>(edit: (root: Place) => R, origin: unknown): R;
};

const INTERNALS = Symbol("internals");

export function attachInternals(document: object, internals: Internals): void {
  Object.defineProperty(document, INTERNALS, { value: internals });
}

/** Undefined for anything but a document. */
export function internalsOf(document: unknown): Internals | undefined {
  return (document as { readonly [INTERNALS]?: Internals } | null | undefined)?.[INTERNALS];
}
