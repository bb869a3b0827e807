/**
 * Groups a Postgres client's messages into batches. A backend can process a batch without further input, and its
 * replies show when the batch has ended. Messages of the extended protocol are held until the client requests their
 * replies with Sync or Flush.
 */
import { EXTENDED, FLUSH, typeOf } from "../wire.ts";

export type Batch = {
  readonly messages: readonly Buffer[];
  /** The number of replies after which the batch is complete, or null if it ends with ReadyForQuery. */
  readonly replies: number | null;
};

/** A session's next step: a batch to run on the backend, a message to send to the client, or the end of the session. */
export type Next = Batch | Buffer | "terminate";

const COPY_DATA = "dcf";
/** The message types that complete the reply to a Parse, Bind, Close, Describe or Execute. */
const FINAL_REPLIES = "123TnCIs";

export class Batches {
  /** True if the backend's last message was ReadyForQuery. */
  isSynced = true;
  readonly #queue: Buffer[] = [];
  /** The protocol that started the COPY FROM STDIN in progress, or null if there is none. */
  #copying: "simple" | "extended" | null = null;
  /**
   * The ReadyForQuery that is withheld after an error. As in Postgres, the client's messages are skipped until its
   * Sync, which gets this reply.
   */
  #ready: Buffer | null = null;
  #isSimple = false;
  #replies: number | null = null;
  #hasOwnSync = false;

  add(message: Buffer): void {
    this.#queue.push(message);
  }

  /** Returns the next step, or null if the client must send more messages first. */
  next(): Next | null {
    const queue = this.#queue;
    if (this.#ready !== null) {
      const last = typeOf(queue.splice(0, this.#endOf((type) => "SX".includes(type)) || queue.length).at(-1) ?? FLUSH);
      const ready = this.#ready;
      if (last === "S") this.#ready = null;
      return last === "S" ? ready : last === "X" ? "terminate" : null;
    }
    if (this.#copying !== null) {
      const data = queue.splice(
        0,
        this.#endOf((type) => !"dHS".includes(type)),
      );
      if (data.length === 0) return null;
      if (typeOf(data.at(-1)!) === "X") return "terminate";
      return this.#copying === "simple" ? this.#begin(data, null) : this.#begin([...data, FLUSH], 1);
    }
    // Discard the remaining data messages of a failed COPY.
    queue.splice(0, (this.#endOf((type) => !COPY_DATA.includes(type)) || queue.length + 1) - 1);
    const end = this.#endOf((type) => !EXTENDED.includes(type));
    if (end === 0) return null;
    const last = typeOf(queue[end - 1]!);
    this.#isSimple = end === 1;
    if (last === "H") return this.#begin(queue.splice(0, end), end - 1);
    if (last !== "S" && end > 1) return this.#begin([...queue.splice(0, end - 1), FLUSH], end - 1);
    return last === "X" ? "terminate" : this.#begin(queue.splice(0, end), null);
  }

  /**
   * Classifies the backend's next reply to the current batch. "more" and "last" say whether the batch continues. "sync"
   * means that the caller must send Sync after an error, because only its reply confirms the rollback. "withheld" marks
   * that reply, which is kept until the client sends its own Sync.
   */
  take(reply: Buffer): "more" | "last" | "sync" | "withheld" {
    const type = typeOf(reply);
    if (type === "G") {
      this.#copying = this.#isSimple ? "simple" : "extended";
      return "last";
    }
    if (type === "Z") {
      this.isSynced = true;
      if (this.#hasOwnSync) this.#ready = reply;
      return this.#hasOwnSync ? "withheld" : "last";
    }
    if (this.#replies === null || this.#hasOwnSync) return "more";
    this.#hasOwnSync = type === "E";
    if (this.#hasOwnSync) return "sync";
    return FINAL_REPLIES.includes(type) && --this.#replies === 0 ? "last" : "more";
  }

  #begin(messages: readonly Buffer[], replies: number | null): Batch {
    [this.#replies, this.#hasOwnSync, this.#copying] = [replies, false, null];
    if (replies !== 0) this.isSynced = false;
    return { messages, replies };
  }

  /**
   * Returns the number of queued messages up to and including the first whose type satisfies `isLast`, or 0 if there is
   * none.
   */
  #endOf(isLast: (type: string) => boolean): number {
    return this.#queue.findIndex((each) => isLast(typeOf(each))) + 1;
  }
}
