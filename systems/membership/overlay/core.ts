/**
 * HyParView as a pure state machine. Its inputs are messages, ticks and reports of the failure detector. Its outputs
 * are messages and changes of neighbours.
 *
 * It follows Leitão, Pereira, Rodrigues: HyParView (DSN 2007), in lashup's variant: timers are randomized instead of
 * rounds, joins are throttled, and views survive a restart. An unresponsive node is dropped from the passive view only
 * while that view is at least half full. These rules are added because datagrams can be lost and reordered:
 *
 * - A link is soon held by both ends or by neither. A node sends a disconnect when it drops a link, including when the
 *   neighbour disconnected first. It also sends a disconnect to a non-neighbour that acts as a neighbour, and in reply
 *   to an acceptance that it does not expect. If an acceptance and a disconnect cross, both ends drop the link: no link
 *   is better than a one-sided link.
 * - A node that requests a new neighbour evicts no existing neighbour until the request is accepted.
 * - A node without neighbours looks for one promptly, instead of waiting for the next regular search.
 */
import type { HostRandom } from "../../../sim/host.ts";
import type { OverlayMessage } from "./message.ts";
import type { OverlayOptions } from "./options.ts";
import type { NeighbourChange } from "./overlay.ts";
import { insert, Views } from "./views.ts";

export type Send = { readonly to: string; readonly message: OverlayMessage };

export type HyParViewStart = {
  readonly self: string;
  readonly options: OverlayOptions;
  readonly random: HostRandom;
  /** The node names that an earlier boot saved from its views. */
  readonly stored: readonly string[];
  readonly nowUs: number;
};

type Pending = {
  readonly ref: number;
  /** True for a high-priority request, which the peer must accept even if it has to evict a neighbour. */
  isHigh: boolean;
  /**
   * True if this node evicts a neighbour to make room when the peer accepts. Otherwise it refuses the link if its view
   * has filled up.
   */
  isEager: boolean;
  readonly giveUpAtUs: number;
};

type Urgency = Pick<Pending, "isHigh" | "isEager">;

const LOW: Urgency = { isHigh: false, isEager: false };

/** The length of the window in which accepted joins are counted for throttling. */
const SECOND_US = 1_000_000;
const REF_BOUND = 0x1_0000_0000;

export class HyParView {
  readonly self: string;
  readonly views: Views;
  readonly #options: OverlayOptions;
  readonly #random: HostRandom;
  readonly #contacts: readonly string[];
  /** The join and neighbour requests that await a response, by peer. */
  readonly #pending: Map<string, Pending> = new Map();
  #sends: Send[] = [];
  #changes: NeighbourChange[] = [];
  /** The times of the joins accepted in the last second. */
  #joinsUs: number[] = [];
  /** True once the node had a neighbour, in this boot or an earlier one. */
  #isJoined: boolean;
  /** The number of searches for neighbours since the active view was last large enough. */
  #shortSearches = 0;
  #joinAtUs: number;
  #searchAtUs: number;
  #shuffleAtUs: number;
  #shortViewSource: () => string | null = () => null;
  #isClosed = false;

  constructor({ self, options, random, stored, nowUs }: HyParViewStart) {
    this.self = self;
    this.#options = options;
    this.#random = random;
    this.#contacts = [...new Set(options.contacts)].filter((contact) => contact !== self);
    this.views = new Views({ self, activeMax: options.activeViewMax, passiveMax: options.passiveViewMax }, random);
    this.views.addPassive(this.#contacts);
    this.views.addPassive(stored);
    this.#isJoined = stored.some((peer) => peer !== self);
    this.#joinAtUs = this.#isJoined ? Number.POSITIVE_INFINITY : nowUs + this.#onceOrTwice(options.firstJoinUs);
    // A former member contacts the nodes that it knew after the same short delay after which a new node would join.
    this.#searchAtUs = nowUs + this.#onceOrTwice(this.#isJoined ? options.firstJoinUs : options.firstNeighbourUs);
    this.#shuffleAtUs = nowUs + this.#onceOrTwice(options.firstShuffleUs);
  }

  /** The time at which `tick` must next be called, on the caller's clock. */
  get dueUs(): number {
    if (this.#isClosed) return Number.POSITIVE_INFINITY;
    let dueUs = Math.min(this.#joinAtUs, this.#searchAtUs, this.#shuffleAtUs);
    for (const { giveUpAtUs } of this.#pending.values()) dueUs = Math.min(dueUs, giveUpAtUs);
    return dueUs;
  }

  set shortViewSource(source: () => string | null) {
    this.#shortViewSource = source;
  }

  get hasOutput(): boolean {
    return this.#sends.length > 0 || this.#changes.length > 0;
  }

  /** Returns and clears the messages and neighbour changes produced since the last call. */
  drain(): { readonly sends: readonly Send[]; readonly changes: readonly NeighbourChange[] } {
    const drained = { sends: this.#sends, changes: this.#changes };
    this.#sends = [];
    this.#changes = [];
    return drained;
  }

  /** Call when the node is leaving. It keeps its links until they are dropped, but seeks and accepts no others. */
  close(): void {
    this.#isClosed = true;
    this.#pending.clear();
  }

  drop(peer: string, nowUs: number): void {
    if (this.views.has(peer)) this.#disconnect(peer, nowUs);
    if (this.views.isGone(peer)) this.views.removePassive(peer);
  }

  tick(nowUs: number): void {
    if (this.#isClosed) return;
    for (const [peer, { giveUpAtUs }] of this.#pending) {
      if (giveUpAtUs > nowUs) continue;
      this.#pending.delete(peer);
      // Keep an unresponsive peer while the passive view is sparse: after a partition, no other node on this side may
      // know it.
      if (this.#isSparse) continue;
      this.views.removePassive(peer);
    }
    if (this.#joinAtUs <= nowUs) this.#tryJoin(nowUs);
    if (this.#searchAtUs <= nowUs) this.#searchForNeighbours(nowUs);
    if (this.#shuffleAtUs <= nowUs) this.#startShuffle(nowUs);
  }

  receive(from: string, message: OverlayMessage, nowUs: number): void {
    if (this.#isClosed && message.kind !== "disconnect") {
      this.#refuseNonNeighbour(from);
      return;
    }
    switch (message.kind) {
      case "join":
        this.#onJoin(from, message.ref, nowUs);
        break;
      case "join-success":
        this.#onAnswer(from, message.ref, true, message.passive, nowUs);
        break;
      case "join-deny":
        this.#onJoinDeny(from, message.ref, message.active, nowUs);
        break;
      case "forward-join":
        this.#onForwardJoin(from, message, nowUs);
        break;
      case "neighbour":
        this.#onNeighbour(from, message, nowUs);
        break;
      case "neighbour-accept":
        this.#onAnswer(from, message.ref, true, [], nowUs);
        break;
      case "neighbour-deny":
        this.#onAnswer(from, message.ref, false, message.passive, nowUs);
        break;
      case "disconnect":
        this.#onDisconnect(from, nowUs);
        break;
      case "shuffle":
        this.#onShuffle(from, message);
        break;
      case "shuffle-reply":
        this.views.addPassive(message.combined);
        break;
    }
  }

  /** Call when the failure detector declares a neighbour dead. Drops the link. */
  onFailed(peer: string, nowUs: number): void {
    if (this.views.has(peer)) this.#disconnect(peer, nowUs);
  }

  /**
   * Call when a peer pings this node, which means that it considers this node a neighbour. Repairs the link if it is
   * one-sided.
   */
  onProbe(peer: string): void {
    if (this.views.has(peer) || peer === this.self) return;
    const pending = this.#pending.get(peer);
    if (pending === undefined) this.#send(peer, { kind: "disconnect" });
    // The peer's acceptance is late or lost, so repeat the request. A node always accepts an existing neighbour again.
    else this.#send(peer, { kind: "neighbour", ref: pending.ref, isHigh: pending.isHigh });
  }

  /** Sends the peer a high-priority neighbour request, which it must accept. */
  recommend(peer: string, nowUs: number): void {
    if (this.#isClosed || peer === this.self || this.views.has(peer)) return;
    this.#ask(peer, { isHigh: true, isEager: true }, nowUs + this.#options.recommendUs * this.#options.silenceFactor);
  }

  #tryJoin(nowUs: number): void {
    this.#joinAtUs = nowUs + this.#options.joinTimeoutUs + this.#onceOrTwice(this.#options.joinUs);
    if (this.#contacts.length > 0) this.#join(this.#random.pick(this.#contacts), nowUs);
  }

  #join(peer: string, nowUs: number): void {
    const { ref } = this.#await(peer, LOW, nowUs + this.#options.joinTimeoutUs);
    this.#send(peer, { kind: "join", ref });
  }

  #onJoin(from: string, ref: number, nowUs: number): void {
    if (from === this.self) return;
    if (!this.#takesJoin(nowUs)) {
      this.#send(from, { kind: "join-deny", ref, active: this.views.active });
      return;
    }
    this.#joinsUs.push(nowUs);
    this.#link(from, nowUs);
    const ttl = this.#options.activeWalkLength;
    for (const peer of this.views.active) {
      if (peer !== from) this.#send(peer, { kind: "forward-join", node: from, ttl, seen: [this.self] });
    }
    this.#send(from, { kind: "join-success", ref, passive: this.views.passive });
  }

  #takesJoin(nowUs: number): boolean {
    this.#joinsUs = this.#joinsUs.filter((joinUs) => joinUs > nowUs - SECOND_US);
    const { joinsWhenFullMax, joinsMax } = this.#options;
    return this.#joinsUs.length < (this.views.isFull ? joinsWhenFullMax : joinsMax);
  }

  #onJoinDeny(from: string, ref: number, active: readonly string[], nowUs: number): void {
    if (this.#pending.get(from)?.ref !== ref) return;
    this.#pending.delete(from);
    if (this.views.active.length > 0) return;
    // Retry with a node that is not a contact, because every joining node asks the contacts.
    const others = active.filter((peer) => peer !== this.self && peer !== from && !this.#contacts.includes(peer));
    if (others.length > 0) this.#join(this.#random.pick(others), nowUs);
  }

  #onForwardJoin(from: string, walk: OverlayMessage & { readonly kind: "forward-join" }, nowUs: number): void {
    this.#refuseNonNeighbour(from);
    const { node, ttl } = walk;
    if (node === this.self) return;
    const { active } = this.views;
    if (ttl === 0 || active.length === 0) {
      if (this.views.has(node)) return;
      const { neighbourShortUs, silenceFactor } = this.#options;
      this.#ask(node, { isHigh: active.length === 0, isEager: true }, nowUs + neighbourShortUs * silenceFactor);
      return;
    }
    if (ttl === this.#options.passiveWalkLength) this.views.addPassive([node]);
    const next = active.filter((peer) => peer !== node && !walk.seen.includes(peer));
    if (next.length === 0) return;
    const seen = insert(walk.seen, this.self);
    this.#send(this.#random.pick(next), { kind: "forward-join", node, ttl: ttl - 1, seen });
  }

  #searchForNeighbours(nowUs: number): void {
    const { activeViewMax, neighbourUs, neighbourShortUs, neighbourAloneUs, silenceFactor, shortViewEvery } =
      this.#options;
    const { active } = this.views;
    const isAlone = active.length === 0;
    if (!this.#isJoined || active.length * 4 >= activeViewMax * 3) {
      this.#shortSearches = 0;
      this.#searchAtUs = nowUs + this.#onceOrTwice(neighbourUs);
      return;
    }
    this.#shortSearches += 1;
    if (isAlone) this.views.addPassive(this.#contacts);
    const candidates = this.views.passive.filter((peer) => !this.#pending.has(peer));
    if (this.views.passive.length === 0) {
      this.views.addPassive(this.#contacts);
      this.#searchAtUs = nowUs + this.#onceOrTwice(isAlone ? neighbourAloneUs : neighbourUs);
      return;
    }
    const intervalUs = isAlone ? neighbourAloneUs : neighbourShortUs;
    this.#searchAtUs = nowUs + this.#onceOrTwice(intervalUs);
    const giveUpAtUs = nowUs + intervalUs * silenceFactor;
    if (candidates.length > 0) {
      this.#ask(this.#random.pick(candidates), { isHigh: isAlone, isEager: isAlone }, giveUpAtUs);
    }
    if (isAlone || this.#shortSearches % shortViewEvery !== 0) return;
    const short = this.#shortViewSource();
    if (short === null || short === this.self || this.views.has(short)) return;
    this.#ask(short, LOW, giveUpAtUs);
  }

  #ask(peer: string, urgency: Urgency, giveUpAtUs: number): void {
    const { ref, isHigh } = this.#await(peer, urgency, giveUpAtUs);
    this.#send(peer, { kind: "neighbour", ref, isHigh });
  }

  /**
   * Registers a pending request to the peer. If one is already pending, it keeps its `ref` and deadline, and only its
   * priority may rise.
   */
  #await(peer: string, { isHigh, isEager }: Urgency, giveUpAtUs: number): Pending {
    const known = this.#pending.get(peer);
    if (known !== undefined) {
      known.isHigh ||= isHigh;
      known.isEager ||= isEager;
      return known;
    }
    const pending = { ref: this.#random.below(REF_BOUND), isHigh, isEager, giveUpAtUs };
    this.#pending.set(peer, pending);
    return pending;
  }

  #onNeighbour(from: string, request: OverlayMessage & { readonly kind: "neighbour" }, nowUs: number): void {
    if (from === this.self) return;
    const { ref } = request;
    if (!request.isHigh && this.views.isFull && !this.views.has(from)) {
      this.#send(from, { kind: "neighbour-deny", ref, passive: this.views.passive });
      return;
    }
    this.#link(from, nowUs);
    this.#send(from, { kind: "neighbour-accept", ref });
  }

  #onAnswer(from: string, ref: number, isYes: boolean, passive: readonly string[], nowUs: number): void {
    const pending = this.#pending.get(from);
    const isAwaited = pending?.ref === ref;
    if (isAwaited) {
      this.#pending.delete(from);
      this.views.addPassive(passive);
    }
    if (!isYes || this.views.has(from)) return;
    if (isAwaited && (pending.isEager || !this.views.isFull)) this.#link(from, nowUs);
    else this.#send(from, { kind: "disconnect" });
  }

  #onDisconnect(from: string, nowUs: number): void {
    // Cancel any pending request. An acceptance in flight may be older or newer than this disconnect, so it will be
    // refused, and neither end keeps the link.
    this.#pending.delete(from);
    if (this.views.has(from)) this.#disconnect(from, nowUs);
  }

  /**
   * Call for a message that only neighbours should send. If the sender is not a neighbour, it is disconnected, or a
   * pending request to it is repeated.
   */
  #refuseNonNeighbour(from: string): void {
    this.onProbe(from);
  }

  /** Adds the peer as a neighbour, and evicts a random neighbour if the active view is full. */
  #link(peer: string, nowUs: number): void {
    if (peer === this.self || this.views.has(peer)) return;
    // From here on the peer must be added, because the evicted neighbour is sent a disconnect.
    while (this.views.isFull) this.#disconnect(this.#random.pick(this.views.active), nowUs);
    this.views.addActive(peer);
    this.#isJoined = true;
    this.#joinAtUs = Number.POSITIVE_INFINITY;
    this.#changes.push({ kind: "up", peer });
  }

  /** Drops the link to a neighbour, and sends it a disconnect. */
  #disconnect(peer: string, nowUs: number): void {
    this.views.removeActive(peer);
    this.#send(peer, { kind: "disconnect" });
    this.#changes.push({ kind: "down", peer });
    if (this.views.active.length > 0) return;
    this.#searchAtUs = Math.min(this.#searchAtUs, nowUs + this.#onceOrTwice(this.#options.neighbourAloneUs));
  }

  #startShuffle(nowUs: number): void {
    const { shuffleUs, shuffleSparseUs, shuffleAloneUs, shuffleWalkLength } = this.#options;
    const { active, passive } = this.views;
    if (active.length === 0) {
      this.#shuffleAtUs = nowUs + this.#onceOrTwice(shuffleAloneUs);
      return;
    }
    this.#shuffleAtUs = nowUs + this.#onceOrTwice(this.#isSparse ? shuffleSparseUs : shuffleUs);
    const message = { kind: "shuffle", node: this.self, ttl: shuffleWalkLength, active, passive } as const;
    this.#send(this.#random.pick(active), message);
  }

  #onShuffle(from: string, shuffle: OverlayMessage & { readonly kind: "shuffle" }): void {
    this.#refuseNonNeighbour(from);
    const { node, ttl } = shuffle;
    if (node === this.self) return;
    const next = ttl === 0 ? [] : this.views.active.filter((peer) => peer !== node && peer !== from);
    if (next.length > 0) {
      this.#send(this.#random.pick(next), { ...shuffle, ttl: ttl - 1 });
      return;
    }
    const known = new Set([node, ...shuffle.active, ...shuffle.passive]);
    this.#send(node, { kind: "shuffle-reply", combined: this.views.passive.filter((peer) => !known.has(peer)) });
    this.views.addPassive([...known]);
  }

  #send(to: string, message: OverlayMessage): void {
    this.#sends.push({ to, message });
  }

  /** True if the passive view is less than half full. */
  get #isSparse(): boolean {
    return this.views.passive.length * 2 < this.#options.passiveViewMax;
  }

  /** Returns once or twice `timeUs`, at random, so that the timers of nodes that booted together drift apart. */
  #onceOrTwice(timeUs: number): number {
    return timeUs * this.#random.between(1, 2);
  }
}
