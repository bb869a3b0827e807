/** The model of one boot of a node that the protocol rules share: its events, its state and its deadlines. */
import type { Difference } from "../../differences.ts";
import type { DetectorRecord, DownRecord, KvClock, MulticastRecord, ViewFileRecord } from "../record.ts";
import type { BoundaryEvents, Datagram, KeyClock, Layer, Member, Names, Wires } from "./boundary.ts";
import { DeadlineTracker, Deadlines } from "./deadlines.ts";
import { differenceOf, matches } from "./values.ts";

export type NodeEvents = Omit<BoundaryEvents, "received" | "handled" | "sent"> & {
  readonly view: { readonly added: Names; readonly dropped: Names };
  readonly viewFile: ViewFileRecord;
  readonly down: DownRecord;
  readonly fact: DetectorRecord;
  readonly incarnationRefused: null;
  /** The node accepted or trimmed the membership record of node `about`. `after` is undefined if it was trimmed. */
  readonly record: { readonly about: string; readonly before: Member | undefined; readonly after: Member | undefined };
  readonly reach: { readonly before: Names; readonly after: Names };
  readonly multicast: MulticastRecord;
  readonly taken: KeyClock & { readonly before: KvClock | undefined };
  readonly durable: KeyClock;
  readonly resumed: { readonly pausedAtUs: number };
};

/** A callback that runs before the node handles a message. It may return a function to be called afterwards. */
type Receiver<L extends Layer> = (message: Wires[L], peer: string) => (() => void) | undefined;
type Sender<L extends Layer> = (message: Wires[L], peer: string) => void;

type Report = (property: string, message: string, differences: readonly Difference[]) => void;

export class NodeModel {
  readonly self: string;
  readonly incarnation: number;
  readonly tracker: DeadlineTracker = new DeadlineTracker();
  /** The time at which the node's last pause ended, on its own clock. */
  awakeUs: number = Number.NEGATIVE_INFINITY;
  active: Names = [];
  readonly records: Map<string, Member> = new Map();
  /** The set of reachable nodes that this node last reported to its listeners. */
  advertised: Names = [];
  /** The vector clock of each key in the node's in-memory copy of the replicated map. */
  readonly held: Map<string, KvClock> = new Map();
  readonly openedUs: { [layer in Layer]?: number } = {};
  /** The datagram that the node is handling, or null while it handles a timer or a disk completion. */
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

  /** The current time on the node's monotonic clock, which all protocol rules use. */
  get nowUs(): number {
    return this.tracker.nowUs;
  }

  obligations(property: string): Obligations {
    return new Obligations(this.tracker, (message, differences) =>
      this.#report(property, `${this.self} ${message}`, differences),
    );
  }

  on<Name extends keyof NodeEvents>(name: Name, listener: (data: NodeEvents[Name]) => void): void {
    (this.#listeners[name as keyof NodeEvents] ??= []).push(listener);
  }

  emit<Name extends keyof NodeEvents>(name: Name, data: NodeEvents[Name]): void {
    for (const listener of this.#listeners[name] ?? NONE) listener(data as never);
  }

  /**
   * Registers a callback for the messages that the node receives on a layer. Like a callback of `onSent`, it must
   * ignore unknown message types, because a layer may gain new ones.
   */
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
  readonly #tracker: DeadlineTracker;
  readonly #add: (message: string, differences: readonly Difference[]) => void;

  constructor(tracker: DeadlineTracker, add: (message: string, differences: readonly Difference[]) => void) {
    this.#tracker = tracker;
    this.#add = add;
  }

  fail(message: string): void {
    this.#add(message, []);
  }

  /**
   * Creates a list of required actions with deadlines. `what` describes an action, completing the message "did not …".
   */
  deadlines(what: (key: string) => string): Deadlines {
    return new Deadlines(this.#tracker, (key, withinUs) => this.fail(`did not ${what(key)} within ${withinUs} us`));
  }

  equal(actual: unknown, expected: unknown, what: string): void {
    if (!matches(actual, expected)) this.#add(what, [differenceOf("the result", actual, expected)]);
  }

  /** Like `equal`, but ignores the order of list elements. */
  same(actual: unknown, expected: unknown, what: string): void {
    if (!matches(actual, expected, true)) this.equal(actual, expected, what);
  }
}
