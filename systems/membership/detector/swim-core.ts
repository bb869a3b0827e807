/**
 * SWIM's failure detector among the neighbours of an overlay, as a pure state machine.
 *
 * Das, Gupta, Motivala: SWIM (DSN 2002). An unanswered ping is followed by indirect pings through other nodes, and then
 * by a suspicion. The suspect is declared dead unless it refutes that with a higher incarnation. Status updates
 * ("news") are piggybacked on these messages. Here a node probes only its overlay neighbours instead of all members,
 * and updates spread over those links.
 *
 * Two rules keep a live node from being considered dead forever (hashicorp/memberlist issue 311). A node that receives
 * "alive" for an incarnation that it considers suspect or dead spreads the suspicion again, so that the suspect learns
 * of it and refutes it. And a node announces its incarnation only once it is durable, so that no two boots use the same
 * one.
 */
import type { HostRandom } from "../../../sim/host.ts";
import type { SwimOptions } from "./options.ts";
import type { DetectorFact } from "../../../checkers/membership/record.ts";
import { Rotation } from "./rotation.ts";
import type { News, SwimMessage } from "./swim-message.ts";
import { NewsBuffer } from "./swim-news.ts";

export type SwimOutput = {
  send(to: string, message: SwimMessage): void;
  /** Starts writing this incarnation number to disk. The result must be passed to `onStored`. */
  store(incarnation: number): void;
  /** Reports that the peer was declared dead. It is already unwatched when this is called. */
  down(peer: string, sinceUs: number): void;
  suspect(peer: string): void;
  alive(peer: string): void;
  /** Reports to monitors what the detector now believes about a peer, or about its own node. */
  fact(peer: string, fact: DetectorFact): void;
  clusterSize(): number;
};

export type SwimStart = {
  readonly self: string;
  readonly options: SwimOptions;
  readonly random: HostRandom;
  readonly output: SwimOutput;
  /**
   * The node's initial incarnation number. It must be durable, and higher than that of every earlier boot unless the
   * disk was lost.
   */
  readonly incarnation: number;
  readonly nowUs: number;
};

type Probe = { readonly sequence: number; readonly sinceUs: number; isDirect: boolean; deadlineUs: number };

type WatchedPeer = {
  readonly peer: string;
  /** The oldest unanswered ping to the peer, or null. */
  probe: Probe | null;
  /** The deadline for the peer to refute a suspicion, or Infinity if it is not suspected. */
  refuteByUs: number;
  /**
   * The time of the unanswered probe that made this node suspect the peer. Initially, the time at which watching began.
   */
  silentSinceUs: number;
};

/** An indirect ping that this node performs on behalf of `asker`. */
type Relay = { readonly asker: string; readonly sequence: number; readonly target: string; readonly expiresUs: number };

const NEVER = Number.POSITIVE_INFINITY;
const SEQUENCE_FIRST_BOUND = 0x8000_0000;

export class SwimCore {
  readonly #start: SwimStart;
  readonly #options: SwimOptions;
  readonly #output: SwimOutput;
  readonly #news: NewsBuffer;
  readonly #rotation: Rotation<WatchedPeer> = new Rotation();
  readonly #relays: Map<number, Relay> = new Map();
  readonly #startAtUs: number;
  /** This node's durable incarnation number, which it announces to other nodes. */
  #incarnation: number;
  /** The highest incarnation number that is durable or being written to disk. */
  #incarnationWanted: number;
  #sequence: number;
  #roundAtUs = NEVER;

  constructor(start: SwimStart) {
    this.#start = start;
    this.#options = start.options;
    this.#output = start.output;
    this.#news = new NewsBuffer(start.options);
    this.#startAtUs = start.nowUs + start.options.startUs * start.random.between(1, 2);
    this.#incarnation = start.incarnation;
    this.#incarnationWanted = start.incarnation;
    // Start at a random sequence number, so that responses to an earlier boot do not match.
    this.#sequence = start.random.below(SEQUENCE_FIRST_BOUND);
    this.#output.fact(start.self, { kind: "own", version: start.incarnation });
  }

  get incarnation(): number {
    return this.#incarnation;
  }

  get dueUs(): number {
    let dueUs = this.#roundAtUs;
    for (const { probe, refuteByUs } of this.#rotation.all()) {
      dueUs = Math.min(dueUs, refuteByUs, probe === null ? NEVER : probe.deadlineUs);
    }
    return dueUs;
  }

  watched(): readonly string[] {
    return this.#rotation.all().map(({ peer }) => peer);
  }

  watch(peer: string, nowUs: number): void {
    if (this.#rotation.find(peer) !== undefined) return;
    const watched: WatchedPeer = { peer, probe: null, refuteByUs: NEVER, silentSinceUs: nowUs };
    this.#rotation.add(watched);
    if (this.#rotation.size === 1) this.#roundAtUs = Math.max(this.#startAtUs, this.#nextRoundUs(nowUs));
    const record = this.#news.recordOf(peer);
    if (record === undefined || record.condition === "alive") return;
    // The new neighbour is recorded as suspect or dead, but may have restarted. Treat it as a suspect, so that it can
    // refute.
    this.#suspect(watched, nowUs);
    this.#ping(watched, nowUs);
  }

  unwatch(peer: string): void {
    this.#rotation.remove(peer);
    if (this.#rotation.size === 0) this.#roundAtUs = NEVER;
  }

  checkNow(peer: string, nowUs: number): void {
    const watched = this.#rotation.find(peer);
    if (watched !== undefined) this.#ping(watched, nowUs);
  }

  receive(from: string, message: SwimMessage, nowUs: number): void {
    this.#applyNews({ node: from, condition: "alive", incarnation: message.incarnation }, nowUs);
    for (const news of message.news) this.#applyNews(news, nowUs);
    const { sequence } = message;
    switch (message.kind) {
      case "ping":
        this.#send(from, { kind: "ack", sequence });
        break;
      case "ping-request":
        this.#relay({ asker: from, sequence, target: message.target }, nowUs);
        break;
      case "ack":
        this.#onAck(from, message);
        break;
      case "relayed-ack":
        this.#applyNews({ node: message.target, condition: "alive", incarnation: message.targetIncarnation }, nowUs);
        this.#clearProbe(message.target, sequence);
        break;
    }
  }

  /** Call with the incarnation number that has become durable, or with null if the write failed. */
  onStored(incarnation: number | null): void {
    if (incarnation === null) {
      // Abandon this refutation. The next suspicion of this node retries the write.
      this.#incarnationWanted = this.#incarnation;
      return;
    }
    this.#incarnation = Math.max(this.#incarnation, incarnation);
    this.#output.fact(this.#start.self, { kind: "own", version: this.#incarnation });
    this.#spreadOwn();
  }

  tick(nowUs: number): void {
    if (nowUs - this.#roundAtUs > this.#options.lateUs) this.#startOver(nowUs);
    for (const watched of [...this.#rotation.all()]) {
      // Skip a peer that a callback earlier in this loop has unwatched.
      if (this.#rotation.find(watched.peer) === watched) this.#checkTimes(watched, nowUs);
    }
    if (this.#roundAtUs > nowUs) return;
    this.#roundAtUs = this.#nextRoundUs(nowUs);
    for (const [sequence, { expiresUs }] of this.#relays) if (expiresUs <= nowUs) this.#relays.delete(sequence);
    this.#ping(this.#rotation.next()!, nowUs); // a round is due only if a peer is watched
  }

  /** Advances a peer whose deadline has passed: from direct ping to indirect pings, to suspect, to dead. */
  #checkTimes(watched: WatchedPeer, nowUs: number): void {
    if (watched.refuteByUs <= nowUs) {
      const { incarnation } = this.#news.recordOf(watched.peer) ?? { incarnation: 0 };
      this.#news.keep({ node: watched.peer, condition: "dead", incarnation }, this.#repeats());
      this.#output.fact(watched.peer, { kind: "concluded", condition: "dead", version: incarnation });
      this.#declareDown(watched);
      return;
    }
    const { probe } = watched;
    if (probe === null || probe.deadlineUs > nowUs) return;
    if (probe.isDirect) this.#askHelpers(watched.peer, probe, nowUs);
    else {
      watched.probe = null;
      watched.silentSinceUs = probe.sinceUs;
      const { incarnation } = this.#news.recordOf(watched.peer) ?? { incarnation: 0 };
      this.#applyNews({ node: watched.peer, condition: "suspect", incarnation }, nowUs);
    }
  }

  #ping(watched: WatchedPeer, nowUs: number): void {
    this.#sequence += 1;
    const sequence = this.#sequence;
    watched.probe ??= { sequence, sinceUs: nowUs, isDirect: true, deadlineUs: nowUs + this.#options.directUs };
    this.#send(watched.peer, { kind: "ping", sequence, isRelayed: false });
  }

  #askHelpers(peer: string, probe: Probe, nowUs: number): void {
    probe.isDirect = false;
    probe.deadlineUs = nowUs + this.#options.indirectUs;
    const helpers = this.watched().filter((other) => other !== peer);
    for (let i = 0; i < this.#options.helpersMax && helpers.length > 0; i++) {
      const helper = helpers.splice(this.#start.random.below(helpers.length), 1)[0]!; // `helpers` is not empty
      this.#send(helper, { kind: "ping-request", sequence: probe.sequence, target: peer });
    }
  }

  #relay(request: Omit<Relay, "expiresUs">, nowUs: number): void {
    if (request.target === this.#start.self) return;
    this.#sequence += 1;
    this.#relays.set(this.#sequence, { ...request, expiresUs: nowUs + this.#options.indirectUs });
    this.#send(request.target, { kind: "ping", sequence: this.#sequence, isRelayed: true });
  }

  #onAck(from: string, message: SwimMessage): void {
    const relay = this.#relays.get(message.sequence);
    if (relay !== undefined && relay.target === from) {
      this.#relays.delete(message.sequence);
      const { asker, sequence, target } = relay;
      this.#send(asker, { kind: "relayed-ack", sequence, target, targetIncarnation: message.incarnation });
    } else this.#clearProbe(from, message.sequence);
  }

  /** Ends the peer's pending probe if `sequence` answers that ping or a later one. */
  #clearProbe(peer: string, sequence: number): void {
    const watched = this.#rotation.find(peer);
    if (watched?.probe == null || sequence < watched.probe.sequence || sequence > this.#sequence) return;
    watched.probe = null;
    this.#output.fact(peer, { kind: "answered", sequence });
  }

  /**
   * After a pause, discards the pending probes and restarts the suspicion timeouts, because responses and refutations
   * may be waiting unread.
   */
  #startOver(nowUs: number): void {
    for (const watched of this.#rotation.all()) {
      watched.probe = null;
      if (watched.refuteByUs !== NEVER) watched.refuteByUs = nowUs + this.#options.suspectUs;
    }
  }

  /** Applies a status update about a node, whether received in a message or concluded here. */
  #applyNews(news: News, nowUs: number): void {
    if (news.node === this.#start.self) {
      this.#applyNewsOfSelf(news);
      return;
    }
    const known = this.#news.recordOf(news.node);
    if (!this.#news.isNewer(news)) {
      // The node has not refuted the suspicion, so spread it again, but only as "suspect". An old "dead" status would
      // make its current neighbours drop it before it can refute.
      if (news.condition === "alive" && known !== undefined && known.condition !== "alive")
        this.#news.spread({ ...known, condition: "suspect" }, this.#repeats());
      return;
    }
    const wasSuspectOrDead = known !== undefined && known.condition !== "alive";
    this.#news.keep(news, news.condition !== "alive" || wasSuspectOrDead ? this.#repeats() : 0);
    this.#output.fact(news.node, { kind: "heard", condition: news.condition, version: news.incarnation });
    const watched = this.#rotation.find(news.node);
    if (watched === undefined) return;
    if (news.condition === "dead") this.#declareDown(watched);
    else if (news.condition === "suspect") {
      // A higher incarnation shows that the peer refuted the earlier suspicion, so the new suspicion gets a full
      // timeout.
      if (known !== undefined && news.incarnation > known.incarnation) watched.refuteByUs = NEVER;
      this.#suspect(watched, nowUs);
    } else if (wasSuspectOrDead) {
      watched.refuteByUs = NEVER;
      this.#output.alive(news.node);
    }
  }

  #applyNewsOfSelf({ condition, incarnation }: News): void {
    if (condition === "alive") return;
    if (incarnation < this.#incarnation) {
      this.#spreadOwn();
      return;
    }
    if (incarnation < this.#incarnationWanted) return;
    this.#incarnationWanted = incarnation + 1;
    this.#output.store(this.#incarnationWanted);
  }

  #spreadOwn(): void {
    const { self } = this.#start;
    this.#news.spread({ node: self, condition: "alive", incarnation: this.#incarnation }, this.#repeats());
  }

  #suspect(watched: WatchedPeer, nowUs: number): void {
    if (watched.refuteByUs === NEVER) watched.refuteByUs = nowUs + this.#options.suspectUs;
    this.#output.suspect(watched.peer);
  }

  #declareDown(watched: WatchedPeer): void {
    this.unwatch(watched.peer);
    this.#output.down(watched.peer, watched.silentSinceUs);
  }

  /** Returns how many times a status update is sent: `repeatFactor` * ceil(log2(n + 1)) for a cluster of n nodes. */
  #repeats(): number {
    return this.#options.repeatFactor * (32 - Math.clz32(this.#output.clusterSize()));
  }

  #nextRoundUs(nowUs: number): number {
    return nowUs + this.#options.roundUs * this.#start.random.between(1, 2);
  }

  #send(to: string, fields: Fields): void {
    this.#output.send(to, { ...fields, incarnation: this.#incarnation, news: this.#news.take(to) });
  }
}

/** A SWIM message without `incarnation` and `news`, which `#send` adds to every message. */
type Fields = SwimMessage extends infer M ? (M extends SwimMessage ? Omit<M, "incarnation" | "news"> : never) : never;
