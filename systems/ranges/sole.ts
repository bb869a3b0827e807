/**
 * A node that is its whole cluster, and whose only client is its own router. It opens no port, and does not depend on
 * the wall clock: one clock makes all its timestamps, and each boot moves that clock past the leases of earlier boots.
 */
import type { Host } from "../../sim/host.ts";
import { HybridClock, type Timestamp } from "../kit/hybrid-clock.ts";
import { type EngineOptions, RANGE_RAFT_DEFAULTS, type RangeLimits } from "./options.ts";
import type { AnyService } from "./service.ts";
import { bootNode, type RangeNode } from "./start.ts";

const SECOND_US = 1_000_000;
const HOUR_US = 3_600 * SECOND_US;
/** How long a request may take. With no other node to ask, there is no point in giving up after a pause. */
export const SOLE_TIMEOUT_US: number = 24 * HOUR_US;

/** One range commits in one round. Its size is limited only in memory, where a snapshot of it stops the node for a while. */
const LIMITS: Partial<RangeLimits> = {
  replicas: 1,
  leaseUs: HOUR_US,
  splitBytes: 268_435_456,
  splitRequestsPerSecond: 0,
  mergeBytes: 0,
  tickUs: SECOND_US,
  resultUs: SOLE_TIMEOUT_US,
  // The transaction service lets half as many requests wait for locks.
  requestsMax: 32_768,
};

/** It starts at the wall clock, then follows the monotonic clock, and accepts every timestamp. */
class SoleClock extends HybridClock {
  readonly #clock: Host["clock"];
  #bootUs: number;

  constructor(host: Host) {
    super(host, 0);
    this.#clock = host.clock;
    this.#bootUs = host.clock.wallUs() - host.clock.monotonicUs();
  }

  override physicalUs(): number {
    return this.#bootUs + this.#clock.monotonicUs();
  }

  /** There is no other clock, so nothing is uncertain. */
  override upperBound(): Timestamp {
    return this.now();
  }

  override update(timestamp: Timestamp): boolean {
    this.#bootUs = Math.max(this.#bootUs, timestamp - this.#clock.monotonicUs());
    return super.update(timestamp);
  }
}

/**
 * Creates or recovers the node in the folder /ranges, and resolves once all its ranges serve. A restart moves its
 * timestamps at least half an hour past all earlier ones. Rejects with RangeError for damaged or foreign data.
 */
export function startSoleNode(host: Host, services: readonly AnyService[], engine?: EngineOptions): Promise<RangeNode> {
  const name = "embedded";
  const options = {
    name,
    nodes: [name],
    services,
    isNew: true,
    hasDirectPath: true,
    offsetUsMax: 0,
    timeoutUs: SOLE_TIMEOUT_US,
    attemptUs: SECOND_US,
    engine,
    limits: engine === undefined ? LIMITS : { ...LIMITS, splitBytes: Number.MAX_SAFE_INTEGER },
    raft: {
      hasInstantElection: true,
      heartbeatUs: HOUR_US,
      electionTimeoutUsMin: HOUR_US + 1,
      electionTimeoutUsMax: HOUR_US + 1,
      snapshotThresholdEntries: Number.MAX_SAFE_INTEGER,
      snapshotKeepEntries: 0,
      hasGrowingSnapshotThreshold: true,
      segmentBytes: RANGE_RAFT_DEFAULTS.segmentBytes,
    },
  };
  return bootNode(host, options, new SoleClock(host));
}
