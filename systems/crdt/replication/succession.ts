/**
 * Decides when a boot of a replica may take over what the earlier boots of its host own, such as the unspent rights of a
 * bounded counter.
 *
 * That is safe only if this boot has every update of the earlier ones that any replica has or will ever get. Its disk
 * cannot prove that, because it may have been restored from an older copy, or have lost updates that were sent before
 * they were synced. So every peer must confirm it, in a message that is addressed to this boot. Such a peer accepts
 * nothing more from the earlier boots (peers.ts). A peer that restarts may have passed updates on and then lost them, so
 * all peers must then confirm again.
 */
import type { Host } from "../../../sim/host.ts";
import { bootIdOf } from "../../kit/boot-ids.ts";
import type { Actor, Clock } from "../causal/clock.ts";
import { type CrdtType, decodeState } from "../crdt.ts";
import { actorName, actorOf } from "./observation.ts";
import type { StoreRecord } from "./record.ts";

/**
 * Limits how long updates wait after a start for the peers to confirm that this replica has all updates of its earlier
 * boots. The limit is this many gossip rounds times the number of replicas.
 */
const WAITING_ROUNDS = 10;

/**
 * Tracks which peers have confirmed that this replica has all updates of its earlier boots. A confirmation covers a
 * named part of the replica's contents, such as one object.
 */
export class Succession<S, O> {
  readonly #host: Host;
  readonly #type: CrdtType<S, O>;
  readonly #peers: readonly string[];
  /** For each named part of this replica, the peers that have confirmed that it has all updates of earlier boots. */
  readonly #confirmed: Map<string, Set<string>> = new Map();
  readonly #waiters: (() => void)[] = [];
  #rounds = 0;

  private constructor(host: Host, type: CrdtType<S, O>, peers: readonly string[]) {
    this.#host = host;
    this.#type = type;
    this.#peers = peers;
  }

  /** Creates the tracker, or returns null if the CRDT type has no `inherit`, and so has nothing to take over. */
  static create<S, O>(
    host: Host,
    { type, peers }: { readonly type: CrdtType<S, O>; readonly peers: readonly string[] },
  ): Succession<S, O> | null {
    return type.inherit === undefined ? null : new Succession(host, type, peers);
  }

  /** The number of gossip rounds since this replica started. */
  get rounds(): number {
    return this.#rounds;
  }

  /** True during the first gossip rounds after the start, in which updates wait until the peers have confirmed. */
  get isStarting(): boolean {
    return this.#rounds < WAITING_ROUNDS * (this.#peers.length + 1);
  }

  /** Returns the operations that transfer to this boot what the host's earlier boots own, such as counter rights. */
  inheritanceOf(state: S): O[] {
    return this.#type.inherit!(state, actorOf(this.#host), (actor) => this.#isEarlierBoot(actor));
  }

  /** True if the version vector `ours` has all updates of this host's earlier boots that `theirs` has. */
  covers(ours: Clock, theirs: Clock): boolean {
    return !theirs.some((actor, count) => count > ours.get(actor) && this.#isEarlierBoot(actor));
  }

  /** Records a peer's confirmation: in `part`, this replica has every update of its earlier boots that the peer has. */
  confirm(peer: string, part: string): void {
    this.#confirmed.set(part, (this.#confirmed.get(part) ?? new Set<string>()).add(peer));
    this.#wake();
  }

  /**
   * True if every peer has confirmed, for at least one of `parts`, that this replica has all updates of its earlier
   * boots. A part is the whole replica, one object, or a node of the Merkle tree. Peers may confirm different parts,
   * because a confirmation for a node covers all objects below it.
   */
  isConfirmed(parts: readonly string[]): boolean {
    return this.#peers.every((peer) => parts.some((part) => this.#confirmed.get(part)?.has(peer)));
  }

  /** Discards the confirmations of each part that not all peers have confirmed. Call it when a peer has restarted. */
  forgetUnfinished(): void {
    for (const [part, peers] of this.#confirmed) if (peers.size < this.#peers.length) this.#confirmed.delete(part);
  }

  endRound(): void {
    this.#rounds += 1;
    this.#wake();
  }

  /** Resolves after the next call of `confirm`, or at the end of the next gossip round. */
  whenChanged(): Promise<void> {
    return new Promise((done) => this.#waiters.push(done));
  }

  #wake(): void {
    for (const done of this.#waiters.splice(0)) done();
  }

  #isEarlierBoot(actor: Actor): boolean {
    const boot = Number(actor.slice(actor.lastIndexOf("#") + 1));
    return boot < bootIdOf(this.#host) && actor === actorName(this.#host.name, boot);
  }
}

/**
 * Merges a stored delta or state during recovery. Returns false, and changes nothing, for a delta that uses rights which
 * the state lacks, because the record that granted them is damaged. If no peer had that record either, the state could
 * never be merged with another again.
 */
export function mergeStored<S, O>(type: CrdtType<S, O>, state: S, { kind, bytes }: StoreRecord): boolean {
  const stored = decodeState(type, bytes);
  const overspends = (other: S): boolean => type.validateMerge(state, other)?.code === "insufficient-rights";
  // A state that has overspent already, as earlier releases could store it, keeps its later updates.
  if (type.inherit !== undefined && kind === "delta" && overspends(stored) && !overspends(state)) return false;
  type.merge(state, stored);
  return true;
}
