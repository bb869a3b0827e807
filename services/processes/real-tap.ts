/**
 * The tap for real processes. Their statements do not repeat exactly, so a suspension point is identified by a
 * statement's shape (its text without values) and its occurrence number. Statements that programs keep sending on their
 * own, by polling, are not treated as messages.
 */
import { SERVERS, type ServerName } from "../../servers/kinds.ts";
import { mayWrite, type Statement } from "../../servers/kit/statement.ts";
import type { Host } from "../../sim/host.ts";
import { type Draft, type Message, Tap } from "../episodes/tap.ts";
import type { TappedConnection } from "../episodes/tapped-connection.ts";
import type { Step } from "../flows/flow.ts";

/**
 * A statement seen before the first request counts as polling if it recurs at least this much later, while no request
 * runs.
 */
const POLL_MS_MIN = 100;

export class RealTap extends Tap {
  /** The statements that programs send by polling, with one example for each shape (text without values). */
  readonly background: Map<string, Pick<Message, "from" | "to" | "text">> = new Map();
  /** The longest interval seen between two rounds of a polling statement. */
  periodMs = 0;
  hasHadRequest = false;
  /** True while no request is in progress or has only just ended. */
  isIdle = false;
  /** The shapes of the statements seen before the first request, each with the time at which it was last sent. */
  readonly #beforeRequests: Map<string, number> = new Map();
  /**
   * Unusual writes that the request sent instead of the write at which it was to be suspended. They are kept so that a
   * retry does not hide them.
   */
  readonly substituteWrites: Message[] = [];
  /** The step of the latest request, to which new writes are attributed. */
  sender: Step | undefined;
  /**
   * The writes seen after each step's request, by their shapes. `#addressable` has the shapes at which a request can be
   * suspended.
   */
  readonly #writes: WeakMap<Step, Map<string, Message>> = new WeakMap();
  readonly #addressable: Set<string> = new Set();
  #traffic = 0;
  #addresses: readonly string[] = [];
  #takesAny = false;
  /**
   * The pairs "program server" that poll inside transactions. For them, BEGIN and COMMIT alone are ignored, and a
   * transaction counts from its first statement that is not polling.
   */
  readonly #pollers: Set<string> = new Set();
  readonly #shapes: WeakMap<Message, string> = new WeakMap();

  onTraffic(): void {
    this.#traffic++;
  }

  override get version(): number {
    return this.#traffic;
  }

  override begin(): void {
    const isUnusual = (each: Message): boolean =>
      each.statement.writes.length > 0 && !this.#addressable.has(this.shapeOf(each));
    if (this.missed?.statement.writes.length) this.substituteWrites.push(...this.messages.filter(isUnusual));
    super.begin();
    this.missed = undefined;
  }

  override ignores(connection: TappedConnection, text: string, statement: Statement): boolean {
    const { from, to, transaction } = connection;
    if (super.ignores(connection, text, statement) || text === "") return true;
    if (SERVERS[to as ServerName].standalone!.untracked?.test(text)) return true;
    if (statement.role !== "data")
      return this.#pollers.has(`${from} ${to}`) && transaction === null && !mayWrite(statement);
    const shape = shapeOf({ from, to, text });
    const nowMs = performance.now();
    const apartMs = nowMs - (this.#beforeRequests.get(shape) ?? nowMs);
    // Learn polling only from programs that have not had a request. In any other, this statement may be a request's
    // late work.
    if (this.isIdle && !this.listening.has(from) && !this.background.has(shape) && apartMs > POLL_MS_MIN) {
      this.background.set(shape, { from, to, text });
      this.periodMs = Math.max(this.periodMs, apartMs);
    }
    // Update the time only after `POLL_MS_MIN`, so that the intervals of a fast poller add up to that threshold.
    if (apartMs > POLL_MS_MIN || (apartMs === 0 && !this.hasHadRequest)) this.#beforeRequests.set(shape, nowMs);
    if (this.background.has(shape) && transaction !== null) this.#pollers.add(`${from} ${to}`);
    return this.background.has(shape);
  }

  override aim(holdAt: number, usual: readonly Message[]): void {
    super.aim(holdAt, usual);
    for (const each of usual) this.#addressable.add(this.shapeOf(each));
    this.#addresses = usual.map((each, i) => this.#addressOf(each, usual.slice(0, i)));
    this.missed = usual[holdAt];
    this.#takesAny = holdAt === 0;
  }

  override step(): void {
    this.#takesAny = true;
    this.release();
  }

  override release(): void {
    const { held } = this;
    super.release();
    held?.pass();
  }

  /**
   * Records a message, and attributes it to the request that began its transaction. The exception is a shared
   * connection on which that request is suspended.
   */
  override send(host: Host, draft: Draft, pass: (() => void) | null): Message {
    const { transaction, isHeld } = draft.connection!;
    const isOwned = transaction !== null && !isHeld && this.running.length > 1 && this.log.includes(transaction);
    const message = super.send(host, isOwned ? { ...draft, who: transaction.who } : draft, pass);
    const { sender } = this;
    if (sender !== undefined && message.statement.writes.length > 0)
      this.#writes.set(sender, (this.#writes.get(sender) ?? new Map()).set(this.shapeOf(message), message));
    return message;
  }

  /**
   * Returns the writes that a step sends only sometimes, and that were never suspended. Empty if none of its writes
   * could be.
   */
  unusualWritesOf(step: Step): Message[] {
    const all = [...(this.#writes.get(step)?.values() ?? [])];
    const unusual = all.filter((each) => !this.#addressable.has(this.shapeOf(each)));
    return unusual.length < all.length ? unusual : [];
  }

  shapeOf(message: Message): string {
    return this.#shapes.get(message) ?? this.#shapes.set(message, shapeOf(message)).get(message)!;
  }

  protected override isWanted(message: Message): boolean {
    if (this.holdAt === null || this.held !== null || (this.missed === undefined && !this.#takesAny)) return false;
    const earlier = this.messages.filter(({ who }) => who === "A");
    const number = this.#addresses.indexOf(this.#addressOf(message, earlier));
    if (this.#takesAny ? number < 0 : number !== this.holdAt) return false;
    [this.holdAt, this.missed, this.#takesAny] = [number, undefined, false];
    return true;
  }

  /** Does nothing, because with real processes `release` sends the message on directly. */
  protected override passAtRelease(): void {}

  #addressOf(message: Message, earlier: readonly Message[]): string {
    const shape = this.shapeOf(message);
    return `${earlier.filter((each) => this.shapeOf(each) === shape).length} ${shape}`;
  }
}

/**
 * Returns a statement's shape: its sender, its server, and its words without values. The words are sorted, since some
 * languages shuffle columns.
 */
export function shapeOf({ from, to, text }: Pick<Message, "from" | "to" | "text">): string {
  const isSql = SERVERS[to as ServerName].standalone!.sql !== undefined;
  // In a command that is not SQL, keep only its name and the prefixes of its keys. The rest is treated as values.
  const code = isSql
    ? text.replace(/'(?:[^'\\]|\\.)*(?:'|\\?$)|\/\*.*?\*\/|\S*…$/g, " ")
    : (
        text.replace(/^EVALSHA/, "EVAL").match(/^\S+|(?<= )[\w{}.-]+:(?:[\w{}.:-]*:)?(?:[a-z]{1,12}(?!\S))?/g) ?? []
      ).join(" ");
  const words = code.split(isSql ? /\W+/ : /[ :]/).filter((word) => !/\d|^(?:null|true|false|default|)$/i.test(word));
  return [from, to, ...[...new Set(words)].sort()].join(" ");
}
