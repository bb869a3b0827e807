/**
 * Checks that each node meets the obligations of its protocols, given only the inputs that reached that node. The
 * obligations are local, so they also apply during faults. None prescribes exact messages, times or orders:
 * inefficiency is left to the comparison of costs.
 */
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../../monitor.ts";
import { objectsOf } from "../objects.ts";
import type { MembershipRecords } from "../record.ts";
import { VIOLATIONS_MAX } from "../views.ts";
import type { BoundaryRecord, Version } from "./boundary.ts";
import { type MapLimits, mapRules } from "./map.ts";
import { MapValues } from "./map-values.ts";
import { type MemberLimits, memberRules } from "./members.ts";
import { NodeModel } from "./node.ts";
import { type RepairLimits, repairRules } from "./repair.ts";
import { type RouteLimits, routeRules } from "./routes.ts";
import { type SubscriptionLimits, subscriptionRules } from "./subscriptions.ts";
import { type DetectorLimits, suspicionRules } from "./suspicion.ts";
import { swimNewsRules } from "./swim-news.ts";
import { without } from "./values.ts";
import { type ViewFileLimits, viewFileRules } from "./view-file.ts";

export type ProtocolRecords = MembershipRecords & { readonly "membership.boundary": BoundaryRecord };

/** The node options that the protocol checks depend on. */
export type ProtocolLimits = {
  readonly overlay: ViewFileLimits;
  readonly detector: DetectorLimits;
  readonly gm: MemberLimits;
  readonly routes: RouteLimits;
  readonly multicast: RepairLimits;
  readonly kv: MapLimits & SubscriptionLimits;
};

export class ProtocolMonitor implements Monitor<ProtocolRecords> {
  readonly name = "membership-protocol";
  readonly violations: Violation[] = [];
  readonly listens: Listeners<ProtocolRecords & HostRecords> = {
    "membership.boundary": this.#at((node, { event }: BoundaryRecord) => {
      if (event.name === "sent") node.sent(event.data);
      else if (event.name === "received") node.received(event.data);
      else if (event.name === "handled") node.handled();
      else {
        if (event.name === "opened") node.openedUs[event.data.layer] = node.nowUs;
        node.emit(event.name, event.data);
      }
    }),
    "membership.view": this.#at((node, { active }) => {
      const before = node.active;
      node.active = active;
      node.emit("view", { added: without(active, before), dropped: without(before, active) });
    }),
    "membership.record": this.#at((node, { about, epoch, clock, activeView = [], removed }) => {
      const before = node.records.get(about);
      const after = removed === true ? undefined : { node: about, epoch, clock, activeView };
      if (after === undefined) node.records.delete(about);
      else node.records.set(about, after);
      if (after !== undefined && !this.#madeUs.has(nameOf(after))) this.#madeUs.set(nameOf(after), this.#timeUs);
      node.emit("record", { about, before, after });
    }),
    "membership.reach": this.#at((node, { reachable }) => {
      const before = node.advertised;
      node.advertised = reachable;
      node.emit("reach", { before, after: reachable });
    }),
    "membership.kv-taken": this.#at((node, { key, clock }) => {
      const before = node.held.get(key);
      node.held.set(key, clock);
      node.emit("taken", { key, clock, before });
    }),
    "membership.kv": this.#at((node, { key, clock }) => {
      if (node.held.has(key)) node.emit("durable", { key, clock });
      else node.held.set(key, clock); // loaded from disk at boot
    }),
    "membership.view-file": this.#at((node, record) => node.emit("viewFile", record)),
    "membership.down": this.#at((node, record) => node.emit("down", record)),
    "membership.detector": this.#at((node, record) => node.emit("fact", record)),
    "membership.incarnation-refused": this.#at((node) => node.emit("incarnationRefused", null)),
    "membership.multicast": this.#at((node, record) => node.emit("multicast", record)),
    "host.up": (host, { incarnation }) => this.up(host, incarnation),
    "host.down": (host) => {
      this.#nodes.delete(host);
      this.#pausedAtUs.delete(host);
    },
    "host.paused": this.#at((node) => void this.#pausedAtUs.set(node.self, node.nowUs)),
    "host.resumed": (host) => this.#resume(host),
  };
  readonly #limits: ProtocolLimits;
  readonly #clockUs: (host: string) => number;
  readonly #nodes: Map<string, NodeModel> = new Map();
  readonly #pausedAtUs: Map<string, number> = new Map();
  readonly #hosts: Set<string> = new Set();
  readonly #values: MapValues = new MapValues();
  /** The virtual time at which each version of a membership record first appeared on any node. */
  readonly #madeUs: Map<string, number> = new Map();
  /** The virtual time of the last observation. `#latest` is the node that made it. */
  #timeUs = 0;
  #latest: NodeModel | null = null;
  #judged = 0;
  #isHealed = false;

  /** `clockUs` reads a host's monotonic clock. */
  constructor(limits: ProtocolLimits, clockUs: (host: string) => number) {
    this.#limits = limits;
    this.#clockUs = clockUs;
  }

  /** Call once faults have ended. Required actions that wait for a disk then get a deadline. */
  healed(): void {
    if (this.#isHealed) return;
    this.#isHealed = true;
    for (const { self, tracker } of this.#nodes.values()) {
      tracker.nowUs = this.#clockUs(self);
      tracker.healed();
    }
  }

  finish(timeUs: number): void {
    this.#timeUs = timeUs;
    for (const node of this.#nodes.values()) if (!this.#pausedAtUs.has(node.self)) this.#advance(node);
  }

  judged(): number {
    return this.#judged;
  }

  #at<Record>(take: (node: NodeModel, record: Record) => void): (record: Record, moment: Moment) => void {
    return (record, { host, timeUs }) => {
      const node = this.#nodes.get(host);
      if (node === undefined) return;
      if (timeUs !== this.#timeUs || node !== this.#latest) {
        this.#timeUs = timeUs;
        this.#latest = node;
        this.#advance(node);
      }
      this.#judged += 1;
      take(node, record);
    };
  }

  #advance({ self, tracker }: NodeModel): void {
    tracker.nowUs = this.#clockUs(self);
    tracker.check();
  }

  up(host: string, incarnation: number): void {
    const node = new NodeModel(host, incarnation, (property, message, differences) => {
      const peers = [...message.split(/[^\w-]+/), node.handling?.peer ?? host].filter(
        (name) => name !== host && this.#hosts.has(name),
      );
      const about = objectsOf(property, peers, host);
      if (this.violations.length < VIOLATIONS_MAX)
        this.violations.push({ property, host, timeUs: this.#timeUs, message, about, differences });
    });
    node.tracker.isHealed = this.#isHealed;
    this.#nodes.set(host, node);
    this.#hosts.add(host);
    this.#attachRules(node);
  }

  #attachRules(node: NodeModel): void {
    const { overlay, detector, gm, routes, multicast, kv } = this.#limits;
    suspicionRules(node, detector);
    if (detector.kind === "swim") swimNewsRules(node);
    // The version is in `#madeUs`, because a node can trim only a version that it has held.
    memberRules(node, gm, (version) => this.#timeUs - this.#madeUs.get(nameOf(version))!);
    routeRules(node, routes);
    mapRules(node, kv, this.#values);
    subscriptionRules(node, kv);
    viewFileRules(node, overlay);
    repairRules(node, multicast);
  }

  #resume(host: string): void {
    const node = this.#nodes.get(host);
    const pausedAtUs = this.#pausedAtUs.get(host);
    if (node === undefined || pausedAtUs === undefined) return;
    this.#pausedAtUs.delete(host);
    node.awakeUs = node.tracker.nowUs = this.#clockUs(host);
    node.tracker.resumed();
    node.emit("resumed", { pausedAtUs });
  }
}

function nameOf({ node, epoch, clock }: Version): string {
  return `${node} ${epoch} ${clock}`;
}
