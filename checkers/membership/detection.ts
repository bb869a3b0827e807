/**
 * Checks failure detection. Each running neighbour must remove a crashed node from its view within a bound. False
 * suspicions of running nodes are counted, and there must be none once faults have ended (eventual accuracy).
 *
 * The bound is the sum of three delays: a last response may still be in flight at the crash (one-way latency); the next
 * ping is sent after at most one round over the neighbour's view; and that ping must expire. During faults a false
 * suspicion only measures the detector's quality, because a lost ping looks like a crash. Without message loss, a node
 * that is still declared dead could never rejoin.
 */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import type { DownRecord, MembershipRecords, ViewRecord } from "./record.ts";
import { VIOLATIONS_MAX, type ViewViolation } from "./views.ts";

export type DetectionBound = {
  readonly activeViewMax: number;
  /** The maximum interval between two consecutive probes that a node sends. */
  readonly probeUsMax: number;
  /** The maximum time for which a node waits for the response to a probe. */
  readonly expiryUsMax: number;
  readonly oneWayUsMax: number;
  /** Allowance for clock drift and timer rounding. */
  readonly slackUs: number;
  /** The maximum delay between a node's boot and its first probe. */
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
  /** The crashes that neighbours detected, at most once per observer and crash. */
  readonly detections: Detection[] = [];
  /** The number of times that a running neighbour was declared dead. */
  falseSuspicions = 0;
  /** True if a crash lasted longer than the detection bound, so that a missed detection would have failed the run. */
  isOutlasted = false;
  /** The time at which each observer declared a crashed node dead, by crashed node and then by observer. */
  readonly #detectedUs: Map<string, Map<string, number>> = new Map();
  readonly #bound: DetectionBound;
  /** The state of each node that is up, by name. */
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

  /** Call when a node crashes. */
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

  /** Reports a violation if the observer has kept a crashed peer as a neighbour for longer than the bound. */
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
