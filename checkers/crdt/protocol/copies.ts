/** Checks that a replica's acknowledgements are accurate, both to its peers and to the callers of its updates. */
import type { Boot } from "./boot.ts";
import { countOf, covers, NONE, nameOf } from "./counts.ts";
import { type Input, type Message, type Sent, type Status, seenOf } from "./step.ts";

/** A local update that the replica has not yet acknowledged to its caller. */
type Waiting = { readonly key: string; readonly sequence: number; readonly copies: number; isStored: boolean };

export class Copies {
  readonly #boot: Boot;
  /**
   * For each peer and object key, the number of this replica's updates that the peer's newest boot has acknowledged.
   */
  readonly #acks: Map<string, Map<string, number>> = new Map();
  readonly #waiting: Map<string, Waiting> = new Map();

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  ackedBy(peer: string, key = ""): number {
    return this.#acks.get(peer)?.get(key) ?? 0;
  }

  /** The local updates that are durable here, but not yet acknowledged to their callers. */
  get awaited(): readonly Waiting[] {
    return [...this.#waiting.values()].filter(({ isStored }) => isStored);
  }

  /** Records the acknowledgements in an incoming message that the replica is required to accept. */
  take({ from, message }: Input<Message>): void {
    if ("have" in message) this.#raise(from, "", message.have);
    else if ("durable" in message) this.#raise(from, "", countOf(message.durable, this.#boot.actor));
    else if ("acks" in message) for (const { key, count } of message.acks) this.#raise(from, key, count);
  }

  /** Discards a peer's acknowledgements when it restarts, because the new boot may have lost those updates. */
  forget(peer: string): void {
    this.#acks.delete(peer);
  }

  made(key: string, sequence: number, copies: number): void {
    this.#waiting.set(nameOf(key, this.#boot.actor, sequence), { key, sequence, copies, isStored: false });
  }

  stored(key: string, sequence: number): void {
    const waiting = this.#waiting.get(nameOf(key, this.#boot.actor, sequence));
    if (waiting !== undefined) waiting.isStored = true;
  }

  /**
   * Called when the replica acknowledges an update to its caller. Checks that the update is durable and that enough
   * peers have confirmed a copy.
   */
  resolved(key: string, sequence: number): void {
    const name = nameOf(key, this.#boot.actor, sequence);
    const waiting = this.#waiting.get(name);
    this.#waiting.delete(name);
    const count = this.#boot.peers.filter((peer) => this.ackedBy(peer, key) >= sequence).length;
    if (waiting === undefined || (waiting.isStored && count >= waiting.copies)) return;
    const lacks = waiting.isStored
      ? `${count} of ${waiting.copies} peers had acknowledged it in their newest boots`
      : "it was not durable";
    this.#boot.violate("crdt-releases", `acknowledged ${name} when ${lacks}`);
  }

  checkSent({ to, message }: Sent<Message>, status: Status): void {
    if (!isAckValid(message, this.#boot.actorOf(to), status))
      this.#boot.violate("crdt-releases", `told ${to} in "${message.type}" something other than what is durable`);
  }

  #raise(peer: string, key: string, count: number): void {
    if (count > this.ackedBy(peer, key))
      this.#acks.set(peer, (this.#acks.get(peer) ?? new Map<string, number>()).set(key, count));
  }
}

/**
 * True if a message to `actor` acknowledges only updates that are durable according to `status`, the sender's status.
 */
function isAckValid(message: Message, actor: string, status: Status): boolean {
  const durable = status.durable ?? NONE;
  if ("have" in message) return message.have <= countOf(durable, actor);
  if ("durable" in message) return covers(durable, message.durable);
  // A keyed replica does not expose which updates are durable, so compare with the updates in memory. `DiskMonitor`
  // checks durability.
  return !("acks" in message) || message.acks.every(({ key, count }) => count <= countOf(seenOf(status, key), actor));
}
