/**
 * The data and the rules of a Redis server, without network and files: commands go in, replies go to clients, and what
 * has to be kept goes to `journal`. It behaves as Redis 7.0.
 */
import { Client } from "./client.ts";
import type { Call, Command, Wait } from "./command.ts";
import { COMMANDS, CONTAINERS } from "./commands/index.ts";
import { Database, type Listener } from "./database.ts";
import { RedisError, wrongArity } from "./errors.ts";
import type { Scripts } from "./lua/scripts.ts";
import type { Options } from "./options.ts";
import { NO_ARRAY, NOTHING, orError, type Reply } from "./reply.ts";
import { type Waiter, Waiting } from "./waiting.ts";

/** Commands, with the numbers of their databases, that come to the same change when they run again: all or none. */
export type Change = readonly { readonly database: number; readonly command: readonly string[] }[];

export type RedisParts = {
  readonly options: Options;
  /** Milliseconds since 1970. */
  readonly nowMs: () => number;
  readonly journal: (change: Change) => void;
  readonly onTimeToLive?: (ms: number) => void;
  readonly onExpire?: (key: string) => void;
  /** Subcommands that it answers as unknown. */
  readonly lacks?: readonly string[];
  /** Default: all of a single server. */
  readonly commands?: ReadonlyMap<string, Command>;
};

const DATABASES = 16;

export class Redis implements Listener {
  readonly databases: readonly Database[] = Array.from({ length: DATABASES }, (_, i) => new Database(i, this));
  readonly clients: Set<Client> = new Set();
  readonly options: Options;
  readonly waiting: Waiting = new Waiting();
  readonly startedMs: number;
  /** While the append-only file is read again: nothing expires, and nothing is written. */
  isLoading: boolean = false;
  /** Its clients cannot write. */
  isReplica: boolean = false;
  /** Why changes cannot be kept at present; they are refused as long as this is so. */
  trouble: string | null = null;
  /** Null while no Lua engine is loaded. */
  scripts: Scripts | null = null;
  readonly #parts: RedisParts;
  #clientCount = 0;
  /** Commands inside of commands: those of a transaction or a script. */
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

  disconnect(client: Client): void {
    this.clients.delete(client);
    this.waiting.remove(client);
  }

  /** Runs what a client has sent, and sends it the answer; one that waits gets it later. */
  execute(client: Client, words: readonly string[]): void {
    client.send(orError(() => this.#enter(() => this.#accept(client, words))));
    this.#settle();
  }

  /** Removes expired keys and ends what has waited too long. Returns when it has to be called again: Infinity is never. */
  tick(): number {
    this.#enter(() => {
      for (const database of this.databases) database.removeExpired();
    });
    this.waiting.endLate(this.#parts.nowMs());
    this.#settle();
    return this.waiting.nextDeadlineMs;
  }

  /** Runs a command inside of another one. Throws RedisError. */
  run(client: Client, command: Command, words: readonly string[]): Reply {
    const [name, ...args] = words as readonly [string, ...string[]];
    const database = this.databases[client.selected]!; // SELECT has checked it
    const before = this.#changes;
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
    // What its own commands did has been noted already.
    if (command.flags.includes("write"))
      for (const each of commands) this.#replicated.push({ database: database.index, command: each });
    return reply;
  }

  /** The command that these words call. Throws what Redis answers where there is none. */
  commandOf(words: readonly string[]): Command {
    const [name, second] = words as readonly [string, string?];
    const id = name.toLowerCase();
    const { commands = COMMANDS } = this.#parts;
    if (CONTAINERS.has(id)) {
      if (second === undefined) throw wrongArity(id);
      const command = commands.get(`${id}|${second.toLowerCase()}`);
      if (command === undefined || this.#parts.lacks?.includes(`${id}|${second.toLowerCase()}`))
        throw new RedisError(`ERR unknown subcommand '${second.slice(0, 128)}'. Try ${name.toUpperCase()} HELP.`);
      return checkArity(command, `${id}|${second.toLowerCase()}`, words);
    }
    const command = commands.get(id);
    if (command !== undefined) return checkArity(command, id, words);
    const args = words.slice(1).map((arg) => `'${arg.slice(0, 128)}' `);
    throw new RedisError(
      `ERR unknown command '${name.slice(0, 128)}', with args beginning with: ${args.join("").slice(0, 128)}`,
    );
  }

  /** Refuses what cannot be done at present. */
  checkAllowed(client: Client, command: Command, name: string): void {
    if (this.isReplica && !this.isLoading && command.flags.includes("write"))
      throw new RedisError("READONLY You can't write against a read only replica.");
    if (this.trouble !== null && command.flags.includes("write"))
      throw new RedisError(`MISCONF Errors writing to the AOF file: ${this.trouble}`);
    if (client.protocol === 2 && client.isSubscribed && !command.flags.includes("subscribed"))
      throw new RedisError(
        `ERR Can't execute '${name.toLowerCase()}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
      );
  }

  nowMs(): number {
    return this.isLoading ? -Infinity : this.#nowMs;
  }

  /** Simulated commands take no time, but real ones do: readings increase unless the clock is set back. */
  readTimeUs(): number {
    const ms = this.#nowMs;
    const last = this.#lastTime;
    const us = ms * 1000 + (Math.round((performance.timeOrigin + performance.now()) * 1000) % 1000);
    this.#lastTime = { ms, us: ms < last.ms ? us : Math.max(us, last.us + 1) };
    return this.#lastTime.us;
  }

  /** Has the clients that block on a key try again after this command. */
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
      this.checkAllowed(client, command, words[0]!); // there is a first word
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
    // One level is `execute`, one the command itself.
    if (this.#depth > 2) return wait.nested === undefined ? NO_ARRAY : wait.nested;
    const deadlineMs = wait.timeoutMs === 0 ? Infinity : this.#nowMs + wait.timeoutMs;
    this.waiting.add({ ...wait, client, database, deadlineMs });
    return NOTHING;
  }

  /** Writes down what has changed, and serves those that have waited for it, each as if its command came now. */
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
      // It goes on waiting when the key has got another type.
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
