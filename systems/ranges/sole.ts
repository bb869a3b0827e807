/**
 * An embedded single-node cluster, whose only client is its own router. It opens no port, and does not rely on the wall
 * clock being right: one clock issues all timestamps, and each boot advances that clock past the leases of earlier
 * boots.
 */
import type { Host } from "../../sim/host.ts";
import { HybridClock, type Timestamp } from "../kit/hybrid-clock.ts";
import { type EngineOptions, RANGE_RAFT_DEFAULTS, type RangeLimits } from "./options.ts";
import type { AnyService } from "./service.ts";
import { bootNode, type RangeNode } from "./start.ts";

const SECOND_US = 1_000_000;
const HOUR_US = 3_600 * SECOND_US;
/** Request timeout in a single-node cluster. It is very long, because there is no other node to try after a stall. */
export const SOLE_TIMEOUT_US: number = 24 * HOUR_US;

/**
 * Limits for a single-node cluster. They favour one large range, within which a transaction commits in one round. The
 * size limit applies only when rows are in memory, where a snapshot of a large range stalls the node.
 */
const LIMITS: Partial<RangeLimits> = {
  replicas: 1,
  leaseUs: HOUR_US,
  splitBytes: 268_435_456,
  splitRequestsPerSecond: 0,
  mergeBytes: 0,
  tickUs: SECOND_US,
  resultUs: SOLE_TIMEOUT_US,
  // The transaction service allows half of this number of requests to wait for locks.
  requestsMax: 32_768,
};

/**
 * The clock of a single-node cluster. It starts at the wall-clock time, then follows the monotonic clock, and jumps
 * forward to any later timestamp that it is given.
 */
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

  /** Returns the current time: with a single clock there is no uncertainty interval. */
  override upperBound(): Timestamp {
    return this.now();
  }

  override update(timestamp: Timestamp): boolean {
    this.#bootUs = Math.max(this.#bootUs, timestamp - this.#clock.monotonicUs());
    return super.update(timestamp);
  }
}

/**
 * Creates or recovers a single-node cluster in the folder /ranges, and resolves once all its ranges serve requests. A
 * restart moves timestamps at least half an hour past all earlier ones. Rejects with RangeError for damaged data, or
 * the data of another node.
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
