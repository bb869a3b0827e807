/** Plays the steps of the replica "a", whose peers are "b" and "c", to the protocol monitor. */
import type { ProtocolOptions } from "./boot.ts";
import type { Counts } from "./counts.ts";
import { type BootMonitor, ProtocolMonitor } from "./monitor.ts";
import type { Effects as StepEffects, Header, Status } from "./step.ts";

type Body = { readonly type: string; readonly [field: string]: unknown };
/** What a step sends, as [peer, message, sizes], and what it changes. */
type Effects = Partial<Status> & {
  readonly seen?: string;
  readonly sent?: readonly [string, Body, number[]?][];
};

/** "a2 b1": two updates of a#1 and one of b#1. */
export function counts(text: string): Counts {
  const names = text.split(" ").filter((name) => name !== "");
  return { entries: names.map((name) => ({ actor: `${name[0]}#1`, counter: Number(name.slice(1)) })) };
}

export class Script {
  readonly #monitor: ProtocolMonitor;
  readonly boot: BootMonitor;
  readonly #heard: Map<string, number> = new Map();
  readonly #incarnation: number;
  #status: Status;
  #deliveries = 0;

  constructor(options: Partial<ProtocolOptions> & Pick<ProtocolOptions, "mode">, incarnation = 1) {
    this.#incarnation = incarnation;
    const isKeyed = options.mode === "keyed";
    const zeros = { trimmedAt: 0, unacknowledgedCount: 0, heldBackCount: 0, refusedCount: 0, blockedCount: 0 };
    this.#status = { objects: new Map(), durable: isKeyed ? null : counts(""), ...zeros };
    const limits = { roundUs: 100, roundBytesMax: 1000, logCountMax: 4, holdBackCountMax: 4, trimming: null };
    const nodes = ["a", "b", "c"];
    this.#monitor = new ProtocolMonitor({ nodes, ...limits, hasPreconditions: false, bucketOf: () => 0, ...options });
    const keyed = { digest: () => "root", sizeOf: () => 10 };
    this.boot = this.#monitor.follow("a", incarnation, { status: () => this.#status, keyed });
  }

  /** The violation so far, as "<property>: <sentence>". */
  get found(): string | null {
    const [first] = this.#monitor.violations;
    return first === undefined ? null : `${first.property}: ${first.message}`;
  }

  /** Makes an own update durable, at the logical time of its number. */
  update(sequence: number, effects: Effects, copies = 0, key = ""): this {
    this.boot.made(key, sequence, copies, sequence);
    this.boot.reached({ key, sequence, stage: "made", copies: 0, operation: "update" });
    this.#apply(effects);
    this.boot.reached({ key, sequence, stage: "durable", copies: 0, operation: null });
    if (copies === 0) this.boot.copies.resolved(key, sequence);
    return this;
  }

  round(effects: Effects, times = 1): this {
    for (let i = 0; i < times; i++) this.boot.step({ kind: "round", delayUs: 60, ...this.#apply(effects) });
    return this;
  }

  /** `answers`: what the handler sends after the disk has worked. */
  receive(from: string, body: Body, effects: Effects = {}, answers?: Effects): this {
    const message = { boot: 1, of: this.#incarnation, have: 0, ...body };
    const isSpoiled = body.isSpoiled === true;
    this.#heard.set(from, Math.max(message.boot, this.#heard.get(from) ?? 0));
    const input = { from, message, isSpoiled, delivery: ++this.#deliveries };
    this.boot.step({ kind: "message", ...input, ...this.#apply(effects) });
    if (answers !== undefined) this.boot.step({ kind: "handled", ...input, ...this.#apply(answers) });
    return this;
  }

  #apply({ sent = [], seen, ...changes }: Effects): StepEffects {
    const before = this.#status;
    const contents = seen === undefined ? {} : { objects: new Map([["", counts(seen)]]), durable: counts(seen) };
    this.#status = { ...before, ...contents, ...changes };
    const headed = (to: string, body: Body): Header =>
      ({ boot: this.#incarnation, of: this.#heard.get(to) ?? 0, have: 0, ...body }) as Header;
    return {
      before,
      after: this.#status,
      sent: sent.map(([to, body, sizes = []]) => ({ to, message: headed(to, body), sizes })),
    };
  }
}
