/**
 * Rules for whole states in pieces. A transfer goes on as long as it is asked for, and either side gives it up after
 * `idleRoundsMax` idle rounds: no sooner, and no later, because a transfer from one peer holds off all others.
 */
import type { Boot, Turn } from "./boot.ts";
import { isSame, joined } from "./counts.ts";
import { type Part, type SharedMessage, type Status, seenOf, type Want } from "./step.ts";

/** The number and size of a transfer are unknown until the budget has had room for a piece. */
type Outgoing = { readonly origin: Status; first: Part | null; idleRounds: number };
type Incoming = { readonly transfer: number; readonly total: number; length: number; idleRounds: number };

export class Transfers {
  readonly #boot: Boot;
  readonly #outgoing: Map<string, Outgoing> = new Map();
  readonly #incoming: Map<string, Incoming> = new Map();
  /** The last round of transfers that may have begun without a sign, because the budget was spent. */
  readonly #unseen: Map<string, number> = new Map();
  #last = 0;

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  get isReceiving(): boolean {
    return this.#incoming.size > 0;
  }

  isSending(peer: string, transfer?: number): boolean {
    const found = this.#outgoing.get(peer);
    return found !== undefined && (transfer === undefined || found.first?.transfer === transfer);
  }

  mayHaveBegun(peer: string): void {
    this.#unseen.set(peer, this.#boot.rounds + this.#boot.tuning.idleRoundsMax);
  }

  mayBeSending(peer: string): boolean {
    return this.#boot.rounds <= (this.#unseen.get(peer) ?? -1);
  }

  forget(peer: string): void {
    this.#unseen.delete(peer);
    this.#outgoing.delete(peer);
    this.#incoming.delete(peer);
  }

  round(turn: Turn<SharedMessage>): void {
    for (const transfers of [this.#outgoing, this.#incoming])
      for (const [peer, found] of transfers)
        if (++found.idleRounds > this.#boot.tuning.idleRoundsMax) transfers.delete(peer);
    for (const [peer, { transfer, length }] of this.#incoming) this.demandWant(turn, peer, transfer, length);
  }

  /** The peer lacks what only a whole state can bring. */
  begin(turn: Turn<SharedMessage>, peer: string): void {
    this.#outgoing.set(peer, { origin: turn.after, first: null, idleRounds: 0 });
    this.#unseen.delete(peer);
    this.#demandPiece(turn, peer, 0);
  }

  asked(turn: Turn<SharedMessage>, peer: string, { transfer, offset }: Want): void {
    if (this.isSending(peer, transfer)) this.#demandPiece(turn, peer, offset);
  }

  /** Returns whether the piece completes a state. */
  take(turn: Turn<SharedMessage>, peer: string, part: Part): boolean {
    let found = this.#incoming.get(peer);
    if (found === undefined || found.transfer < part.transfer) {
      found = { transfer: part.transfer, total: part.total, length: 0, idleRounds: 0 };
      this.#incoming.set(peer, found);
    }
    if (found.transfer === part.transfer && found.length === part.offset) {
      found.length += part.bytes.length;
      found.idleRounds = 0;
    }
    if (found.length < found.total) {
      this.demandWant(turn, peer, found.transfer, found.length);
      return false;
    }
    this.#incoming.delete(peer);
    const origin = this.#boot.shared.origins.get(part) ?? turn.after;
    turn.bring(joined(turn.seen(), seenOf(origin)));
    turn.trimmedAt = Math.max(turn.trimmedAt, origin.trimmedAt);
    return true;
  }

  demandWant(turn: Turn<SharedMessage>, peer: string, transfer: number, offset: number): void {
    const want = turn.claim("want", peer)?.message;
    if (want?.transfer === transfer && want.offset === offset) {
      if (!isSame(want.seen, seenOf(turn.after)))
        this.#boot.violate("crdt-traffic", `misstated its contents to ${peer}`);
    } else if (transfer === 0) {
      const why = "though their contents differ and no transfer is alive";
      this.#boot.violate("crdt-progress", `did not ask ${peer} for its state, ${why}`);
    } else {
      const what = `transfer ${transfer} from ${peer} at byte ${offset}`;
      this.#boot.violate(
        "crdt-releases",
        `gave up ${what} before it was idle for ${this.#boot.tuning.idleRoundsMax} rounds`,
      );
    }
  }

  #demandPiece(turn: Turn<SharedMessage>, peer: string, offset: number): void {
    const boot = this.#boot;
    const outgoing = this.#outgoing.get(peer)!; // the callers have checked
    const left = boot.bytesLeft(peer);
    if (left === 0) return;
    const part = turn.claim("part", peer)?.message;
    if (part === undefined) {
      boot.violate("crdt-progress", `did not send ${peer} the state that it needs, from byte ${offset} on`);
      return;
    }
    const isNumbered = outgoing.first === null ? part.transfer > this.#last : part.transfer === outgoing.first.transfer;
    outgoing.first ??= part;
    outgoing.idleRounds = 0;
    this.#last = Math.max(this.#last, part.transfer);
    boot.shared.origins.set(part, outgoing.origin);
    boot.spend(peer, part.bytes.length, false);
    const length = Math.min(left, outgoing.first.total - offset);
    if (isNumbered && part.offset === offset && part.bytes.length === length) return;
    const sent = `${part.bytes.length} bytes at ${part.offset} of transfer ${part.transfer}`;
    boot.violate(
      "crdt-traffic",
      `sent ${peer} ${sent}, when ${length} bytes at ${offset} of its own transfer were due`,
    );
  }
}
