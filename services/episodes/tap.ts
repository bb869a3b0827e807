/**
 * Sits between the programs and their connections and disks. It lists their outgoing messages, holds a chosen one, and
 * knows which transactions are open.
 */
import { eventHooks, guestCallSite } from "../../runtime/engine/event-hooks.ts";
import type { Advice } from "../../servers/kit/advice.ts";
import type { Response } from "../../servers/kit/reader.ts";
import { resolverOf, type Statement } from "../../servers/kit/statement.ts";
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { type SystemCalls, systemCallsOf, withSystemCalls } from "../../sim/disk/system-calls.ts";
import type { Host, Net } from "../../sim/host.ts";
import { hostWith } from "../simulated/connections.ts";
import { fileMessage, isDataFile } from "./file-store.ts";
import { TappedConnection } from "./tapped-connection.ts";
import { TappedEmbedded } from "./tapped-embedded.ts";

export type Who = "A" | "B";

export type Message = {
  /** Inferred from the order of events, unless the program's own `tag` has corrected it at the `end`. */
  who: Who;
  readonly tag?: Who | undefined;
  /** The program that sent it. */
  readonly from: string;
  /** The host that it is for; the program's own for a file operation or an embedded database. */
  readonly to: string;
  site: string | undefined;
  /** Null for a file operation, and for an embedded database. */
  readonly connection: TappedConnection | null;
  /** For display only, as is `reply`. */
  text: string;
  statement: Statement;
  readonly advice?: Advice | undefined;
  reply?: string;
  error?: Response["error"];
  /** A transaction was open before or after it. */
  isInTransaction?: boolean;
  /** The tap's `activity` at those moments. */
  readonly sentAt: number;
  answeredAt?: number;
  /** For a statement of an embedded database. `commits`: data was changed and committed when it ended. */
  embedded?: { readonly isSynchronous?: true; readonly commits?: boolean };
};

export type Draft = Pick<Message, "text" | "statement" | "advice" | "embedded"> &
  Partial<Pick<Message, "to" | "connection" | "site">> & { readonly who?: Who | undefined };

/** What is held. `pass` lets it go on, in an event of its host. `blocksB`: a message of B is queued behind it. */
export type Held = { readonly message: Message; pass: () => void; isReleased: boolean; blocksB?: true };

const POLL_US = { min: 200, max: 20_000 };
const MESSAGES_MAX = 10_000;

export class Tap {
  /** Since `begin`, in the order in which they left. A string is a remark. */
  log: (Message | string)[] = [];
  held: Held | null = null;
  /** The number of the message of A to hold, from 0. */
  holdAt: number | null = null;
  /**
   * What happens to that message instead: the program is killed before a synchronous one, an embedded database fails it,
   * or it is sent and its reply or its implicit commit is held.
   */
  instead: "kill" | "fail" | "reply" | "commit" | null = null;
  /** Completes a statement with the catalogues of the servers. */
  resolve: (statement: Statement) => Statement = resolverOf([]);
  /** The hosts with traffic since `begin` that is in no known protocol, or that has broken its decoder. */
  undecoded: Map<string, "unknown" | "broken"> = new Map();
  killed: Message | null = null;
  failing: Message | null = null;
  /** In real time: the message that is to be held, as long as A has not sent it. */
  missed: Message | undefined;
  /** A and B were sent at once, and neither is held. */
  isAtOnce = false;
  /** The time of the present event. The clock of a host goes on while a call blocks. */
  eventUs: () => number = () => 0;
  /** Counts messages and replies. */
  activity = 0;
  /** The requests that are in progress and can send. */
  running: readonly Who[] = ["A"];
  /** Makes the programs that boot from now on name the lines that send messages. That is slow. */
  wantsSites = false;
  /** Between `begin` and `end`. */
  #isFollowing = false;
  readonly connections: Set<TappedConnection> = new Set();
  /** The open transactions that belong to no connection, each with its first message. */
  readonly sessions: Map<string, Message> = new Map();
  /** The programs whose present boot listens on a port. */
  readonly listening: Set<string> = new Set();
  readonly files: Map<string, FileSystem> = new Map();
  readonly #sites: Map<string, string> = new Map();
  readonly #embedded: Map<string, TappedEmbedded> = new Map();
  #count = 0;
  /** The requests that have had a reply and not sent since. The next message is most likely theirs. */
  #answered: Who[] = [];
  #addresses = 0;

  begin(): void {
    this.release();
    this.#isFollowing = this.wantsSites;
    this.log = [];
    this.undecoded = new Map();
    [this.holdAt, this.instead, this.killed, this.failing, this.isAtOnce] = [null, null, null, null, false];
    this.running = ["A"];
    this.#count = 0;
    this.#answered = [];
  }

  /** Returns the log without the requests that were never completed. */
  end(): Tap["log"] {
    for (const each of this.messages) each.statement = this.resolve(each.statement);
    this.#isFollowing = false;
    // The first statement on a new connection has no stack of its caller, but the same statement elsewhere has.
    const shapeOf = ({ text }: Message): string => text.replace(/'(?:[^']|'')*'|\S*\d\S*/g, "");
    const messages = this.wantsSites ? this.messages : [];
    for (const each of messages) if (each.site !== undefined) this.#sites.set(shapeOf(each), each.site);
    for (const each of messages) each.site ??= this.#sites.get(shapeOf(each));
    for (const [i, each] of messages.entries()) {
      // The first statement on a new connection belongs to the request that goes on with it.
      const next = messages.slice(i + 1).find(({ connection }) => connection === each.connection);
      each.who = each.tag ?? (each.statement.role === "begin" ? next?.tag : undefined) ?? each.who;
    }
    return this.log.filter((each) => typeof each === "string" || each.text !== "");
  }

  /** Changes whenever the data may have. */
  get version(): number {
    return this.activity;
  }

  /** Whether a request of a program is no message. An empty `text` stands for one that is not complete yet. */
  ignores(_connection: TappedConnection, _text: string, { role }: Statement): boolean {
    return role === "housekeeping";
  }

  /** Holds the message with this number among those that A sends alone. */
  aim(holdAt: number, _usual: readonly Message[]): void {
    this.holdAt = holdAt;
  }

  get isFollowing(): boolean {
    return this.#isFollowing;
  }

  get messages(): Message[] {
    return this.log.filter((each) => typeof each !== "string");
  }

  /** The message that began each. */
  get transactions(): Message[] {
    const embedded = [...this.#embedded.values()].flatMap(({ transactions }) => transactions);
    return [
      ...[...this.connections].flatMap(({ transaction }) => transaction ?? []),
      ...embedded,
      ...this.sessions.values(),
    ];
  }

  /** Releases the held message, and holds the next one that A sends. Those that it sent meanwhile go on. */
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
    this.#answered = [];
  }

  /** Call it when a program has ended. */
  forget(name: string): void {
    this.#isFollowing = false;
    this.listening.delete(name);
    this.#embedded.get(name)?.close();
    this.#embedded.delete(name);
    if (this.held?.message.from === name) this.held = null;
    for (const each of this.connections) if (each.from === name) this.connections.delete(each);
    for (const [id, { from }] of this.sessions) if (from === name) this.sessions.delete(id);
  }

  /** Call it at the boot of a program with this port. */
  watched(host: Host, port: number | null): Host {
    const calls = systemCallsOf(host.disk);
    calls.fileSystem.readPaths ??= new Set();
    this.files.set(host.name, calls.fileSystem);
    this.#embedded.set(host.name, new TappedEmbedded(this, host));
    let arrival: { readonly who: Who; readonly atUs: number } | undefined;
    if (this.wantsSites) {
      eventHooks().followsCallSites = () => this.#isFollowing;
      eventHooks().tagOfEvent = () => (arrival?.atUs === host.clock.monotonicUs() ? arrival.who : undefined);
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
          arrival = this.isAtOnce ? undefined : { who, atUs: host.clock.monotonicUs() };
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
            .finally(() => this.answer(message))
            .then(resolve, reject);
        if (this.held?.message !== message) pass();
      });
    };
    const disk = withSystemCalls(Object.create(host.disk), { ...calls, submit });
    return hostWith(host, { net: { ...host.net, connect, listen }, disk });
  }

  /** Records a message. If that is `held` afterwards, `pass` is called at its release. Without `pass` it cannot be held. */
  send(host: Host, draft: Draft, pass: (() => void) | null): Message {
    const { to = host.name, connection = null } = draft;
    const who = draft.who ?? (this.running.length === 1 ? this.running[0]! : (this.#answered.shift() ?? "B"));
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

  /** Called once for each message of A. */
  protected isWanted(_message: Message): boolean {
    return this.#count++ === this.holdAt;
  }

  /** Only an event of the program's own host may use its connections. */
  protected passAtRelease(host: Host, held: Held): void {
    const poll = (afterUs: number): void =>
      void host.timers.after(afterUs, () => (held.isReleased ? held.pass() : poll(Math.min(POLL_US.max, 2 * afterUs))));
    poll(POLL_US.min);
  }

  list(message: Message): void {
    if (this.log.length < MESSAGES_MAX) this.log.push(message);
  }

  answer(message: Message): void {
    const { who } = message;
    message.answeredAt = this.activity++;
    if (!this.#answered.includes(who)) this.#answered.push(who);
  }
}

/** Each request comes from a client address of its own, so that a rate limiter does not add up the episodes. */
export function fromNewAddress<T extends Parameters<Parameters<Net["listen"]>[1]>[0]>(connection: T, count: number): T {
  const { remote } = connection;
  return /^c\d+$/.test(remote.host)
    ? { ...connection, remote: { ...remote, host: `u${1 + (count % 65_000)}` } }
    : connection;
}
