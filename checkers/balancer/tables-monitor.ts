/**
 * Checks the tables of all balancers. Diffs are exact, and no virtual IP (VIP) that still has entries is removed. A
 * service is installed before its route, and a route before its name.
 *
 * At each node and at all times, service names and their allocated addresses map one to one, both among the published
 * names and among the routes.
 */
import type { Difference } from "../differences.ts";
import type { Listeners, Monitor } from "../monitor.ts";
import { byText, withoutDoubles } from "./backends.ts";
import type { BalancerRecords, DiffRecord, EntriesRecord, Origin, ServiceRecord, StepRecord } from "./record.ts";
import { hostOf, isVip } from "./texts.ts";
import { type BalancerProperty, type BalancerViolation, VIOLATIONS_MAX, violationAt } from "./violation.ts";

type Tables = {
  readonly incarnation: number;
  /** The backends of each virtual IP (VIP) in this node's copy of the replicated map. */
  readonly entries: Map<string, readonly string[]>;
  readonly services: Map<string, readonly string[]>;
  readonly routes: Map<string, string>;
  readonly names: Map<string, string>;
};

export class TablesMonitor implements Monitor<BalancerRecords> {
  readonly name = "balancer-tables";
  readonly listens: Listeners<BalancerRecords> = {
    "balancer.entries": (record) => this.onEntries(record),
    "balancer.diff": (record) => this.onDiff(record),
    "balancer.step": (record) => this.onStep(record),
  };
  readonly violations: BalancerViolation[] = [];
  readonly #tables: Map<string, Tables> = new Map();

  onEntries(record: EntriesRecord): void {
    this.#tablesOf(record).entries.set(record.vip, record.backends);
  }

  onDiff(record: DiffRecord): void {
    const tables = this.#tablesOf(record);
    const found = applied(record);
    if (!areSame(found, record.next))
      this.#violate(
        "balancer.diff-exact",
        record,
        "the planned changes do not lead to the wanted services",
        differing(found, record.next, ["after the changes", "in the wanted table"]),
      );
    const installed = [...tables.services]
      .map(([vip, backends]) => ({ vip, backends }))
      .sort((x, y) => byText(x.vip, y.vip));
    if (!areSame(record.old, installed))
      this.#violate(
        "balancer.diff-exact",
        record,
        "the changes were planned from other services than the installed ones",
        differing(record.old, installed, ["in the plan", "in the installed table"]),
      );
    const touched = [...record.added.map(({ vip }) => vip), ...record.removed, ...record.changed.map(({ vip }) => vip)];
    if (new Set(touched).size !== touched.length)
      this.#violate("balancer.diff-exact", record, `the diff names a VIP twice: ${touched.join(", ")}`);
    for (const vip of record.removed) {
      const live = tables.entries.get(vip) ?? [];
      if (live.length > 0)
        this.#violate(
          "balancer.live-vip-removed",
          record,
          `${vip} is being removed while the map still has ${live.join(", ")}`,
        );
    }
    this.#checkNext(tables, record);
  }

  onStep(record: StepRecord): void {
    const tables = this.#tablesOf(record);
    switch (record.kind) {
      case "add-service":
      case "change-service":
        this.#setService(tables, record);
        break;
      case "remove-service":
        this.#removeService(tables, record);
        break;
      case "add-route":
        this.#addRoute(tables, record);
        break;
      case "remove-route":
        tables.routes.delete(record.endpoint);
        this.#checkNames(tables, record);
        break;
      case "show-name":
        this.#showName(tables, record);
        break;
      case "hide-name":
        tables.names.delete(record.name);
    }
  }

  /** Checks that the services about to be installed are exactly those that the replicated map's entries require. */
  #checkNext(tables: Tables, record: DiffRecord): void {
    const expected: ServiceRecord[] = [];
    for (const [vip, entries] of tables.entries) {
      if (entries.length > 0 && isVip(vip)) expected.push({ vip, backends: withoutDoubles(entries) });
    }
    expected.sort((x, y) => byText(x.vip, y.vip));
    if (areSame(expected, record.next)) return;
    const message = "the services being installed are not those that the entries require";
    this.#violate(
      "balancer.live-vip-removed",
      record,
      message,
      differing(record.next, expected, ["in the new table", "in the replicated map"]),
    );
  }

  #setService(tables: Tables, record: Extract<StepRecord, { readonly backends: readonly string[] }>): void {
    const isThere = tables.services.has(record.vip);
    if (isThere !== (record.kind === "change-service"))
      this.#violate(
        "balancer.diff-exact",
        record,
        `${record.kind} of ${record.vip}, which ${isThere ? "already exists" : "does not exist"}`,
      );
    tables.services.set(record.vip, record.backends);
  }

  #removeService(tables: Tables, record: Extract<StepRecord, { readonly kind: "remove-service" }>): void {
    if (!tables.services.delete(record.vip))
      this.#violate("balancer.diff-exact", record, `remove-service of ${record.vip}, which does not exist`);
    for (const [endpoint, vip] of tables.routes) {
      if (vip === record.vip)
        this.#violate(
          "balancer.service-before-route",
          record,
          `the service ${vip} is removed while ${endpoint} still routes to it`,
        );
    }
  }

  #addRoute(tables: Tables, record: Extract<StepRecord, { readonly kind: "add-route" }>): void {
    const { endpoint, vip } = record;
    if (!tables.services.has(vip))
      this.#violate("balancer.service-before-route", record, `${endpoint} routes to ${vip} before that service exists`);
    const address = hostOf(endpoint);
    for (const [other, otherVip] of tables.routes) {
      if (hostOf(other) === address && hostOf(otherVip) !== hostOf(vip))
        this.#violate(
          "balancer.name-bijection",
          record,
          `${address} is assigned to both ${hostOf(otherVip)} and ${hostOf(vip)}`,
        );
      if (hostOf(other) !== address && hostOf(otherVip) === hostOf(vip))
        this.#violate(
          "balancer.name-bijection",
          record,
          `${hostOf(vip)} has the addresses ${hostOf(other)} and ${address}`,
        );
    }
    tables.routes.set(endpoint, vip);
  }

  #showName(tables: Tables, record: Extract<StepRecord, { readonly kind: "show-name" | "hide-name" }>): void {
    const { name, address } = record;
    const before = tables.names.get(name);
    if (before !== undefined && before !== address)
      this.#violate("balancer.name-bijection", record, `${name} has the addresses ${before} and ${address}`);
    for (const [other, otherAddress] of tables.names) {
      if (other !== name && otherAddress === address)
        this.#violate("balancer.name-bijection", record, `${address} is assigned to both ${other} and ${name}`);
    }
    tables.names.set(name, address);
    this.#checkNames(tables, record);
  }

  /** Checks that the address of every published name has a route. */
  #checkNames(tables: Tables, record: StepRecord): void {
    const led = new Set([...tables.routes.keys()].map(hostOf));
    for (const [name, address] of tables.names) {
      if (!led.has(address))
        this.#violate(
          "balancer.route-before-name",
          record,
          `the name ${name} resolves to ${address}, which has no route`,
        );
    }
  }

  #violate(property: BalancerProperty, origin: Origin, message: string, differences?: readonly Difference[]): void {
    if (this.violations.length < VIOLATIONS_MAX)
      this.violations.push(violationAt(property, origin, message, differences));
  }

  #tablesOf(origin: Origin): Tables {
    const present = this.#tables.get(origin.host);
    if (present !== undefined && present.incarnation === origin.incarnation) return present;
    const { incarnation } = origin;
    const tables: Tables = {
      incarnation,
      entries: new Map(),
      services: new Map(),
      routes: new Map(),
      names: new Map(),
    };
    this.#tables.set(origin.host, tables);
    return tables;
  }
}

/** Returns the service table that results from applying the diff to its `old` table, even if the diff is wrong. */
function applied({ old, added, removed, changed }: DiffRecord): readonly ServiceRecord[] {
  const table = new Map(old.map(({ vip, backends }) => [vip, new Set(backends)]));
  for (const vip of removed) table.delete(vip);
  for (const { vip, backends } of added) table.set(vip, new Set(backends));
  for (const change of changed) {
    const backends = table.get(change.vip) ?? new Set<string>();
    for (const backend of change.removed) backends.delete(backend);
    for (const backend of change.added) backends.add(backend);
    table.set(change.vip, backends);
  }
  return [...table]
    .map(([vip, backends]) => ({ vip, backends: [...backends].sort(byText) }))
    .sort((x, y) => byText(x.vip, y.vip));
}

function areSame(a: readonly ServiceRecord[], b: readonly ServiceRecord[]): boolean {
  const isSame = ({ vip, backends }: ServiceRecord, { vip: otherVip, backends: others }: ServiceRecord): boolean =>
    vip === otherVip && backends.length === others.length && backends.every((text, i) => text === others[i]);
  return a.length === b.length && a.every((service, i) => isSame(service, b[i]!));
}

function differing(
  actual: readonly ServiceRecord[],
  expected: readonly ServiceRecord[],
  sides: readonly [string, string],
): readonly Difference[] {
  return [...new Set([...actual, ...expected].map(({ vip }) => vip))].flatMap((vip) => {
    const [has, wanted] = [actual, expected].map((services) => services.find((each) => each.vip === vip)?.backends);
    return has?.join() === wanted?.join() ? [] : [{ about: vip, actual: has, expected: wanted, sides }];
  });
}
