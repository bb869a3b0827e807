/** Rules for a replica that sends its own updates as deltas, and whole states where digests differ. */
import type { Boot, ModeRules, Turn } from "./boot.ts";
import type { Copies } from "./copies.ts";
import { type Counts, countOf, covers, isSame, NONE, raised } from "./counts.ts";
import {
  type DeltaMessage,
  type Input,
  type Sent,
  type SharedMessage,
  type Status,
  seenOf,
  type Want,
} from "./step.ts";
import { Transfers } from "./transfers.ts";
import { Trimming } from "./trimming.ts";

/** `sent`: own updates that are on their way or acknowledged. `offered`: the contents at the peer's last question. */
type Link = { sent: number; quietRounds: number; offered: Counts | null };

const shared = (turn: Turn<DeltaMessage>): Turn<SharedMessage> => turn as unknown as Turn<SharedMessage>;

export class DeltaRules implements ModeRules<DeltaMessage> {
  readonly answer = "ack";
  readonly #boot: Boot;
  readonly #copies: Copies;
  readonly #transfers: Transfers;
  readonly #trimming: Trimming;
  readonly #links: Map<string, Link> = new Map();
  #made = 0;
  /** Own updates that need not be kept: all peers have acknowledged them, or the buffer has overflowed. */
  #released = 0;

  constructor(boot: Boot, copies: Copies) {
    this.#boot = boot;
    this.#copies = copies;
    this.#transfers = new Transfers(boot);
    this.#trimming = new Trimming(boot);
    for (const peer of boot.peers) this.forget(peer);
  }

  made(_key: string, sequence: number, before: Status): void {
    this.#trimming.made(before);
    this.#made = sequence;
    this.#released = Math.max(this.#released, sequence - this.#boot.options.logCountMax);
  }

  stored(): void {}

  forget(peer: string): void {
    this.#links.set(peer, { sent: 0, quietRounds: 0, offered: null });
    this.#transfers.forget(peer);
  }

  isTruthful({ to, message }: Sent<DeltaMessage>, { durable }: Status, isExact: boolean): boolean {
    const count = countOf(durable ?? NONE, this.#boot.actorOf(to));
    return isExact ? message.have === count : message.have <= count;
  }

  status({ unacknowledgedCount }: Status): void {
    const kept = this.#made - this.#released;
    if (unacknowledgedCount < kept)
      this.#boot.violate("crdt-releases", `keeps ${unacknowledgedCount} deltas, though peers may lack ${kept}`);
  }

  round(turn: Turn<DeltaMessage>): void {
    const boot = this.#boot;
    this.#transfers.round(shared(turn));
    this.#trimming.round(shared(turn));
    for (const [peer, link] of this.#links) {
      const acked = this.#copies.ackedBy(peer);
      link.quietRounds = link.sent === acked ? 0 : link.quietRounds + 1;
      if (link.quietRounds >= boot.tuning.retryRounds) Object.assign(link, { sent: acked, quietRounds: 0 });
      if (!(boot.isForPieces && this.#transfers.isSending(peer))) this.#demandUpdates(turn, peer, link);
    }
    if (boot.isSummaryOverdue(turn.claim("digest") !== undefined))
      boot.violate("crdt-progress", `sent no digest in round ${boot.rounds}`);
  }

  #demandUpdates(turn: Turn<DeltaMessage>, peer: string, link: Link): void {
    const boot = this.#boot;
    const durable = countOf(turn.before.durable ?? NONE, boot.actor);
    if (link.sent >= durable) return;
    const due = `${boot.actor}/${link.sent + 1}`;
    if (link.sent < this.#released) {
      if (turn.claim("digest", peer) === undefined)
        boot.violate("crdt-progress", `did not offer its state to ${peer}, which lacks the dropped delta ${due}`);
      return;
    }
    const delta = turn.claim("delta", peer);
    if (delta === undefined) {
      boot.violate("crdt-progress", `did not send ${due} to ${peer}, which has not acknowledged it`);
      return;
    }
    const { from, through } = delta.message;
    const bytes = delta.sizes[0] ?? 0;
    if (from !== link.sent + 1 || through > durable)
      boot.violate(
        "crdt-traffic",
        `sent ${peer} updates ${from} to ${through}; due were ${link.sent + 1} to ${durable}`,
      );
    boot.spend(peer, bytes, from === through);
    link.sent = through;
    // A round's updates may be split into several deltas.
    const hasMore = turn.unclaimed.some(({ to, message }) => to === peer && message.type === "delta");
    if (boot.options.hasSlack && hasMore) this.#demandUpdates(turn, peer, link);
    if (from !== through || link.sent !== through) return;
    // Only deltas that travel alone show their size.
    boot.shared.sizes.set(due, bytes);
    const next = through < durable ? boot.shared.sizes.get(`${boot.actor}/${through + 1}`) : undefined;
    if (next !== undefined && next <= boot.bytesLeft(peer))
      boot.violate("crdt-progress", `left an update out of its delta for ${peer} that the budget had room for`);
  }

  message(turn: Turn<DeltaMessage>, input: Input<DeltaMessage>): void {
    const { from: peer, message } = input;
    const link = this.#links.get(peer)!; // only peers get here
    if (this.#copies.take(peer, "", message.have)) {
      Object.assign(link, { sent: Math.max(link.sent, message.have), quietRounds: 0 });
      const everywhere = Math.min(...this.#boot.peers.map((other) => this.#copies.ackedBy(other)));
      this.#released = Math.max(this.#released, everywhere);
    }
    if (message.type === "gap") link.sent = this.#copies.ackedBy(peer);
    else if (message.type === "delta") this.#takeDelta(turn, input, message);
    else if (message.type === "digest") this.#takeDigest(turn, input);
    else if (message.type === "want") this.#takeWant(turn, peer, link, message);
    else if (message.type === "report") this.#trimming.take(peer, message, turn.before);
    else if (message.type === "part" && this.#transfers.take(shared(turn), peer, message))
      turn.owed = { isAnswer: () => true, durable: turn.seen() };
  }

  #takeDelta(
    turn: Turn<DeltaMessage>,
    { from: peer, message, isSpoiled }: Input<DeltaMessage>,
    { from, through }: { readonly from: number; readonly through: number },
  ): void {
    const boot = this.#boot;
    const actor = boot.actorOf(peer);
    const have = countOf(turn.seen(), actor);
    if (through <= have) turn.owed = { isAnswer: () => true };
    else if (from > have + 1) {
      if (turn.claim("gap", peer) === undefined)
        boot.violate("crdt-progress", `did not tell ${peer} of the gap before ${actor}/${from}`);
    } else if (!isSpoiled && !this.#wasEarly(turn, message, actor)) {
      turn.bring(raised(turn.seen(), actor, through));
      turn.owed = { isAnswer: () => true, durable: turn.seen() };
    }
  }

  /** The delta was left out, and its sender had updates of others that it may rest on and that are missing here. */
  #wasEarly(turn: Turn<DeltaMessage>, delta: DeltaMessage, actor: string): boolean {
    const origin = this.#boot.shared.origins.get(delta);
    if (!this.#boot.options.hasPreconditions || !isSame(seenOf(turn.after), turn.seen())) return false;
    return origin === undefined || !covers(raised(turn.seen(), actor, Number.POSITIVE_INFINITY), seenOf(origin));
  }

  #takeDigest(turn: Turn<DeltaMessage>, { from: peer, message }: Input<DeltaMessage>): void {
    const origin = this.#boot.shared.origins.get(message);
    if (origin === undefined || this.#transfers.isReceiving) return;
    if (!isSame(seenOf(origin), turn.seen()) || origin.trimmedAt !== turn.before.trimmedAt)
      this.#transfers.demandWant(shared(turn), peer, 0, 0);
    else if (turn.claim("want", peer) !== undefined)
      this.#boot.violate("crdt-traffic", `has the same updates as ${peer}, but treats its state as different`);
  }

  /** A state is due at the first question, and when one round trip has not brought what was on offer. */
  #takeWant(turn: Turn<DeltaMessage>, peer: string, link: Link, want: Want): void {
    if (this.#transfers.isSending(peer, want.transfer)) {
      this.#transfers.asked(shared(turn), peer, want);
      return;
    }
    const { offered } = link;
    link.offered = turn.seen();
    const isKept = countOf(want.seen, this.#boot.actor) >= this.#released;
    const coming = isKept ? raised(want.seen, this.#boot.actor, this.#made) : want.seen;
    // Equal updates under different digests are trimmed differently.
    const isDue =
      offered === null || !covers(coming, offered) || (isSame(want.seen, offered) && isSame(offered, turn.seen()));
    if (isDue) this.#transfers.begin(shared(turn), peer);
  }
}
