/**
 * Checks the tables of each balancer against its inputs, also during faults.
 *
 * - A table gains or loses a backend or weight only if a write to the replicated map requested it. No table change is
 *   redundant.
 * - Within `applyUsMax` of the last change of the node's map, the whole map is installed, with routes and names. A lost
 *   change notification adds one reconciliation interval.
 */
import type { MembershipRecords } from "../membership/record.ts";
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import { splitBackend, withoutDoubles } from "./backends.ts";
import { Boots, type ClockOf } from "./boots.ts";
import { Installed } from "./installed.ts";
import type { BalancerRecords, Origin, PollRecord, StepRecord } from "./record.ts";
import { hostOf, ipv4Of, isBackend, isVip } from "./texts.ts";
import type { BalancerViolation } from "./violation.ts";

export type ListenerOptions = {
  readonly clockOf: ClockOf;
  readonly applyUsMax: number;
  readonly reconcileUs: number;
  /** The block of IPv4 addresses from which named services get theirs. */
  readonly names: { readonly first: number; readonly count: number };
};

type Records = BalancerRecords & Pick<MembershipRecords, "membership.kv-taken">;

type State = {
  readonly tables: Installed;
  /** The virtual IPs (VIPs) that the table update in progress removes. */
  leaving: readonly string[];
  /**
   * The time, on the node's clock, by which the balancer knows of the map's last change. Null once the tables have been
   * checked against that change.
   */
  notifiedUs: number | null;
  hasStarted: boolean;
};

export class ListenerMonitor implements Monitor<Records> {
  readonly name = "balancer-listener";
  readonly listens: Listeners<Records & HostRecords> = {
    "balancer.write": ({ vip, added, removed }) => {
      for (const text of added) this.#added.add(`${vip} ${text}`);
      for (const text of removed) this.#removed.add(`${vip} ${splitBackend(text)[0]}`);
    },
    "balancer.diff": (record) => {
      this.#boots.of(record).leaving = record.removed;
    },
    "balancer.step": (record) => this.#onStep(record),
    "balancer.poll": (record) => this.#onPoll(record),
    "membership.kv-taken": (record) => this.#expect(record, 0),
    "balancer.notice-lost": (record) => this.#expect(record, this.#options.reconcileUs),
    "balancer.reach": (record) => {
      const state = this.#boots.of(record);
      // The first reachability record marks the balancer's start, when it must install the whole map.
      if (!state.hasStarted) this.#expect(record, 0);
      state.hasStarted = true;
    },
    "host.resumed": (_host, moment) => this.#boots.resumed(moment),
  };
  readonly violations: readonly BalancerViolation[];
  readonly #options: ListenerOptions;
  readonly #boots: Boots<State>;
  readonly #added: Set<string> = new Set();
  readonly #removed: Set<string> = new Set();

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.#boots = new Boots<State>(options.clockOf, () => ({
      tables: new Installed(),
      leaving: [],
      notifiedUs: null,
      hasStarted: false,
    }));
    this.violations = this.#boots.violations;
  }

  #expect(origin: Origin, inUs: number): void {
    const state = this.#boots.of(origin);
    state.notifiedUs = Math.max(state.notifiedUs ?? 0, this.#options.clockOf(origin.host) + inUs);
  }

  #onStep(record: StepRecord): void {
    const state = this.#boots.of(record);
    if (isNeedless(state, record)) {
      const { host: _host, incarnation: _incarnation, ...step } = record;
      this.#boots.violate("balancer.needless-step", record, `no change of a service requires ${JSON.stringify(step)}`);
    }
    if (record.kind === "remove-service") this.#checkRequested(record, record.vip, []);
    else if ("backends" in record) this.#checkRequested(record, record.vip, record.backends);
    state.tables.perform(record);
  }

  #checkRequested(origin: Origin, vip: string, next: readonly string[]): void {
    const unrequested = (what: string): void =>
      this.#boots.violate("balancer.unrequested", origin, `${vip} ${what}, which no write requested`);
    for (const text of next) if (!this.#added.has(`${vip} ${text}`)) unrequested(`has ${text}`);
    const kept = new Set(next.map((text) => splitBackend(text)[0]));
    for (const [backend] of (this.#boots.of(origin).tables.services.get(vip) ?? []).map(splitBackend))
      if (!kept.has(backend) && !this.#removed.has(`${vip} ${backend}`)) unrequested(`lost ${backend}`);
  }

  #onPoll(record: PollRecord): void {
    const state = this.#boots.of(record);
    if (state.notifiedUs === null || this.#boots.ranUs(record, state.notifiedUs) < this.#options.applyUsMax) return;
    state.notifiedUs = null;
    const fault = servicesFault(record) ?? routesFault(state.tables, record, this.#options.names);
    if (fault !== null)
      this.#boots.violate("balancer.tables-behind", record, `the map has not changed for a while, but ${fault}`);
  }
}

function isNeedless({ tables, leaving }: State, step: StepRecord): boolean {
  switch (step.kind) {
    case "change-service":
      return tables.services.get(step.vip)?.join() === step.backends.join();
    case "add-route":
      return tables.routes.has(step.endpoint);
    case "remove-route":
      return !leaving.includes(tables.routes.get(step.endpoint) ?? "");
    case "show-name":
      return tables.names.has(step.name) || ipv4Of(step.name) !== null;
    case "hide-name":
      return [...tables.services.keys()].some((vip) => hostOf(vip) === step.name && !leaving.includes(vip));
    default:
      return false;
  }
}

function servicesFault({ map, installed }: PollRecord): string | null {
  const found = new Map(installed.map(({ vip, backends }) => [vip, backends.join(" ")]));
  for (const { vip, backends } of map) {
    const expected = isVip(vip) ? withoutDoubles(backends.filter(isBackend)).join(" ") : "";
    if (expected === "") continue;
    if (found.get(vip) !== expected) return `${vip} has [${found.get(vip) ?? ""}] instead of [${expected}]`;
    found.delete(vip);
  }
  return found.size === 0 ? null : `${[...found.keys()].join(", ")} is installed without entries`;
}

function routesFault(tables: Installed, record: PollRecord, block: ListenerOptions["names"]): string | null {
  const isInBlock = (address: number | null): boolean =>
    address !== null && address >= block.first && address < block.first + block.count;
  const routes = new Map([...tables.routes].map(([endpoint, vip]) => [vip, endpoint]));
  for (const { vip } of record.installed) {
    const host = hostOf(vip);
    const literal = ipv4Of(host);
    const address = literal === null ? record.names[host] : isInBlock(literal) ? undefined : host;
    if (literal === null && address === undefined && tables.names.size < block.count)
      return `${host} has no address, although the block is not full`;
    if (literal === null && address !== undefined && !isInBlock(ipv4Of(address)))
      return `${host} has the address ${address}, which is outside the block`;
    const expected = address === undefined ? undefined : vip.replace(`/${host}:`, `/${address}:`);
    if (routes.get(vip) !== expected)
      return `the route to ${vip} is ${routes.get(vip) ?? "missing"}, and should be ${expected ?? "missing"}`;
  }
  return null;
}
