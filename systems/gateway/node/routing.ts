/** The records of each space, arranged for looking up an event's subscribers. */
import { urlToHttpOptions } from "node:url";
import type { Target } from "./calls.ts";
import { match, segmentsOf } from "./paths.ts";
import type { Stored } from "./records.ts";
import type { CorsRule, EventType, Subscription } from "./types.ts";

type Routed<T> = T & { readonly id: string; readonly pattern: readonly string[] };

/** A subscription that an event matches, and the parameters of its path as a query string. */
export type Subscriber = { readonly subscription: Routed<Subscription>; readonly params: string };

export class SpaceRoutes {
  readonly eventTypes: Map<string, EventType> = new Map();
  readonly functions: Map<string, Target> = new Map();
  readonly subscriptionIds: Set<string> = new Set();
  readonly #byEventType = new Map<string, Routed<Subscription>[]>();
  readonly #cors: Routed<CorsRule>[] = [];

  add({ place, entry }: Stored): void {
    if (place === null || entry === null) return;
    const { id } = place;
    const { kind, value } = entry;
    if (kind === "eventtypes") this.eventTypes.set(id, value);
    else if (kind === "functions") this.functions.set(id, targetOf(value.url));
    else if (kind === "cors") this.#cors.push({ ...value, id, pattern: segmentsOf(value.path) });
    else if (kind === "subscriptions") {
      const others = this.#byEventType.get(value.eventType) ?? [];
      others.push({ ...value, id, pattern: segmentsOf(value.path) });
      this.#byEventType.set(value.eventType, others);
      this.subscriptionIds.add(id);
    }
  }

  subscribers(eventType: string, method: string, segments: readonly string[]): Subscriber[] {
    const found: Subscriber[] = [];
    for (const subscription of this.#byEventType.get(eventType) ?? []) {
      const params = subscription.method === method ? match(subscription.pattern, segments) : null;
      if (params !== null) found.push({ subscription, params });
    }
    return found;
  }

  corsRule(method: string, segments: readonly string[]): CorsRule | undefined {
    return this.#cors.find((rule) => rule.method === method && match(rule.pattern, segments) !== null);
  }
}

/** Builds the routing table of each space, by the space's name. Malformed records are ignored. */
export function routesOf(records: readonly Stored[]): Map<string, SpaceRoutes> {
  const spaces = new Map<string, SpaceRoutes>();
  for (const { entry } of records) if (entry?.kind === "spaces") spaces.set(entry.value.name, new SpaceRoutes());
  for (const stored of records) if (stored.place !== null) spaces.get(stored.place.space)?.add(stored);
  return spaces;
}

function targetOf(url: string): Target {
  const { protocol, hostname, port, path } = urlToHttpOptions(new URL(url));
  return { isSecure: protocol === "https:", host: hostname, port, path };
}
