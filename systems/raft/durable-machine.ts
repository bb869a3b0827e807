/**
 * A state machine that keeps its state in a storage engine, so that Raft needs no snapshot in memory or in a file.
 *
 * `apply` changes only memory. The engine holds exactly the state of the last `save` or `install`, together with its
 * `position`: bytes that encode the index, term, applied hash and configuration. Raft keeps the log after that
 * position, and applies it again after a restart.
 *
 * Raft makes one call of `open`, `clear`, `apply`, `save` or `install` at a time, except that `apply` continues while a
 * `save` is pending. Only `apply` is called from synchronous handlers. If a call rejects with DiskError, Raft exits the
 * process. After any other failure of its engine, the machine must exit the process itself and leave the promise
 * pending.
 */
import type { StateMachine } from "./state-machine.ts";

export type DurableMachine = Pick<StateMachine, "apply"> & {
  /**
   * Loads the stored state, and resolves with the position that was saved with it. Resolves with null if there is no
   * state, or if it is damaged. Raft calls this first.
   */
  open(): Promise<Uint8Array | null>;
  /** Durably removes the stored state and its position. Raft calls this only at boot, for a new member. */
  clear(): Promise<void>;
  /**
   * Stores the changes of all entries applied so far, together with `position`. The write is atomic, and durable when
   * the promise resolves. It must capture the changes before its first `await`, because `apply` continues meanwhile.
   */
  save(position: Uint8Array): Promise<void>;
  /**
   * Returns false if the disk is too full for a `save`. Raft then postpones the save, which would block the log while
   * it waited for space. Default: true.
   */
  hasRoom?(): boolean;
  /**
   * Opens a stable view of the stored state, for sending to another node. Later changes do not affect it. Never called
   * while a `save` or an `install` is pending.
   */
  openImage(): StoredImage;
  /**
   * Starts to receive another node's state, which is stored separately from the current state. Any previously received
   * state has been installed or discarded.
   */
  receive(): IncomingImage;
};

export type StoredImage = {
  /**
   * Yields the serialized state, in pieces that each take a few milliseconds to produce. Every call yields the same
   * bytes. Raft may stop iterating early.
   */
  read(): AsyncIterable<Uint8Array>;
  /** Releases the view of the state. Called once, when no `read` is in progress. */
  close(): void;
};

/**
 * A state that is being received from another node. Raft makes one call at a time, and keeps calling the machine's
 * `apply` and `save` until `install`. After a crash, the machine must remove the partial data.
 */
export type IncomingImage = {
  /**
   * Stores the next bytes of the serialized state, which may be split at any point. Raft verifies the checksum of the
   * whole before `install`.
   */
  write(bytes: Uint8Array): Promise<void>;
  /**
   * Replaces the machine's state, including unsaved changes, and its position. The change is atomic, and durable when
   * the promise resolves.
   */
  install(position: Uint8Array): Promise<void>;
  discard(): Promise<void>;
};
