/**
 * The balancer of one node. Every node knows all virtual IPs (VIPs), and chooses backends locally.
 *
 * It depends only on membership. Entries of the replicated map become services, routes and names, in an order that is
 * safe at each step. Backends on unreachable nodes get no connections while others are reachable. Each change is
 * applied as a diff against the installed tables. Everything is also recomputed periodically, so that a lost
 * notification does no lasting damage.
 *
 * The reachable set is always read from `advertisedNodes`, because change notifications are relative to that set.
 */
import type { Address, Host } from "../../sim/host.ts";
import { compareText } from "../kit/text.ts";
import type { KvReading, Membership } from "../membership/membership.ts";
import type { Service, Services } from "./diff.ts";
import { backendsIn, serviceOf, VIP_PREFIX, vipOfKey } from "./entries.ts";
import { Forwarder } from "./forwarder.ts";
import type { BalancerReachRecord, DiffRecord, EntriesRecord, StepRecord } from "../../checkers/balancer/record.ts";
import type { BalancerOptions } from "./options.ts";
import { Publisher } from "./publisher.ts";
import { Tables } from "./tables.ts";
import type { TaskSource } from "./tasks.ts";
import { type Backend, readVip } from "./vip.ts";

export type BalancerParts = {
  readonly membership: Pick<Membership, "kv" | "routes">;
  /** The source of the tasks (backend processes) that run on this node. */
  readonly tasks: TaskSource;
  readonly options: BalancerOptions;
  /** Returns the address at which a backend's node receives packets. */
  readonly addressOf: (backend: Backend) => Address;
};

export type Balancer = {
  /** Returns the services that are currently installed. */
  services(): Services;
  /** Returns the address that this node has assigned to a service name, or null if it has none. */
  resolve(name: string): string | null;
};

/**
 * Starts publishing this node's backends, following the replicated map, and forwarding packets. All three run until the
 * host stops.
 */
export function startBalancer(host: Host, parts: BalancerParts): Balancer {
  const { options, membership } = parts;
  const tables = new Tables(options.names);
  let reachable: ReadonlySet<string> = new Set();
  const reach = (nodes: Iterable<string>): void => {
    reachable = new Set(nodes);
    host.observe(
      "balancer.reach",
      (): BalancerReachRecord => ({
        host: host.name,
        incarnation: host.boot.incarnation,
        reachable: [...reachable].sort(compareText),
      }),
    );
  };
  const forwarder = new Forwarder({
    host,
    options,
    tables,
    // Until any reachability is known, treat all nodes as reachable.
    isReachable: (agent) => reachable.size === 0 || reachable.has(agent),
    addressOf: parts.addressOf,
  });
  const listener = new Listener(host, { membership, tables, stepUs: options.stepUs });
  membership.routes.onReach(({ added, removed }) => {
    const left = new Set(removed);
    reach([...reachable, ...added].filter((node) => !left.has(node)));
  });
  reach(membership.routes.advertisedNodes());
  membership.kv.subscribe(VIP_PREFIX, ({ entries }) => listener.take(entries));
  const reconcile = (): void => {
    reach(membership.routes.advertisedNodes());
    listener.takeAll();
    forwarder.forgetBackends();
    host.timers.after(options.reconcileUs, reconcile);
  };
  host.timers.after(options.reconcileUs, reconcile);
  const publisher = new Publisher(host, membership.kv, parts.tasks, options);
  host.spawn("balancer.publisher", () => publisher.run());
  return { services: () => tables.services(), resolve: (name) => tables.addressOf(name) };
}

type ListenerParts = {
  readonly membership: Pick<Membership, "kv">;
  readonly tables: Tables;
  readonly stepUs: number;
};

/**
 * Applies the replicated map's entries to the tables. One update runs to completion at a time; changes that arrive
 * meanwhile go into the next.
 */
class Listener {
  readonly #host: Host;
  readonly #parts: ListenerParts;
  readonly #services: Map<string, Service> = new Map();
  /** The map entries from which #services was computed, by virtual IP. */
  readonly #entries: Map<string, readonly string[]> = new Map();
  #isDirty = false;
  #isApplying = false;

  constructor(host: Host, parts: ListenerParts) {
    this.#host = host;
    this.#parts = parts;
  }

  /** Records the current values of the given keys of the map, and schedules an update of the tables. */
  take(readings: readonly KvReading[]): void {
    for (const { key, value } of readings) {
      const vip = vipOfKey(key);
      const backends = backendsIn(value);
      this.#host.observe("balancer.entries", (): EntriesRecord => ({ ...this.#origin(), vip, backends }));
      if (this.#entries.get(vip) === backends) continue;
      this.#entries.set(vip, backends);
      const service = readVip(vip) === null ? null : serviceOf(vip, backends);
      if (service === null) this.#services.delete(vip);
      else this.#services.set(vip, service);
    }
    this.#applySoon();
  }

  /** Rereads every virtual IP from the map. The map never removes a key, so no deletion can be missed. */
  takeAll(): void {
    const { kv } = this.#parts.membership;
    this.take(kv.keys(VIP_PREFIX).map((key) => kv.read(key)));
  }

  #applySoon(): void {
    this.#isDirty = true;
    if (this.#isApplying) return;
    this.#isApplying = true;
    this.#host.spawn("balancer.apply", () => this.#apply());
  }

  async #apply(): Promise<void> {
    const { tables, stepUs } = this.#parts;
    while (this.#isDirty) {
      this.#isDirty = false;
      const old = tables.services();
      const next = [...this.#services.values()].sort((x, y) => compareText(x.vip, y.vip));
      const { diff, steps } = tables.plan(next);
      if (steps.length === 0) continue;
      this.#host.observe("balancer.diff", (): DiffRecord => ({ ...this.#origin(), old, next, ...diff }));
      for (const step of steps) {
        await this.#host.timers.sleep(stepUs);
        tables.perform(step);
        this.#host.observe("balancer.step", (): StepRecord => ({ ...this.#origin(), ...step }));
      }
      // If addresses were freed, plan again, so that names waiting for an address can get one.
      if (tables.releaseNames()) this.#isDirty = true;
    }
    this.#isApplying = false;
  }

  #origin(): { readonly host: string; readonly incarnation: number } {
    return { host: this.#host.name, incarnation: this.#host.boot.incarnation };
  }
}
