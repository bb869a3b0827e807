/**
 * A router's cache of range descriptors, each with the node to try next. Cached ranges never overlap, but may leave
 * gaps.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Descriptor } from "./descriptor.ts";
import { contains } from "./keys.ts";
import { countBefore } from "./sorted-rows.ts";

const ROUTES_MAX = 16_384;

export class Route {
  readonly descriptor: Descriptor;
  /** The node to send the next request to, which is presumed to be the leaseholder. */
  target: string;
  /** True while a newer descriptor is being fetched from the metadata range. */
  isRefreshing = false;
  #turn = 0;

  constructor(descriptor: Descriptor, target: string | undefined) {
    const { members } = descriptor;
    this.descriptor = descriptor;
    this.target = (members.find(({ node }) => node === target) ?? members[0]!).node;
  }

  /** Switches the target from `node` to another member, unless a concurrent request has already done so. */
  avoid(node: string): void {
    const { members } = this.descriptor;
    for (let left = members.length; left > 0 && this.target === node; left--)
      this.target = members[++this.#turn % members.length]!.node;
  }
}

export class RouteCache {
  #routes: Route[] = [];
  /** The route found by the last lookup. A request looks up the same key several times in a row. */
  #recent: Route | undefined;

  find(key: Bytes): Route | undefined {
    if (this.#recent !== undefined && contains(this.#recent.descriptor, key)) return this.#recent;
    const before = countBefore(this.#routes, ({ descriptor }) => descriptor.start <= key);
    this.#recent = before === 0 ? undefined : this.#routes[before - 1];
    return this.#recent !== undefined && contains(this.#recent.descriptor, key) ? this.#recent : undefined;
  }

  /**
   * Caches a descriptor in place of the routes that it overlaps, unless any of those has the same or a later revision.
   */
  learn(descriptor: Descriptor): void {
    this.#recent = undefined;
    if (this.#routes.length >= ROUTES_MAX) this.#routes = [];
    const routes = this.#routes;
    const first = countBefore(routes, ({ descriptor: { end } }) => end !== null && end <= descriptor.start);
    const after = countBefore(routes, ({ descriptor: { start } }) => descriptor.end === null || start < descriptor.end);
    const old = routes.slice(first, after);
    if (old.some((route) => route.descriptor.revision >= descriptor.revision)) return;
    routes.splice(first, old.length, new Route(descriptor, old[0]?.target));
  }
}
