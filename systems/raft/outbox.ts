/**
 * Messages on their way out, and the rule of durability: what a message promises has to be on the disk before it
 * leaves.
 *
 * Each change of the node's persistent state gets a number; a message that rests on the state waits until every change
 * made before it is durable.
 */
import type { Message } from "./message.ts";

const NO_MESSAGES: readonly Message[] = [];

type Held = { readonly sequence: number; readonly message: Message };

export class Outbox {
  // Invariant: #durable <= #taken <= #latest.
  #latest = 0;
  #taken = 0;
  #durable = 0;
  readonly #held: Held[] = [];
  #messages: Message[] | null = null;
  readonly #onSend: (message: Message) => void;

  /** `onSend` hears of a message when nothing holds it back any more. */
  constructor(onSend: (message: Message) => void) {
    this.#onSend = onSend;
  }

  /** The persistent state changed. */
  changed(): void {
    this.#latest += 1;
  }

  get hasUnsaved(): boolean {
    return this.#latest !== this.#taken;
  }

  /** All changes so far are being made durable; returns their number, for `saved`. */
  takeUnsaved(): number {
    this.#taken = this.#latest;
    return this.#taken;
  }

  /** Changes up to `sequence` are durable: what waited for them goes out, unless it is of an earlier term. */
  saved(sequence: number, term: number): void {
    this.#durable = sequence;
    while (this.#held.length > 0 && this.#held[0]!.sequence <= sequence) {
      const held = this.#held.shift()!;
      // What was said in an earlier term interests nobody any more.
      if (held.message.term === term) this.send(held.message);
    }
  }

  send(message: Message): void {
    if (this.#messages === null) this.#messages = [message];
    else this.#messages.push(message);
    this.#onSend(message);
  }

  /** Holds the message back until every change made so far is durable. */
  sendWhenDurable(message: Message): void {
    if (this.#durable === this.#latest) this.send(message);
    else this.#held.push({ sequence: this.#latest, message });
  }

  /** What `take` would return. */
  get ready(): readonly Message[] {
    return this.#messages ?? NO_MESSAGES;
  }

  take(): readonly Message[] {
    const messages = this.#messages ?? NO_MESSAGES;
    this.#messages = null;
    return messages;
  }
}
