/**
 * Operation-based replication: causal broadcast with retransmission, and state transfer for peers that are too far
 * behind.
 *
 * - Every operation carries a vector clock of its causal dependencies. It is applied exactly once, after all of them,
 *   and waits in a bounded hold-back queue until then. So readers never see an effect before its cause.
 * - A replica sends its own operations. It also relays those of other actors to peers that still lack them after some
 *   rounds, because the originator may be down. A peer reports its whole durable version vector in a "have" message.
 *   That acknowledges operations, reveals gaps, and lets the log drop what all peers have.
 * - A peer that lacks operations which the log no longer holds gets the whole state in pieces. This happens if it was
 *   away too long, was wiped, or joined late.
 */
import type { Address, DatagramSocket } from "../../../sim/host.ts";
import { openLarge } from "../../kit/large-datagrams.ts";
import { type Actor, Clock } from "../causal/clock.ts";
import { encodeOp } from "../crdt.ts";
import { HoldBack, isDeliverable } from "./hold-back.ts";
import type { Boots } from "./message.ts";
import type { Mode, ModeParts } from "./mode.ts";
import { actorOf } from "./observation.ts";
import { OpLog } from "./op-log.ts";
import { opCodec, type OpMessage } from "./op-message.ts";
import { encodeRecord, type OperationRecord, type StoreRecord } from "./record.ts";

export type OperationsOptions = {
  readonly peers: readonly string[];
  readonly countMax: number;
  readonly holdBackCountMax: number;
};

type Body<M = OpMessage> = M extends Boots ? Omit<M, keyof Boots> : never;

export class Operations<S, O> implements Mode<O> {
  readonly #parts: ModeParts<S, O>;
  readonly #actor: Actor;
  readonly #log: OpLog;
  readonly #holdBack: HoldBack;
  readonly #socket: DatagramSocket<OpMessage>;
  /**
   * The version vector at this replica's previous local update. The next operation lists as dependencies only the
   * entries that have grown since.
   */
  #seenBefore: Clock = new Clock();

  constructor(parts: ModeParts<S, O>, { peers, countMax, holdBackCountMax }: OperationsOptions) {
    const { host, port, loaded } = parts;
    this.#parts = parts;
    this.#actor = actorOf(host);
    this.#log = new OpLog({ peers, own: this.#actor, countMax });
    for (const record of loaded) this.#keep(record);
    this.#holdBack = new HoldBack(holdBackCountMax);
    this.#socket = openLarge(host, {
      port,
      codec: opCodec,
      onMessage: (message, from) => this.#receive(message, from),
    });
  }

  get unacknowledgedCount(): number {
    return this.#log.size;
  }

  get heldBackCount(): number {
    return this.#holdBack.size;
  }

  make(op: O, sequence: number): StoreRecord {
    const { type, state, seen } = this.#parts.contents;
    const actor = this.#actor;
    const bytes = encodeOp(type, op);
    const needs = seen.copy();
    needs.retain((other, count) => other !== actor && count > this.#seenBefore.get(other));
    type.apply(state, op);
    this.#seenBefore = seen.copy();
    return this.#keep({ kind: "operation", actor, sequence, needs, bytes });
  }

  countAcked(sequence: number): number {
    return this.#log.countAcked({ actor: this.#actor, sequence });
  }

  beginRound(): void {
    this.#log.endRound();
  }

  sendUpdates(peer: string): void {
    const { contents, peers, roundBytesMax } = this.#parts;
    const { entries, bytes } = this.#log.take(peer, roundBytesMax, contents.durable.get(this.#actor));
    if (entries.length === 0) return;
    peers.spend(peer, bytes);
    this.send(peer, { type: "operations", entries });
  }

  sendSummary(peer: string): void {
    this.#sendHave(peer, false);
  }

  sendAck(peer: string): void {
    this.#sendHave(peer, false);
  }

  #sendHave(peer: string, isGap: boolean): void {
    this.send(peer, { type: "have", durable: this.#parts.contents.durable.copy(), isGap });
  }

  send(peer: string, body: Body): void {
    const { peers, port } = this.#parts;
    this.#socket.send({ host: peer, port }, { ...peers.headerFor(peer), ...body });
  }

  forget(peer: string): void {
    this.#log.forget(peer);
    // Discard all held-back operations. Trimming requires that no operation from an ended boot's message is applied
    // once its successor is known.
    this.#holdBack.clear();
  }

  async #receive(message: OpMessage, from: Address): Promise<void> {
    const peer = from.host;
    const { admit, sendPiece } = this.#parts;
    if (!admit(peer, message)) return;
    if (message.type === "operations") await this.#takeOperations(peer, message.entries);
    else if (message.type === "have") this.#takeHave(peer, message);
    else if (message.type === "want") sendPiece(peer, message.transfer, message.offset);
    else if (message.type === "part") {
      const state = this.#parts.takePart(peer, message);
      if (state !== null) await this.#takeState(peer, state);
    } else this.#parts.takeReport(peer, message);
  }

  async #takeOperations(peer: string, entries: readonly OperationRecord[]): Promise<void> {
    const { host, contents } = this.#parts;
    const { seen } = contents;
    let isGap = false;
    const writes: Promise<void>[] = [];
    for (const record of entries) {
      if (record.sequence <= seen.get(record.actor)) continue;
      if (isDeliverable(record, seen)) {
        if (contents.letIn(peer, record)) writes.push(contents.write(this.#keep(record)));
      } else {
        isGap ||= record.sequence > seen.get(record.actor) + 1;
        host.mark("crdt.held-back");
        if (!this.#holdBack.add(record)) host.mark("crdt.hold-back-full");
      }
    }
    writes.push(...this.#deliverWaiting(peer));
    await Promise.all(writes);
    this.#sendHave(peer, isGap);
  }

  #deliverWaiting(peer: string): Promise<void>[] {
    const { contents } = this.#parts;
    const writes: Promise<void>[] = [];
    for (;;) {
      const next = this.#holdBack.takeReady(contents.seen);
      if (next === null) return writes;
      if (contents.letIn(peer, next)) writes.push(contents.write(this.#keep(next)));
    }
  }

  async #takeState(peer: string, state: StoreRecord): Promise<void> {
    const { contents } = this.#parts;
    if (!contents.letIn(peer, state)) return;
    await Promise.all([contents.write(state), ...this.#deliverWaiting(peer)]);
    this.#sendHave(peer, false);
  }

  #takeHave(peer: string, { durable, isGap }: OpMessage & { readonly type: "have" }): void {
    const { contents, outbox, acknowledge, sendPiece } = this.#parts;
    acknowledge(this.#log.acknowledge(peer, durable).get(this.#actor), durable.get(this.#actor));
    if (isGap) this.#log.rewind(peer);
    if (outbox.isSending(peer) || !this.#log.needsState(peer, contents.seen)) return;
    sendPiece(peer, outbox.begin(peer, contents.encode()), 0);
  }

  /** Appends an operation to the log from which peers are served, and returns it. */
  #keep(record: OperationRecord): OperationRecord {
    this.#log.append(record, encodeRecord(record).length);
    return record;
  }
}
