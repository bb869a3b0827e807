/**
 * Sets up the range store's monitors, fault targets, fault triggers, and the conditions that must hold after healing.
 */
import { RangeLayout } from "../../checkers/ranges/layout.ts";
import { LeaseMonitor } from "../../checkers/ranges/lease-monitor.ts";
import { OnceMonitor } from "../../checkers/ranges/once-monitor.ts";
import type { RangeRecords } from "../../checkers/ranges/records.ts";
import { ReplicaMonitor } from "../../checkers/ranges/replica-monitor.ts";
import { RequestMonitor } from "../../checkers/ranges/request-monitor.ts";
import { TilingMonitor } from "../../checkers/ranges/tiling-monitor.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import { type Control, EPOCH_US } from "../../sim/control.ts";
import { METADATA_RANGE } from "../../systems/ranges/descriptor.ts";
import { metadataService } from "../../systems/ranges/metadata.ts";
import type { AnyService } from "../../systems/ranges/service.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import { watchRaftGroups } from "../raft/groups.ts";
import { RAFT_TARGETS } from "../raft/watch.ts";
import { inspectNodes } from "./nodes.ts";
import { type RangesContext, rangeLimits } from "./settings.ts";
import { settledRanges } from "./settled.ts";
import { RangesStoredMonitor } from "./stored-monitor.ts";

/**
 * The names that a fault may target. `leaseholder` is the node that served the latest read outside the metadata range.
 */
export const RANGES_TARGETS: readonly string[] = [...RAFT_TARGETS, "metadata-leader", "leaseholder"];

/**
 * The state changes that can trigger a fault. The trigger fires on the first node that applies the named step, or on
 * the node whose replica is created or destroyed.
 */
export const RANGES_STATES: readonly string[] = [
  ...["acquire", "release", "split", "founded", "freeze", "merge", "begin-change", "end-change"],
  ...["replica-founded", "replica-invited", "replica-removed", "replica-retired"],
].map((state) => `range-${state}`);

/** A split threshold that no workload reaches, so it disables splitting by size. */
const NEVER_SPLIT_BYTES = 1_000_000;
const REACHED = ["split", "merge", "thaw", "release", "end-change"];

export function watchRanges(
  control: Control,
  context: RangesContext,
  options: WatchOptions,
  { services, hasFaultKinds }: { readonly services: readonly AnyService[]; readonly hasFaultKinds: boolean },
): Watch {
  const { settings } = context;
  const layout = new RangeLayout();
  const isDamaged = (host: string): boolean => control.host(host).disk.hasLastingHarm;
  const stored =
    settings.hasEngine && settings.hasStoreChecks
      ? [new RangesStoredMonitor(control, [metadataService(rangeLimits(context)), ...services])]
      : [];
  const chosen = [
    new TilingMonitor(layout),
    new LeaseMonitor(layout, (timeUs) => EPOCH_US + timeUs + Math.floor(settings.offsetUsMax / 2)),
    new RequestMonitor(layout, {
      splits: settings.splitBytes < NEVER_SPLIT_BYTES || settings.splitRequestsPerSecond > 0,
      merges: settings.mergePerMille > 0,
      moves: settings.isBalancing,
      // `healing=core` leaves a minority of nodes down, so repairs can occur even in a run without faults.
      repairs: (settings.hasFaults && hasFaultKinds) || settings.healing === "core",
    }),
    new OnceMonitor(),
    new ReplicaMonitor(layout, isDamaged),
    ...stored,
  ];
  const { monitors } = watchMonitors<RangeRecords>(control, context.nodes, options, options.hasMonitors ? chosen : []);
  const reached = hasFaultKinds || settings.operatorEveryUs > 0 ? REACHED : [];
  const steps = new Map<string, number>();
  let leaseholder: string[] = [];
  const point = (state: string, host: string): void => {
    steps.set(state, (steps.get(state) ?? 0) + 1);
    control.world.point("state", `range-${state}`, control.host(host).incarnation);
  };
  // Update the layout only after the monitors have run, because they compare each step with the previous layout.
  listenTo<RangeRecords>(control, {
    "ranges.step": (step) => void (layout.apply(step) && point(step.kind, step.host)),
    "ranges.replica": (replica) => {
      layout.found(replica);
      point(`replica-${replica.kind}`, replica.host);
    },
    "ranges.read": ({ range, host }) => {
      if (range !== METADATA_RANGE && leaseholder[0] !== host) leaseholder = [host];
    },
  });
  const raft = watchRaftGroups(control, context, options, {
    named: { "metadata-leader": `r${METADATA_RANGE}` },
    isDue: (label) => layout.ranges.has(Number(label.slice(1))),
  });
  return mergeWatches(raft, {
    monitors,
    targets: { leaseholder: () => leaseholder },
    silently: [settledRanges(control, context, { layout, services, nodes: inspectNodes(control) })],
    canRecover: (core) => context.nodes.length - core.length <= 1,
    counts: () => ({
      splits: steps.get("split") ?? 0,
      merges: steps.get("merge") ?? 0,
      moves: steps.get("end-change") ?? 0,
      leases: steps.get("acquire") ?? 0,
    }),
    sometimes: () => Object.fromEntries(reached.map((step) => [`ranges: a range applies ${step}`, steps.has(step)])),
  });
}
