/** Tracks the LSM tree's snapshots that have not been released. */
import { invalid } from "../storage/arguments.ts";
import type { Snapshot } from "./types.ts";
import type { View } from "./view.ts";

/**
 * A snapshot's state. `view` pins the tables from its creation; if it is null, the snapshot reads the current tables.
 */
export type SnapshotState = { readonly sequence: number; readonly view: View | null };

export class Snapshots {
  /** The unreleased snapshots, oldest first. */
  readonly #live = new Map<Snapshot, SnapshotState>();

  create(state: SnapshotState, onRelease: () => void): Snapshot {
    const snapshot: Snapshot = {
      release: () => {
        if (!this.#live.delete(snapshot)) return;
        state.view?.release();
        onRelease();
      },
    };
    state.view?.retain();
    this.#live.set(snapshot, state);
    return snapshot;
  }

  stateOf(snapshot: Snapshot): SnapshotState {
    const state = this.#live.get(snapshot);
    if (state === undefined) throw invalid("The snapshot is released, or does not belong to this database.");
    return state;
  }

  /** Returns the sequence numbers of the unreleased snapshots, ascending. */
  sequences(): number[] {
    return [...this.#live.values()].map(({ sequence }) => sequence);
  }

  /** Returns the sequence number of the oldest unreleased snapshot, or Infinity if there is none. */
  oldestSequence(): number {
    return this.#live.values().next().value?.sequence ?? Number.POSITIVE_INFINITY;
  }
}
