/**
 * Holds each node to its protocol, given only what reached that node: every input has its effect within a bound, and
 * every output has a cause. The rules are local, so they also hold during faults. Most are design rules.
 */
import { addViolation, type RuleSet } from "../../design-rule.ts";
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../../monitor.ts";
import { objectsOf } from "../objects.ts";
import type { MembershipRecords } from "../record.ts";
import { VIOLATIONS_MAX } from "../views.ts";
import type { BoundaryRecord } from "./boundary.ts";
import { NodeModel } from "./node.ts";
import { without } from "./values.ts";

export type ProtocolRecords = MembershipRecords & { readonly "membership.boundary": BoundaryRecord };

export type ProtocolParts = RuleSet & {
  /** Reads a host's monotonic clock. */
  readonly clockUs: (host: string) => number;
  /** Attaches the rules to a node that boots. `isHarmed` tells whether its disk was ever wiped or damaged. */
  readonly attach: (node: NodeModel, isHarmed: () => boolean) => void;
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
    "membership.view": this.#at((node, { active, passive }) => {
      const before = { active: node.active, passive: node.passive };
      const isFirst = !this.#hasView.has(node);
      this.#hasView.add(node);
      node.active = active;
      node.passive = passive;
      const [added, dropped] = [without(active, before.active), without(before.active, active)];
      node.emit("view", { before, added, dropped, isFirst });
    }),
    "membership.record": this.#at((node, { about, epoch, clock, activeView = [], removed }) => {
      const before = node.records.get(about);
      const after = removed === true ? undefined : { node: about, epoch, clock, activeView };
      if (after === undefined) node.records.delete(about);
      else node.records.set(about, after);
      node.emit("record", { about, before, after });
    }),
    "membership.reach": this.#at((node, { reachable }) => {
      const before = node.advertised;
      node.advertised = reachable;
      node.emit("reach", { before, after: reachable });
    }),
    "membership.kv-taken": this.#at((node, { key, clock }) => {
      const before = node.held.get(key);
      node.held.delete(key);
      node.held.set(key, clock);
      node.emit("taken", { key, clock, before });
    }),
    "membership.kv": this.#at((node, { key, clock }) => {
      if (node.held.has(key)) node.emit("durable", { key, clock });
      else node.held.set(key, clock); // found on the disk at boot
    }),
    "membership.view-file": this.#at((node, record) => node.emit("viewFile", record)),
    "membership.recommended": this.#at((node, peer) => node.emit("recommended", peer)),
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
  readonly #parts: ProtocolParts;
  readonly #nodes: Map<string, NodeModel> = new Map();
  readonly #hasView: WeakSet<NodeModel> = new WeakSet();
  readonly #pausedAtUs: Map<string, number> = new Map();
  readonly #hosts: Set<string> = new Set();
  readonly #harmed: Set<string> = new Set();
  /** The time and the node of the last record. */
  #timeUs = 0;
  #latest: NodeModel | null = null;
  #judged = 0;
  #isCalm = false;

  constructor(parts: ProtocolParts) {
    this.#parts = parts;
  }

  forgive(host: string): void {
    this.#harmed.add(host);
  }

  /** Call once faults have ended. Duties that wait for a disk then get a deadline. */
  calm(): void {
    if (this.#isCalm) return;
    this.#isCalm = true;
    for (const { self, agenda } of this.#nodes.values()) {
      agenda.nowUs = this.#parts.clockUs(self);
      agenda.calm();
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

  #advance({ self, agenda }: NodeModel): void {
    agenda.nowUs = this.#parts.clockUs(self);
    agenda.check();
  }

  up(host: string, incarnation: number): void {
    const node = new NodeModel(host, incarnation, (property, message, differences, designRule) => {
      const peers = [...message.split(/[^\w-]+/), node.step?.peer ?? host].filter(
        (name) => name !== host && this.#hosts.has(name),
      );
      const about = objectsOf(property, peers, host);
      const violation = { property, host, timeUs: this.#timeUs, message, about, differences, designRule };
      addViolation(this.violations, violation, VIOLATIONS_MAX);
    });
    node.agenda.isCalm = this.#isCalm;
    if (this.#parts.hasSlack) node.agenda.slack = 2;
    node.hasAddedObligations = this.#parts.hasAddedObligations === true;
    this.#nodes.set(host, node);
    this.#hosts.add(host);
    this.#parts.attach(node, () => this.#harmed.has(host));
  }

  #resume(host: string): void {
    const node = this.#nodes.get(host);
    const pausedAtUs = this.#pausedAtUs.get(host);
    if (node === undefined || pausedAtUs === undefined) return;
    this.#pausedAtUs.delete(host);
    node.awakeUs = node.agenda.nowUs = this.#parts.clockUs(host);
    node.agenda.resumed();
    node.emit("resumed", { pausedAtUs });
  }
}
