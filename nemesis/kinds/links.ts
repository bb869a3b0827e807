/**
 * The fault kinds of network links. Each adds a rule to the simulated network (sim/net), which implements the fault and
 * decides when it counts as effective. Partitions are in partition.ts.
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
    /** Maximum number of messages that the fault delays. */
    readonly messagesMax?: number;
    /**
     * If true, only datagrams are delayed, each together with its identical retries, and at most until the fault ends.
     */
    readonly includesRetries?: boolean;
    /** If true, no message is delayed beyond the end of the fault. */
    readonly endsWithFault?: boolean;
  } & Partial<Rate>;
  duplicate: OnLinks &
    Rate & {
      /** Maximum additional delay of a duplicate. */
      readonly delayUsMax?: number;
      /**
       * Maximum number of duplicates that the fault creates. Without a limit, they can multiply in a protocol that
       * responds to every reply.
       */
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

const ofLinks = { family: "network", harm: "passing", resource: null } as const;

export const linkKinds: RecordsOf<LinkFaults> = {
  loss: {
    ...ofLinks,
    does: "Drops messages, in bursts if a correlation is set.",
    effective: "a deliverable message was lost",
    fields: () => ({ ...onLinks, ...rates }),
    frequency: usual(700),
    // For comparison, TigerBeetle drops up to 30% of messages, and Jepsen 20%.
    draw: (random, context) => ({ ...drawLinks(random, context), ...drawRate(random, 10_000, 400_000) }),
    directed: () => ({ perMillion: 200_000, forUs: 1_000_000 }),
    inject: byRule((fault) => ({ loss: oddsOf(fault) })),
  },

  delay: {
    ...ofLinks,
    does: "Delays all messages, or only those of a `type`, a share of them, or the first `messagesMax`. With `includesRetries`, only datagrams are delayed, each with its identical retries, and at most until the fault ends. `endsWithFault` alone sets that limit.",
    effective: "a message arrived late",
    fields: () => ({
      ...onLinks,
      shape: z.enum(["constant", "uniform", "exponential"]),
      meanUs: z.int().min(1).max(60_000_000),
      minUs: z.int().min(0).max(60_000_000).exactOptional(),
      type: z.string().min(1).exactOptional(),
      messagesMax: count.exactOptional(),
      includesRetries: z.boolean().exactOptional(),
      endsWithFault: z.boolean().exactOptional(),
      perMillion: rate.exactOptional(),
      correlationPerMillion: rates.correlationPerMillion,
    }),
    check: ({ perMillion, correlationPerMillion, minUs, meanUs }, complain) => {
      if (correlationPerMillion !== undefined && perMillion === undefined)
        complain("correlationPerMillion", 'needs "perMillion".', "Without a rate every message is delayed.");
      if ((minUs ?? 0) > meanUs) complain("minUs", `${minUs} is above meanUs, which is ${meanUs}.`);
    },
    frequency: usual(700),
    // For comparison, TigerBeetle delays messages by 30 to 100 ms, and Jepsen by 50 ms.
    draw: (random, context) => {
      const meanUs = random.logarithmic(2_000, 300_000);
      const shape = random.pick(["uniform", "exponential", "constant"] as const);
      const share = random.chance(400_000) ? drawRate(random, 50_000, 500_000) : {};
      return { ...drawLinks(random, context), shape, meanUs, ...share };
    },
    pairs: [["pause", 300]],
    directed: () => ({ shape: "uniform", meanUs: 20_000, forUs: 1_000_000 }),
    inject: byRule((fault, nowUs) => {
      const { shape, meanUs, minUs, type, messagesMax, perMillion, correlationPerMillion } = fault;
      const retries = fault.includesRetries && { withRetriesUntilUs: nowUs + fault.forUs };
      const until = fault.endsWithFault && { untilUs: nowUs + fault.forUs };
      const only = { ...(type && { type }), ...(messagesMax && { messagesMax }), ...until };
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
    // For comparison, TigerBeetle duplicates up to 50% of messages.
    draw: (random, context) => ({ ...drawLinks(random, context), ...drawRate(random, 20_000, 500_000) }),
    pairs: [["kill", 300]],
    directed: () => ({ perMillion: 200_000, forUs: 1_000_000 }),
    inject: byRule(({ delayUsMax, copiesMax, ...fault }) => ({
      duplicate: { ...oddsOf(fault), ...(delayUsMax && { delayUsMax }), ...(copiesMax && { copiesMax }) },
    })),
  },

  reorder: {
    ...ofLinks,
    does: "Delays some messages by up to `delayUsMax`.",
    effective: "a message was overtaken",
    fields: () => ({ ...onLinks, ...rates, delayUsMax: z.int().min(1).max(60_000_000) }),
    frequency: usual(500),
    // The ranges of the rate and the delay are based on Jepsen's.
    draw: (random, context) => ({
      ...drawLinks(random, context),
      ...drawRate(random, 50_000, 500_000),
      delayUsMax: random.logarithmic(2_000, 200_000),
    }),
    directed: () => ({ perMillion: 400_000, delayUsMax: 150_000, forUs: 1_000_000 }),
    inject: byRule((fault) => ({ reorder: { ...oddsOf(fault), delayUsMax: fault.delayUsMax } })),
  },

  corrupt: {
    ...ofLinks,
    does: "Flips bits of a datagram before the receiver decodes it.",
    effective: "a damaged message arrived",
    fields: () => ({ ...onLinks, ...rates, bitsMax: z.int().min(1).max(32).exactOptional() }),
    frequency: usual(400),
    // For comparison, Jepsen corrupts 20% of packets, and FoundationDB usually flips only a few bits.
    draw: (random, context) => ({ ...drawLinks(random, context), ...drawRate(random, 2_000, 200_000) }),
    directed: () => ({ perMillion: 100_000, forUs: 1_000_000 }),
    inject: byRule((fault) => {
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
    inject: byRule(() => ({ hold: true })),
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
    // For comparison, Jepsen limits a link to 1 Mbit/s, and TigerBeetle limits its capacity to between 2 and 20
    // packets.
    draw: (random, context) => {
      const roll = random.below(3);
      const links = drawLinks(random, context);
      if (roll === 0) return { ...links, bytesPerSecond: random.logarithmic(5_000, 125_000) };
      if (roll === 1) return { ...links, latencyTimes: random.between(5, 100) };
      return { ...links, capacityPackets: random.between(2, 20) };
    },
    directed: () => ({ latencyTimes: 20, forUs: 1_000_000 }),
    inject: byRule(({ bytesPerSecond, latencyTimes, capacityPackets }) => ({
      slow: {
        ...(bytesPerSecond === undefined ? {} : { bytesPerSecond }),
        ...(latencyTimes === undefined ? {} : { latencyTimes }),
        ...(capacityPackets === undefined ? {} : { capacityPackets }),
      },
    })),
  },
};

/**
 * Draws the rate of a network fault. Some rates are bursty, like Jepsen's netem rules (correlation 75%), and the others
 * are independent, like TigerBeetle's.
 */
function drawRate(random: Random, min: number, max: number): Rate {
  const perMillion = random.logarithmic(min, max);
  return random.chance(400_000) ? { perMillion, correlationPerMillion: 750_000 } : { perMillion };
}

function oddsOf({ perMillion, correlationPerMillion }: Rate): Rate {
  return correlationPerMillion === undefined ? { perMillion } : { perMillion, correlationPerMillion };
}

/**
 * Returns an executor that injects a fault by adding one network rule, with the given properties, on the fault's links.
 */
function byRule<Fault extends CommonFields & OnLinks>(
  properties: (fault: Fault, nowUs: number) => RuleProperties,
): Executor<Fault> {
  return (fault, where, active, cluster) =>
    cluster.control.network.addRule({
      ...scopeOf(fault, where, cluster),
      props: properties(fault, cluster.control.nowUs),
      fault: active,
    });
}

/**
 * Returns the links to which a network fault applies: its listed links, or else the links of its hosts in the given
 * direction, or else all links.
 */
export function scopeOf(fault: OnLinks, where: Where, { nodes, clients }: Hosts): RuleScope {
  const all = [...nodes, ...clients];
  if (fault.links !== undefined) return { pairs: where.links.map(splitLink) };
  if (fault.hosts === undefined && fault.groups === undefined) return { from: all, to: all };
  const { hosts } = where;
  if (fault.direction === "out") return { from: hosts, to: all };
  if (fault.direction === "in") return { from: all, to: hosts };
  return { pairs: [...pairsBetween(hosts, all), ...pairsBetween(all, hosts)] };
}
