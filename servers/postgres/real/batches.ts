/**
 * Cuts the messages of a client into batches: what a backend can work off without more input, and whose end can be told
 * from its replies. Messages of the extended protocol wait until the client asks for their replies.
 */
import { FLUSH, typeOf } from "../wire.ts";

export type Batch = {
  readonly messages: readonly Buffer[];
  /** How many replies end it; null if ReadyForQuery does. */
  readonly replies: number | null;
};

/** What to do next: run a batch, pass a message to the client, or end the session. */
export type Next = Batch | Buffer | "terminate";

const EXTENDED = "PBDEC";
const COPY_DATA = "dcf";
/** The last reply to Parse, Bind, Close, Describe or Execute. */
const FINAL_REPLIES = "123TnCIs";

export class Batches {
  /** The backend's last message was ReadyForQuery. */
  isSynced = true;
  readonly #queue: Buffer[] = [];
  /** The protocol by which the COPY FROM STDIN in progress was started. */
  #copying: "simple" | "extended" | null = null;
  /** After an error, Postgres skips messages until Sync. This is its reply to that. */
  #ready: Buffer | null = null;
  #isSimple = false;
  #replies: number | null = null;
  #hasOwnSync = false;

  add(message: Buffer): void {
    this.#queue.push(message);
  }

  /** Null if the client has to send more first. */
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
    // The rest of a COPY that has failed.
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
   * Takes the next reply to the batch. "sync": send Sync, because only its reply shows that the backend has rolled back.
   * "withheld": that reply, which the client gets when it asks for it.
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

  /** The number of messages up to the first one of such a type; 0 if there is none. */
  #endOf(isLast: (type: string) => boolean): number {
    return this.#queue.findIndex((each) => isLast(typeOf(each))) + 1;
  }
}
