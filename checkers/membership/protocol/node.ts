/** One boot of a node as the protocol rules see it: its events, the state that all rules share, and its duties. */
import { designRule } from "../../design-rule.ts";
import type { Difference } from "../../differences.ts";
import type { DetectorRecord, DownRecord, KvClock, MulticastRecord, ViewFileRecord } from "../record.ts";
import type { BoundaryEvents, Datagram, KeyClock, Layer, Member, Names, Wires } from "./boundary.ts";
import { Agenda, Duties, SLACK_US } from "./duties.ts";
import { differenceOf, matches, shown } from "./values.ts";

export type ViewChange = {
  readonly before: { readonly active: Names; readonly passive: Names };
  readonly added: Names;
  readonly dropped: Names;
  readonly isFirst: boolean;
};

export type NodeEvents = Omit<BoundaryEvents, "received" | "handled" | "sent"> & {
  readonly view: ViewChange;
  readonly viewFile: ViewFileRecord;
  readonly recommended: string;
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

/** The handling of one datagram. */
export type Step = Datagram & { readonly sent: Datagram[] };

/** Called before the node handles a message. It may return a function that judges the step afterwards. */
type Receiver<L extends Layer> = (message: Wires[L], peer: string) => ((step: Step) => void) | undefined;
type Sender<L extends Layer> = (message: Wires[L], peer: string) => void;

/** A message that must be sent to the peer, or to one of the peers. Fields that are left out may have any value. */
export type Expected = { readonly to: string | Names; readonly message: object };

type Report = (property: string, message: string, differences: readonly Difference[], designRule?: Error) => void;

export class NodeModel {
  readonly self: string;
  readonly incarnation: number;
  readonly agenda: Agenda = new Agenda();
  hasAddedObligations = false;
  /** When the last pause ended. */
  awakeUs: number = Number.NEGATIVE_INFINITY;
  active: Names = [];
  passive: Names = [];
  readonly records: Map<string, Member> = new Map();
  /** The reachable nodes as last advertised. */
  advertised: Names = [];
  /** The clocks of the map in memory, in the order of their last change. */
  readonly held: Map<string, KvClock> = new Map();
  readonly openedUs: { [layer in Layer]?: number } = {};
  /** Null in timers and disk completions. */
  step: Step | null = null;
  readonly #report: Report;
  readonly #listeners: { -readonly [name in keyof NodeEvents]?: ((data: never) => void)[] } = {};
  readonly #receivers: { [layer in Layer]?: Receiver<never>[] } = {};
  readonly #senders: { [layer in Layer]?: Sender<never>[] } = {};
  #judges: ((step: Step) => void)[] = [];

  constructor(self: string, incarnation: number, report: Report) {
    this.self = self;
    this.incarnation = incarnation;
    this.#report = report;
  }

  /** On the node's monotonic clock, like all times of the rules. */
  get nowUs(): number {
    return this.agenda.nowUs;
  }

  /** True once a timer for this time has certainly fired. */
  hasFired(dueUs: number, laterUs = 0): boolean {
    return this.nowUs > Math.max(dueUs, this.awakeUs) + laterUs + SLACK_US;
  }

  /** False while a timer for this time has certainly not fired. */
  mayHaveFired(dueUs: number): boolean {
    return this.nowUs >= dueUs - SLACK_US;
  }

  /** The message that is being handled, if it is of this layer. */
  handling<L extends Layer>(layer: L): Wires[L] | undefined {
    return this.step?.layer === layer ? (this.step.message as Wires[L]) : undefined;
  }

  get hasSlack(): boolean {
    return this.agenda.slack > 1;
  }

  /** For design rules. */
  rules(property: string): Rules {
    return new Rules(this, (message, differences, rule) => this.#report(property, message, differences, rule));
  }

  /** An obligation may rely only on the node's inputs and outputs, as it goes on after a departure from the design. */
  obligations(property: string): Rules {
    return new Rules(this, (message, differences) => this.#report(property, message, differences));
  }

  on<Name extends keyof NodeEvents>(name: Name, listener: (data: NodeEvents[Name]) => void): void {
    (this.#listeners[name as keyof NodeEvents] ??= []).push(listener);
  }

  emit<Name extends keyof NodeEvents>(name: Name, data: NodeEvents[Name]): void {
    for (const listener of this.#listeners[name] ?? NONE) listener(data as never);
  }

  onReceived<L extends Layer>(layer: L, receiver: Receiver<L>): void {
    (this.#receivers[layer as Layer] ??= []).push(receiver);
  }

  onSent<L extends Layer>(layer: L, sender: Sender<L>): void {
    (this.#senders[layer as Layer] ??= []).push(sender);
  }

  received({ layer, peer, message }: Datagram): void {
    this.step = { layer, peer, message, sent: [] };
    for (const receiver of this.#receivers[layer] ?? NONE) {
      const judge = receiver(message as never, peer);
      if (judge !== undefined) this.#judges.push(judge);
    }
  }

  sent(datagram: Datagram): void {
    this.step?.sent.push(datagram);
    // Other layers greet a new neighbour before the view is reported. Their rules get those messages after it.
    if (this.step?.layer !== "overlay" || datagram.layer === "overlay") this.#tellSent(datagram);
  }

  handled(): void {
    const { step } = this;
    if (step === null) return;
    if (step.layer === "overlay") for (const sent of step.sent) if (sent.layer !== "overlay") this.#tellSent(sent);
    const judges = this.#judges;
    this.#judges = [];
    for (const judge of judges) judge(step);
    this.step = null;
  }

  #tellSent({ layer, peer, message }: Datagram): void {
    for (const sender of this.#senders[layer] ?? NONE) sender(message as never, peer);
  }
}

const NONE: readonly never[] = [];

/** Reports violations of one property. Messages continue a sentence that begins with the node's name. */
export class Rules {
  readonly #node: NodeModel;
  readonly #add: (message: string, differences: readonly Difference[], rule: Error) => void;

  constructor(node: NodeModel, add: (message: string, differences: readonly Difference[], rule: Error) => void) {
    this.#node = node;
    this.#add = add;
  }

  fail(message: string, differences: readonly Difference[] = [], rule: Error = designRule()): void {
    this.#add(`${this.#node.self} ${message}`, differences, rule);
  }

  /** `what` continues "did not …". */
  duties(what: (key: string) => string): Duties {
    const rule = designRule();
    return new Duties(this.#node.agenda, (key, withinUs) =>
      this.fail(`did not ${what(key)} ${withinUs === 0 ? "at once" : `within ${withinUs} us`}`, [], rule),
    );
  }

  equal(actual: unknown, expected: unknown, what: string): void {
    if (!matches(actual, expected)) this.fail(what, [differenceOf("the result", actual, expected)]);
  }

  /** Like `equal`, for lists whose order means nothing. */
  same(actual: unknown, expected: unknown, what: string): void {
    if (!matches(actual, expected, this.#node.hasSlack)) this.equal(actual, expected, what);
  }

  /** Like `notBefore`, for a timer with jitter. */
  pace(sinceUs: number, gapUs: number, what: string): void {
    this.notBefore(sinceUs, gapUs / this.#node.agenda.slack, what);
  }

  /** Requires that at least `gapUs` have passed since `sinceUs`. */
  notBefore(sinceUs: number, gapUs: number, what: string): void {
    const passedUs = this.#node.nowUs - sinceUs;
    if (passedUs < gapUs - SLACK_US) this.fail(`${what} after ${passedUs} us; the minimum is ${gapUs} us`);
  }

  /** Requires that the step sent exactly the expected messages in its layer. */
  replies(step: Step, expected: readonly Expected[]): void {
    const left = step.sent.filter(({ layer }) => layer === step.layer);
    const cause = (): string => `${shown(step.message)} from ${step.peer}`;
    for (const { to, message } of expected) {
      const isTarget = (peer: string): boolean => (typeof to === "string" ? to === peer : to.includes(peer));
      const at = left.findIndex((sent) => isTarget(sent.peer) && matches(sent.message, message, this.#node.hasSlack));
      if (at < 0) {
        const nearest = left.find((sent) => isTarget(sent.peer));
        const differences = nearest === undefined ? [] : [differenceOf("its reply", nearest.message, message)];
        this.fail(`received ${cause()}, but did not send ${shown(message)} to ${to}`, differences);
        return;
      }
      left.splice(at, 1);
    }
    const [extra] = left;
    if (extra !== undefined)
      this.fail(`received ${cause()}, which is no reason to send ${shown(extra.message)} to ${extra.peer}`);
  }
}
