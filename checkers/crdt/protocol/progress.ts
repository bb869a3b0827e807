/**
 * Bounds on progress, which also apply during faults. Convergence after healing misses a stall that a later restart or
 * update repairs. So while a peer's messages keep showing that an update is lacking, a replica must do its part:
 *
 * - send: offer the peer an update that it can apply, or a piece of the state;
 * - serve: answer the peer's request for the state or for objects;
 * - ask: follow up a summary that stands for updates which the replica lacks;
 * - apply: take an update that keeps arriving after all its causes.
 *
 * No bound runs out for a silent peer, so a replica may back off from one as far as it likes.
 */
import type { Boot } from "./boot.ts";
import type { Budget } from "./budget.ts";
import type { Copies } from "./copies.ts";
import { type Counts, countOf, covers, firstMissing, ignoring, joined, NONE, nameOf, raised } from "./counts.ts";
import { Stall } from "./stall.ts";
import { type Arrival, type Message, type Operation, type Sent, type Status, seenOf } from "./step.ts";

/** The bounds are multiples of the longest wait of the system. A repetition has more time, as it may back off. */
const FIRST_ATTEMPT_WAITS = 2;
const REPETITION_WAITS = 4;

type Duty = "send" | "serve" | "ask" | "apply";

const FAILURES: { readonly [Name in Duty]: (peer: string, subject: string) => string } = {
  send: (peer, update) => `has sent ${peer} nothing that it can apply, though ${peer} has not acknowledged ${update}`,
  serve: (peer, subject) => `has not answered ${peer}, which lacks ${subject} and keeps asking`,
  ask: (peer, update) => `has not followed up the summaries of ${peer}, which has ${update}`,
  apply: (peer, update) => `has not applied ${update}, which ${peer} keeps sending`,
};

/** What is known of the newest boot of a peer. */
class Link {
  readonly stalls: { readonly [Name in Duty]: Stall } = {
    send: new Stall(),
    serve: new Stall(),
    ask: new Stall(),
    apply: new Stall(),
  };
  /** The names of the updates that were sent to the peer. */
  readonly offered: Set<string> = new Set();
  hasGotPiece = false;
  /** In operations mode, all that the peer has acknowledged. */
  known: Counts = NONE;
  /** For each object of a keyed replica, the last own update that must be pushed to the peer. */
  readonly pushes: Map<string, number> = new Map();
}

export class Progress {
  readonly #boot: Boot;
  readonly #copies: Copies;
  readonly #budget: Budget;
  readonly #links: Map<string, Link> = new Map();
  /**
   * Counts the periods of `roundUs` on the replica's clock in which it took a step. A pause therefore counts as one
   * round, and the count goes on if the timer of the rounds never fires.
   */
  #round = 0;
  #period = 0;

  constructor(boot: Boot, copies: Copies, budget: Budget) {
    this.#boot = boot;
    this.#copies = copies;
    this.#budget = budget;
  }

  stored(key: string, sequence: number): void {
    for (const { pushes } of this.#links.values()) pushes.set(key, sequence);
  }

  /** A new boot of the peer was heard. Comparisons bring it all objects but those for which a caller waits. */
  forget(peer: string): void {
    const link = new Link();
    for (const { key, sequence } of this.#copies.awaited) link.pushes.set(key, sequence);
    this.#links.set(peer, link);
  }

  /** Notes the time of a step, and what it has sent. */
  step(sent: readonly Sent<Message>[], clockUs: number): void {
    const period = Math.floor(clockUs / this.#boot.options.roundUs);
    if (period !== this.#period) this.#round += 1;
    this.#period = period;
    for (const { to, message } of sent) {
      const link = this.#links.get(to);
      if (link !== undefined) this.#noteSent(to, link, message);
    }
  }

  #noteSent(peer: string, link: Link, message: Message): void {
    const { actor } = this.#boot;
    const { send, serve, ask } = link.stalls;
    // A full round leaves no room for a piece of the state.
    if (this.#budget.isSpent(peer)) for (const stall of [send, serve]) stall.clear();
    if (message.type === "delta") {
      for (let at = message.from; at <= message.through; at++) link.offered.add(nameOf("", actor, at));
      if (message.from <= this.#copies.ackedBy(peer) + 1) send.clear();
    } else if (message.type === "operations") {
      for (const entry of message.entries) link.offered.add(nameOf("", entry.actor, entry.sequence));
      const known = ignoring(link.known, this.#boot.actorOf(peer));
      if (message.entries.some((entry) => isDeliverable(entry, known))) send.clear();
    } else if (message.type === "objects") {
      for (const { key, seen } of message.records) link.offered.add(nameOf(key, actor, countOf(seen, actor)));
      // Objects and comparisons share the budget, so any object may be what the others wait behind.
      for (const stall of [send, serve, ask]) stall.clear();
    } else if (message.type === "part") {
      link.hasGotPiece = true;
      // A replica may serve one transfer at a time.
      for (const { stalls } of this.#links.values()) for (const stall of [stalls.send, stalls.serve]) stall.clear();
    } else if (message.type === "want" || message.type === "bucket" || (message.type === "nodes" && message.level > 0))
      ask.clear();
  }

  /** Checks the duties of which a peer's message reminds the replica. */
  check(step: Arrival): void {
    const { from: peer, message, after } = step;
    const link = this.#links.get(peer)!; // the peer has been heard
    const origin = this.#boot.shared.origins.get(message);
    // A replica may receive one transfer at a time.
    if (message.type === "part") for (const { stalls } of this.#links.values()) stalls.ask.clear();
    // An acknowledgement may cancel the request for an object that was on its way.
    if ("acks" in message && message.acks.length > 0) link.stalls.serve.clear();
    const remind = (duty: Duty, missing: readonly string[] | null): void => {
      if (missing === null) return;
      const isRepeated = link.hasGotPiece || missing.some((name) => link.offered.has(name));
      const roundsMax = (isRepeated ? REPETITION_WAITS : FIRST_ATTEMPT_WAITS) * this.#boot.options.waitRoundsMax;
      const overdue = link.stalls[duty].remind(missing, { round: this.#round, roundsMax });
      if (overdue !== null)
        this.#boot.violate("crdt-stalled", `for ${overdue.rounds} rounds ${FAILURES[duty](peer, overdue.subject)}`);
    };
    remind("send", this.#unacknowledged(step, link, origin));
    remind("serve", message.type === "want" ? this.#requested(message, after) : null);
    const isSummary = message.type === "digest" || (message.type === "nodes" && message.level === 0);
    remind("ask", isSummary && origin !== undefined ? missingAt(after, origin.objects) : null);
    const ignored = step.isSpoiled ? [] : this.#ignored(step, origin);
    remind("apply", ignored.length > 0 ? ignored : null);
  }

  /** The updates that the replica must send without a request. Null if the message does not show them. */
  #unacknowledged({ from: peer, message, after }: Arrival, link: Link, origin: Status | undefined): string[] | null {
    const { actor, options } = this.#boot;
    const durable = after.durable ?? NONE;
    if (options.mode === "deltas") {
      const acked = this.#copies.ackedBy(peer);
      return acked < countOf(durable, actor) && this.#keepsDeltas(acked, after) ? [nameOf("", actor, acked + 1)] : [];
    }
    if (options.mode === "keyed") {
      // Without a caller that waits, it is enough that the peer has the update.
      const isNeeded = (key: string, sequence: number): boolean =>
        (origin !== undefined && countOf(seenOf(origin, key), actor) < sequence) ||
        this.#copies.awaited.some((each) => each.key === key && each.sequence > this.#copies.ackedBy(peer, key));
      return [...link.pushes]
        .filter(([key, sequence]) => this.#copies.ackedBy(peer, key) < sequence && isNeeded(key, sequence))
        .map(([key, sequence]) => nameOf(key, actor, sequence));
    }
    if (!("durable" in message)) return null;
    const theirActor = this.#boot.actorOf(peer);
    const before = link.known;
    link.known = joined(before, message.durable);
    const missing = firstMissing(ignoring(link.known, theirActor), durable);
    // A peer that is catching up may be left to do so. Its own new updates postpone only a repetition.
    const isOnItsWay = missing.some((name) => link.offered.has(name));
    if (!covers(isOnItsWay ? before : ignoring(before, theirActor), link.known)) link.stalls.send.clear();
    return missing;
  }

  /** What a request asks for, apart from what deltas will bring. */
  #requested(want: Message & { readonly type: "want" }, status: Status): string[] | null {
    if ("keys" in want) return want.keys.some((key) => status.objects.has(key)) ? ["an object"] : null;
    const { actor, options } = this.#boot;
    // In operations mode the sender begins a transfer, so it may ignore a request for one that has ended.
    if (options.mode === "operations") return null;
    const hasDeltas = this.#keepsDeltas(countOf(want.seen, actor), status);
    return firstMissing(hasDeltas ? ignoring(want.seen, actor) : want.seen, status.durable ?? NONE);
  }

  /** Whether the replica's buffer has all own updates after the first `count`. */
  #keepsDeltas(count: number, status: Status): boolean {
    return countOf(seenOf(status), this.#boot.actor) - count <= status.unacknowledgedCount;
  }

  /** The updates of a message that the replica could have applied, and has not. */
  #ignored({ from, message, after }: Arrival, origin: Status | undefined): string[] {
    const seen = seenOf(after);
    if (message.type === "objects")
      return missingAt(
        after,
        message.records.map((record) => [record.key, record.seen]),
      );
    if (message.type === "operations")
      return message.entries
        .filter((entry) => isDeliverable(entry, seen))
        .map(({ actor, sequence }) => nameOf("", actor, sequence));
    if (message.type !== "delta" || origin === undefined) return [];
    const actor = this.#boot.actorOf(from);
    // A delta may rest on any update that its sender had, as one of a bounded counter does.
    const isReady = message.from <= countOf(seen, actor) + 1 && covers(ignoring(seen, actor), seenOf(origin));
    return isReady ? firstMissing(seen, raised(NONE, actor, message.through)) : [];
  }
}

function isDeliverable({ actor, sequence, needs }: Operation, seen: Counts): boolean {
  return sequence === countOf(seen, actor) + 1 && covers(seen, needs);
}

function missingAt(status: Status, objects: Iterable<readonly [key: string, seen: Counts]>): string[] {
  return [...objects].flatMap(([key, seen]) => firstMissing(seenOf(status, key), seen, key));
}
