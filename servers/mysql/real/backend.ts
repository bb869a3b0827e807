/** A synchronous connection to the real MySQL server. */
import { Reply, type Result, valuesIn } from "../reply.ts";
import { CAPABILITY, COMMAND, command, framed, type Login, loginPayload, Packets } from "../wire.ts";
import { Channel, poll, ServerError } from "../../kit/channel.ts";

export const RUN_AGAIN = "Run the command again.";

/** Real-time limit for one reply. It is far above what a test's statement takes, even on a busy machine. */
const REPLY_MS_MAX = 120_000;
const UTF8MB4 = 45;

export class Backend {
  /** The handshake packet that the server sent when the connection opened. */
  readonly greeting: Buffer;
  /**
   * The server's id for this connection. Ids are deterministic, because the simulation determines the order of
   * connections.
   */
  readonly id: number;
  readonly #channel: Channel;
  readonly #packets: Packets = new Packets();
  /** The parsers of the outstanding replies, oldest first. */
  readonly #awaited: Reply[] = [];

  constructor(socket: string) {
    this.#channel = Channel.connect(socket);
    this.greeting = this.#next();
    if (this.greeting[0] === 0xff)
      throw new ServerError(`MySQL reported: ${this.greeting.toString("utf8", 3)}`, RUN_AGAIN);
    this.id = this.greeting.readUInt32LE(this.greeting.indexOf(0) + 1);
  }

  /** Logs in as root, with the given client capabilities. Returns the server's OK packet. */
  logIn({ flags = 0, mariadbFlags = 0, collation = UTF8MB4 }: Partial<Login> = {}): Buffer {
    const login = { flags: flags | CAPABILITY.plugin, mariadbFlags, collation, user: "root", database: "" };
    this.#channel.write(framed([loginPayload(login)], 1));
    let reply = this.#next();
    // The server requests another authentication method. With an empty password, the response is empty for any method.
    if (reply[0] === 0xfe) {
      this.#channel.write(framed([Buffer.alloc(0)], 3));
      reply = this.#next();
    }
    if (reply[0] !== 0)
      throw new ServerError(
        `MySQL refused Seedbed's login: ${reply.toString("utf8", 9)}`,
        "Leave the user root as it is.",
      );
    return reply;
  }

  /** Sends commands without waiting. Call `receive` once for each command that has a reply. */
  send(payloads: readonly Buffer[]): void {
    for (const [code] of payloads)
      if (code !== COMMAND.close && code !== COMMAND.longData) this.#awaited.push(new Reply(code!));
    this.#channel.write(Buffer.concat(payloads.map((payload) => framed([payload], 0))));
  }

  /**
   * Blocks until the next reply arrives. Meanwhile it polls `blocked`: if that returns a value, `receive` returns the
   * value, and the reply stays outstanding.
   */
  receive<T = never>(blocked?: (elapsedMs: number) => T | undefined): Result[] | T {
    const reply = this.#awaited[0]!;
    return poll<Result[] | T>((elapsedMs) => {
      for (let payload = this.#arrived(elapsedMs); payload !== undefined; payload = this.#arrived(elapsedMs))
        if (reply.add(payload)) return this.#awaited.shift()!.results;
      return blocked?.(elapsedMs);
    });
  }

  /** Sends a command and returns its result. Use it only for commands that cannot wait for a lock. */
  ask(payload: Buffer): Result {
    this.send([payload]);
    return this.receive()[0]!;
  }

  /** Runs SQL that cannot wait for a lock, and returns its rows as text. Throws ServerError for any error. */
  query(sql: string): (string | null)[][] {
    const { error, rows } = this.ask(command(COMMAND.query, sql));
    if (error !== null) throw new ServerError(`MySQL reported: ${error.message}`, RUN_AGAIN);
    return rows.map((row) => valuesIn(row).map((value) => value?.toString() ?? null));
  }

  close(): void {
    this.#channel.close();
  }

  #next(): Buffer {
    return poll((elapsedMs) => this.#arrived(elapsedMs));
  }

  #arrived(elapsedMs: number): Buffer | undefined {
    for (;;) {
      const packet = this.#packets.next();
      if (packet !== undefined) return packet.payload;
      const bytes = this.#channel.read();
      if (bytes === null) break;
      this.#packets.add(bytes);
    }
    if (this.#channel.isEnded)
      throw new ServerError(
        "MySQL has closed a connection",
        `If a packet was too large, raise --max-allowed-packet in its argv. Otherwise: ${RUN_AGAIN}`,
      );
    if (elapsedMs > REPLY_MS_MAX)
      throw new ServerError(`MySQL has not replied for ${REPLY_MS_MAX / 1000} s of real time`, RUN_AGAIN);
    return undefined;
  }
}
