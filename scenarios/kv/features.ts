/** Options of the KV store that only some runs use. options.ts passes their settings on to the store. */
import { RaftPromisesMonitor } from "../../checkers/raft/promises-monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import { feature, has } from "../features.ts";
import { raftOptions } from "../raft/options.ts";
import type { KvExtension } from "./settings.ts";

export const leaseReads: KvExtension = {
  settings: {
    hasLeaseReads: feature(250_000, "the leader serves reads under a lease; no clock-rho", { hasCheckQuorum: [true] }),
  },
  isOn: has("hasLeaseReads"),
  start(control, { nodes, settings }, options) {
    // A single node has no followers that could promise a lease.
    if (!options.hasMonitors || nodes.length === 1) return {};
    const { electionTimeoutUsMin, clockDriftPpmMax } = raftOptions(settings);
    // Subtract one microsecond, because clocks round to whole microseconds.
    const monitor = new RaftPromisesMonitor(
      Math.floor((electionTimeoutUsMin * 1_000_000) / (1_000_000 + clockDriftPpmMax)) - 1,
    );
    return { watch: () => ({ monitors: watchMonitors(control, nodes, options, [monitor]).monitors }) };
  },
};

export const growingTimeouts: KvExtension = {
  settings: {
    hasGrowingTimeout: feature(80_000, "clients have no attemptTimeoutUs, so theirs grows while the store is slow", {
      operationTimeoutUs: [5_000_000],
      isReplica: [false],
    }),
  },
};

export const repairs: KvExtension = {
  settings: {
    // Repair excludes membership changes, with which a damaged node rejoins as a new member instead.
    hasRepair: feature(250_000, "a node repairs its damaged log or snapshot from its peers", {
      hasMembershipChanges: [false],
    }),
  },
  isOn: has("hasRepair"),
  episodes: () => ({ damage: ["disk-rot"] }),
};
