/**
 * What a Raft group replicates. Deterministic: equal commands in equal order give equal states, results and snapshots.
 *
 * Each call answers at once or with a promise; the next call comes after that answer. Calls come from synchronous
 * handlers, so a promise has to be settled by a later event, such as a timer or the disk.
 */
import type { Entry } from "./message.ts";

export type StateMachine = {
  /**
   * Applies a committed command; never called for no-ops. Returns a 32-bit hash of the outcome, which
   * monitors compare between nodes.
   */
  apply(entry: Entry): number | Promise<number>;
  /** The whole state, in chunks. It may throw UnstorableStateError. */
  snapshot(): readonly Uint8Array[] | Promise<readonly Uint8Array[]>;
  /** Replaces the state by the bytes of a snapshot, which may be cut at other places. Throws for other bytes. */
  restore(chunks: readonly Uint8Array[]): void | Promise<void>;
};

/** The present state has no encoding. The node keeps its log, and tries again later. */
export class UnstorableStateError extends Error {}
