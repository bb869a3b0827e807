/**
 * Faults of links: rules on the simulated network. What each does to a packet, and when it counts, is decided in
 * sim/net. A partition is one, too; it has a file of its own (partition.ts).
 */
import { z } from "zod";
import type { RuleProperties } from "../../sim/net/properties.ts";
import type { RuleScope } from "../../sim/net/rule.ts";
import type { Random } from "../../sim/random.ts";
import { pairsBetween, splitLink } from "../execute/targets.ts";
import { drawLinks } from "./draw-targets.ts";
import { count, type OnLinks, onLinks, type Rate, rate, rates, type CommonFields } from "./fields.ts";
import { type Executor, type Hosts, type RecordsOf, usual, type Where } from "./record.ts";

export type LinkFaults = {
  loss: OnLinks & Rate;
  delay: OnLinks & {
    readonly shape: "constant" | "uniform" | "exponential";
    readonly meanUs: number;
    readonly minUs?: number;
    /** Only messages of this type are delayed. The data of a connection has the type "stream". */
    readonly type?: string;
    /** No more messages are delayed. */
    readonly messagesMax?: number;
    /** Only datagrams are delayed, each with its identical retries, and none beyond the end of the fault. */
    readonly includesRetries?: boolean;
  } & Partial<Rate>;
  duplicate: OnLinks &
    Rate & {
      /** The copy arrives up to this much later. */
      readonly delayUsMax?: number;
      /** No more copies are made. Without a limit, they can multiply in a protocol that answers each reply. */
      readonly copiesMax?: number;
    };
  reorder: OnLinks & Rate & { readonly delayUsMax: number };
  corrupt: OnLinks & Rate & { readonly bitsMax?: number };
  hold: OnLinks;
  "slow-link": OnLinks & {
    readonly bytesPerSecond?: number;
    readonly latencyTimes?: number;
    readonly capacityPackets?: number;
  };
};

const ofLinks = { family: "network", harm: "passing", lane: null } as const;

export const linkKinds: RecordsOf<LinkFaults> = {
  loss: {
    ...ofLinks,
    does: "Drops messages, in bursts if a correlation is set.",
    effective: "a deliverable message was lost",
    fields: () => ({ ...onLinks, ...rates }),
    frequency: usual(700),
    // TigerBeetle loses up to 30%, and Jepsen 20%.
    draw: (random, context) => ({ ...drawLinks(random, context), ...drawRate(random, 10_000, 400_000) }),
    directed: () => ({ perMillion: 200_000, forUs: 1_000_000 }),
    strike: byRule((fault) => ({ loss: oddsOf(fault) })),
  },

  delay: {
    ...ofLinks,
    does: "Delays all messages, or only those of a `type`, a share of them, or the first `messagesMax`. With `includesRetries`, only datagrams are delayed, each with its identical retries, and at most until the fault ends.",
    effective: "a message arrived late",
    fields: () => ({
      ...onLinks,
      shape: z.enum(["constant", "uniform", "exponential"]),
      meanUs: z.int().min(1).max(60_000_000),
      minUs: z.int().min(0).max(60_000_000).exactOptional(),
      type: z.string().min(1).exactOptional(),
      messagesMax: count.exactOptional(),
      includesRetries: z.boolean().exactOptional(),
      perMillion: rate.exactOptional(),
      correlationPerMillion: rates.correlationPerMillion,
    }),
    check: ({ perMillion, correlationPerMillion, minUs, meanUs }, complain) => {
      if (correlationPerMillion !== undefined && perMillion === undefined)
        complain("correlationPerMillion", 'needs "perMillion".', "Without a rate every message is delayed.");
      if ((minUs ?? 0) > meanUs) complain("minUs", `${minUs} is above meanUs, which is ${meanUs}.`);
    },
    frequency: usual(700),
    // TigerBeetle delays by 30 to 100 ms, and Jepsen by 50 ms.
    draw: (random, context) => {
      const meanUs = random.logarithmic(2_000, 300_000);
      const shape = random.pick(["uniform", "exponential", "constant"] as const);
      const share = random.chance(400_000) ? drawRate(random, 50_000, 500_000) : {};
      return { ...drawLinks(random, context), shape, meanUs, ...share };
    },
    pairs: [["pause", 300]],
    directed: () => ({ shape: "uniform", meanUs: 20_000, forUs: 1_000_000 }),
    strike: byRule((fault, nowUs) => {
      const { shape, meanUs, minUs, type, messagesMax, perMillion, correlationPerMillion } = fault;
      const retries = fault.includesRetries && { withRetriesUntilUs: nowUs + fault.forUs };
      const only = { ...(type && { type }), ...(messagesMax && { messagesMax }) };
      const latency = { shape, meanUs, minUs: minUs ?? (shape === "constant" ? meanUs : 0), ...only, ...retries };
      if (perMillion === undefined) return { delay: latency };
      const burst = correlationPerMillion === undefined ? {} : { correlationPerMillion };
      return { delay: { ...latency, odds: { perMillion, ...burst } } };
    }),
  },

  duplicate: {
    ...ofLinks,
    does: "Delivers messages twice. The copies are up to `delayUsMax` late, and at most `copiesMax`.",
    effective: "a second copy arrived",
    fields: () => ({
      ...onLinks,
      ...rates,
      delayUsMax: count.max(60_000_000).exactOptional(),
      copiesMax: count.exactOptional(),
    }),
    frequency: usual(500),
    // TigerBeetle duplicates up to 50%.
    draw: (random, context) => ({ ...drawLinks(random, context), ...drawRate(random, 20_000, 500_000) }),
    pairs: [["kill", 300]],
    directed: () => ({ perMillion: 200_000, forUs: 1_000_000 }),
    strike: byRule(({ delayUsMax, copiesMax, ...fault }) => ({
      duplicate: { ...oddsOf(fault), ...(delayUsMax && { delayUsMax }), ...(copiesMax && { copiesMax }) },
    })),
  },

  reorder: {
    ...ofLinks,
    does: "Delays some messages by up to `delayUsMax`.",
    effective: "a message was overtaken",
    fields: () => ({ ...onLinks, ...rates, delayUsMax: z.int().min(1).max(60_000_000) }),
    frequency: usual(500),
    // The ranges are based on Jepsen's.
    draw: (random, context) => ({
      ...drawLinks(random, context),
      ...drawRate(random, 50_000, 500_000),
      delayUsMax: random.logarithmic(2_000, 200_000),
    }),
    directed: () => ({ perMillion: 400_000, delayUsMax: 150_000, forUs: 1_000_000 }),
    strike: byRule((fault) => ({ reorder: { ...oddsOf(fault), delayUsMax: fault.delayUsMax } })),
  },

  corrupt: {
    ...ofLinks,
    does: "Flips bits of a datagram before the receiver decodes it.",
    effective: "a damaged message arrived",
    fields: () => ({ ...onLinks, ...rates, bitsMax: z.int().min(1).max(32).exactOptional() }),
    frequency: usual(400),
    // Jepsen corrupts 20%, and FoundationDB usually flips few bits.
    draw: (random, context) => ({ ...drawLinks(random, context), ...drawRate(random, 2_000, 200_000) }),
    directed: () => ({ perMillion: 100_000, forUs: 1_000_000 }),
    strike: byRule((fault) => {
      const bits = fault.bitsMax === undefined ? {} : { bitsMax: fault.bitsMax };
      return { corrupt: { ...oddsOf(fault), ...bits } };
    }),
  },

  hold: {
    ...ofLinks,
    does: "Queues all messages until the fault ends, then delivers them (FoundationDB's clogging).",
    effective: "a message was queued",
    fields: () => onLinks,
    // The durations are based on FoundationDB's RandomClogging.
    frequency: { perMille: 700, minUs: 20_000, maxUs: 800_000, atPointsPerMillion: 250_000 },
    draw: (random, context) => drawLinks(random, context),
    pairs: [["kill", 300]],
    directed: ({ leader }) => ({ hosts: [leader], forUs: 400_000 }),
    strike: byRule(() => ({ hold: true })),
  },

  "slow-link": {
    ...ofLinks,
    does: "Limits the bandwidth, multiplies the latency and drops packets beyond the capacity.",
    effective: "a message was delayed or dropped",
    fields: () => ({
      ...onLinks,
      bytesPerSecond: count.max(1_000_000_000_000).exactOptional(),
      latencyTimes: z.int().min(2).max(100_000).exactOptional(),
      capacityPackets: count.max(1_000_000_000).exactOptional(),
    }),
    check: ({ bytesPerSecond, latencyTimes, capacityPackets }, complain) => {
      if (bytesPerSecond === undefined && latencyTimes === undefined && capacityPackets === undefined)
        complain("", 'needs one of "bytesPerSecond", "latencyTimes" and "capacityPackets".');
    },
    frequency: usual(500),
    // Jepsen limits a link to 1 Mbit/s, and TigerBeetle to 2 to 20 packets.
    draw: (random, context) => {
      const roll = random.below(3);
      const links = drawLinks(random, context);
      if (roll === 0) return { ...links, bytesPerSecond: random.logarithmic(5_000, 125_000) };
      if (roll === 1) return { ...links, latencyTimes: random.between(5, 100) };
      return { ...links, capacityPackets: random.between(2, 20) };
    },
    directed: () => ({ latencyTimes: 20, forUs: 1_000_000 }),
    strike: byRule(({ bytesPerSecond, latencyTimes, capacityPackets }) => ({
      slow: {
        ...(bytesPerSecond === undefined ? {} : { bytesPerSecond }),
        ...(latencyTimes === undefined ? {} : { latencyTimes }),
        ...(capacityPackets === undefined ? {} : { capacityPackets }),
      },
    })),
  },
};

/** Rates as in Jepsen's netem rules are bursty (correlation 75 %); TigerBeetle's are independent. */
function drawRate(random: Random, min: number, max: number): Rate {
  const perMillion = random.logarithmic(min, max);
  return random.chance(400_000) ? { perMillion, correlationPerMillion: 750_000 } : { perMillion };
}

function oddsOf({ perMillion, correlationPerMillion }: Rate): Rate {
  return correlationPerMillion === undefined ? { perMillion } : { perMillion, correlationPerMillion };
}

/** Strikes by one rule on the links of the fault. */
function byRule<Fault extends CommonFields & OnLinks>(
  properties: (fault: Fault, nowUs: number) => RuleProperties,
): Executor<Fault> {
  return (fault, where, active, field) =>
    field.control.network.addRule({
      ...scopeOf(fault, where, field),
      props: properties(fault, field.control.nowUs),
      fault: active,
    });
}

/** Exact links, or those of the hosts in the given direction, or all. */
export function scopeOf(fault: OnLinks, where: Where, { nodes, clients }: Hosts): RuleScope {
  const all = [...nodes, ...clients];
  if (fault.links !== undefined) return { pairs: where.links.map(splitLink) };
  if (fault.hosts === undefined && fault.groups === undefined) return { from: all, to: all };
  const { hosts } = where;
  if (fault.direction === "out") return { from: hosts, to: all };
  if (fault.direction === "in") return { from: all, to: hosts };
  return { pairs: [...pairsBetween(hosts, all), ...pairsBetween(all, hosts)] };
}
