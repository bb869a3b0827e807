/**
 * Emulates LISTEN separately for each connection. The shared backend listens on the channels of all connections, and
 * this code routes each notification to its listeners.
 */
import type { Backend } from "./backend.ts";
import { isIdle, stringsOf } from "./protocol.ts";
import { typeOf } from "../wire.ts";
import { statementPattern } from "./sql-text.ts";

const COMMAND = statementPattern(/(?:un)?listen\b\s*(?:"((?:[^"]|"")+)"|(\*|[\w$\u0080-\uffff]+))/);
const NAME_BYTES_MAX = 63;

/** The effect of a LISTEN or UNLISTEN command. A null channel means all channels. */
type Change = { readonly isListening: boolean; readonly channel: string | null };
/** The listeners of each channel that any connection has listened on. */
export type Channels = Map<string, Set<Subscriptions>>;

export class Subscriptions {
  readonly #backend: Backend;
  readonly #channels: Channels;
  readonly #send: (message: Buffer) => void;
  /**
   * The channels named by the LISTEN and UNLISTEN commands in the running SQL that have not completed yet. Null stands
   * for `*`.
   */
  #named: (string | null)[] = [];
  /** The subscription changes of the open transaction, which take effect when it commits. */
  #pending: Change[] = [];
  #hasUnlistened = false;

  constructor(backend: Backend, channels: Channels, send: (message: Buffer) => void) {
    this.#backend = backend;
    this.#channels = channels;
    this.#send = send;
  }

  note(sql: string): void {
    this.#named = [...sql.matchAll(COMMAND)].map(([, quoted, word]) => {
      if (word === "*") return null;
      const name = quoted?.replaceAll('""', '"') ?? word!.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
      return Buffer.from(name)
        .toString("utf8", 0, NAME_BYTES_MAX)
        .replace(/\uFFFD$/, "");
    });
  }

  /**
   * Forwards the notifications in a reply to the other listening connections, and returns the messages meant for this
   * connection.
   */
  route(reply: readonly Buffer[]): Buffer[] {
    const own = reply.filter((message) => {
      const type = typeOf(message);
      if (type === "C") this.#completed(stringsOf(message, 1)[0]);
      if (type === "E") this.#pending = [];
      if (type !== "A") return true;
      this.#commit();
      const listeners = this.#channels.get(stringsOf(message, 1, 9)[0]!);
      for (const listener of listeners ?? []) if (listener !== this) listener.#send(message);
      // Keep a notification for an unknown channel, because its LISTEN must have run inside a function.
      return listeners?.has(this) ?? true;
    });
    if (isIdle(reply)) this.#commit();
    return own;
  }

  /**
   * After an UNLISTEN by this connection, subscribes the shared backend again to the channels that still have
   * listeners.
   */
  async restore(): Promise<void> {
    if (!this.#hasUnlistened) return;
    this.#hasUnlistened = false;
    for (const [channel, listeners] of this.#channels)
      if (listeners.size > 0) await this.#backend.query(`LISTEN "${channel.replaceAll('"', '""')}"`);
  }

  unlistenAll(): void {
    for (const listeners of this.#channels.values()) listeners.delete(this);
  }

  #completed(tag: string | undefined): void {
    if (tag === "ROLLBACK") this.#pending = [];
    if (tag === "COMMIT") this.#commit();
    if (tag !== "LISTEN" && tag !== "UNLISTEN" && tag !== "DISCARD ALL") return;
    const channel = tag === "DISCARD ALL" ? null : this.#named.shift();
    if (channel !== undefined) this.#pending.push({ isListening: tag === "LISTEN", channel });
    this.#hasUnlistened ||= tag !== "LISTEN";
  }

  #commit(): void {
    for (const { isListening, channel } of this.#pending.splice(0)) {
      if (channel === null) this.unlistenAll();
      else if (isListening) this.#channels.set(channel, (this.#channels.get(channel) ?? new Set()).add(this));
      else this.#channels.get(channel)?.delete(this);
    }
  }
}
