/**
 * Failure detection: a crashed node leaves the view of each neighbour that runs within a bound; suspicions of nodes
 * that run are counted, and in a time without faults there must be none (eventual accuracy).
 *
 * The bound of one neighbour: a last answer may still be on its way when the node crashes (one way); the next ping
 * goes out after at most one turn of the neighbour's whole view; it stays without an answer for its expiry. A false
 * suspicion is not a failure: after a lost ping nobody can tell; it is a figure of the detector's quality. But once
 * nothing is lost any more, a node that goes on being taken for dead is one that can never come back.
 */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import type { DownRecord, MembershipRecords, ViewRecord } from "./record.ts";
import { VIOLATIONS_MAX, type ViewViolation } from "./views.ts";

export type DetectionBound = {
  readonly activeViewMax: number;
  /** The maximum interval between probes of a node, and the maximum wait for a response. */
  readonly probeUsMax: number;
  readonly expiryUsMax: number;
  readonly oneWayUsMax: number;
  /** Allowance for clock drift and timer rounding. */
  readonly slackUs: number;
  /** Probes begin this long after a boot at the latest. */
  readonly startUsMax: number;
};

export type Detection = { readonly observer: string; readonly peer: string; readonly latencyUs: number };

type Runner = { isPaused: boolean; since: number; readonly bootUs: number; readonly neighbours: Map<string, number> };

export class DetectionMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-detection";
  readonly listens: Listeners<MembershipRecords & HostRecords> = {
    "membership.view": (record, { timeUs }) => this.observeView(timeUs, record),
    "membership.down": (record, { timeUs }) => this.observeDown(timeUs, record),
    "host.up": (host, { timeUs }) => this.up(timeUs, host),
    "host.down": (host, { timeUs }) => this.down(timeUs, host),
    "host.paused": (host, { timeUs }) => this.paused(timeUs, host),
    "host.resumed": (host, { timeUs }) => this.resumed(timeUs, host),
  };
  readonly violations: ViewViolation[] = [];
  /** Crashes that were detected, at most once per observer and crash. */
  readonly detections: Detection[] = [];
  /** Running neighbours that were declared dead. */
  falseSuspicions = 0;
  /** A detected crash has lasted beyond the bound, so the run would have failed without that detection. */
  isOutlasted = false;
  /** By crashed node: when each of those who have dropped it did so. */
  readonly #detectedUs: Map<string, Map<string, number>> = new Map();
  readonly #bound: DetectionBound;
  /** Nodes that are up. */
  readonly #runners: Map<string, Runner> = new Map();
  readonly #downSinceUs: Map<string, number> = new Map();
  #quietUs = Number.POSITIVE_INFINITY;

  constructor(bound: DetectionBound) {
    this.#bound = bound;
  }

  /** Call once faults have ended and delayed messages have arrived. No running node may then be declared dead. */
  quiet(timeUs: number): void {
    this.#quietUs = timeUs;
  }

  up(timeUs: number, host: string): void {
    for (const observer of this.#runners.keys()) this.#check(timeUs, observer, host);
    this.#downSinceUs.delete(host);
    this.#detectedUs.delete(host);
    this.#runners.set(host, { isPaused: false, since: timeUs, bootUs: timeUs, neighbours: new Map() });
  }

  /** The node has crashed. */
  down(timeUs: number, host: string): void {
    this.#checkAll(timeUs, host);
    this.#runners.delete(host);
    this.#downSinceUs.set(host, timeUs);
    this.#detectedUs.set(host, new Map());
  }

  paused(timeUs: number, host: string): void {
    this.#checkAll(timeUs, host);
    const runner = this.#runners.get(host);
    if (runner !== undefined) runner.isPaused = true;
  }

  resumed(timeUs: number, host: string): void {
    const runner = this.#runners.get(host);
    if (runner === undefined) return;
    runner.isPaused = false;
    runner.since = timeUs;
  }

  observeView(timeUs: number, { host, active }: ViewRecord): void {
    const runner = this.#runners.get(host);
    if (runner === undefined) return;
    const now = new Set(active);
    for (const peer of [...runner.neighbours.keys()]) {
      if (now.has(peer)) continue;
      this.#check(timeUs, host, peer);
      runner.neighbours.delete(peer);
    }
    for (const peer of active) if (!runner.neighbours.has(peer)) runner.neighbours.set(peer, timeUs);
  }

  observeDown(timeUs: number, { host, peer, reason }: DownRecord): void {
    if (reason === "disconnect") return;
    this.#detectedUs.get(peer)?.set(host, timeUs);
    const downUs = this.#downSinceUs.get(peer);
    if (downUs !== undefined) this.detections.push({ observer: host, peer, latencyUs: timeUs - downUs });
    else if (this.#runners.get(peer)?.isPaused === false) {
      this.falseSuspicions += 1;
      if (timeUs < this.#quietUs || this.violations.length >= VIOLATIONS_MAX) return;
      const message = `${host} declared ${peer} dead (${reason}), though it was running and no fault was active`;
      this.violations.push({ host, timeUs, message });
    }
  }

  /** Checks for crashed nodes that are still neighbours at the end. */
  finish(timeUs: number): void {
    for (const host of this.#runners.keys()) this.#checkAll(timeUs, host);
  }

  #checkAll(timeUs: number, host: string): void {
    for (const peer of this.#downSinceUs.keys()) this.#check(timeUs, host, peer);
  }

  /** The observer has the peer for a neighbour up to now: is that too long? */
  #check(timeUs: number, observer: string, peer: string): void {
    const runner = this.#runners.get(observer);
    const downUs = this.#downSinceUs.get(peer);
    const addedUs = runner?.neighbours.get(peer) ?? this.#detectedUs.get(peer)?.get(observer);
    if (runner === undefined || downUs === undefined || addedUs === undefined || runner.isPaused) return;
    const { activeViewMax, probeUsMax, expiryUsMax, oneWayUsMax, slackUs, startUsMax } = this.#bound;
    const fromUs = Math.max(downUs, addedUs, runner.since, runner.bootUs + startUsMax);
    const boundUs = oneWayUsMax + activeViewMax * probeUsMax + expiryUsMax + slackUs;
    const heldUs = timeUs - fromUs;
    this.isOutlasted ||= heldUs > boundUs;
    if (heldUs <= boundUs || !runner.neighbours.has(peer) || this.violations.length >= VIOLATIONS_MAX) return;
    const message = `${observer} kept ${peer} as a neighbour for ${heldUs} us after it crashed; the limit is ${boundUs} us`;
    this.violations.push({ host: observer, timeUs, message });
  }
}
