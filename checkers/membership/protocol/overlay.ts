/** The overlay answers each message as HyParView says, and changes its views only for a reason. */
import type { Datagram, Names, OverlayWire } from "./boundary.ts";
import type { Expected, NodeModel, Rules, Step, ViewChange } from "./node.ts";
import { overlayTimerRules } from "./overlay-timers.ts";
import { type OverlayLimits, Requests } from "./requests.ts";
import { sorted, without } from "./values.ts";

/** What a message must bring about. `replies` is called after the step. */
type Effect = {
  readonly link?: "up" | "down";
  /** Candidates for the passive view. */
  readonly offered?: Names;
  readonly replies?: () => Expected[];
};

const JOIN_WINDOW_US = 1_000_000;
const DISCONNECT = { kind: "disconnect" };

export function overlayRules(node: NodeModel, limits: OverlayLimits): void {
  new OverlayRules(node, limits).attach();
}

class OverlayRules {
  readonly #node: NodeModel;
  readonly #limits: OverlayLimits;
  readonly #rules: Rules;
  readonly #requests: Requests;
  #joinsUs: number[] = [];
  #viewUs = 0;

  constructor(node: NodeModel, limits: OverlayLimits) {
    this.#node = node;
    this.#limits = limits;
    this.#rules = node.rules("membership-overlay");
    this.#requests = new Requests(node, (peer, untilUs) => {
      const { passive } = node;
      const mustGo = passive.includes(peer) && !this.#isSparse(passive) && !limits.contacts.includes(peer);
      if (mustGo && this.#viewUs < untilUs) this.#rules.fail(`kept the candidate ${peer}, which did not answer`);
    });
  }

  attach(): void {
    const node = this.#node;
    const verdicts = this.#rules.duties((peer) => `give a reason for dropping ${peer}`);
    node.on("view", (change) => {
      this.#viewUs = node.nowUs;
      this.#requests.sweep();
      for (const peer of change.dropped)
        if (node.handling("overlay")?.kind === "disconnect" || node.step?.layer !== "overlay") verdicts.owe(0, peer);
      if (node.step?.layer !== "overlay" && !change.isFirst) this.#checkOwnChange(change);
    });
    node.on("down", ({ peer, reason }) => {
      if (!verdicts.settle(peer)) this.#rules.fail(`reported the loss of ${peer}, but did not drop it`);
      const cause =
        node.step?.layer === "overlay" ? "disconnect" : node.openedUs.swim === undefined ? "ping" : "suspect";
      this.#rules.equal(reason, cause, `gave a wrong reason for dropping ${peer}`);
    });
    node.onReceived("overlay", (message, peer) => this.#receive(message, peer));
    node.onReceived("ping", ({ kind }, peer) => this.#receiveProbe(kind === "ping", peer));
    node.onReceived("swim", (message, peer) => this.#receiveProbe(message.kind === "ping" && !message.isRelayed, peer));
    overlayTimerRules(node, this.#limits, this.#requests);
  }

  /** Without a message, the passive view only gains contacts and dropped neighbours, and loses silent candidates. */
  #checkOwnChange({ before, added, dropped }: ViewChange): void {
    if (added.length > 0) this.#rules.fail(`added the neighbour ${added} without a message from it`);
    const isSilent = (peer: string): boolean => this.#requests.isExpiring(peer) && !this.#isSparse(before.passive);
    const allowed = [...dropped, ...this.#limits.contacts];
    this.#checkPassive(before.passive, { offered: dropped, allowed, mayGo: before.passive.filter(isSilent) });
  }

  #checkPassive(before: Names, { offered, allowed, mayGo }: Record<"offered" | "allowed" | "mayGo", Names>): void {
    const { self, active, passive } = this.#node;
    const [invented] = without(without(passive, before), allowed);
    if (invented !== undefined) this.#rules.fail(`added the candidate ${invented}, which nobody named`);
    const [lost] = without([...before, ...offered], [self, ...active, ...passive, ...mayGo]);
    // A full view displaces candidates, and may lose those in `mayGo` afterwards.
    if (lost !== undefined && passive.length + mayGo.length < this.#limits.passiveViewMax)
      this.#rules.fail(`has no candidate ${lost}, though its passive view has room`);
  }

  #receiveProbe(isProbe: boolean, peer: string): ((step: Step) => void) | undefined {
    if (this.#node.active.includes(peer)) return undefined;
    this.#requests.sweep();
    if (this.#requests.isExpiring(peer)) return undefined;
    const expected = isProbe ? this.#refusal(peer) : [];
    return (step) =>
      this.#rules.replies(step, expected, (sent: Datagram) => sent.layer === "overlay" && sent.peer === peer);
  }

  /** The reply to a message that only neighbours send. */
  #refusal(peer: string): Expected[] {
    if (this.#node.active.includes(peer)) return [];
    const request = this.#requests.get(peer);
    const message =
      request === undefined ? DISCONNECT : { kind: "neighbour", ref: request.ref, isHigh: request.isHigh };
    return [{ to: peer, message }];
  }

  #receive(message: OverlayWire, peer: string): ((step: Step) => void) | undefined {
    const node = this.#node;
    const { active, passive } = node;
    this.#requests.sweep();
    const isUnsure = this.#requests.isExpiring(peer);
    const { link, offered = [], replies } = this.#effectOf(message, peer);
    if (isUnsure) return undefined;
    return (step) => {
      const added = link === "up" && !active.includes(peer) ? [peer] : [];
      const dropped = without(active, node.active);
      const what = `handled a ${message.kind} from ${peer}`;
      this.#rules.equal(without(node.active, active), added, `${what} with wrong new neighbours`);
      if (link === "down") this.#rules.equal(dropped, [peer], `${what} with wrong dropped neighbours`);
      else
        this.#rules.equal(
          dropped.length,
          this.#isFull(active) ? added.length : 0,
          `${what} with a wrong number of evictions`,
        );
      this.#rules.replies(step, [...dropped.map((to) => ({ to, message: DISCONNECT })), ...(replies?.() ?? [])]);
      const named = [...offered, ...dropped];
      this.#checkPassive(passive, { offered: named, allowed: named, mayGo: added });
    };
  }

  #effectOf(message: OverlayWire, peer: string): Effect {
    const { active, passive } = this.#node;
    switch (message.kind) {
      case "join":
        return this.#join(message.ref, peer);
      case "neighbour": {
        const { ref, isHigh } = message;
        if (isHigh || !this.#isFull(active) || active.includes(peer))
          return { link: "up", replies: () => [{ to: peer, message: { kind: "neighbour-accept", ref } }] };
        return { replies: () => [{ to: peer, message: { kind: "neighbour-deny", ref, passive } }] };
      }
      case "disconnect":
        this.#requests.delete(peer);
        return active.includes(peer) ? { link: "down" } : {};
      case "forward-join":
        return this.#forwardJoin(message, peer);
      case "shuffle":
        return this.#shuffle(message, peer);
      case "shuffle-reply":
        return { offered: message.combined };
      default:
        return this.#answer(message, peer);
    }
  }

  #join(ref: number, peer: string): Effect {
    const node = this.#node;
    const { self, active, nowUs } = node;
    const { joinsWhenFullMax, joinsMax, activeWalkLength: ttl } = this.#limits;
    this.#joinsUs = this.#joinsUs.filter((atUs) => atUs > nowUs - JOIN_WINDOW_US);
    if (this.#joinsUs.length >= (this.#isFull(active) ? joinsWhenFullMax : joinsMax))
      return { replies: () => [{ to: peer, message: { kind: "join-deny", ref, active } }] };
    this.#joinsUs.push(nowUs);
    const walk = { kind: "forward-join", node: peer, ttl, seen: [self] };
    return {
      link: "up",
      replies: () => [
        ...without(node.active, [peer]).map((to) => ({ to, message: walk })),
        { to: peer, message: { kind: "join-success", ref, passive: node.passive } },
      ],
    };
  }

  #answer(message: Extract<OverlayWire, { readonly ref: number }>, peer: string): Effect {
    const { self, active } = this.#node;
    const request = this.#requests.get(peer);
    const isAwaited = request?.ref === message.ref;
    if (isAwaited) this.#requests.delete(peer);
    if (message.kind === "join-deny") {
      const others = without(message.active, [self, peer, ...this.#limits.contacts]);
      const joins = isAwaited && active.length === 0 && others.length > 0;
      return { replies: () => (joins ? [{ to: others, message: { kind: "join" } }] : []) };
    }
    const offered = isAwaited && "passive" in message ? message.passive : [];
    if (message.kind === "neighbour-deny" || active.includes(peer)) return { offered };
    if (isAwaited && (request.isEager || !this.#isFull(active))) return { link: "up", offered };
    return { offered, replies: () => [{ to: peer, message: DISCONNECT }] };
  }

  #forwardJoin({ node, ttl, seen }: Extract<OverlayWire, { readonly kind: "forward-join" }>, peer: string): Effect {
    const { self, active } = this.#node;
    const replies = this.#refusal(peer);
    if (node === self) return { replies: () => replies };
    if (ttl === 0 || active.length === 0) {
      if (!active.includes(node)) replies.push({ to: node, message: { kind: "neighbour" } });
      return { replies: () => replies };
    }
    const next = without(active, [node, ...seen]);
    const message = { kind: "forward-join", node, ttl: ttl - 1, seen: sorted([...seen, self]) };
    if (next.length > 0) replies.push({ to: next, message });
    return { offered: ttl === this.#limits.passiveWalkLength ? [node] : [], replies: () => replies };
  }

  #shuffle(shuffle: Extract<OverlayWire, { readonly kind: "shuffle" }>, peer: string): Effect {
    const { self, active, passive } = this.#node;
    const { node, ttl } = shuffle;
    const refusal = this.#refusal(peer);
    if (node === self) return { replies: () => refusal };
    const next = without(active, [node, peer]);
    if (ttl > 0 && next.length > 0)
      return { replies: () => [...refusal, { to: next, message: { ...shuffle, ttl: ttl - 1 } }] };
    const offered = [node, ...shuffle.active, ...shuffle.passive];
    const message = { kind: "shuffle-reply", combined: without(passive, offered) };
    return { offered, replies: () => [...refusal, { to: node, message }] };
  }

  #isFull(active: Names): boolean {
    return active.length >= this.#limits.activeViewMax;
  }

  #isSparse(passive: Names): boolean {
    return passive.length * 2 < this.#limits.passiveViewMax;
  }
}
