/**
 * The interface between a replica of one object (replica.ts) and its replication mode, which is deltas or operations.
 */
import type { Host } from "../../../sim/host.ts";
import type { Contents, ModeName } from "./contents.ts";
import type { Boots, Part, Report, Want } from "./message.ts";
import type { Peers } from "./peers.ts";
import type { OperationRecord, StoreRecord } from "./record.ts";
import type { Outbox } from "./transfer.ts";

/** A replication mode: it decides what each round sends to the peers, and handles their messages. */
export type Mode<O> = {
  /** The number of updates that are buffered until all peers have acknowledged them. */
  readonly unacknowledgedCount: number;
  /** The number of received operations that wait for their causal dependencies. */
  readonly heldBackCount: number;
  /**
   * Applies a local operation as update number `sequence`, and buffers it for the peers. Returns the record to write to
   * the journal.
   */
  make(op: O, sequence: number): StoreRecord;
  /** Returns the number of peers that hold the local update `sequence` durably. */
  countAcked(sequence: number): number;
  beginRound(): void;
  /** Sends the peer updates that it lacks, within the round's byte budget. */
  sendUpdates(peer: string): void;
  /**
   * Sends a summary of this replica's contents (a digest or a version vector), from which the peer can detect missing
   * updates.
   */
  sendSummary(peer: string): void;
  /**
   * Sends the peer an acknowledgement of its updates that are durable here. The message also announces this replica's
   * boot.
   */
  sendAck(peer: string): void;
  /** Sends a message of a kind that both modes share: a state request, a piece of a state, or a report. */
  send(peer: string, body: Want | Part | Report): void;
  /** Discards what is known about a peer that has restarted, because it may have lost updates. */
  forget(peer: string): void;
};

export type ModeKind<S, O> = { readonly name: ModeName; create(parts: ModeParts<S, O>): Mode<O> };

export type ModeParts<S, O> = {
  readonly host: Host;
  readonly port: number;
  readonly roundBytesMax: number;
  readonly contents: Contents<S, O>;
  /** The operations replayed from the journal at boot, which peers may still lack. */
  readonly loaded: readonly OperationRecord[];
  readonly peers: Peers;
  readonly outbox: Outbox;
  /**
   * Returns true if a message with this header may be processed. A message addressed to another boot of this replica is
   * rejected, and gets a reply that announces the current boot.
   */
  admit(peer: string, boots: Boots): boolean;
  /**
   * Called when a peer's acknowledgement of this replica's updates advances from sequence number `before` to `through`.
   */
  acknowledge(before: number, through: number): void;
  /** Adds a received piece to a state transfer. Returns the state's record once it is complete, and null until then. */
  takePart(peer: string, part: Part): StoreRecord | null;
  /** Handles a peer's report of the updates that it contains. */
  takeReport(peer: string, report: Report): void;
  /** Requests the peer's whole state, unless a state transfer to this replica is already in progress. */
  askForState(peer: string): void;
  /** Sends the piece at `offset` of the state that `outbox` holds for the peer, within the round's byte budget. */
  sendPiece(peer: string, transfer: number, offset: number): void;
};
