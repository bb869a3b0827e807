/** Acknowledgements must be true: those that a replica sends to its peers, and those that it gives to its callers. */
import type { Boot } from "./boot.ts";
import { countOf, covers, NONE, nameOf } from "./counts.ts";
import { type Input, type Message, type Sent, type Status, seenOf } from "./step.ts";

/** An own update whose caller has no answer yet. */
type Waiting = { readonly key: string; readonly sequence: number; readonly copies: number; isStored: boolean };

export class Copies {
  readonly #boot: Boot;
  /** By peer and key, how many own updates the peer's newest boot has acknowledged. */
  readonly #acks: Map<string, Map<string, number>> = new Map();
  readonly #waiting: Map<string, Waiting> = new Map();

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  ackedBy(peer: string, key = ""): number {
    return this.#acks.get(peer)?.get(key) ?? 0;
  }

  /** The durable updates whose callers wait for copies. */
  get awaited(): readonly Waiting[] {
    return [...this.#waiting.values()].filter(({ isStored }) => isStored);
  }

  /** Notes the acknowledgements in a message that the replica must take. */
  take({ from, message }: Input<Message>): void {
    if ("have" in message) this.#raise(from, "", message.have);
    else if ("durable" in message) this.#raise(from, "", countOf(message.durable, this.#boot.actor));
    else if ("acks" in message) for (const { key, count } of message.acks) this.#raise(from, key, count);
  }

  /** A new boot of the peer may have lost what the last one acknowledged. */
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

  /** The replica reports to its caller that the update is safe. */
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
    if (!isTruthful(message, this.#boot.actorOf(to), status))
      this.#boot.violate("crdt-releases", `told ${to} in "${message.type}" something other than what is durable`);
  }

  #raise(peer: string, key: string, count: number): void {
    if (count > this.ackedBy(peer, key))
      this.#acks.set(peer, (this.#acks.get(peer) ?? new Map<string, number>()).set(key, count));
  }
}

/** Whether a message to `actor` acknowledges no more than its sender has. */
function isTruthful(message: Message, actor: string, status: Status): boolean {
  const durable = status.durable ?? NONE;
  if ("have" in message) return message.have <= countOf(durable, actor);
  if ("durable" in message) return covers(durable, message.durable);
  // A keyed replica does not publish what is durable, so the monitor of the disks checks that.
  return !("acks" in message) || message.acks.every(({ key, count }) => count <= countOf(seenOf(status, key), actor));
}
