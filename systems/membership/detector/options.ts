/** The options of the failure detectors. The defaults are lashup's. */
import { TIMEOUTS_UNIFORM, type PatienceStep } from "./ping-timeouts.ts";

/** The options that both failure detectors have. */
export type RoundOptions = {
  /** The datagram port, the same at every node. */
  readonly port: number;
  /**
   * The delay from boot to the first probe, drawn as once or twice this value. It avoids probing the short-lived
   * neighbours of a cluster that is still forming.
   */
  readonly startUs: number;
  /**
   * The interval between probes, each of which goes to the next neighbour. It is drawn each time, as once or twice this
   * value.
   */
  readonly roundUs: number;
  /**
   * If a probe round is late by more than this, the host was paused. Missing responses then prove nothing, so pending
   * probes are discarded.
   */
  readonly lateUs: number;
};

export type PingOptions = RoundOptions & { readonly patience: readonly PatienceStep[] };

export type SwimOptions = RoundOptions & {
  /** If a ping has no reply for this long, other nodes are asked to ping its target. */
  readonly directUs: number;
  /** If the indirect pings get no reply within this time, their target is suspected. */
  readonly indirectUs: number;
  /** The number of other nodes that are asked to ping an unresponsive peer (k in the SWIM paper). */
  readonly helpersMax: number;
  /** A suspected node is declared dead unless it refutes the suspicion within this time. */
  readonly suspectUs: number;
  /** Each status update is sent this many times log2 of the cluster's size (lambda in the SWIM paper). */
  readonly repeatFactor: number;
  /** Maximum number of status updates piggybacked on one message. */
  readonly newsMax: number;
  /**
   * Maximum number of nodes whose status is remembered. The status that has been unchanged longest is dropped first.
   */
  readonly recordsMax: number;
  /** The folder in which the node's incarnation number is stored. */
  readonly folder: string;
};

const ROUND_DEFAULTS = { startUs: 60_000_000, roundUs: 100_000, lateUs: 300_000 };

export const PING_DEFAULTS: PingOptions = { ...ROUND_DEFAULTS, port: 7101, patience: TIMEOUTS_UNIFORM };

/**
 * SWIM's defaults. It probes at the rate of lashup's ping, so that the two detectors can be compared on the same seeds.
 */
export const SWIM_DEFAULTS: SwimOptions = {
  ...ROUND_DEFAULTS,
  port: 7101,
  directUs: 300_000,
  indirectUs: 400_000,
  helpersMax: 3,
  suspectUs: 2_000_000,
  repeatFactor: 3,
  newsMax: 6,
  recordsMax: 2_048,
  folder: "/swim",
};

export type DetectorOptions =
  | { readonly kind: "ping"; readonly ping: PingOptions }
  | { readonly kind: "swim"; readonly swim: SwimOptions };

export const DETECTOR_DEFAULTS: DetectorOptions = { kind: "ping", ping: PING_DEFAULTS };
