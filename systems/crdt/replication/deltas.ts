/**
 * Delta replication: a replica sends each peer its own new updates, joined into one delta, and falls back to whole
 * states when digests differ.
 *
 * - A receiver refuses a delta that would leave a gap, and the sender then resends from the last acknowledgement.
 * - Each round's summary is a digest of the replica's contents. A peer with a different digest replies with its version
 *   vector. It then gets the whole state in pieces if it lacks an update that no pending delta will deliver.
 */
import type { Address, DatagramSocket } from "../../../sim/host.ts";
import { openLarge } from "../../kit/large-datagrams.ts";
import type { Clock } from "../causal/clock.ts";
import { equalBytes } from "../../kit/bytes.ts";
import { encodeState } from "../crdt.ts";
import { DeltaLog } from "./delta-log.ts";
import { type Header, type ReplicaMessage, replicaCodec, type Want } from "./message.ts";
import type { Mode, ModeParts } from "./mode.ts";
import { actorOf } from "./observation.ts";
import type { StoreRecord } from "./record.ts";

type Body<M = ReplicaMessage> = M extends Header ? Omit<M, keyof Header> : never;

export class Deltas<S, O> implements Mode<O> {
  readonly #parts: ModeParts<S, O>;
  readonly #actor: string;
  readonly #log: DeltaLog<S, O>;
  readonly #socket: DatagramSocket<ReplicaMessage>;
  /**
   * For each peer, this replica's version vector at the peer's previous request. If the peer still lacks some of those
   * updates at its next request, deltas are not delivering them.
   */
  readonly #offered: Map<string, Clock> = new Map();
  readonly heldBackCount = 0;

  constructor(parts: ModeParts<S, O>, options: { readonly peers: readonly string[]; readonly countMax: number }) {
    const { host, port, contents } = parts;
    this.#parts = parts;
    this.#actor = actorOf(host);
    this.#log = new DeltaLog(contents.type, { ...options, after: contents.seen.get(this.#actor) });
    this.#socket = openLarge(host, {
      port,
      codec: replicaCodec,
      onMessage: (message, from) => this.#receive(message, from),
    });
  }

  get unacknowledgedCount(): number {
    return this.#log.size;
  }

  make(op: O, sequence: number): StoreRecord {
    const { type, state } = this.#parts.contents;
    const delta = type.deltaOf(state, op);
    const bytes = encodeState(type, delta);
    type.apply(state, op);
    this.#log.append(delta, bytes.length);
    return { kind: "delta", key: "", actor: this.#actor, from: sequence, through: sequence, bytes };
  }

  countAcked(sequence: number): number {
    return this.#log.countAcked(sequence);
  }

  beginRound(): void {
    this.#log.endRound();
  }

  sendUpdates(peer: string): void {
    const { contents, peers, roundBytesMax } = this.#parts;
    const need = this.#log.take(peer, roundBytesMax, contents.durable.get(this.#actor));
    if (need.kind === "state") this.sendSummary(peer);
    if (need.kind !== "delta") return;
    const bytes = encodeState(contents.type, need.delta);
    peers.spend(peer, bytes.length);
    this.send(peer, { type: "delta", from: need.from, through: need.through, bytes });
  }

  sendSummary(peer: string): void {
    this.send(peer, { type: "digest", bytes: this.#parts.contents.nextDigest() });
  }

  /**
   * Sends an acknowledgement. It has no body, because every message's header says how many of the peer's updates are
   * durable here.
   */
  sendAck(peer: string): void {
    this.send(peer, { type: "ack" });
  }

  send(peer: string, body: Body): void {
    const { contents, peers, port } = this.#parts;
    const have = contents.durable.get(peers.actorOf(peer));
    const header: Header = { ...peers.headerFor(peer), have };
    this.#socket.send({ host: peer, port }, { ...header, ...body });
  }

  forget(peer: string): void {
    this.#log.forget(peer);
    this.#offered.delete(peer);
  }

  async #receive(message: ReplicaMessage, from: Address): Promise<void> {
    const peer = from.host;
    const { contents, admit, acknowledge, askForState } = this.#parts;
    if (!admit(peer, message)) return;
    acknowledge(this.#log.acknowledge(peer, message.have), message.have);
    if (message.type === "gap") this.#log.rewind(peer);
    else if (message.type === "delta") await this.#takeDelta(peer, message);
    else if (message.type === "want") this.#serve(peer, message);
    else if (message.type === "part") {
      const state = this.#parts.takePart(peer, message);
      if (state !== null && (await this.#join(peer, state))) this.sendAck(peer);
    } else if (message.type === "report") this.#parts.takeReport(peer, message);
    else if (message.type === "digest" && !equalBytes(contents.digestLike(message.bytes), message.bytes))
      askForState(peer);
  }

  async #takeDelta(peer: string, message: ReplicaMessage & { readonly type: "delta" }): Promise<void> {
    const { from, through, bytes } = message;
    const actor = this.#parts.peers.actorOf(peer);
    const have = this.#parts.contents.seen.get(actor);
    if (from > have + 1) {
      this.#parts.host.mark("crdt.delta-gap");
      this.send(peer, { type: "gap" });
      return;
    }
    if (through > have && !(await this.#join(peer, { kind: "delta", key: "", actor, from, through, bytes }))) return;
    this.sendAck(peer);
  }

  /** Merges a peer's delta or state. Resolves to true once it is durable, or to false if it was refused. */
  async #join(peer: string, record: StoreRecord): Promise<boolean> {
    const { contents } = this.#parts;
    if (!contents.letIn(peer, record)) return false;
    await contents.write(record);
    return true;
  }

  /**
   * Handles a peer's "want" request. It continues a state transfer in progress, or starts one if this is the peer's
   * first request or the peer is not catching up through deltas.
   */
  #serve(peer: string, want: Want): void {
    const { contents, outbox, sendPiece } = this.#parts;
    if (outbox.has(peer, want.transfer)) {
      sendPiece(peer, want.transfer, want.offset);
      return;
    }
    const before = this.#offered.get(peer);
    this.#offered.set(peer, contents.seen.copy());
    if (before === undefined || this.#isStuck(want.seen, before))
      sendPiece(peer, outbox.begin(peer, contents.encode()), 0);
  }

  /**
   * True if the peer needs a state transfer. That is the case if its version vector `theirs` still lacks an update that
   * this replica had at the previous request (`before`), and the delta log cannot supply that update.
   */
  #isStuck(theirs: Clock, before: Clock): boolean {
    // The digests differ although both replicas have the same updates, so they must have trimmed to different times.
    if (theirs.equals(this.#parts.contents.seen) && theirs.equals(before)) return true;
    return before.some((actor, count) => {
      const have = theirs.get(actor);
      return have < count && !(actor === this.#actor && this.#log.covers(have + 1));
    });
  }
}
