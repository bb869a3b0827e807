/** What the rules of all modes know about one boot of a replica, and how they report. */
import { designRule, type RuleSet } from "../../design-rule.ts";
import { type Counts, isSame, textOf } from "./counts.ts";
import { type Effects, type Header, type Input, type Probe, type Sent, type Status, seenOf } from "./step.ts";

/** The system's tunable values. A paused replica counts no rounds, so its own pause expires nothing. */
export type Tuning = { readonly [name in "retryRounds" | "relayRounds" | "idleRoundsMax" | "comparingShare"]: number };

const OLDER_TUNING: Tuning = { retryRounds: 3, relayRounds: 4, idleRoundsMax: 8, comparingShare: 4 };
/** A replica sends a summary at least this often. */
const SUMMARY_ROUNDS_MAX = 4;
const GREETING_ROUNDS_MIN = 8;

export type Property =
  /** Every valid input takes effect, and nothing else does. */
  | "crdt-inputs"
  /** What a peer is known to lack is sent or requested within a bound of rounds, whatever fails elsewhere. */
  | "crdt-progress"
  /** Nothing is acknowledged, dropped, trimmed or given up without evidence. */
  | "crdt-releases"
  /** Every message has a cause, tells the truth and fits the budget. */
  | "crdt-traffic"
  /** Observations and reports of copies agree with what happened. */
  | "crdt-status";

export type ProtocolOptions = RuleSet & {
  /** Default: the values in older repros. */
  readonly tuning?: Tuning;
  readonly nodes: readonly string[];
  readonly mode: "deltas" | "operations" | "keyed";
  readonly roundUs: number;
  readonly roundBytesMax: number;
  readonly logCountMax: number;
  readonly holdBackCountMax: number;
  readonly trimming: { readonly everyRounds: number; readonly catchUpPeers: number } | null;
  /** The type rejects a delta whose causes have not arrived, as a bounded counter does. */
  readonly hasPreconditions: boolean;
  bucketOf(key: string): number;
};

/** What is known of all replicas. */
export type Shared = {
  /** The status that a message speaks about: its sender's, when it was sent or its transfer began. */
  readonly origins: WeakMap<object, Status>;
  /** The encoded size and the logical time of updates, by `<actor>/<sequence>`, as far as known. */
  readonly sizes: Map<string, number>;
  readonly times: Map<string, number>;
  add(property: Property, host: string, message: string, designRule?: Error): void;
};

/** The rules of one mode of replication. */
export type ModeRules<M extends Header> = {
  /** The type of message that acknowledges updates. */
  readonly answer: M["type"];
  /** The replica makes an update; `before` does not contain it. */
  made(key: string, sequence: number, before: Status): void;
  /** An own update has become durable. */
  stored(key: string): void;
  /** A new boot of the peer was heard. */
  forget(peer: string): void;
  round(turn: Turn<M>): void;
  /** Only for messages that are meant for this boot, from the peer's newest. */
  message(turn: Turn<M>, input: Input<M>): void;
  /** Whether the message says no more about the disk than `status`, and if `isExact`, no less. */
  isTruthful(sent: Sent<M>, status: Status, isExact: boolean): boolean;
  /** Checks that the replica keeps what its peers may lack. */
  status(status: Status): void;
};

export class Boot {
  readonly host: string;
  readonly incarnation: number;
  readonly actor: string;
  readonly peers: readonly string[];
  readonly options: ProtocolOptions;
  readonly shared: Shared;
  readonly probe: Probe;
  /** The newest boot from which a message has arrived. */
  readonly heard: Map<string, number> = new Map();
  readonly #spent: Map<string, number> = new Map();
  readonly #greetedRounds: Map<string, number> = new Map();
  readonly tuning: Tuning;
  rounds = 0;
  #summaryRound = 0;

  constructor(host: string, incarnation: number, probe: Probe, options: ProtocolOptions, shared: Shared) {
    this.host = host;
    this.incarnation = incarnation;
    this.actor = `${host}#${incarnation}`;
    this.peers = options.nodes.filter((node) => node !== host);
    this.options = options;
    this.tuning = options.tuning ?? OLDER_TUNING;
    this.shared = shared;
    this.probe = probe;
  }

  /** Reports a departure from the design. `what` continues a sentence about the replica. */
  violate(property: Property, what: string): void {
    this.shared.add(property, this.host, `${this.host} ${what}.`, designRule());
  }

  /** Reports a broken obligation. Its rule may rely only on inputs and outputs, as it goes on after a departure. */
  breach(property: Property, what: string): void {
    this.shared.add(property, this.host, `${this.host} ${what}.`);
  }

  actorOf(peer: string): string {
    return `${peer}#${this.heard.get(peer) ?? 0}`;
  }

  beginRound(): void {
    this.rounds += 1;
    this.#spent.clear();
  }

  /** Every second round leaves room for pieces of states and for comparing. */
  get isForPieces(): boolean {
    return this.rounds % 2 === 0;
  }

  /** An acknowledgement that nothing asked for is small, and does no harm as long as it is rare. */
  mayGreet(peer: string): boolean {
    const rounds = this.rounds - (this.#greetedRounds.get(peer) ?? Number.NEGATIVE_INFINITY);
    this.#greetedRounds.set(peer, this.rounds);
    // A round's summary may look like one more.
    return this.options.hasSlack === true && (rounds === 0 || rounds >= GREETING_ROUNDS_MIN);
  }

  /** Call it once in each round. */
  isSummaryOverdue(isSent: boolean): boolean {
    if (isSent) this.#summaryRound = this.rounds;
    return this.rounds - this.#summaryRound >= (this.options.hasSlack ? SUMMARY_ROUNDS_MAX : 1);
  }

  bytesLeft(peer: string): number {
    return Math.max(0, this.options.roundBytesMax - (this.#spent.get(peer) ?? 0));
  }

  /** `mayExceed`: a single item that cannot be split. */
  spend(peer: string, bytes: number, mayExceed: boolean): void {
    const left = this.bytesLeft(peer);
    if (bytes > left && !mayExceed)
      this.violate("crdt-traffic", `sent ${peer} ${bytes} bytes when ${left} were left of the round's budget`);
    this.#spent.set(peer, (this.#spent.get(peer) ?? 0) + bytes);
  }
}

/** An answer that is due when the handler of a message ends, and the updates that must be durable by then. */
export type Owed<M> = { isAnswer(message: M): boolean; readonly durable?: Counts };

/** One step. The rules claim the messages and the changes that they have a cause for; whatever is left has none. */
export class Turn<M extends Header> {
  readonly before: Status;
  readonly after: Status;
  readonly unclaimed: Sent<M>[];
  /** The objects that the input changes, with their new contents. */
  #changed: Map<string, Counts> | null = null;
  trimmedAt: number;
  owed: Owed<M> | null = null;

  constructor(step: Effects<M>) {
    this.before = step.before;
    this.after = step.after;
    this.unclaimed = step.sent.slice();
    this.trimmedAt = step.before.trimmedAt;
  }

  /** Takes the first message of this type to the peer, or to anybody. */
  claim<T extends M["type"]>(type: T, to?: string): Sent<Extract<M, { readonly type: T }>> | undefined {
    const at = this.unclaimed.findIndex((sent) => sent.message.type === type && (to ?? sent.to) === sent.to);
    return at < 0 ? undefined : (this.unclaimed.splice(at, 1)[0] as Sent<Extract<M, { readonly type: T }>>);
  }

  /** Takes all messages of this type to the peer as one, whose list in `field` joins theirs. */
  claimJoined<T extends M["type"]>(type: T, to: string, field: string): Sent<Extract<M, { type: T }>> | undefined {
    const first = this.claim(type, to);
    const rest = first && this.claimJoined(type, to, field);
    if (first === undefined || rest === undefined) return first;
    const list = [first, rest].flatMap(({ message }) => Reflect.get(message, field));
    return { to, message: { ...first.message, [field]: list }, sizes: [...first.sizes, ...rest.sizes] };
  }

  /** What the object must contain after the inputs so far. */
  seen(key = ""): Counts {
    return this.#changed?.get(key) ?? seenOf(this.before, key);
  }

  bring(seen: Counts, key = ""): void {
    (this.#changed ??= new Map()).set(key, seen);
  }

  /** Describes an object that does not contain what its inputs make of it. */
  wrongContents(): string | null {
    const { objects } = this.after;
    const wrong = objects === this.before.objects ? null : this.#wrongAmong(objects);
    return wrong ?? (this.#changed === null ? null : this.#wrongAmong(this.#changed));
  }

  #wrongAmong(objects: Status["objects"]): string | null {
    for (const key of objects.keys()) {
      const found = seenOf(this.after, key);
      const due = this.seen(key);
      if (isSame(found, due)) continue;
      return `contains ${textOf(found)}${key === "" ? "" : ` of ${key}`}, but its inputs give ${textOf(due)}`;
    }
    return null;
  }
}
