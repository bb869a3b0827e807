/** The fault kinds that break established TCP connections. sim/net/breaks.ts implements them. */
import { z } from "zod";
import type { Random } from "../../sim/random.ts";
import { drawHost } from "./draw-targets.ts";
import { type CommonFields, type LinkEntry, links, type OnHosts, onHosts, type SchemasOf } from "./fields.ts";
import type { DrawContext, Executor, RecordsOf } from "./record.ts";

type OnConnections = OnHosts & {
  readonly links?: readonly LinkEntry[];
  /**
   * If set, the fault waits for data sent to ("request") or by ("reply") the side that accepted a connection, and drops
   * that data.
   */
  readonly loses?: "request" | "reply";
  /**
   * If set, the fault affects one connection instead of all. This is its index, modulo the number of connections, in
   * the order of opening.
   */
  readonly pick?: number;
};

export type ConnectionFaults = {
  /** Resets connections. With `refuses`, new connections are refused too, until the fault ends. */
  reset: OnConnections & { readonly refuses?: boolean };
  /**
   * Drops the packets of connections. With `isSilent`, data is instead acknowledged and discarded, and the connection
   * stays open until one side closes it.
   */
  blackhole: OnConnections & { readonly isSilent?: boolean };
};

/** Upper bound for the random index of a connection. It exceeds the number of connections that a host usually has. */
const PICKS = 1_000;

/**
 * Draws the fields of a connection fault. Most faults are not restricted to one host, because that host might have no
 * connection.
 */
function draw(random: Random, context: DrawContext, allPerMillion: number): OnConnections {
  const scope = random.chance(700_000) ? {} : { hosts: drawHost(random, context) };
  if (random.chance(allPerMillion)) return scope;
  const loses = random.pick([null, "request", "reply", "reply"] as const);
  return { ...scope, ...(loses === null ? {} : { loses }), pick: random.below(PICKS) };
}

type AnyFault = CommonFields & ConnectionFaults["reset"] & ConnectionFaults["blackhole"];

const inject: Executor<AnyFault & { readonly kind: keyof ConnectionFaults }> = (
  { kind, loses, pick, refuses, isSilent },
  where,
  active,
  { control },
) => {
  const isBetween = (host: string, peer: string): boolean =>
    where.links.length > 0
      ? where.links.includes(`${host}>${peer}`)
      : where.hosts.length === 0 || where.hosts.includes(host);
  const { connection } = where;
  const options = { how: kind, isBetween, loses, pick, connection, refuses, isSilent };
  return control.network.breakConnections({ ...options, fault: active });
};

const fields = (): SchemasOf<CommonFields & OnConnections> => ({
  ...onHosts,
  links: links.exactOptional(),
  loses: z.enum(["request", "reply"]).exactOptional(),
  pick: z.int().min(0).exactOptional(),
});

const ofConnections = {
  family: "network",
  harm: "passing",
  isOptIn: true,
  resource: null,
  directed: () => ({ loses: "reply", forUs: 2_000_000 }) as const,
  inject,
} as const;

export const CONNECTION_KINDS = ["reset", "blackhole"] as const;

export const connectionKinds: RecordsOf<ConnectionFaults> = {
  reset: {
    ...ofConnections,
    does: "Resets established TCP connections. Both ends get ECONNRESET, and data in flight is lost.",
    effective: "a program's connection was reset or refused",
    fields: () => ({ ...fields(), refuses: z.boolean().exactOptional() }),
    // A reset is instantaneous, so its duration only limits how long the fault waits for data.
    frequency: { perMille: 2_000, minUs: 500_000, maxUs: 2_000_000 },
    draw: (random, context) => draw(random, context, 250_000),
  },

  blackhole: {
    ...ofConnections,
    does: "Silently drops all packets of established TCP connections, as a NAT that has lost their entries does.",
    effective: "a packet was dropped, or a program's connection was reset",
    fields: () => ({ ...fields(), isSilent: z.boolean().exactOptional() }),
    frequency: { perMille: 1_000, minUs: 500_000, maxUs: 4_000_000 },
    draw: (random, context) => draw(random, context, 0),
  },
};
