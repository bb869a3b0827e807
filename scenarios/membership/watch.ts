/** Watches a cluster of membership from inside, layer by layer, and says what must come true after healing. */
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
import { watchAcquaintance } from "./acquaintance.ts";
import { countMembershipWork } from "./costs.ts";
import { listenTo, type MonitorWatch, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";

/**
 * What plans may name: the node that most others have for a neighbour, one that few have, and the one that knows the
 * fewest nodes.
 */
export const MEMBERSHIP_TARGETS = ["hub", "loner", "stranger"] as const;

export type MembershipWatchOptions = WatchOptions & {
  readonly membership: MembershipOptions;
  /** Bound after healing, microseconds. */
  readonly healUs: number;
  /** False where faults break the bound of the clocks, which the bound of detection is made of. */
  readonly judgesDetection: boolean;
  /** True if the nodes report their inputs and outputs. */
  readonly judgesProtocol: boolean;
  /** True if a majority cannot recover without the contacts, so that all nodes must be healed. */
  readonly needsContacts: boolean;
};

/** Once the overlay is whole, changes of it are watched for this long without faults. */
const QUIET_US = 2_000_000;
/** A message of the simulated network takes at most 100 ms without faults (its tail). */
const ONE_WAY_US_MAX = 100_000;
/** Faults that delay messages are over after this: what they held is delivered by then. */
const SETTLE_US = 1_000_000;
/** In quiet times: announcements and grafts over the longest way, with the overlay changing below. */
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
  /** Since when each node runs without a pause. */
  readonly #runsSinceUs: Map<string, number> = new Map();
  /** When each process asked for what it waits for. */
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
    if (options.judgesDetection) monitors.push(this.#detection);
    if (options.judgesProtocol && options.hasMonitors) monitors.push(this.#protocol);
    this.#watched = watchMonitors(control, this.#nodes, options, monitors);
    // Its figures are counted in any case.
    if (!options.judgesDetection) listenTo(control, this.#detection.listens, this.#nodes);
    this.#follow();
    countMembershipWork(control);
    // The first boots precede the watch.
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
      canRecover: this.#options.needsContacts ? () => false : watchAcquaintance(this.#control),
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
        ...(this.#options.judgesDetection && outlasted({ "membership-detection": this.#detection.isOutlasted })),
      }),
    };
  }

  /** The monitor of the map, which also judges what clients were answered, by what the node holds at that moment. */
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
          const invokedUs = this.#askedUs.get(`${host}/${ask}`)!; // it was asked before it was answered
          kv.acknowledge(timeUs, { host: node, ...answer, invokedUs });
        },
      },
    };
  }

  /** What faults may aim at, and since when each node runs. */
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

  /** In the order in which a reader wants them told: what is deepest first. */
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

  /** The first time that everything holds begins the quiet time, in which links and suspicions are judged. */
  #quiet(): string | null {
    const { nowUs } = this.#control;
    this.#protocol.calm();
    if (this.#quietUs === null) {
      if (this.#overlayFault() !== null) return "the overlay is not whole";
      this.#quietUs = nowUs + SETTLE_US;
      this.#half.quiet(this.#quietUs);
      this.#detection.quiet(this.#quietUs);
      this.#multicast.quiet(this.#quietUs);
    }
    return nowUs < this.#quietUs + QUIET_US ? "the quiet time is not over" : null;
  }

  #subscribers(): Subscriber[] {
    return this.#running().map((host) => ({ host, sinceUs: this.#runsSinceUs.get(host)! })); // it runs: it came up
  }

  /** The live nodes with the most (sign -1) or fewest neighbours: one of them. */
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
    // Neighbours that are probed in another order, as in the paper on SWIM, may wait for two turns of the view.
    probeUsMax: 4 * round.roundUs,
    expiryUsMax,
    // An answer that comes later than the expiry finds its neighbour gone.
    oneWayUsMax: expiryUsMax,
    // Drift of 200 ppm, and the timers of one round.
    slackUs: 10_000,
    startUsMax: 2 * round.startUs + SETTLE_US,
  };
}
