/**
 * A state machine that keeps its state in a storage engine, so that Raft holds no snapshot in memory or in a file.
 *
 * `apply` changes memory only. The engine holds exactly the state of the last `save` or `install`, with the `position`
 * that came with it: bytes that say its index, term, applied hash and configuration. Raft keeps the log after that
 * position, and applies it again after a restart.
 *
 * Raft makes one call of `open`, `clear`, `apply`, `save` or `install` at a time, except that `apply` continues while
 * a `save` is pending. Only `apply` is called from synchronous handlers. A DiskError ends the boot; for any other
 * failure of its engine, the machine must end the boot itself and leave the promise pending.
 */
import type { StateMachine } from "./state-machine.ts";

export type DurableMachine = Pick<StateMachine, "apply"> & {
  /** The first call. Loads the stored state, and resolves with its position; null if there is none, or it is damaged. */
  open(): Promise<Uint8Array | null>;
  /** Durably removes the stored state and its position. Only called during a boot, for a new member. */
  clear(): Promise<void>;
  /**
   * Stores the changes of all entries so far together with the position: atomically, and durably when it resolves.
   * It must take these changes before it first waits.
   */
  save(position: Uint8Array): Promise<void>;
  /** False postpones the next `save`, which would block the log while it waits for free space. Default: true. */
  hasRoom?(): boolean;
  /** The stored state, without later changes. Never called while a `save` or an `install` is pending. */
  openImage(): StoredImage;
  /** Begins to receive an image, next to the current state. The previous one has been installed or discarded. */
  receive(): IncomingImage;
};

export type StoredImage = {
  /** Yields the same bytes at each call, in pieces that take a few milliseconds. Raft may leave the loop early. */
  read(): AsyncIterable<Uint8Array>;
  /** Called once, when no `read` is in progress. */
  close(): void;
};

/** One call at a time. `apply` and `save` continue until `install`. After a crash, the machine removes what is left. */
export type IncomingImage = {
  /** The next bytes, cut anywhere. Raft verifies their checksum before `install`. */
  write(bytes: Uint8Array): Promise<void>;
  /** Replaces the state, saved or not, and its position: atomically, and durably when it resolves. */
  install(position: Uint8Array): Promise<void>;
  discard(): Promise<void>;
};
