/** Parses the backends of a service from its value in the replicated map, and caches the resulting list. */
import type { Address } from "../../sim/host.ts";
import { addressText } from "../kit/single-port.ts";
import { parseBackend } from "./vip.ts";

/** A backend as the directory lists it. It can be passed to the proxy. */
export type PublishedBackend = Address & {
  /** The weight with which the backend was registered. */
  readonly weight: number;
  /** The name of the node that published the backend. */
  readonly node: string;
  /** Whether the node that published the backend is reachable from this node. */
  readonly isReachable: boolean;
};

/** The status of a node that has published backends, as this node sees it. A "gone" node's backends are omitted. */
export type Standing = "reachable" | "unreachable" | "gone";

export class Listing {
  readonly #published: readonly Omit<PublishedBackend, "isReachable">[];
  /** Each publishing node's status at the time when `#backends` was built. Each is null until the first build. */
  readonly #standings: Map<string, Standing | null>;
  #backends: readonly PublishedBackend[] = [];

  constructor(entries: readonly string[]) {
    this.#published = entries
      .map(parseBackend)
      .map(({ agent, address, port, weight }) => ({ host: address, port, weight, node: nodeOf(agent) }));
    this.#standings = new Map(this.#published.map(({ node }) => [node, null]));
  }

  /** Returns the backends in a new array, one for each address. They are cached until a publisher's status changes. */
  backends(standingOf: (node: string) => Standing): PublishedBackend[] {
    let hasChanged = false;
    this.#standings.forEach((known, node) => {
      const standing = standingOf(node);
      if (standing === known) return;
      this.#standings.set(node, standing);
      hasChanged = true;
    });
    if (hasChanged) this.#backends = this.#build();
    return this.#backends.slice();
  }

  #build(): PublishedBackend[] {
    const found = new Map<string, PublishedBackend>();
    for (const { host, port, weight, node } of this.#published) {
      const standing = this.#standings.get(node);
      if (standing === "gone") continue;
      // List the properties instead of using spread syntax, with which V8 would give each backend its own hidden class
      // and slow down every pass over the list.
      const backend = Object.freeze({ host, port, weight, node, isReachable: standing === "reachable" });
      const known = found.get(addressText(backend));
      if (known === undefined || supersedes(backend, known)) found.set(addressText(backend), backend);
    }
    return [...found.values()];
  }
}

/** Decodes the URL-encoded name of the node that published a backend. Returns a malformed name unchanged. */
export function nodeOf(agent: string): string {
  try {
    return decodeURIComponent(agent);
  } catch {
    return agent;
  }
}

function supersedes(backend: PublishedBackend, known: PublishedBackend): boolean {
  return backend.isReachable === known.isReachable ? backend.weight < known.weight : backend.isReachable;
}
