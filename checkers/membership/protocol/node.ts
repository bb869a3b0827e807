/** One boot of a node as the obligations see it: its events, the state that they share, and its duties. */
import type { Difference } from "../../differences.ts";
import type { DetectorRecord, DownRecord, KvClock, MulticastRecord, ViewFileRecord } from "../record.ts";
import type { BoundaryEvents, Datagram, KeyClock, Layer, Member, Names, Wires } from "./boundary.ts";
import { Agenda, Duties } from "./duties.ts";
import { differenceOf, matches } from "./values.ts";

export type NodeEvents = Omit<BoundaryEvents, "received" | "handled" | "sent"> & {
  readonly view: { readonly added: Names; readonly dropped: Names };
  readonly viewFile: ViewFileRecord;
  readonly down: DownRecord;
  readonly fact: DetectorRecord;
  readonly incarnationRefused: null;
  /** `after` is undefined for a trimmed record. */
  readonly record: { readonly about: string; readonly before: Member | undefined; readonly after: Member | undefined };
  readonly reach: { readonly before: Names; readonly after: Names };
  readonly multicast: MulticastRecord;
  readonly taken: KeyClock & { readonly before: KvClock | undefined };
  readonly durable: KeyClock;
  readonly resumed: { readonly pausedAtUs: number };
};

/** A receiver is called before the node handles a message. It may return a function to be called afterwards. */
type Receiver<L extends Layer> = (message: Wires[L], peer: string) => (() => void) | undefined;
type Sender<L extends Layer> = (message: Wires[L], peer: string) => void;

type Report = (property: string, message: string, differences: readonly Difference[]) => void;

export class NodeModel {
  readonly self: string;
  readonly incarnation: number;
  readonly agenda: Agenda = new Agenda();
  /** When the last pause ended. */
  awakeUs: number = Number.NEGATIVE_INFINITY;
  active: Names = [];
  readonly records: Map<string, Member> = new Map();
  /** The reachable nodes as last advertised. */
  advertised: Names = [];
  /** The clocks of the map in memory. */
  readonly held: Map<string, KvClock> = new Map();
  readonly openedUs: { [layer in Layer]?: number } = {};
  /** The datagram that the node is handling. It is null in timers and disk completions. */
  handling: Datagram | null = null;
  readonly #report: Report;
  readonly #listeners: { -readonly [name in keyof NodeEvents]?: ((data: never) => void)[] } = {};
  readonly #receivers: { [layer in Layer]?: Receiver<never>[] } = {};
  readonly #senders: { [layer in Layer]?: Sender<never>[] } = {};
  #afterHandling: (() => void)[] = [];

  constructor(self: string, incarnation: number, report: Report) {
    this.self = self;
    this.incarnation = incarnation;
    this.#report = report;
  }

  /** All times of the obligations are on the node's monotonic clock. */
  get nowUs(): number {
    return this.agenda.nowUs;
  }

  obligations(property: string): Obligations {
    return new Obligations(this.agenda, (message, differences) =>
      this.#report(property, `${this.self} ${message}`, differences),
    );
  }

  on<Name extends keyof NodeEvents>(name: Name, listener: (data: NodeEvents[Name]) => void): void {
    (this.#listeners[name as keyof NodeEvents] ??= []).push(listener);
  }

  emit<Name extends keyof NodeEvents>(name: Name, data: NodeEvents[Name]): void {
    for (const listener of this.#listeners[name] ?? NONE) listener(data as never);
  }

  /** A layer may gain types of messages, so receivers and senders must ignore those that they do not know. */
  onReceived<L extends Layer>(layer: L, receiver: Receiver<L>): void {
    (this.#receivers[layer as Layer] ??= []).push(receiver);
  }

  onSent<L extends Layer>(layer: L, sender: Sender<L>): void {
    (this.#senders[layer as Layer] ??= []).push(sender);
  }

  received(datagram: Datagram): void {
    this.handling = datagram;
    for (const receiver of this.#receivers[datagram.layer] ?? NONE) {
      const after = receiver(datagram.message as never, datagram.peer);
      if (after !== undefined) this.#afterHandling.push(after);
    }
  }

  sent({ layer, peer, message }: Datagram): void {
    for (const sender of this.#senders[layer] ?? NONE) sender(message as never, peer);
  }

  handled(): void {
    for (const after of this.#afterHandling) after();
    this.#afterHandling = [];
    this.handling = null;
  }
}

const NONE: readonly never[] = [];

/** Reports violations of one property. Messages continue a sentence that begins with the node's name. */
export class Obligations {
  readonly #agenda: Agenda;
  readonly #add: (message: string, differences: readonly Difference[]) => void;

  constructor(agenda: Agenda, add: (message: string, differences: readonly Difference[]) => void) {
    this.#agenda = agenda;
    this.#add = add;
  }

  fail(message: string): void {
    this.#add(message, []);
  }

  /** `what` continues "did not …". */
  duties(what: (key: string) => string): Duties {
    return new Duties(this.#agenda, (key, withinUs) => this.fail(`did not ${what(key)} within ${withinUs} us`));
  }

  equal(actual: unknown, expected: unknown, what: string): void {
    if (!matches(actual, expected)) this.#add(what, [differenceOf("the result", actual, expected)]);
  }

  /** Like `equal`, for lists whose order means nothing. */
  same(actual: unknown, expected: unknown, what: string): void {
    if (!matches(actual, expected, true)) this.equal(actual, expected, what);
  }
}
