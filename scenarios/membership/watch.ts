/** Attaches the monitors of each membership layer to a run, and defines the conditions that must hold after healing. */
import { type DetectionBound, DetectionMonitor } from "../../checkers/membership/detection.ts";
import { DetectorFactMonitor } from "../../checkers/membership/detector-facts.ts";
import { KvMonitor } from "../../checkers/membership/kv.ts";
import { MulticastMonitor, type Subscriber } from "../../checkers/membership/multicast.ts";
import { objectsOf } from "../../checkers/membership/objects.ts";
import { HalfLinkMonitor, overlayFault } from "../../checkers/membership/overlay.ts";
import { ProtocolMonitor, type ProtocolRecords } from "../../checkers/membership/protocol/monitor.ts";
import type { MembershipRecords } from "../../checkers/membership/record.ts";
import { RecordMonitor } from "../../checkers/membership/records.ts";
import { ReachMonitor } from "../../checkers/membership/routes.ts";
import { ViewMonitor } from "../../checkers/membership/views.ts";
import type { Moment, Monitor } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";
import { outlasted } from "../floors.ts";
import { watchKnownPeers } from "./known-peers.ts";
import { countMembershipWork } from "./costs.ts";
import { listenTo, type MonitorWatch, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";

/**
 * The nodes that a fault can target: `hub` has the most neighbours, `loner` has the fewest, and `stranger` knows the
 * fewest nodes.
 */
export const MEMBERSHIP_TARGETS = ["hub", "loner", "stranger"] as const;

export type MembershipWatchOptions = WatchOptions & {
  readonly membership: MembershipOptions;
  /** The time allowed for convergence after healing, in microseconds. */
  readonly healUs: number;
  /**
   * Whether to check the time to detect a crash. False if faults may exceed the bound on clock drift that the check
   * assumes.
   */
  readonly checksDetection: boolean;
  /** Whether to run the protocol monitor, which needs nodes that report their inputs and outputs. */
  readonly checksProtocol: boolean;
  /** True if a majority cannot recover without the contacts, so that all nodes must be healed. */
  readonly needsContacts: boolean;
};

/** After the overlay has healed, the run continues this long without faults, to check that the overlay stays stable. */
const QUIET_US = 2_000_000;
/** The maximum one-way latency of the simulated network without faults. */
const ONE_WAY_US_MAX = 100_000;
/** The time allowed after faults end for delayed messages to be delivered. */
const SETTLE_US = 1_000_000;
/**
 * The time allowed for a multicast to reach every node without faults. It covers announcements and grafts along the
 * longest path, while the overlay changes.
 */
export const MULTICAST_US_MAX = 3_000_000;

export function watchMembership(control: Control, context: ScenarioContext, options: MembershipWatchOptions): Watch {
  return new MembershipWatch(control, context, options).watch();
}

class MembershipWatch {
  readonly #control: Control;
  readonly #nodes: readonly string[];
  readonly #options: MembershipWatchOptions;
  readonly #view: ViewMonitor;
  readonly #half: HalfLinkMonitor;
  readonly #detection: DetectionMonitor;
  readonly #facts: DetectorFactMonitor;
  readonly #records: RecordMonitor;
  readonly #reach: ReachMonitor = new ReachMonitor();
  readonly #kv: KvMonitor = new KvMonitor();
  readonly #multicast: MulticastMonitor;
  readonly #protocol: ProtocolMonitor;
  readonly #watched: MonitorWatch;
  readonly #active: Map<string, readonly string[]> = new Map();
  readonly #passiveSize: Map<string, number> = new Map();
  /** For each running node, the time of its last boot or resumption from a pause. */
  readonly #runsSinceUs: Map<string, number> = new Map();
  /** The time at which each update was invoked, keyed by `client/request number`. */
  readonly #askedUs: Map<string, number> = new Map();
  #quietUs: number | null = null;

  constructor(control: Control, context: ScenarioContext, options: MembershipWatchOptions) {
    const { overlay, multicast } = options.membership;
    this.#control = control;
    this.#nodes = context.nodes;
    this.#options = options;
    this.#view = new ViewMonitor(overlay);
    this.#half = new HalfLinkMonitor({ lastsUsMax: 3 * ONE_WAY_US_MAX });
    this.#detection = new DetectionMonitor(detectionBound(options));
    const { detector } = options.membership;
    this.#facts = new DetectorFactMonitor({ suspectUs: detector.kind === "swim" ? detector.swim.suspectUs : 0 });
    const replication = multicast.isDeduplicated ? 1 : multicast.replication;
    this.#records = new RecordMonitor(options.membership.gm);
    this.#multicast = new MulticastMonitor({
      replication,
      deliveryUsMax: MULTICAST_US_MAX,
      subscribers: () => this.#subscribers(),
    });
    const clockUs = (host: string): number => control.host(host).clock.monotonicUs(control.nowUs);
    this.#protocol = new ProtocolMonitor(options.membership, clockUs);
    const monitors: Monitor<ProtocolRecords>[] = [
      this.#view,
      this.#half,
      this.#records,
      this.#reach,
      this.#facts,
      this.#kvWithAnswers(),
      this.#multicast,
    ];
    if (options.checksDetection) monitors.push(this.#detection);
    if (options.checksProtocol && options.hasMonitors) monitors.push(this.#protocol);
    this.#watched = watchMonitors(control, this.#nodes, options, monitors);
    // Feed the detection monitor even when it gives no verdict, because its counts are still reported.
    if (!options.checksDetection) listenTo(control, this.#detection.listens, this.#nodes);
    this.#follow();
    countMembershipWork(control);
    // The nodes have already booted once, before these monitors were attached, so report those boots now.
    for (const node of this.#running()) {
      this.#detection.up(control.nowUs, node);
      this.#protocol.up(node, control.host(node).incarnationNumber);
      this.#runsSinceUs.set(node, control.nowUs);
    }
  }

  watch(): Watch {
    return {
      targets: {
        hub: () => this.#byDegree(-1),
        loner: () => this.#byDegree(1),
        stranger: () => this.#strangers(),
      },
      monitors: this.#watched.monitors,
      states: {
        "membership.view": ({ active, passive }: MembershipRecords["membership.view"]) => ({
          active: active.length,
          isAlone: active.length === 0,
          hasSpares: passive.length > 0,
        }),
        "membership.reach": ({ reachable }: MembershipRecords["membership.reach"]) => ({ reach: reachable.length }),
      },
      canRecover: this.#options.needsContacts ? () => false : watchKnownPeers(this.#control),
      silently: this.#converged(),
      eventually: [
        ...this.#converged(),
        {
          name: "membership-stays-quiet",
          withinUs: this.#options.healUs + QUIET_US + SETTLE_US,
          pending: () => this.#quiet(),
        },
      ],
      counts: () => ({
        falseSuspicions: this.#detection.falseSuspicions,
        detections: this.#detection.detections.length,
        ...(this.#options.checksDetection && outlasted({ "membership-detection": this.#detection.isOutlasted })),
      }),
    };
  }

  /**
   * Returns the map's monitor, extended to check each acknowledgement that a client receives against what the node has
   * stored.
   */
  #kvWithAnswers(): Monitor<MembershipRecords> {
    const kv = this.#kv;
    return {
      name: kv.name,
      violations: kv.violations,
      forgive: (host, incarnation, timeUs) => kv.forgive(host, incarnation, timeUs),
      listens: {
        ...kv.listens,
        "membership.acknowledged": ({ ask, node, ...answer }, { host, timeUs }) => {
          this.#watched.noticeHarm(node);
          const invokedUs = this.#askedUs.get(`${host}/${ask}`)!; // a request precedes its acknowledgement
          kv.acknowledge(timeUs, { host: node, ...answer, invokedUs });
        },
      },
    };
  }

  /**
   * Tracks the nodes' views (for fault targets), how long each node has been running, and when clients invoke updates.
   */
  #follow(): void {
    const runs = (host: string, { timeUs }: Moment): void => void this.#runsSinceUs.set(host, timeUs);
    const stands = (host: string): void => void this.#runsSinceUs.delete(host);
    listenTo<MembershipRecords>(
      this.#control,
      {
        "membership.view": ({ host, active, passive }) => {
          this.#active.set(host, active);
          this.#passiveSize.set(host, passive.length);
        },
        "membership.asked": (ask, { host, timeUs }) => void this.#askedUs.set(`${host}/${ask}`, timeUs),
        "host.up": runs,
        "host.resumed": runs,
        "host.paused": stands,
        "host.down": (host) => {
          if (this.#quietUs !== null && this.#control.host(host).isHeldDown) this.#endQuiet();
          stands(host);
          this.#active.delete(host);
        },
      },
      this.#nodes,
    );
  }

  #running(): string[] {
    return this.#nodes.filter((node) => this.#control.stateOf(node) === "up");
  }

  /** Returns the conditions of convergence, lowest layer first, so that a failure reports the root cause first. */
  #converged(): Eventually[] {
    const withinUs = this.#options.healUs;
    const condition = (name: string, layer: string, pending: () => string | null): Eventually => {
      const named = (): string[] =>
        pending()!
          .split(/\W+/)
          .filter((word) => this.#nodes.includes(word));
      return { name, withinUs, pending, mismatch: () => ({ about: objectsOf(layer, named()) }) };
    };
    return [
      condition("membership-overlay-heals", "membership-overlay", () => this.#overlayFault()),
      condition("membership-reaches-all", "membership-routing", () => this.#reach.fault(this.#running())),
      condition("membership-kv-converges", "membership-entropy", () => this.#kv.fault(this.#running())),
    ];
  }

  #overlayFault(): string | null {
    const active = this.#active;
    return overlayFault(this.#running().map((host) => ({ host, active: active.get(host) ?? [] })));
  }

  /**
   * Starts the quiet period once the overlay has healed. One-sided links, suspicions and multicasts are checked
   * strictly during it. Returns why the period is not over yet, or null.
   */
  #quiet(): string | null {
    const { nowUs } = this.#control;
    this.#protocol.healed();
    if (this.#quietUs === null) {
      if (this.#overlayFault() !== null) return "the overlay is not whole";
      this.#setQuiet(nowUs + SETTLE_US);
    }
    return nowUs < this.#quietUs! + QUIET_US ? "the quiet time is not over" : null;
  }

  /**
   * Ends the quiet period, in which no fault is active, and runs its final checks. Called at a cold start. The
   * next quiet period begins once the overlay has healed again.
   */
  #endQuiet(): void {
    this.#multicast.finish(this.#control.nowUs);
    this.#half.finish(this.#control.nowUs);
    this.#setQuiet(null);
  }

  /** Tells the monitors when the quiet period, in which no fault is active, began. Null means that it has not begun. */
  #setQuiet(startUs: number | null): void {
    this.#quietUs = startUs;
    for (const monitor of [this.#half, this.#detection, this.#multicast]) monitor.quiet(startUs ?? Infinity);
  }

  #subscribers(): Subscriber[] {
    return this.#running().map((host) => ({ host, sinceUs: this.#runsSinceUs.get(host)! })); // set at boot
  }

  /** Returns one running node with the most neighbours (sign -1) or the fewest (sign 1). */
  #byDegree(sign: 1 | -1): string[] {
    const degree = (node: string): number => this.#active.get(node)?.length ?? 0;
    const ranked = this.#running().sort((a, b) => sign * (degree(a) - degree(b)) || (a < b ? -1 : 1));
    return ranked.slice(0, 1);
  }

  #strangers(): string[] {
    const known = (node: string): number => (this.#active.get(node)?.length ?? 0) + (this.#passiveSize.get(node) ?? 0);
    return this.#running()
      .sort((a, b) => known(a) - known(b) || (a < b ? -1 : 1))
      .slice(0, 1);
  }
}

function detectionBound(options: MembershipWatchOptions): DetectionBound {
  const { overlay, detector } = options.membership;
  const round = detector.kind === "ping" ? detector.ping : detector.swim;
  const expiryUsMax =
    detector.kind === "ping"
      ? 1_000 * Math.max(...detector.ping.patience.map(({ maxMs }) => maxMs))
      : detector.swim.directUs + detector.swim.indirectUs + detector.swim.suspectUs;
  return {
    activeViewMax: overlay.activeViewMax,
    // Twice the longest probe interval, because with a shuffled probe order, as in the SWIM paper, a neighbour may wait
    // for two cycles.
    probeUsMax: 4 * round.roundUs,
    expiryUsMax,
    // The expiry also bounds the relevant latency: a later response arrives after the neighbour has been dropped.
    oneWayUsMax: expiryUsMax,
    // Allows for a clock drift of 200 ppm, and for the rounding of one round's timers.
    slackUs: 10_000,
    startUsMax: 2 * round.startUs + SETTLE_US,
  };
}
