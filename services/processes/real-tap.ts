/**
 * The tap for real processes. Their statements do not repeat exactly, so a hold is addressed by the statement without
 * its values, and by its occurrence. Statements that programs keep sending by themselves are no messages.
 */
import { SERVERS, type ServerName } from "../../servers/kinds.ts";
import { mayWrite, type Statement } from "../../servers/kit/statement.ts";
import type { Host } from "../../sim/host.ts";
import { type Draft, type Message, Tap } from "../episodes/tap.ts";
import type { TappedConnection } from "../episodes/tapped-connection.ts";
import type { Step } from "../flows/flow.ts";

/** A statement from before the first request belongs to a poller if it recurs this much later, while no request runs. */
const POLL_MS_MIN = 100;

export class RealTap extends Tap {
  /** The text of a poller's statement, by its shape. */
  readonly background: Map<string, Pick<Message, "from" | "to" | "text">> = new Map();
  /** The longest time between two rounds of a poller. */
  periodMs = 0;
  hasHadRequest = false;
  /** No request is in progress, or has just ended. */
  isIdle = false;
  /** The shapes from before the first request, and when each was last sent. */
  readonly #unasked: Map<string, number> = new Map();
  /** The unusual writes that A has sent in place of one that was to be held. A retry must not hide them. */
  readonly detours: Message[] = [];
  /** That of the latest request. */
  sender: Step | undefined;
  /** By their shapes: the writes that have followed each step, and the statements that holds can address. */
  readonly #writes: WeakMap<Step, Map<string, Message>> = new WeakMap();
  readonly #addressable: Set<string> = new Set();
  #traffic = 0;
  #addresses: readonly string[] = [];
  #takesAny = false;
  /** The programs that poll in transactions. A transaction of theirs begins with its first other statement. */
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
    if (this.missed?.statement.writes.length) this.detours.push(...this.messages.filter(isUnusual));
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
    const apartMs = nowMs - (this.#unasked.get(shape) ?? nowMs);
    // Once a program has had a request, this may be its late work.
    if (this.isIdle && !this.listening.has(from) && !this.background.has(shape) && apartMs > POLL_MS_MIN) {
      this.background.set(shape, { from, to, text });
      this.periodMs = Math.max(this.periodMs, apartMs);
    }
    // A fast poller keeps the time of an earlier round.
    if (apartMs > POLL_MS_MIN || (apartMs === 0 && !this.hasHadRequest)) this.#unasked.set(shape, nowMs);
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

  /** A transaction keeps its owner, unless its connection is shared and the owner is held. */
  override send(host: Host, draft: Draft, pass: (() => void) | null): Message {
    const { transaction, isHeld } = draft.connection!;
    const isOwned = transaction !== null && !isHeld && this.running.length > 1 && this.log.includes(transaction);
    const message = super.send(host, isOwned ? { ...draft, who: transaction.who } : draft, pass);
    const { sender } = this;
    if (sender !== undefined && message.statement.writes.length > 0)
      this.#writes.set(sender, (this.#writes.get(sender) ?? new Map()).set(this.shapeOf(message), message));
    return message;
  }

  /** The writes that a step sends only sometimes. Empty if it had no holds at all. */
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

  /** `release` does that. */
  protected override passAtRelease(): void {}

  #addressOf(message: Message, earlier: readonly Message[]): string {
    const shape = this.shapeOf(message);
    return `${earlier.filter((each) => this.shapeOf(each) === shape).length} ${shape}`;
  }
}

/** The words of a statement without its values. Their order does not count, since some languages shuffle columns. */
export function shapeOf({ from, to, text }: Pick<Message, "from" | "to" | "text">): string {
  const isSql = SERVERS[to as ServerName].standalone!.sql !== undefined;
  // Of a command, only the name and the keys with a prefix are no values.
  const code = isSql
    ? text.replace(/'(?:[^'\\]|\\.)*(?:'|\\?$)|\/\*.*?\*\/|\S*…$/g, " ")
    : (
        text.replace(/^EVALSHA/, "EVAL").match(/^\S+|(?<= )[\w{}.-]+:(?:[\w{}.:-]*:)?(?:[a-z]{1,12}(?!\S))?/g) ?? []
      ).join(" ");
  const words = code.split(isSql ? /\W+/ : /[ :]/).filter((word) => !/\d|^(?:null|true|false|default|)$/i.test(word));
  return [from, to, ...[...new Set(words)].sort()].join(" ");
}
