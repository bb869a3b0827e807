/** Rules for a replica that broadcasts operations in causal order, and relays those of others. */
import type { Boot, ModeRules, Turn } from "./boot.ts";
import type { Copies } from "./copies.ts";
import { type Counts, countOf, covers, isSame, joined, NONE, raised, textOf } from "./counts.ts";
import { Deliveries } from "./deliveries.ts";
import {
  type Input,
  type Operation,
  type OperationMessage,
  type Sent,
  type SharedMessage,
  type Status,
  seenOf,
} from "./step.ts";
import { Transfers } from "./transfers.ts";
import { Trimming } from "./trimming.ts";

/** `known`: what the peer has acknowledged. `sent`: what is on its way. */
type Link = { known: Counts; sent: Counts; quietRounds: number };
type Kept = { readonly actor: string; readonly sequence: number; readonly round: number };

const shared = (turn: Turn<OperationMessage>): Turn<SharedMessage> => turn as unknown as Turn<SharedMessage>;
const nameOf = ({ actor, sequence }: Omit<Kept, "round">): string => `${actor}/${sequence}`;

export class OperationRules implements ModeRules<OperationMessage> {
  readonly answer = "have";
  readonly #boot: Boot;
  readonly #copies: Copies;
  readonly #transfers: Transfers;
  readonly #trimming: Trimming;
  readonly #deliveries: Deliveries;
  readonly #links: Map<string, Link> = new Map();
  /** What the disk gave back. The oldest `#loadedCount` operations in the replica's buffer are unknown ones of these. */
  readonly #loaded: Counts;
  #loadedCount: number;
  /** The other operations in the buffer, in the order of delivery. */
  readonly #kept: Kept[] = [];
  /** What the replica contained when it made each of its updates. */
  readonly #pasts: Counts[] = [NONE];

  constructor(boot: Boot, copies: Copies) {
    const status = boot.probe.status();
    this.#boot = boot;
    this.#copies = copies;
    this.#transfers = new Transfers(boot);
    this.#trimming = new Trimming(boot);
    this.#deliveries = new Deliveries(boot.options.holdBackCountMax);
    this.#loaded = seenOf(status);
    this.#loadedCount = status.unacknowledgedCount;
    for (const peer of boot.peers) this.forget(peer);
  }

  made(_key: string, sequence: number, before: Status): void {
    this.#trimming.made(before);
    this.#pasts[sequence] = seenOf(before);
    this.#keep(this.#boot.actor, sequence);
  }

  stored(): void {}

  forget(peer: string): void {
    this.#links.set(peer, { known: NONE, sent: NONE, quietRounds: 0 });
    this.#transfers.forget(peer);
    this.#deliveries.clear();
  }

  isTruthful({ message }: Sent<OperationMessage>, status: Status, isExact: boolean): boolean {
    return message.type !== "have" || (isExact ? isSame : covers)(status.durable ?? NONE, message.durable);
  }

  status({ unacknowledgedCount }: Status): void {
    this.#dropTo(unacknowledgedCount);
  }

  #keep(actor: string, sequence: number): void {
    this.#kept.push({ actor, sequence, round: this.#boot.rounds });
    if (this.#loadedCount + this.#kept.length <= this.#boot.options.logCountMax) return;
    if (this.#loadedCount > 0) this.#loadedCount -= 1;
    else this.#kept.shift();
  }

  /** Short of an overflow, an operation may go only when all peers have acknowledged it. */
  #dropTo(count: number): void {
    this.#loadedCount = Math.min(this.#loadedCount, Math.max(0, count - this.#kept.length));
    for (const dropped of this.#kept.splice(0, Math.max(0, this.#kept.length - count))) {
      const peer = this.#whoLacks(dropped);
      if (peer !== undefined)
        this.#boot.violate("crdt-releases", `dropped ${nameOf(dropped)}, which ${peer} has not acknowledged`);
    }
  }

  #whoLacks({ actor, sequence }: Kept): string | undefined {
    for (const [peer, { known }] of this.#links) if (countOf(known, actor) < sequence) return peer;
    return undefined;
  }

  round(turn: Turn<OperationMessage>): void {
    const boot = this.#boot;
    this.#transfers.round(shared(turn));
    this.#trimming.round(shared(turn));
    this.#dropTo(turn.after.unacknowledgedCount);
    const [oldest] = this.#kept;
    const isObsolete =
      this.#loadedCount > 0
        ? [...this.#links.values()].every(({ known }) => covers(known, this.#loaded))
        : oldest !== undefined && this.#whoLacks(oldest) === undefined;
    if (isObsolete) boot.violate("crdt-status", "keeps an operation that all peers have acknowledged");
    for (const [peer, link] of this.#links) {
      link.quietRounds = covers(link.known, link.sent) ? 0 : link.quietRounds + 1;
      if (link.quietRounds >= boot.tuning.retryRounds) Object.assign(link, { sent: NONE, quietRounds: 0 });
      const isSilent = !turn.unclaimed.some(({ to, message }) => to === peer && message.type === "operations");
      const isSending = this.#transfers.isSending(peer) || (isSilent && this.#transfers.mayBeSending(peer));
      if (!(boot.isForPieces && isSending)) this.#demandUpdates(turn, peer, link);
    }
    if (boot.isSummaryOverdue(turn.claim("have")?.message.isGap === false))
      boot.violate("crdt-progress", `sent no summary in round ${boot.rounds}`);
  }

  #demandUpdates(turn: Turn<OperationMessage>, peer: string, link: Link): void {
    const boot = this.#boot;
    const durable = countOf(turn.before.durable ?? NONE, boot.actor);
    const { known, sent: coming } = link;
    const isLacking = ({ actor, sequence }: Omit<Kept, "round">): boolean =>
      sequence > countOf(known, actor) && sequence > countOf(coming, actor);
    const isRipe = ({ actor, sequence, round }: Kept): boolean =>
      actor === boot.actor ? sequence <= durable : round + boot.tuning.relayRounds <= boot.rounds;
    const { hasSlack } = boot.options;
    // A peer has what it has made itself, so that may be left out.
    const isNeeded = ({ actor }: Kept): boolean => !hasSlack || actor !== boot.actorOf(peer);
    const due = this.#kept.filter((kept) => isLacking(kept) && isRipe(kept));
    const sent = hasSlack ? turn.claimJoined("operations", peer, "entries") : turn.claim("operations", peer);
    if (sent?.message.entries.length === 0) boot.violate("crdt-traffic", `sent ${peer} an empty list of operations`);
    sent?.message.entries.forEach((entry, i) => {
      const isLoaded = this.#loadedCount > 0 && entry.sequence <= countOf(this.#loaded, entry.actor);
      const at = due.findIndex(({ actor, sequence }) => actor === entry.actor && sequence === entry.sequence);
      if (isLoaded ? !(isLacking(entry) && isRipe({ ...entry, round: 0 })) : at < 0)
        boot.violate("crdt-traffic", `sent ${nameOf(entry)} to ${peer}, which was not due`);
      else if (at > 0 && due.slice(0, at).some(isNeeded)) this.#withheld(peer, due.find(isNeeded)!);
      if (at >= 0) due.splice(at, 1);
      if (entry.actor === boot.actor) this.#demandNeeds(entry);
      boot.shared.sizes.set(nameOf(entry), sent.sizes[i] ?? 0);
      boot.spend(peer, sent.sizes[i] ?? 0, i === 0);
      link.sent = raised(link.sent, entry.actor, entry.sequence);
    });
    const next = due.find(isNeeded);
    if (next === undefined) return;
    const fits = (kept: Kept): boolean => (boot.shared.sizes.get(nameOf(kept)) ?? Infinity) <= boot.bytesLeft(peer);
    if (sent === undefined || (this.#loadedCount === 0 && fits(due[0]!) && fits(next))) this.#withheld(peer, next);
  }

  #withheld(peer: string, kept: Kept): void {
    const held = `which it has held for ${this.#boot.rounds - kept.round} rounds and ${peer} has not acknowledged`;
    this.#boot.violate("crdt-progress", `did not send ${peer} ${nameOf(kept)}, ${held}`);
  }

  /** An operation names exactly what its maker has received since its previous one. */
  #demandNeeds({ actor, sequence, needs }: Operation): void {
    const [previous, past] = [this.#pasts[sequence - 1] ?? NONE, this.#pasts[sequence] ?? NONE];
    const entries = past.entries.filter((it) => it.actor !== actor && it.counter > countOf(previous, it.actor));
    if (!isSame(needs, { entries }))
      this.#boot.violate(
        "crdt-traffic",
        `says that ${actor}/${sequence} needs ${textOf(needs)}, not ${textOf({ entries })}`,
      );
  }

  message(turn: Turn<OperationMessage>, { from: peer, message, isSpoiled }: Input<OperationMessage>): void {
    if (message.type === "operations") {
      const { delivered, isGap } = this.#deliveries.take(turn, message.entries, isSpoiled);
      this.#delivered(turn, delivered, isGap);
    } else if (message.type === "have") this.#takeHave(turn, peer, message);
    else if (message.type === "want") this.#transfers.asked(shared(turn), peer, message);
    else if (message.type === "report") this.#trimming.take(peer, message, turn.before);
    else if (this.#transfers.take(shared(turn), peer, message))
      this.#delivered(turn, this.#deliveries.take(turn, [], false).delivered, false);
  }

  #delivered(turn: Turn<OperationMessage>, delivered: readonly Operation[], isGap: boolean): void {
    for (const { actor, sequence } of delivered) this.#keep(actor, sequence);
    const durable = isSame(turn.seen(), seenOf(turn.before)) ? (turn.before.durable ?? NONE) : turn.seen();
    turn.owed = { isAnswer: (have) => have.type === "have" && have.isGap === isGap && covers(have.durable, durable) };
  }

  #takeHave(turn: Turn<OperationMessage>, peer: string, have: OperationMessage & { readonly type: "have" }): void {
    const link = this.#links.get(peer)!; // only peers get here
    this.#copies.take(peer, "", countOf(have.durable, this.#boot.actor));
    if (!covers(link.known, have.durable))
      Object.assign(link, { known: joined(link.known, have.durable), quietRounds: 0 });
    if (have.isGap) Object.assign(link, { sent: NONE, quietRounds: 0 });
    this.#dropTo(turn.after.unacknowledgedCount);
    if (this.#transfers.isSending(peer)) return;
    const need = this.#needOfState(turn.seen(), link.known);
    if (need === "none") return;
    const isSent = turn.unclaimed.some(({ message }) => message.type === "part");
    if (isSent || (need === "certain" && !this.#transfers.mayBeSending(peer)))
      this.#transfers.begin(shared(turn), peer);
    else if (this.#boot.bytesLeft(peer) === 0) this.#transfers.mayHaveBegun(peer);
  }

  /** Certain if the next update of some actor is not in the buffer, and possible if a later one is not. */
  #needOfState(seen: Counts, known: Counts): "none" | "possible" | "certain" {
    let need: "none" | "possible" = "none";
    for (const { actor, counter } of seen.entries) {
      const have = countOf(known, actor);
      if (have >= counter) continue;
      const kept = this.#kept.filter((it) => it.actor === actor && it.sequence > have);
      const mayBeLoaded = this.#loadedCount > 0 && have < countOf(this.#loaded, actor);
      if (!mayBeLoaded && kept[0]?.sequence !== have + 1) return "certain";
      if (kept.length < counter - have) need = "possible";
    }
    return need;
  }
}
