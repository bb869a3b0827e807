/**
 * Checks the balancers against the ground truth: which tasks run, and which nodes are reachable.
 *
 * - A publisher never removes the entry of a running task, and adds only entries that a running task requests.
 * - A node sends no new connection to a backend more than `staleUsMax` after the backend's entry left the node's map,
 *   or after the backend's node became unreachable while another backend was reachable.
 * - Once the cluster has settled after the faults (`settle`), no connection goes to a backend where no task has run for
 *   `deadUsMax`. Each node's tables then hold exactly what the tasks of all running nodes request, plus possibly
 *   entries of nodes that are down.
 *
 * Staleness is measured in global virtual time, and starts again after a pause, which `stalled` reports.
 */
import type { Mismatch } from "../differences.ts";
import type { Listeners } from "../monitor.ts";
import { agentOf, byText, splitBackend } from "./backends.ts";
import type {
  BalancerRecords,
  ChoiceRecord,
  EntriesRecord,
  Origin,
  PublishRecord,
  BalancerReachRecord,
  StepRecord,
  TaskRecord,
  VerifiedRecord,
} from "./record.ts";
import { entriesOf } from "./texts.ts";
import { staleUs, type View } from "./view.ts";
import { type BalancerProperty, type BalancerViolation, VIOLATIONS_MAX } from "./violation.ts";

export type TruthOptions = {
  readonly staleUsMax: number;
  /** The time that a node may take to learn that a task or node has stopped. */
  readonly deadUsMax: number;
  /**
   * Returns how long a node has been down, or up without a restart. Peers may never detect the crashes of a flapping
   * node.
   */
  readonly steadyForUs: (node: string) => { readonly isDown: boolean; readonly forUs: number };
};

type Running = { readonly backend: string; readonly entries: readonly string[] };

export class TruthMonitor {
  readonly name = "balancer-truth";
  readonly listens: Listeners<BalancerRecords> = {
    "balancer.choice": (record, { timeUs }) => this.onChoice(record, timeUs),
    "membership.reach": (record, { timeUs }) => this.onReach(record, timeUs),
    "balancer.entries": (record, { timeUs }) => this.onEntries(record, timeUs),
    "balancer.step": (record) => this.onStep(record),
    "balancer.publish": (record) => this.onPublish(record),
    "balancer.task": (record, { timeUs }) => this.onTask(record, timeUs),
    "balancer.rested": (_record, { timeUs }) => this.settle(timeUs),
  };
  readonly violations: BalancerViolation[] = [];
  readonly #options: TruthOptions;
  readonly #views: Map<string, View> = new Map();
  /** The serving tasks of each node's current boot, by node and then by task. */
  readonly #tasks: Map<string, { readonly incarnation: number; readonly running: Map<string, Running> }> = new Map();
  /** The time at which each backend's task stopped serving. A backend is removed from the map when it serves again. */
  readonly #endedUs: Map<string, number> = new Map();
  #settledUs: number | null = null;
  settledChoices = 0;
  /** The number of checked requests that had to succeed because the cluster had settled. */
  verified = 0;
  /** For each rule, true if the run exercised it: a backend was chosen after the rule's time bound had expired. */
  readonly outlasted: { [rule in `traffic-to-${"removed" | "unreachable" | "dead"}`]: boolean } = {
    "traffic-to-removed": false,
    "traffic-to-unreachable": false,
    "traffic-to-dead": false,
  };

  constructor(options: TruthOptions) {
    this.#options = options;
  }

  /** Call when all faults have been over long enough for the cluster to settle. */
  settle(nowUs: number): void {
    this.#settledUs ??= nowUs;
  }

  /** Reports that the host is paused until `nowUs`. The staleness of its tables is measured from that time on. */
  stalled(host: string, nowUs: number): void {
    const view = this.#views.get(host);
    if (view !== undefined) view.stalledUs = nowUs;
  }

  onTask(record: TaskRecord, nowUs: number): void {
    let node = this.#tasks.get(record.host);
    if (node?.incarnation !== record.incarnation) {
      for (const { backend } of node?.running.values() ?? []) this.#endedUs.set(backend, nowUs);
      node = { incarnation: record.incarnation, running: new Map() };
      this.#tasks.set(record.host, node);
    }
    const { task, backend, isServing } = record;
    if (isServing) {
      node.running.set(task, { backend, entries: entriesOf(record) });
      this.#endedUs.delete(backend);
    } else if (node.running.delete(task)) this.#endedUs.set(backend, nowUs);
  }

  onPublish(record: PublishRecord): void {
    const isSameBoot = this.#tasks.get(record.host)?.incarnation === record.incarnation;
    const wanted = new Set(isSameBoot ? this.#entriesOf(record.host) : []);
    for (const entry of record.removed) {
      if (wanted.has(entry))
        this.#violate("balancer.live-entry-removed", record, `the entry ${entry} of a running task was removed`);
      if (agentOf(entry.slice(entry.indexOf(" ") + 1)) !== record.host)
        this.#violate("balancer.live-entry-removed", record, `the entry ${entry} belongs to another node`);
    }
    for (const entry of record.added) {
      if (!wanted.has(entry))
        this.#violate("balancer.installed-union", record, `the entry ${entry} was added, but no task requires it`);
    }
  }

  onEntries(record: EntriesRecord, nowUs: number): void {
    const view = this.#view(record);
    const now = new Set(record.backends.map((text) => splitBackend(text)[0]));
    for (const text of view.entries.get(record.vip) ?? []) {
      const [backend] = splitBackend(text);
      const name = `${record.vip} ${backend}`;
      if (!now.has(backend) && !view.goneSince.has(name)) view.goneSince.set(name, nowUs);
    }
    for (const backend of now) view.goneSince.delete(`${record.vip} ${backend}`);
    view.entries.set(record.vip, record.backends);
  }

  onStep(record: StepRecord): void {
    const { services } = this.#view(record);
    if (record.kind === "add-service" || record.kind === "change-service") services.set(record.vip, record.backends);
    else if (record.kind === "remove-service") services.delete(record.vip);
  }

  onReach(record: BalancerReachRecord, nowUs: number): void {
    const view = this.#view(record);
    const now = new Set(record.reachable);
    for (const node of view.foundSince.keys()) {
      if (now.has(node)) continue;
      view.foundSince.delete(node);
      view.lostSince.set(node, nowUs);
    }
    for (const node of now) {
      if (!view.foundSince.has(node)) view.foundSince.set(node, nowUs);
      view.lostSince.delete(node);
    }
  }

  onChoice(record: ChoiceRecord, nowUs: number): void {
    const view = this.#view(record);
    const { backend } = record.chosen;
    const goneUs = staleUs(view, view.goneSince.get(`${record.vip} ${backend}`), nowUs);
    if (goneUs > this.#options.staleUsMax) {
      const message = `a connection to ${record.vip} went to ${backend}, whose entry was gone for ${goneUs} us`;
      this.#violate("balancer.traffic-to-removed", record, message);
    }
    this.#checkReach(view, record, nowUs);
    this.#noteBounds(view, record.vip, nowUs);
    if (this.#settledUs !== null && nowUs >= this.#settledUs) this.#checkSettled(record, nowUs);
  }

  /**
   * Checks a request to `task`, a service that runs on every node. It must succeed at once, unless a node is still
   * joining, leaving or restarting.
   */
  onVerified(
    record: VerifiedRecord,
    { nodes, task }: { readonly nodes: readonly string[]; readonly task: string },
  ): void {
    if (nodes.some((node) => this.#options.steadyForUs(node).forUs < this.#options.deadUsMax)) return;
    this.verified += 1;
    const origin = { host: record.client, incarnation: 1 };
    if (record.error !== "")
      this.#violate(
        "balancer.settled-requests",
        origin,
        `after the cluster settled, a request for ${record.vip} failed: ${record.error}`,
      );
    const foreign = record.servers.find((server) => !server.startsWith(`${task}.`));
    if (foreign !== undefined)
      this.#violate(
        "balancer.settled-requests",
        origin,
        `after the cluster settled, ${foreign} served a request for ${record.vip}`,
      );
  }

  /** Checks the final tables of nodes whose balancers ran long enough. Call once, after the last record. */
  finish(runningNodes: readonly string[]): void {
    if (this.#settledUs === null) return;
    for (const { message, differences, ...origin } of this.differences(runningNodes))
      this.#violate("balancer.installed-union", origin, `after the cluster settled, ${message}`, differences);
  }

  /**
   * Returns the differences between the tables of the given nodes and the entries that their tasks request. Backends on
   * other nodes are ignored.
   */
  differences(runningNodes: readonly string[]): readonly (Origin & { readonly message: string } & Mismatch)[] {
    const live = new Set(runningNodes);
    const wanted = new Map<string, string[]>();
    for (const node of runningNodes) {
      for (const entry of this.#entriesOf(node)) {
        const place = entry.indexOf(" ");
        wanted.set(entry.slice(0, place), [...(wanted.get(entry.slice(0, place)) ?? []), entry.slice(place + 1)]);
      }
    }
    return runningNodes.flatMap((host) => {
      const view = this.#views.get(host);
      if (view === undefined) return [];
      return [...new Set([...wanted.keys(), ...view.services.keys()])].flatMap((vip) => {
        const installed = (view.services.get(vip) ?? []).filter((backend) => live.has(agentOf(backend)));
        const expected = [...new Set(wanted.get(vip) ?? [])].sort(byText);
        if (installed.join(" ") === expected.join(" ")) return [];
        const message = `${vip} has [${installed.join(" ")}] on the running nodes, but their tasks require [${expected.join(" ")}]`;
        const differences = [
          { about: vip, actual: installed, expected, sides: [`at ${host}`, "by the tasks"] as const },
        ];
        return [{ host, incarnation: view.incarnation, message, differences }];
      });
    });
  }

  #noteBounds(view: View, vip: string, nowUs: number): void {
    const { staleUsMax, deadUsMax, steadyForUs } = this.#options;
    const isStale = (sinceUs: number): boolean => staleUs(view, sinceUs, nowUs) > staleUsMax;
    this.outlasted["traffic-to-removed"] ||= [...view.goneSince].some(
      ([name, us]) => name.startsWith(`${vip} `) && isStale(us),
    );
    for (const [agent, sinceUs] of view.lostSince) {
      if (!view.services.get(vip)?.some((backend) => agentOf(backend) === agent)) continue;
      const { isDown, forUs } = steadyForUs(agent);
      this.outlasted["traffic-to-unreachable"] ||= isStale(sinceUs);
      this.outlasted["traffic-to-dead"] ||= this.#settledUs !== null && isDown && forUs > deadUsMax;
    }
  }

  #checkReach(view: View, record: ChoiceRecord, nowUs: number): void {
    const { staleUsMax } = this.#options;
    const agent = agentOf(record.chosen.backend);
    const lostUs = staleUs(view, view.lostSince.get(agent), nowUs);
    if (lostUs <= staleUsMax) return;
    const better = (view.services.get(record.vip) ?? []).find((text) => {
      const [backend, weight] = splitBackend(text);
      return weight > 0 && staleUs(view, view.foundSince.get(agentOf(backend)), nowUs) > staleUsMax;
    });
    if (better === undefined) return;
    const message = `a connection to ${record.vip} went to ${record.chosen.backend}, whose agent was unreachable for ${lostUs} us, although ${better} was reachable`;
    this.#violate("balancer.traffic-to-unreachable", record, message);
  }

  #checkSettled(record: ChoiceRecord, nowUs: number): void {
    this.settledChoices += 1;
    const { backend } = record.chosen;
    const endedUs = this.#endedUs.get(backend);
    const { isDown, forUs } = this.#options.steadyForUs(agentOf(backend));
    const deadUs = isDown ? forUs : endedUs === undefined ? 0 : Math.min(forUs, nowUs - endedUs);
    if (deadUs <= this.#options.deadUsMax) return;
    const message = `after the cluster settled, a connection to ${record.vip} went to ${backend}, where no task has run for ${deadUs} us`;
    this.#violate("balancer.traffic-to-dead", record, message);
  }

  /** Returns the map entries (`vip backend`) that the node's serving tasks request. */
  #entriesOf(node: string): readonly string[] {
    return [...(this.#tasks.get(node)?.running.values() ?? [])].flatMap(({ entries }) => entries);
  }

  #violate(
    property: BalancerProperty,
    { host, incarnation }: Origin,
    message: string,
    differences?: Mismatch["differences"],
  ): void {
    if (this.violations.length < VIOLATIONS_MAX)
      this.violations.push({ property, host, incarnation, message, ...(differences && { differences }) });
  }

  #view(origin: Origin): View {
    const present = this.#views.get(origin.host);
    if (present !== undefined && present.incarnation === origin.incarnation) return present;
    const view: View = {
      incarnation: origin.incarnation,
      entries: new Map(),
      services: new Map(),
      goneSince: new Map(),
      lostSince: new Map(),
      foundSince: new Map(),
      stalledUs: 0,
    };
    this.#views.set(origin.host, view);
    return view;
  }
}
