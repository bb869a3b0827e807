/**
 * The tables that the forwarder consults: services, routes to them, and names. This file also decides the order in
 * which they change.
 *
 * A route exists only while its service does, and a name is published only while it has a route. So additions are made
 * in the order service, route, name, and removals in reverse. In dcos/minuteman, names published before their service
 * sent clients to the wrong host (commit 2812d13).
 */
import { compareText } from "../kit/text.ts";
import { diffServices, type Services, type ServicesDiff } from "./diff.ts";
import { type AddressBlock, NameMap } from "./names.ts";
import type { StepChange } from "../../checkers/balancer/record.ts";
import { type Backend, backendKey, isIpv4, parseBackend, parseVip, type Vip } from "./vip.ts";

export type InstalledService = { readonly backends: readonly Backend[]; readonly texts: readonly string[] };

export class Tables {
  readonly #services: Map<string, InstalledService> = new Map();
  /** Maps an endpoint, such as `tcp/11.0.0.1:80`, to the virtual IP (VIP) of its service. */
  readonly #routes: Map<string, string> = new Map();
  readonly #names: Map<string, string> = new Map();
  readonly #map: NameMap;
  readonly #block: AddressBlock;
  /** The cached result of `services`. Null after any change of the tables. */
  #listed: Services | null = null;

  constructor(block: AddressBlock) {
    this.#map = new NameMap(block);
    this.#block = block;
  }

  service(vip: string): InstalledService | null {
    return this.#services.get(vip) ?? null;
  }

  routeOf(endpoint: string): string | null {
    return this.#routes.get(endpoint) ?? null;
  }

  addressOf(name: string): string | null {
    return this.#names.get(name) ?? null;
  }

  services(): Services {
    this.#listed ??= [...this.#services]
      .map(([vip, { texts }]) => ({ vip, backends: texts }))
      .sort((x, y) => compareText(x.vip, y.vip));
    return this.#listed;
  }

  /** Yields the backends of all installed services. A backend of several services appears once for each. */
  *backends(): Generator<Backend> {
    for (const { backends } of this.#services.values()) yield* backends;
  }

  /**
   * Returns the steps that change the installed tables into `next`, in an order that keeps the tables consistent after
   * each step.
   */
  plan(next: Services): { readonly diff: ServicesDiff; readonly steps: readonly StepChange[] } {
    const diff = diffServices(this.services(), next);
    const steps: StepChange[] = [];
    const after = new Map(next.map(({ vip, backends }) => [vip, backends]));
    for (const { vip } of diff.changed) steps.push({ kind: "change-service", vip, backends: after.get(vip)! });
    const removed = new Set(diff.removed);
    const hidden = this.#namesWithout(removed);
    for (const name of hidden) steps.push({ kind: "hide-name", name, address: this.#names.get(name)! });
    for (const [endpoint, vip] of this.#routes) if (removed.has(vip)) steps.push({ kind: "remove-route", endpoint });
    for (const vip of diff.removed) steps.push({ kind: "remove-service", vip });
    for (const { vip, backends } of diff.added) steps.push({ kind: "add-service", vip, backends });
    steps.push(...this.#routeAndNameSteps(next, removed, hidden));
    return { diff, steps };
  }

  perform(step: StepChange): void {
    this.#listed = null;
    switch (step.kind) {
      case "add-service":
      case "change-service":
        this.#services.set(step.vip, { texts: step.backends, backends: step.backends.map(keyedBackend) });
        return;
      case "remove-service":
        this.#services.delete(step.vip);
        return;
      case "add-route":
        this.#routes.set(step.endpoint, step.vip);
        return;
      case "remove-route":
        this.#routes.delete(step.endpoint);
        return;
      case "show-name":
        this.#names.set(step.name, step.address);
        return;
      case "hide-name":
        this.#names.delete(step.name);
    }
  }

  /** Frees the addresses of names that no service uses. Returns true if it freed any. */
  releaseNames(): boolean {
    const used = new Set([...this.#services.keys()].map((vip) => parseVip(vip).host));
    const unused = this.#map.entries().filter(([name]) => !used.has(name));
    for (const [name] of unused) this.#map.release(name);
    return unused.length > 0;
  }

  /** Returns the published names that will have no service once the virtual IPs in `removed` are gone. */
  #namesWithout(removed: ReadonlySet<string>): ReadonlySet<string> {
    const kept = new Set<string>();
    for (const vip of this.#services.keys()) if (!removed.has(vip)) kept.add(parseVip(vip).host);
    return new Set([...this.#names.keys()].filter((name) => !kept.has(name)));
  }

  /**
   * Returns the steps that add routes for the services without one, and then publish their names. This covers new
   * services, and those that were waiting for a free address.
   */
  #routeAndNameSteps(next: Services, removed: ReadonlySet<string>, hidden: ReadonlySet<string>): StepChange[] {
    const routed = new Set([...this.#routes.values()].filter((vip) => !removed.has(vip)));
    const routes: StepChange[] = [];
    const names = new Map<string, StepChange>();
    for (const { vip } of next) {
      if (routed.has(vip)) continue;
      const parsed = parseVip(vip);
      const address = this.#addressFor(parsed);
      // The address block is full, or the literal address lies inside it. The service stays installed without a route.
      if (address === null) continue;
      routes.push({ kind: "add-route", endpoint: endpointText({ ...parsed, host: address }), vip });
      const isPublished = isIpv4(parsed.host) || (this.#names.has(parsed.host) && !hidden.has(parsed.host));
      if (!isPublished) names.set(parsed.host, { kind: "show-name", name: parsed.host, address });
    }
    return [...routes, ...names.values()];
  }

  #addressFor(vip: Vip): string | null {
    if (!isIpv4(vip.host)) return this.#map.assign(vip.host);
    const number = vip.host.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
    const { first, count } = this.#block;
    return number >= first && number < first + count ? null : vip.host;
  }
}

function keyedBackend(text: string): Backend {
  const backend = parseBackend(text);
  return { ...backend, key: backendKey(backend) };
}

/** Formats an endpoint as text, such as `tcp/11.0.0.1:80`. */
export function endpointText(endpoint: Vip): string {
  return `${endpoint.protocol}/${endpoint.host}:${endpoint.port}`;
}
