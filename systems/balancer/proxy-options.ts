/** The parameters of the TCP proxy. */
import { withOverrides } from "../kit/demands.ts";

/** The limits and timeouts of the proxy. */
export type ProxyOptions = {
  /** Maximum number of simultaneous client connections. Further connections are reset. */
  readonly connectionsMax: number;
  /** Maximum number of backends tried for one client connection before it is reset. */
  readonly attemptsMax: number;
  /** The time limit of one attempt to connect. */
  readonly connectTimeoutUs: number;
  /** A connection is reset when no bytes have moved in either direction for this long. */
  readonly idleUs: number;
  /** Consecutive failures that open a backend's circuit breaker. */
  readonly failuresMax: number;
  /** The time between probes of a backend whose circuit breaker is open. */
  readonly backoffUs: number;
  /** The time constant of the latency average. */
  readonly decayUs: number;
};

const SECOND = 1_000_000;

/** The options that `startProxy` uses unless they are overridden. */
export const PROXY_DEFAULTS: ProxyOptions = {
  connectionsMax: 1_024,
  attemptsMax: 4,
  connectTimeoutUs: 2 * SECOND,
  idleUs: 120 * SECOND,
  failuresMax: 5,
  backoffUs: 5 * SECOND,
  decayUs: 10 * SECOND,
};

/** Fills in the defaults. Throws RangeError for a value that is not a positive integer. */
export function proxyOptions(overrides: Partial<ProxyOptions>): ProxyOptions {
  const options = withOverrides(PROXY_DEFAULTS, overrides);
  for (const [name, value] of Object.entries(options)) {
    if (!Number.isSafeInteger(value) || value < 1)
      throw new RangeError(`proxy option ${name}: expected a positive integer, found ${value}`);
  }
  return options;
}
