/** The options of the balancer's data plane model. Defaults are those of dcos/minuteman, where it has one. */
import type { AddressBlock } from "./names.ts";

export type BalancerOptions = {
  /** The datagram port for packets from clients and backends, and for name lookups. */
  readonly port: number;
  /** The block from which named virtual IPs get their addresses. Default: 11.0.0.0 to 11.255.255.254. */
  readonly names: AddressBlock;

  /** The interval at which the publisher polls its node's tasks. */
  readonly pollUs: number;
  /** The maximum polling interval. After each failed poll or write, the interval doubles up to this, with jitter. */
  readonly pollBackoffUsMax: number;
  /** The interval at which all tables are recomputed from the map, regardless of notifications. */
  readonly reconcileUs: number;
  /** The simulated time that the kernel takes for each change of a table. */
  readonly stepUs: number;

  /** Time constant of the latency average. */
  readonly decayUs: number;
  /** The number of consecutive failures that open a backend's circuit breaker. */
  readonly failuresMax: number;
  /** How long an open circuit breaker blocks connections before it allows a probe. */
  readonly backoffUs: number;
  /** Opening a connection counts as a failure if the backend has not accepted it within this time. */
  readonly connectTimeoutUs: number;
  /** A request counts as a failure if the backend has not replied within this time. */
  readonly responseTimeoutUs: number;
  /** Backend sets of up to this size are scanned completely. Larger sets are sampled with at most `probesMax` draws. */
  readonly wholeScanMax: number;
  readonly probesMax: number;

  /** A connection is dropped after this long without a packet. */
  readonly idleUs: number;
  /** Maximum number of connections tracked at once. Further connections are refused. */
  readonly connectionsMax: number;
};

const MS = 1_000;
const SECOND = 1_000_000;

export const BALANCER_DEFAULTS: BalancerOptions = {
  port: 9100,
  names: { first: 11 * 16_777_216, count: 16_777_215 },
  pollUs: 2 * SECOND,
  pollBackoffUsMax: 60 * SECOND,
  reconcileUs: 30 * SECOND,
  stepUs: 100,
  decayUs: 10 * SECOND,
  failuresMax: 5,
  backoffUs: 30 * SECOND,
  connectTimeoutUs: 400 * MS,
  responseTimeoutUs: 2 * SECOND,
  wholeScanMax: 10,
  probesMax: 20,
  idleUs: 120 * SECOND,
  connectionsMax: 28_232,
};
