/**
 * Defines the properties of one direction of a link, and the ways in which a fault rule can change them.
 *
 * They are plain data, so that plans, scenario settings and repros can store them. Rates are integers in parts per
 * million, times are integer microseconds, and bandwidth is in bytes per second.
 */
import { assertInteger } from "../arguments.ts";

/**
 * The distribution of a packet's travel time.
 *
 * - `constant`: always `meanUs`.
 * - `uniform`: from `minUs` to `2 * meanUs - minUs`.
 * - `exponential`: `minUs` plus an exponential variable with mean `meanUs - minUs`, capped at 20 times that mean.
 *
 * A share of `tailPerMillion` of the packets instead takes a uniform time from `minUs` to `tailUsMax`, as in
 * FoundationDB's simulator (sim2.cpp, halfLatency).
 */
export type Latency = {
  readonly shape: "constant" | "uniform" | "exponential";
  readonly minUs: number;
  readonly meanUs: number;
  readonly tailPerMillion?: number;
  readonly tailUsMax?: number;
};

/** Which packet is dropped when a link is full: the new one, or a random one among it and those in flight. */
export type Overflow = "tail" | "random";

/** The properties of one direction of a link when no fault rule applies to it. */
export type LinkProperties = {
  /** The travel time of a packet. In a scenario, the default follows the setting `latencyUs`. */
  readonly latency: Latency;
  /** The share of packets that are lost. Default: 0. */
  readonly lossPerMillion: number;
  /** The share of datagrams that arrive twice, each copy with its own latency. Default: 0. */
  readonly duplicatePerMillion: number;
  /** The share of packets with 1 to 32 flipped bits. Each further bit is half as likely. Default: 0. */
  readonly corruptPerMillion: number;
  /** The share of packets that get an extra delay, so that later packets can overtake them. Default: 0. */
  readonly reorderPerMillion: number;
  /** The maximum extra delay of a reordered packet. The delay is uniform from 1 µs to this value. Default: 10 ms. */
  readonly reorderDelayUsMax: number;
  /**
   * The link's bandwidth. Packets queue behind each other at this rate, and a TCP segment counts 40 extra bytes.
   * Default: null, for no limit.
   */
  readonly bytesPerSecond: number | null;
  /** How many packets may be in flight, queued ones included. Default: 16,384. */
  readonly capacityPackets: number;
  /** Which packet a full link drops. Default: "tail". */
  readonly overflow: Overflow;
};

/**
 * The default link, which models a healthy data centre with FoundationDB's figures: no loss, a latency of 0.1 to 0.8
 * ms, and up to 100 ms for one packet in a thousand.
 */
export const LINK_DEFAULT: LinkProperties = {
  latency: { shape: "uniform", minUs: 100, meanUs: 450, tailPerMillion: 1_000, tailUsMax: 100_000 },
  lossPerMillion: 0,
  duplicatePerMillion: 0,
  corruptPerMillion: 0,
  reorderPerMillion: 0,
  reorderDelayUsMax: 10_000,
  bytesPerSecond: null,
  capacityPackets: 16_384,
  overflow: "tail",
};

/** The properties of the link from a host to itself. Fault rules never apply to it. */
export const LOOPBACK: LinkProperties = {
  ...LINK_DEFAULT,
  latency: { shape: "uniform", minUs: 5, meanUs: 20 },
};

/**
 * The rate p at which packets are affected, and its burstiness c. With a correlation, the packets of a flow follow a
 * two-state Markov chain (Gilbert 1960). The probability is p + c(1 - p) after an affected packet and p(1 - c) after an
 * unaffected one, so the overall rate stays p. Jepsen's netem rules use c = 75%.
 */
export type Odds = { readonly perMillion: number; readonly correlationPerMillion?: number };

/** The effects of a network rule on the links that it applies to. An omitted field has no effect. */
export type RuleProperties = {
  /** Drops all packets. Packets that are already in flight are dropped when they would arrive. */
  readonly block?: boolean;
  /** Holds packets until the rule is removed. */
  readonly hold?: boolean;
  readonly loss?: Odds;
  readonly duplicate?: Odds & { readonly delayUsMax?: number; readonly copiesMax?: number };
  /**
   * Corrupts packets at this rate. A datagram gets 1 to `bitsMax` flipped bits (default 32), with small numbers more
   * likely.
   */
  readonly corrupt?: Odds & { readonly bitsMax?: number };
  /** Reorders packets at this rate, by delaying them for a uniform time from 1 µs to `delayUsMax`. */
  readonly reorder?: Odds & { readonly delayUsMax: number };
  /** Adds a delay to each packet, or only to messages of a type, to a share of them, or to the first few. */
  readonly delay?: Latency & {
    readonly odds?: Odds;
    readonly type?: string;
    readonly messagesMax?: number;
    /** If set, only datagrams are delayed, each together with its identical retries, and at most until this time. */
    readonly withRetriesUntilUs?: number;
    /** If set, no packet is delayed beyond this time. */
    readonly untilUs?: number;
  };
  readonly slow?: SlowLink;
};

/** A degraded link: lower bandwidth, higher latency or fewer packets in flight. */
export type SlowLink = {
  readonly bytesPerSecond?: number;
  readonly latencyTimes?: number;
  readonly capacityPackets?: number;
};

const MILLION = 1_000_000;

/** Validates the properties of a link. Throws a RangeError that names the invalid field. */
export function checkLinkProperties(link: LinkProperties, where: string): void {
  checkLatency(link.latency, `${where}.latency`);
  assertInteger(link.lossPerMillion, 0, MILLION, `${where}.lossPerMillion`);
  assertInteger(link.duplicatePerMillion, 0, MILLION, `${where}.duplicatePerMillion`);
  assertInteger(link.corruptPerMillion, 0, MILLION, `${where}.corruptPerMillion`);
  assertInteger(link.reorderPerMillion, 0, MILLION, `${where}.reorderPerMillion`);
  assertInteger(link.reorderDelayUsMax, 1, Number.MAX_SAFE_INTEGER, `${where}.reorderDelayUsMax`);
  if (link.bytesPerSecond !== null) {
    assertInteger(link.bytesPerSecond, 1, Number.MAX_SAFE_INTEGER, `${where}.bytesPerSecond`);
  }
  assertInteger(link.capacityPackets, 1, Number.MAX_SAFE_INTEGER, `${where}.capacityPackets`);
}

/**
 * Validates the properties of a network rule. Throws a RangeError if a field is invalid, or if the rule would have no
 * effect.
 */
export function checkRuleProperties(props: RuleProperties, where: string): void {
  for (const name of ["loss", "duplicate", "corrupt", "reorder"] as const) {
    const odds = props[name];
    if (odds !== undefined) checkOdds(odds, `${where}.${name}`);
  }
  if (props.corrupt?.bitsMax !== undefined) assertInteger(props.corrupt.bitsMax, 1, 32, `${where}.corrupt.bitsMax`);
  for (const name of ["delayUsMax", "copiesMax"] as const)
    assertInteger(props.duplicate?.[name] ?? 1, 1, Number.MAX_SAFE_INTEGER, `${where}.duplicate.${name}`);
  if (props.reorder !== undefined) {
    assertInteger(props.reorder.delayUsMax, 1, Number.MAX_SAFE_INTEGER, `${where}.reorder.delayUsMax`);
  }
  if (props.delay !== undefined) checkLatency(props.delay, `${where}.delay`);
  if (props.delay?.odds !== undefined) checkOdds(props.delay.odds, `${where}.delay.odds`);
  assertInteger(props.delay?.withRetriesUntilUs ?? 0, 0, Number.MAX_SAFE_INTEGER, `${where}.delay.withRetriesUntilUs`);
  assertInteger(props.delay?.untilUs ?? 0, 0, Number.MAX_SAFE_INTEGER, `${where}.delay.untilUs`);
  assertInteger(props.delay?.messagesMax ?? 1, 1, Number.MAX_SAFE_INTEGER, `${where}.delay.messagesMax`);
  const slow = props.slow;
  if (slow?.bytesPerSecond !== undefined) assertInteger(slow.bytesPerSecond, 1, 2e12, `${where}.slow.bytesPerSecond`);
  if (slow?.latencyTimes !== undefined) assertInteger(slow.latencyTimes, 1, 100_000, `${where}.slow.latencyTimes`);
  if (slow?.capacityPackets !== undefined) assertInteger(slow.capacityPackets, 1, 2e9, `${where}.slow.capacityPackets`);
  if (Object.keys(props).length === 0) throw new RangeError(`${where} sets no property: the rule would do nothing.`);
}

function checkLatency(latency: Latency, where: string): void {
  assertInteger(latency.minUs, 0, Number.MAX_SAFE_INTEGER, `${where}.minUs`);
  assertInteger(latency.meanUs, latency.minUs, Number.MAX_SAFE_INTEGER, `${where}.meanUs`);
  assertInteger(latency.tailPerMillion ?? 0, 0, MILLION, `${where}.tailPerMillion`);
  if ((latency.tailPerMillion ?? 0) === 0) return;
  assertInteger(latency.tailUsMax ?? -1, latency.minUs, Number.MAX_SAFE_INTEGER, `${where}.tailUsMax`);
}

function checkOdds(odds: Odds, where: string): void {
  assertInteger(odds.perMillion, 0, MILLION, `${where}.perMillion`);
  assertInteger(odds.correlationPerMillion ?? 0, 0, MILLION, `${where}.correlationPerMillion`);
}
