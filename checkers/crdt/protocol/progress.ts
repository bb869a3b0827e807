/**
 * Checks that replicas make progress, also during faults. A check of convergence after healing would miss a stall that
 * a later restart or update repairs. While a peer's messages keep showing that an update is missing on one side, the
 * replica has these duties:
 *
 * - send: send the peer an update that it can apply, or a piece of the state;
 * - serve: respond to the peer's request for the state or for objects;
 * - ask: follow up on a digest that covers updates which the replica lacks;
 * - apply: apply an update that keeps arriving after all its causal dependencies.
 *
 * No deadline expires while a peer is silent, so a replica may back off from a silent peer without limit.
 */
import type { Boot } from "./boot.ts";
import type { Budget } from "./budget.ts";
import type { Copies } from "./copies.ts";
import { type Counts, countOf, covers, firstMissing, ignoring, joined, NONE, nameOf, raised } from "./counts.ts";
import { Stall } from "./stall.ts";
import { type Arrival, type Message, type Operation, type Sent, type Status, seenOf } from "./step.ts";

/**
 * The deadlines for a first attempt and for a retransmission, as multiples of `waitRoundsMax`. A retransmission has
 * more time, because the replica may back off.
 */
const FIRST_ATTEMPT_WAITS = 2;
const REPETITION_WAITS = 4;

type Duty = "send" | "serve" | "ask" | "apply";

const FAILURES: { readonly [Name in Duty]: (peer: string, subject: string) => string } = {
  send: (peer, update) => `has sent ${peer} nothing that it can apply, though ${peer} has not acknowledged ${update}`,
  serve: (peer, subject) => `has not answered ${peer}, which lacks ${subject} and keeps asking`,
  ask: (peer, update) => `has not followed up the summaries of ${peer}, which has ${update}`,
  apply: (peer, update) => `has not applied ${update}, which ${peer} keeps sending`,
};

/** The progress monitor's state for the exchange between one replica and the newest boot of one peer. */
class Link {
  readonly stalls: { readonly [Name in Duty]: Stall } = {
    send: new Stall(),
    serve: new Stall(),
    ask: new Stall(),
    apply: new Stall(),
  };
  /** The ids of the updates that the replica has sent to the peer at least once. */
  readonly offered: Set<string> = new Set();
  hasGotPiece = false;
  /** For operation-based replication, the version vector of all updates that the peer has acknowledged as durable. */
  known: Counts = NONE;
  /**
   * For each object of a keyed replica, the sequence number of the last local update that must be pushed to the peer.
   */
  readonly pushes: Map<string, number> = new Map();
}

export class Progress {
  readonly #boot: Boot;
  readonly #copies: Copies;
  readonly #budget: Budget;
  readonly #links: Map<string, Link> = new Map();
  /**
   * The number of `roundUs` periods on the replica's clock in which the replica took a step. A process pause therefore
   * counts as one round, and the count advances even if the round timer never fires.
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

  /**
   * Resets the state for a peer when its new boot is first seen. Only updates whose callers still wait must be pushed
   * to it, because Merkle tree comparison transfers the rest.
   */
  forget(peer: string): void {
    const link = new Link();
    for (const { key, sequence } of this.#copies.awaited) link.pushes.set(key, sequence);
    this.#links.set(peer, link);
  }

  /** Advances the round count to `clockUs`, and records the messages that the replica sent in this step. */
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
    // A replica that has used up the round's byte budget cannot send more, so it is not stalled.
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
      // Objects and tree comparisons share one byte budget, so sending any object is a valid reason for the other
      // traffic to wait.
      for (const stall of [send, serve, ask]) stall.clear();
    } else if (message.type === "part") {
      link.hasGotPiece = true;
      // A replica may send only one state transfer at a time, so sending a piece counts as progress towards all peers.
      for (const { stalls } of this.#links.values()) for (const stall of [stalls.send, stalls.serve]) stall.clear();
    } else if (message.type === "want" || message.type === "bucket" || (message.type === "nodes" && message.level > 0))
      ask.clear();
  }

  /**
   * Called when a peer's message arrives. Reports a stall if the message shows that the replica is overdue in sending,
   * serving, requesting or applying an update.
   */
  check(step: Arrival): void {
    const { from: peer, message, after } = step;
    const link = this.#links.get(peer)!; // The peer's first message created the link.
    const origin = this.#boot.shared.origins.get(message);
    // A replica may receive only one state transfer at a time, so it need not ask any other peer while pieces arrive.
    if (message.type === "part") for (const { stalls } of this.#links.values()) stalls.ask.clear();
    // An acknowledgement may cancel the peer's request for an object that was already in flight.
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

  /**
   * Returns the ids of updates that the peer has not acknowledged and that the replica must send without a request.
   * Returns null if the message gives no information about that.
   */
  #unacknowledged({ from: peer, message, after }: Arrival, link: Link, origin: Status | undefined): string[] | null {
    const { actor, options } = this.#boot;
    const durable = after.durable ?? NONE;
    if (options.mode === "deltas") {
      const acked = this.#copies.ackedBy(peer);
      return acked < countOf(durable, actor) && this.#keepsDeltas(acked, after) ? [nameOf("", actor, acked + 1)] : [];
    }
    if (options.mode === "keyed") {
      // A push is needed if the peer lacked the update when it sent the message, or if a caller still waits for the
      // peer's acknowledgement.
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
    // The replica may wait while the peer is catching up, so growth of the peer's version vector resets the stall. The
    // peer's own new updates reset it only if a missing update was already sent once.
    const isOnItsWay = missing.some((name) => link.offered.has(name));
    if (!covers(isOnItsWay ? before : ignoring(before, theirActor), link.known)) link.stalls.send.clear();
    return missing;
  }

  /**
   * Returns the ids of the updates that a peer's "want" request obliges the replica to send, except those that buffered
   * deltas will deliver. Returns null if there is no such obligation.
   */
  #requested(want: Message & { readonly type: "want" }, status: Status): string[] | null {
    if ("keys" in want) return want.keys.some((key) => status.objects.has(key)) ? ["an object"] : null;
    const { actor, options } = this.#boot;
    // In operations mode the sender starts each state transfer, so it may ignore a request for a transfer that has
    // ended.
    if (options.mode === "operations") return null;
    const hasDeltas = this.#keepsDeltas(countOf(want.seen, actor), status);
    return firstMissing(hasDeltas ? ignoring(want.seen, actor) : want.seen, status.durable ?? NONE);
  }

  /** True if the replica's delta buffer still has all of its own updates after the first `count`. */
  #keepsDeltas(count: number, status: Status): boolean {
    return countOf(seenOf(status), this.#boot.actor) - count <= status.unacknowledgedCount;
  }

  /** Returns the ids of the updates in a message that the replica could have applied but did not. */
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
    // A delta may depend on any update that its sender had, as in a bounded counter. So the replica must apply it only
    // if it has all of those.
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
