/**
 * The tap intercepts the programs' connections and file operations. It logs their outgoing messages, suspends a chosen
 * one, and tracks which transactions are open. A is the request under test, and B the one that races with it.
 */
import { eventHooks, guestCallSite } from "../../runtime/engine/event-hooks.ts";
import type { Advice } from "../../servers/kit/advice.ts";
import type { Response } from "../../servers/kit/reader.ts";
import { resolverOf, type Statement } from "../../servers/kit/statement.ts";
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { type SystemCalls, systemCallsOf, withSystemCalls } from "../../sim/disk/system-calls.ts";
import type { Host, Net } from "../../sim/host.ts";
import { hostWith, watchingChildren } from "../simulated/connections.ts";
import { fileMessage, isDataFile } from "./file-store.ts";
import { TappedConnection } from "./tapped-connection.ts";
import { TappedEmbedded } from "./tapped-embedded.ts";

export type Who = "A" | "B";

export type Message = {
  /**
   * The request that sent the message. It is inferred from the order of events. `Tap.end` corrects it from `tag`, if
   * the program's async context provided one.
   */
  who: Who;
  readonly tag?: Who | undefined;
  /** The name of the program that sent the message. */
  readonly from: string;
  /** The destination host. For a file operation or an embedded database, it is the program's own host. */
  readonly to: string;
  site: string | undefined;
  /** The connection that carried the message. Null for a file operation, and for an embedded database. */
  readonly connection: TappedConnection | null;
  /** The statement or command in readable form, as findings show it. `reply` is the same for its reply. */
  text: string;
  statement: Statement;
  readonly advice?: Advice | undefined;
  reply?: string;
  error?: Response["error"];
  /** True if a transaction was open just before or just after this message. */
  isInTransaction?: boolean;
  /** The value of the tap's `activity` counter when the message was sent. `repliedAt` is its value at the reply. */
  readonly sentAt: number;
  repliedAt?: number;
  /** Present for a statement of an embedded database. `commits` is true if changed data was committed when it ended. */
  embedded?: { readonly isSynchronous?: true; readonly commits?: boolean };
};

export type Draft = Pick<Message, "text" | "statement" | "advice" | "embedded"> &
  Partial<Pick<Message, "to" | "connection" | "site">> & { readonly who?: Who | undefined };

/**
 * A suspended message. `pass` sends it on, and must be called in an event of its host. `blocksB` is set if a message of
 * request B is queued behind it.
 */
export type Held = { readonly message: Message; pass: () => void; isReleased: boolean; blocksB?: true };

const POLL_US = { min: 200, max: 20_000 };
const MESSAGES_MAX = 10_000;

export class Tap {
  /** The messages since `begin`, in the order in which they left the programs. A string is a remark for the reader. */
  log: (Message | string)[] = [];
  held: Held | null = null;
  /** The number of the message at which to suspend request A, counted from 0. Null for no suspension. */
  holdAt: number | null = null;
  /**
   * An alternative to suspending the chosen message. "kill" kills the program before a synchronous statement, and
   * "fail" makes an embedded database fail it. "reply" and "commit" send it, and delay its reply or its implicit
   * commit.
   */
  instead: "kill" | "fail" | "reply" | "commit" | null = null;
  /** Completes the tables that a statement reads and writes, from the servers' schema catalogues. */
  resolve: (statement: Statement) => Statement = resolverOf([]);
  /**
   * The hosts whose traffic since `begin` could not be decoded: its protocol is "unknown", or its decoder is "broken".
   */
  undecoded: Map<string, "unknown" | "broken"> = new Map();
  killed: Message | null = null;
  failing: Message | null = null;
  /** With real processes: the message at which request A is to be suspended, until A has sent it. */
  missed: Message | undefined;
  /** True if requests A and B were sent at the same time, and neither is suspended. */
  isAtOnce = false;
  /** Returns the time of the current event. A host's own clock will not do, since it advances while a call blocks. */
  eventUs: () => number = () => 0;
  /** The number of requests, messages and replies so far. A change shows that the programs are still active. */
  activity = 0;
  /** The requests that are in progress and not suspended, to which new messages are attributed. */
  running: readonly Who[] = ["A"];
  /** If true, programs that boot from now on record the source line that sends each message. That is slow. */
  wantsSites = false;
  /** True while source lines are being recorded: between `begin` and `end`, if `wantsSites` is set. */
  #isFollowing = false;
  readonly connections: Set<TappedConnection> = new Set();
  /**
   * The open transactions that belong to a session rather than a connection, each with its first message, by session
   * id.
   */
  readonly sessions: Map<string, Message> = new Map();
  /** The names of the programs that have listened on their port since they last booted. */
  readonly listening: Set<string> = new Set();
  readonly files: Map<string, FileSystem> = new Map();
  readonly #sites: Map<string, string> = new Map();
  readonly #embedded: Map<string, TappedEmbedded> = new Map();
  /** For each program, the request whose data has arrived last, and when. */
  readonly #arrivals: Map<string, { readonly who: Who; readonly atUs: number } | undefined> = new Map();
  #count = 0;
  /**
   * The requests that have received a reply and sent nothing since. The next message most likely comes from one of
   * them.
   */
  #replied: Who[] = [];
  #addresses = 0;

  begin(): void {
    this.release();
    this.#isFollowing = this.wantsSites;
    this.log = [];
    this.undecoded = new Map();
    [this.holdAt, this.instead, this.killed, this.failing, this.isAtOnce] = [null, null, null, null, false];
    this.running = ["A"];
    this.#count = 0;
    this.#replied = [];
  }

  /** Ends an execution, and returns its log. Messages that were only partly written are omitted. */
  end(): Tap["log"] {
    for (const each of this.messages) each.statement = this.resolve(each.statement);
    this.#isFollowing = false;
    // The first statement on a new connection has no caller on its stack, so take the source line from the same
    // statement elsewhere.
    const shapeOf = ({ text }: Message): string => text.replace(/'(?:[^']|'')*'|\S*\d\S*/g, "");
    const messages = this.wantsSites ? this.messages : [];
    for (const each of messages) if (each.site !== undefined) this.#sites.set(shapeOf(each), each.site);
    for (const each of messages) each.site ??= this.#sites.get(shapeOf(each));
    for (const [i, each] of messages.entries()) {
      // An untagged BEGIN, such as the first statement on a new connection, belongs to the request that uses that
      // connection next.
      const next = messages.slice(i + 1).find(({ connection }) => connection === each.connection);
      each.who = each.tag ?? (each.statement.role === "begin" ? next?.tag : undefined) ?? each.who;
    }
    return this.log.filter((each) => typeof each === "string" || each.text !== "");
  }

  /** A counter that changes whenever the application's data may have changed. */
  get version(): number {
    return this.activity;
  }

  /**
   * True if a statement should not count as a message, such as a driver's housekeeping. An empty `text` means that the
   * statement is not complete yet.
   */
  ignores(_connection: TappedConnection, _text: string, { role }: Statement): boolean {
    return role === "housekeeping";
  }

  /**
   * Arranges to suspend request A at message number `holdAt`. `usual` lists the messages that A sends when it runs
   * alone.
   */
  aim(holdAt: number, _usual: readonly Message[]): void {
    this.holdAt = holdAt;
  }

  get isFollowing(): boolean {
    return this.#isFollowing;
  }

  get messages(): Message[] {
    return this.log.filter((each) => typeof each !== "string");
  }

  /** The first message of each open transaction. */
  get transactions(): Message[] {
    const embedded = [...this.#embedded.values()].flatMap(({ transactions }) => transactions);
    return [
      ...[...this.connections].flatMap(({ transaction }) => transaction ?? []),
      ...embedded,
      ...this.sessions.values(),
    ];
  }

  /**
   * Releases the suspended message, and suspends request A at the next message that it sends. Messages that A sent in
   * the meantime are not suspended.
   */
  step(): void {
    this.holdAt = this.#count;
    this.release();
  }

  release(): void {
    if (this.held === null) return;
    this.held.isReleased = true;
    if (this.log.includes(this.held.message)) this.log.push("the reply reaches A");
    else this.log.push(this.held.message);
    this.held = null;
    this.#replied = [];
  }

  /** Discards the connections, transactions and suspended message of a program. Call it when the program has ended. */
  forget(name: string): void {
    this.#isFollowing = false;
    this.listening.delete(name);
    this.#embedded.get(name)?.close();
    this.#embedded.delete(name);
    if (this.held?.message.from === name) this.held = null;
    for (const each of this.connections) if (each.from === name) this.connections.delete(each);
    for (const [id, { from }] of this.sessions) if (from === name) this.sessions.delete(id);
  }

  /**
   * Returns a host whose connections and file operations pass through the tap. Call it when a program boots. `port` is
   * the port on which that program serves requests, if any.
   */
  watched(host: Host, port: number | null): Host {
    const { fileSystem } = systemCallsOf(host.disk);
    fileSystem.readPaths ??= new Set();
    this.files.set(host.name, fileSystem);
    this.#embedded.set(host.name, new TappedEmbedded(this, host));
    this.#arrivals.delete(host.name);
    return watchingChildren(this.#tapped(host, port), (child) => this.#tapped(child, port));
  }

  /**
   * Returns a wrapper of the host that intercepts the traffic of a program, or of one of its child processes. Call it
   * in the first event of that host.
   */
  #tapped(host: Host, port: number | null): Host {
    const calls = systemCallsOf(host.disk);
    this.#embedded.get(host.name)!.add(host); // `watched` has registered the program.
    if (this.wantsSites) {
      const hooks = eventHooks();
      hooks.followsCallSites = () => this.#isFollowing;
      hooks.tagOfEvent = () => {
        const arrival = this.#arrivals.get(host.name);
        return arrival?.atUs === host.clock.monotonicUs() ? arrival.who : undefined;
      };
    }
    const connect: Net["connect"] = (to, handlers, options) => {
      if (to.host === host.name) return host.net.connect(to, handlers, options);
      return host.net.connect(to, (connection) => new TappedConnection(this, host, connection).wrap(handlers), options);
    };
    const listen: Net["listen"] = (wanted, accept, options) => {
      if (wanted !== port) return host.net.listen(wanted, accept, options);
      this.listening.add(host.name);
      const tagging: typeof accept = (connection) => {
        const who = this.running.at(-1)!;
        const handlers = accept(fromNewAddress(connection, ++this.#addresses));
        const onData = (bytes: Uint8Array): void | Promise<void> => {
          this.#arrivals.set(host.name, this.isAtOnce ? undefined : { who, atUs: host.clock.monotonicUs() });
          return handlers.onData(bytes);
        };
        return { ...handlers, onData };
      };
      return host.net.listen(wanted, tagging, options);
    };
    const submit: SystemCalls["submit"] = (call) => {
      if (!isDataFile(calls.fileSystem, call.path)) return calls.submit(call);
      return new Promise((resolve, reject) => {
        const message = this.send(host, fileMessage(call), () => pass());
        const pass = (): void =>
          void calls
            .submit(call)
            .finally(() => this.onReply(message))
            .then(resolve, reject);
        if (this.held?.message !== message) pass();
      });
    };
    const disk = withSystemCalls(Object.create(host.disk), { ...calls, submit });
    return hostWith(host, { net: { ...host.net, connect, listen }, disk });
  }

  /**
   * Records an outgoing message. If it is the one to suspend, it becomes `held`, and `pass` is called at its release. A
   * null `pass` means that the message cannot be suspended.
   */
  send(host: Host, draft: Draft, pass: (() => void) | null): Message {
    const { to = host.name, connection = null } = draft;
    const who = draft.who ?? (this.running.length === 1 ? this.running[0]! : (this.#replied.shift() ?? "B"));
    const site = draft.site ?? (this.#isFollowing ? guestCallSite()?.() : undefined);
    const tag =
      this.#isFollowing && draft.embedded === undefined ? (eventHooks().tag?.() as Who | undefined) : undefined;
    const message = { ...draft, who, tag, from: host.name, to, site, connection, sentAt: this.activity++ };
    if (who !== "A" || !this.isWanted(message) || this.held !== null) {
      if (connection?.isHeld !== true) this.list(message);
      else if (who === "B" && this.held !== null) this.held.blocksB = true;
      return message;
    }
    if (pass === null && this.instead === "kill") {
      this.killed = message;
      return message;
    }
    if (pass === null || this.instead === "fail") {
      if (this.instead === "fail") this.failing = message;
      else this.holdAt = this.#count;
      this.list(message);
      return message;
    }
    this.held = { message, pass, isReleased: false };
    this.passAtRelease(host, this.held);
    return message;
  }

  /** Returns true if this is the message to suspend. Called once for each message of request A. */
  protected isWanted(_message: Message): boolean {
    return this.#count++ === this.holdAt;
  }

  /**
   * Polls on the program's host until the message is released, and then sends it on. Only an event of that host may use
   * its connections.
   */
  protected passAtRelease(host: Host, held: Held): void {
    const poll = (afterUs: number): void =>
      void host.timers.after(afterUs, () => (held.isReleased ? held.pass() : poll(Math.min(POLL_US.max, 2 * afterUs))));
    poll(POLL_US.min);
  }

  list(message: Message): void {
    if (this.log.length < MESSAGES_MAX) this.log.push(message);
  }

  onReply(message: Message): void {
    const { who } = message;
    message.repliedAt = this.activity++;
    if (!this.#replied.includes(who)) this.#replied.push(who);
  }
}

/**
 * Gives a client's connection a new source address, so that a rate limiter does not add up the requests of all
 * episodes.
 */
export function fromNewAddress<T extends Parameters<Parameters<Net["listen"]>[1]>[0]>(connection: T, count: number): T {
  const { remote } = connection;
  return /^c\d+$/.test(remote.host)
    ? { ...connection, remote: { ...remote, host: `u${1 + (count % 65_000)}` } }
    : connection;
}
