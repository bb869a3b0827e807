/**
 * Reports to the tap the statements that a program sends to its embedded database during one boot. An asynchronous
 * statement, which runs on another thread, can be suspended like any message. A synchronous one cannot, since nothing
 * else runs meanwhile, but the program can be killed before it.
 */
import { current } from "../../runtime/guards/kit.ts";
import { GuestExit } from "../../runtime/guests/errors.ts";
import {
  type Connection,
  EMBEDDED_ADVICE,
  embeddedStatement,
  errorIn,
  lockedError,
  type Watcher,
  watchEmbedded,
} from "../../servers/embedded.ts";
import { oneLine } from "../../servers/kit/reader.ts";
import type { Host } from "../../sim/host.ts";
import { EPISODE_KILL } from "../../run/verdict/tested.ts";
import type { Draft, Message, Tap, Who } from "./tap.ts";

export class TappedEmbedded implements Watcher<Message, Who | undefined> {
  /** Stops watching the database. Call it when the program has ended. */
  readonly close: () => void;
  readonly #tap: Tap;
  /**
   * The hosts of the program and of its child processes. The key is each boot's object of globals, which identifies the
   * boot whose code is running.
   */
  readonly #hosts: Map<unknown, Host> = new Map();
  /** The first message of each connection's open transaction. */
  readonly #begun: Map<Connection, Message> = new Map();
  /** Each connection's `totalChanges` when its last transaction ended. */
  readonly #changes: WeakMap<Connection, number> = new WeakMap();
  #resumed: { readonly atUs: number; readonly who: Who | undefined } | null = null;
  #last: { readonly atUs: number; readonly message: Message } | null = null;

  constructor(tap: Tap, host: Host) {
    this.#tap = tap;
    this.close = watchEmbedded(tap.files.get(host.name)!, this);
  }

  /** Registers the host whose event is running: that of the program, or of one of its children. */
  add(host: Host): void {
    this.#hosts.set(current(), host);
  }

  /** The host whose code is using the database. */
  get #host(): Host {
    return this.#hosts.get(current())!;
  }

  get transactions(): Message[] {
    return [...this.#begun].flatMap(([{ isInTransaction }, message]) => (isInTransaction ? [message] : []));
  }

  wantsSites(): boolean {
    return this.#tap.isFollowing;
  }

  /**
   * Returns the request that the running code belongs to, if known. Code that runs in the event that delivers a result
   * belongs to the request that awaited that result.
   */
  caller(): Who | undefined {
    const { running } = this.#tap;
    if (this.#resumed?.atUs === this.#tap.eventUs()) return this.#resumed.who;
    return running.length === 1 ? running[0] : undefined;
  }

  resume(who: Who | undefined): void {
    this.#resumed = { atUs: this.#tap.eventUs(), who };
  }

  gate(text: string, site: string | undefined, who: Who | undefined, pass: () => void): Message | undefined {
    const tap = this.#tap;
    const host = this.#host;
    const draft = draftOf(text);
    const message = draft && tap.send(host, { ...draft, site, who, embedded: {} }, pass);
    if (message === undefined || tap.held?.message !== message) pass();
    return message;
  }

  onStatement(
    connection: Connection,
    text: string,
    site: string | undefined,
    gated?: Message,
  ): (outcome: string) => void {
    const draft = draftOf(text);
    if (draft === undefined) return () => {};
    const tap = this.#tap;
    const message = gated ?? this.#sendAtOnce({ ...draft, site });
    const wasOpen = connection.isInTransaction;
    Object.assign(message, draft, { isInTransaction: wasOpen });
    if (tap.failing === message) {
      tap.log.splice(tap.log.indexOf(message), 0, "the next statement fails, as if another connection had the lock");
      const failure = lockedError();
      [message.reply, message.error] = [failure.outcome, "other"];
      throw failure;
    }
    if (!this.#changes.has(connection)) this.#changes.set(connection, connection.totalChanges);
    return (outcome) => {
      [message.reply, message.error] = [outcome, errorIn(outcome)];
      message.isInTransaction ||= connection.isInTransaction;
      tap.onReply(message);
      if (connection.isInTransaction && !wasOpen) this.#begun.set(connection, message);
      if (connection.isInTransaction || !connection.isOpen) return;
      this.#begun.delete(connection);
      const commits = this.#changes.get(connection) !== connection.totalChanges && draft.statement.role !== "rollback";
      message.embedded = { ...message.embedded, commits };
      this.#changes.set(connection, connection.totalChanges);
    };
  }

  #sendAtOnce(draft: Draft): Message {
    const tap = this.#tap;
    const host = this.#host;
    const atUs = tap.eventUs();
    const earlier = this.#last !== null && tap.log.includes(this.#last.message) ? this.#last : null;
    // The statements of one event belong to one request. If two requests were sent at once, events are assumed to
    // alternate between them.
    const inTurn: Who = earlier?.message.who === "A" ? "B" : "A";
    const who = earlier?.atUs === atUs ? earlier.message.who : tap.isAtOnce ? inTurn : undefined;
    const message = tap.send(host, { ...draft, embedded: { isSynchronous: true }, who }, null);
    this.#last = { atUs, message };
    if (tap.killed !== message) return message;
    host.exit(EPISODE_KILL);
    throw new GuestExit(null);
  }
}

/** Describes an SQL statement as a message for the tap. Returns undefined for housekeeping, which the tap ignores. */
function draftOf(sql: string): Draft | undefined {
  const statement = embeddedStatement(sql);
  return statement.role === "housekeeping" ? undefined : { text: oneLine(sql), statement, advice: EMBEDDED_ADVICE };
}
