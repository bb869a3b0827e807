/**
 * The core of the Redis emulator, without networking or files. It executes commands, sends replies to clients, and
 * passes changes to the `journal` callback for persistence. It behaves like Redis 7.0.
 */
import { Client } from "./client.ts";
import type { Call, Command, Wait } from "./command.ts";
import { COMMANDS, CONTAINERS } from "./commands/index.ts";
import { moduleCommand } from "./commands/unsupported.ts";
import { Database, type Listener } from "./database.ts";
import { RedisError, wrongArity } from "./errors.ts";
import type { Scripts } from "./lua/scripts.ts";
import type { Options } from "./options.ts";
import { NO_ARRAY, NOTHING, orError, type Reply } from "./reply.ts";
import { type Waiter, Waiting } from "./waiting.ts";

/**
 * One atomic change to the data: the commands, each with its database number, that reproduce the change when replayed.
 */
export type Change = readonly { readonly database: number; readonly command: readonly string[] }[];

export type RedisParts = {
  readonly options: Options;
  /** Returns the current Unix time. */
  readonly nowMs: () => number;
  readonly journal: (change: Change) => void;
  /** Called when a command of this client has changed the data, also through a transaction or a script. */
  readonly onWrite?: (client: Client) => void;
  readonly onTimeToLive?: (ms: number) => void;
  readonly onExpire?: (key: string) => void;
  /** Called when a client needs something that Redis has, and this emulator lacks. */
  readonly onRefusal?: (what: string, remedy: string) => void;
  /** The table of supported commands. Default: all commands of a standalone server. */
  readonly commands?: ReadonlyMap<string, Command>;
};

const DATABASES = 16;
const REMEDY = "Turn that feature of the program off for the test. docs/servers/guests-redis.md lists what is missing.";

export class Redis implements Listener {
  readonly databases: readonly Database[] = Array.from({ length: DATABASES }, (_, i) => new Database(i, this));
  readonly clients: Set<Client> = new Set();
  readonly options: Options;
  readonly waiting: Waiting = new Waiting();
  readonly startedMs: number;
  /**
   * True while the append-only file or the primary's changes are replayed. Keys do not expire then, and nothing is
   * journaled.
   */
  isLoading: boolean = false;
  /** True if this server is a replica, which rejects writes from clients. */
  isReplica: boolean = false;
  /**
   * The error of the latest failed write to the append-only file, or null. Write commands are refused while it is set.
   */
  writeError: string | null = null;
  /** The server's Lua scripts, or null while no Lua engine is loaded. */
  scripts: Scripts | null = null;
  readonly #parts: RedisParts;
  #clientCount = 0;
  /** The nesting depth of command execution, which grows inside a transaction or a script. It is 0 between commands. */
  #depth = 0;
  #nowMs = 0;
  #lastTime = { ms: 0, us: 0 };
  #changes = 0;
  #replicated: Change[number][] = [];
  #changed: { readonly database: Database; readonly key: string }[] = [];

  constructor(parts: RedisParts) {
    this.#parts = parts;
    this.options = parts.options;
    this.startedMs = parts.nowMs();
  }

  connect(address: string, send: (reply: Reply) => void): Client {
    const client = new Client(++this.#clientCount, address, send);
    client.isAuthenticated = this.options.requirepass === "";
    this.clients.add(client);
    return client;
  }

  onTimeToLive(ms: number): void {
    if (!this.isLoading) this.#parts.onTimeToLive?.(ms);
  }

  /** Reports a feature of Redis that this emulator lacks, which ends a simulated run. Throws RedisError. */
  refuse(what: string, remedy: string = REMEDY): never {
    this.#parts.onRefusal?.(what, remedy);
    throw new RedisError(`ERR Seedbed's Redis does not support ${what}. ${remedy}`);
  }

  disconnect(client: Client): void {
    this.clients.delete(client);
    this.waiting.remove(client);
  }

  /** Executes a client's command, and sends the reply. A blocking command's reply may be sent later. */
  execute(client: Client, words: readonly string[]): void {
    client.send(orError(() => this.#enter(() => this.#accept(client, words))));
    this.#settle();
  }

  /**
   * Removes expired keys, and times out blocked clients. Returns the next deadline of a blocked client, or Infinity if
   * there is none.
   */
  tick(): number {
    this.#enter(() => {
      for (const database of this.databases) database.removeExpired();
    });
    this.waiting.timeOutExpired(this.#parts.nowMs());
    this.#settle();
    return this.waiting.nextDeadlineMs;
  }

  /**
   * Executes one validated command, and collects its changes for the journal. Transactions and scripts call it for
   * their commands. Throws RedisError.
   */
  run(client: Client, command: Command, words: readonly string[]): Reply {
    const [name, ...args] = words as readonly [string, ...string[]];
    const database = this.databases[client.selected]!; // SELECT has validated the index.
    const before = this.#changes;
    const replicatedBefore = this.#replicated.length;
    let own: (readonly string[])[] | null = null;
    const call: Call = {
      redis: this,
      client,
      db: database,
      nowMs: this.#nowMs,
      replicate: (...commands) => {
        own ??= [];
        own.push(...commands);
      },
      wait: (wait) => this.#wait(client, database, wait),
    };
    const reply = this.#enter(() => command.run(call, CONTAINERS.has(name.toLowerCase()) ? args.slice(1) : args));
    const commands = own ?? (this.#changes > before && command.flags.includes("write") ? [words] : []);
    // Journal only write commands. EXEC and EVAL are not flagged as writes: their nested commands have already been
    // recorded.
    if (command.flags.includes("write"))
      for (const each of commands) this.#replicated.push({ database: database.index, command: each });
    if (this.#replicated.length > replicatedBefore) this.#parts.onWrite?.(client);
    return reply;
  }

  /**
   * Looks up the command that `words` invoke. Throws RedisError for an unknown command or a wrong number of arguments.
   */
  commandOf(words: readonly string[]): Command {
    const [name, second] = words as readonly [string, string?];
    const id = name.toLowerCase();
    const { commands = COMMANDS } = this.#parts;
    if (CONTAINERS.has(id)) {
      if (second === undefined) throw wrongArity(id);
      const command = commands.get(`${id}|${second.toLowerCase()}`);
      if (command === undefined)
        throw new RedisError(`ERR unknown subcommand '${second.slice(0, 128)}'. Try ${name.toUpperCase()} HELP.`);
      return checkArity(command, `${id}|${second.toLowerCase()}`, words);
    }
    const command = commands.get(id) ?? moduleCommand(id);
    if (command !== undefined) return checkArity(command, id, words);
    const args = words.slice(1).map((arg) => `'${arg.slice(0, 128)}' `);
    throw new RedisError(
      `ERR unknown command '${name.slice(0, 128)}', with args beginning with: ${args.join("").slice(0, 128)}`,
    );
  }

  /**
   * Throws RedisError if the command is not allowed now: a write on a replica or after a disk error, or an ordinary
   * command while subscribed.
   */
  checkAllowed(client: Client, command: Command, name: string): void {
    if (this.isReplica && !this.isLoading && command.flags.includes("write"))
      throw new RedisError("READONLY You can't write against a read only replica.");
    if (this.writeError !== null && command.flags.includes("write"))
      throw new RedisError(`MISCONF Errors writing to the AOF file: ${this.writeError}`);
    if (client.protocol === 2 && client.isSubscribed && !command.flags.includes("subscribed"))
      throw new RedisError(
        `ERR Can't execute '${name.toLowerCase()}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
      );
  }

  nowMs(): number {
    return this.isLoading ? -Infinity : this.#nowMs;
  }

  /**
   * Returns the Unix time for the TIME command. Simulated commands take no time, so readings are forced to increase, as
   * on a real server, unless the clock is set back.
   */
  readTimeUs(): number {
    const ms = this.#nowMs;
    const last = this.#lastTime;
    const us = ms * 1000 + (Math.round((performance.timeOrigin + performance.now()) * 1000) % 1000);
    this.#lastTime = { ms, us: ms < last.ms ? us : Math.max(us, last.us + 1) };
    return this.#lastTime.us;
  }

  /** Schedules the clients that are blocked on a key to retry after the current command. */
  wake(database: Database, key: string): void {
    this.#changed.push({ database, key });
  }

  onChange(database: Database, key: string): void {
    this.#changes++;
    this.wake(database, key);
    for (const client of this.clients)
      if (client.watched.some((each) => each.database === database && each.key === key)) client.isOutdated = true;
  }

  onExpire(database: Database, key: string): void {
    this.#parts.onExpire?.(key);
    for (const client of this.clients) {
      const watched = client.watched.find((each) => each.database === database && each.key === key);
      if (watched?.wasExpired === false) client.isOutdated = true;
    }
    this.#replicated.push({ database: database.index, command: ["DEL", key] });
  }

  #accept(client: Client, words: readonly string[]): Reply {
    let command: Command;
    try {
      command = this.commandOf(words);
      if (!client.isAuthenticated && !command.flags.includes("noauth"))
        throw new RedisError("NOAUTH Authentication required.");
      this.checkAllowed(client, command, words[0]!); // A command has at least one word.
    } catch (error) {
      if (client.queue !== null) client.isAborted = true;
      throw error;
    }
    if (client.queue === null || command.flags.includes("immediate")) return this.run(client, command, words);
    client.queue.push(words);
    return { kind: "status", text: "QUEUED" };
  }

  #enter<T>(work: () => T): T {
    if (this.#depth === 0) this.#nowMs = this.#parts.nowMs();
    this.#depth++;
    try {
      return work();
    } finally {
      this.#depth--;
    }
  }

  #wait(client: Client, database: Database, wait: Wait): Reply {
    // Do not block inside a transaction or a script. A top-level command has depth 2: one level for `execute`, and one
    // for `run`.
    if (this.#depth > 2) return wait.nested === undefined ? NO_ARRAY : wait.nested;
    const deadlineMs = wait.timeoutMs === 0 ? Infinity : this.#nowMs + wait.timeoutMs;
    this.waiting.add({ ...wait, client, database, deadlineMs });
    return NOTHING;
  }

  /** Journals the pending changes, and retries the commands of clients that are blocked on changed keys. */
  #settle(): void {
    this.#record();
    while (this.#changed.length > 0) {
      const changed = this.#changed;
      this.#changed = [];
      for (const { database, key } of changed) {
        if (this.waiting.size === 0) break;
        this.waiting.offer(database, key, (waiter) => this.#serve(waiter, key));
      }
    }
  }

  #serve(waiter: Waiter, key: string): Reply | undefined {
    let reply: Reply | undefined;
    const run = (call: Call): Reply => {
      reply = waiter.attempt(call, key);
      return NOTHING;
    };
    try {
      this.#enter(() => this.run(waiter.client, { arity: 0, flags: ["write"], run }, ["waiting"]));
    } catch (error) {
      // Ignore a RedisError: the client keeps waiting if the key now holds another type.
      if (!(error instanceof RedisError)) throw error;
    }
    this.#record();
    return reply;
  }

  #record(): void {
    const change = this.#replicated;
    this.#replicated = [];
    if (change.length > 0 && !this.isLoading) this.#parts.journal(change);
  }
}

function checkArity(command: Command, name: string, words: readonly string[]): Command {
  const { arity } = command;
  if (arity >= 0 ? words.length !== arity : words.length < -arity) throw wrongArity(name);
  return command;
}
