/** The join and neighbour requests of a node that wait for an answer, as its messages show them. */
import type { Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";

export type OverlayLimits = Numbers<
  | "activeViewMax"
  | "passiveViewMax"
  | "activeWalkLength"
  | "passiveWalkLength"
  | "firstJoinUs"
  | "joinUs"
  | "joinTimeoutUs"
  | "joinsWhenFullMax"
  | "joinsMax"
  | "firstNeighbourUs"
  | "neighbourUs"
  | "neighbourShortUs"
  | "neighbourAloneUs"
  | "shortViewEvery"
  | "silenceFactor"
  | "recommendUs"
  | "firstShuffleUs"
  | "shuffleUs"
  | "shuffleSparseUs"
  | "shuffleAloneUs"
  | "shuffleWalkLength"
  | "saveUs"
> & { readonly contacts: readonly string[] };

export type Request = {
  readonly ref: number;
  /** The peer must make room. */
  isHigh: boolean;
  /** This node makes room if the peer accepts. */
  isEager: boolean;
  readonly untilUs: number;
};

export class Requests {
  readonly #node: NodeModel;
  readonly #open: Map<string, Request> = new Map();
  /** Expired requests that a new one replaced, by the time of that. */
  readonly #replacedUs: Map<string, number> = new Map();
  readonly #onExpired: (peer: string, untilUs: number) => void;

  constructor(node: NodeModel, onExpired: (peer: string, untilUs: number) => void) {
    this.#node = node;
    this.#onExpired = onExpired;
  }

  /** Drops the requests that have certainly expired. */
  sweep(): void {
    for (const [peer, { untilUs }] of this.#open) {
      if (!this.#node.hasFired(untilUs)) continue;
      this.#open.delete(peer);
      this.#onExpired(peer, untilUs);
    }
  }

  get(peer: string): Request | undefined {
    return this.#open.get(peer);
  }

  /** True if the request expires at this instant, so that the node may or may not have given it up. */
  isExpiring(peer: string): boolean {
    const request = this.#open.get(peer);
    if (request !== undefined && this.#node.mayHaveFired(request.untilUs)) return true;
    return this.#replacedUs.get(peer) === this.#node.nowUs;
  }

  /** A repeated request keeps its deadline, and the higher of both priorities. */
  add(peer: string, request: Request): Request {
    const known = this.#open.get(peer);
    if (known?.ref === request.ref) {
      known.isHigh ||= request.isHigh;
      known.isEager ||= request.isEager;
      return known;
    }
    if (known !== undefined) this.#replacedUs.set(peer, this.#node.nowUs);
    this.#open.set(peer, request);
    return request;
  }

  delete(peer: string): void {
    this.#open.delete(peer);
  }
}
