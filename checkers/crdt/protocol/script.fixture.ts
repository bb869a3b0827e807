/** Plays the steps of the replica "a", whose peers are "b" and "c", to the protocol monitor. */
import type { ProtocolOptions } from "./boot.ts";
import type { Counts } from "./counts.ts";
import { type BootMonitor, ProtocolMonitor } from "./monitor.ts";
import type { Message, Effects as StepEffects, Status } from "./step.ts";

export type Body = { readonly type: string; readonly [field: string]: unknown };
export type Send = readonly [peer: string, message: Body, sizes?: number[]];
/** What a step sends, and what it changes. `seen` is also durable, unless `durable` is given. */
type Effects = Partial<Status> & { readonly seen?: string; readonly sent?: readonly Send[] };

const ROUND_US = 100;
const EMPTY = { objects: new Map(), trimmedAt: 0, unacknowledgedCount: 0, heldBackCount: 0, refusedCount: 0 };

/** "a2 b1": two updates of a#1 and one of b#1. */
export function counts(text: string): Counts {
  const names = text.split(" ").filter((name) => name !== "");
  return { entries: names.map((name) => ({ actor: `${name[0]}#1`, counter: Number(name.slice(1)) })) };
}

export class Script {
  readonly boot: BootMonitor;
  readonly #monitor: ProtocolMonitor;
  readonly #mode: ProtocolOptions["mode"];
  readonly #heard: Map<string, number> = new Map();
  readonly #incarnation: number;
  #status: Status;
  #clockUs = 0;

  constructor(options: Partial<ProtocolOptions> & Pick<ProtocolOptions, "mode">, incarnation = 1) {
    this.#mode = options.mode;
    this.#incarnation = incarnation;
    this.#status = { ...EMPTY, durable: options.mode === "keyed" ? null : counts("") };
    const limits = { roundUs: ROUND_US, roundBytesMax: 1000, waitRoundsMax: 8, trimming: null };
    this.#monitor = new ProtocolMonitor({ nodes: ["a", "b", "c"], ...limits, ...options });
    this.boot = this.#monitor.follow("a", incarnation, { status: () => this.#status });
  }

  /** The violation so far, as "<property>: <sentence>". */
  get found(): string | null {
    const [first] = this.#monitor.violations;
    return first === undefined ? null : `${first.property}: ${first.message}`;
  }

  /** Makes an own update durable, at the logical time of its number. */
  update(sequence: number, effects: Effects, copies = 0, key = ""): this {
    this.boot.made(key, sequence, { copies, time: sequence });
    this.#apply(effects);
    this.boot.stored(key, sequence);
    if (copies === 0) this.boot.copies.resolved(key, sequence);
    return this;
  }

  /** A peer that contains `seen` makes its first update. */
  updateAt(peer: string, seen: string): this {
    this.#follow(peer, new Map([["", counts(seen)]])).made("", 1, { copies: 0, time: 1 });
    return this;
  }

  /** Lets the time of some rounds pass without a step. */
  wait(rounds: number): this {
    this.#clockUs += rounds * ROUND_US;
    return this;
  }

  round(effects: Effects = {}): this {
    this.wait(1).boot.step({ kind: "round", ...this.#apply(effects) }, this.#clockUs);
    return this;
  }

  /** `body.origin` has the objects of the sender, and `body.isSpoiled` makes the updates undecodable. */
  receive(from: string, body: Body, effects: Effects = {}): this {
    const message = this.#headed(body, { boot: 1, of: this.#incarnation });
    if (body.origin !== undefined) this.#originate(from, message, body.origin as Status["objects"]);
    this.#heard.set(from, Math.max(message.boot, this.#heard.get(from) ?? 0));
    const input = { from, message, isSpoiled: body.isSpoiled === true };
    this.boot.step({ kind: "message", ...input, ...this.#apply(effects) }, this.#clockUs);
    return this;
  }

  /** Calls `act` with the numbers from 1 to `times`. */
  repeat(times: number, act: (script: this, count: number) => unknown): this {
    for (let count = 1; count <= times; count++) act(this, count);
    return this;
  }

  #follow(peer: string, objects: Status["objects"]): BootMonitor {
    return this.#monitor.follow(peer, 1, { status: () => ({ ...EMPTY, objects, durable: null }) });
  }

  /** The peer sends a message, of which `message` is the network's copy. */
  #originate(peer: string, message: Message, objects: Status["objects"]): void {
    const status = { ...EMPTY, objects, durable: null };
    const original = { ...message, boot: 1, of: 0 };
    const sent = [{ to: "a", message: original, sizes: [] }];
    this.#follow(peer, objects).step({ kind: "round", before: status, after: status, sent }, 0);
    this.#monitor.copied(original, message);
  }

  #headed(body: Body, header: { readonly boot: number; readonly of: number }): Message {
    return { ...header, ...(this.#mode === "deltas" && { have: 0 }), ...body } as Message;
  }

  #apply({ sent = [], seen, ...changes }: Effects): StepEffects<Message> {
    const before = this.#status;
    const contents = seen === undefined ? {} : { objects: new Map([["", counts(seen)]]), durable: counts(seen) };
    this.#status = { ...before, ...contents, ...changes };
    const messages = sent.map(([to, body, sizes = []]) => {
      return { to, message: this.#headed(body, { boot: this.#incarnation, of: this.#heard.get(to) ?? 0 }), sizes };
    });
    return { before, after: this.#status, sent: messages };
  }
}
