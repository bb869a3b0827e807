/**
 * The state machine that a Raft group replicates. It must be deterministic: the same commands in the same order give
 * the same states, results and snapshots.
 *
 * Each method returns its result directly or as a promise, and Raft makes the next call only after that result. Calls
 * come from synchronous handlers, so a promise must be settled by a later event, such as a timer or a disk operation.
 */
import type { Entry } from "./message.ts";
import type { Decoding } from "./pieces.ts";

export type StateMachine = {
  /**
   * Applies a committed command. It is never called for no-ops or configuration entries. Returns a 32-bit hash of the
   * result, which monitors compare between nodes.
   */
  apply(entry: Entry): number | Promise<number>;
  /** Serializes the whole state, as a list of chunks. It may throw UnstorableStateError to postpone the snapshot. */
  snapshot(): readonly Uint8Array[] | Promise<readonly Uint8Array[]>;
  /**
   * Replaces the state with that of a snapshot. The chunks may be split differently than `snapshot` returned them.
   * Throws if the bytes are invalid.
   */
  restore(chunks: readonly Uint8Array[]): void | Promise<void>;
  /**
   * Estimates quickly whether a snapshot would exceed this size. Without this method, the node knows only the size of
   * the previous snapshot.
   */
  isLargerThan?(bytes: number): boolean;
  /**
   * True once `apply` or `restore` has met something that this code cannot process. That entry does not count as
   * applied, and no further entry is applied. The machine's owner must stop the node.
   */
  readonly isHalted?: boolean;
  /** Returns true if this entry must not be applied yet. The node asks again after its next input. */
  defers?(entry: Entry): boolean;
};

/** A state machine that encodes and restores its state in pieces (pieces.ts). Its `apply` must be synchronous. */
export type PiecewiseMachine = Omit<StateMachine, "snapshot" | "restore"> & {
  /** True if entries may be applied while a snapshot is being encoded, because they do not affect its pieces. */
  readonly appliesDuringSnapshot: boolean;
  /** Encodes the state in pieces. Both the call and the iteration may throw UnstorableStateError. */
  snapshotPieces(pieceBytes: number): Iterable<Uint8Array>;
  /** Decodes a snapshot. The state must stay unchanged until the last step, which replaces it. */
  restorePieces(): Decoding<void>;
};

export type MemoryMachine = StateMachine | PiecewiseMachine;

/**
 * Thrown by a state machine if its current state cannot be serialized. The node keeps its log, and retries the snapshot
 * later.
 */
export class UnstorableStateError extends Error {}
