/**
 * The queue of a Raft node's outgoing messages. It enforces the rule that state which a message promises, such as a
 * vote or an acknowledged entry, must be durable before the message is sent.
 *
 * Each change of the persistent state gets a sequence number. A message that depends on that state waits until every
 * earlier change is durable.
 */
import type { Message } from "./message.ts";

const NO_MESSAGES: readonly Message[] = [];

type Held = { readonly sequence: number; readonly message: Message };

export class Outbox {
  // The sequence numbers of the latest change, the latest change taken for writing, and the latest durable change.
  // Invariant: `#durable <= #taken <= #latest`.
  #latest = 0;
  #taken = 0;
  #durable = 0;
  readonly #held: Held[] = [];
  #messages: Message[] | null = null;
  readonly #onSend: (message: Message) => void;

  /** `onSend` is called for each message when it becomes ready to be sent. */
  constructor(onSend: (message: Message) => void) {
    this.#onSend = onSend;
  }

  /** Records a change of the persistent state: the term, the vote or the log. */
  changed(): void {
    this.#latest += 1;
  }

  get hasUnsaved(): boolean {
    return this.#latest !== this.#taken;
  }

  /**
   * Marks all changes so far as being written. Returns the latest sequence number, to be passed to `saved` afterwards.
   */
  takeUnsaved(): number {
    this.#taken = this.#latest;
    return this.#taken;
  }

  /**
   * Called when the changes up to `sequence` are durable. Releases the messages that waited for them, and drops those
   * that are not of the current `term`.
   */
  saved(sequence: number, term: number): void {
    this.#durable = sequence;
    while (this.#held.length > 0 && this.#held[0]!.sequence <= sequence) {
      const held = this.#held.shift()!;
      // Drop a message of an earlier term, which is obsolete.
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

  /** The messages that are ready to be sent. Unlike `take`, this does not remove them. */
  get ready(): readonly Message[] {
    return this.#messages ?? NO_MESSAGES;
  }

  take(): readonly Message[] {
    const messages = this.#messages ?? NO_MESSAGES;
    this.#messages = null;
    return messages;
  }
}
