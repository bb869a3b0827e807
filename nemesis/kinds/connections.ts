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
   * Closes connections with FIN and no error, as a proxy does. With `refuses`, new connections are closed before their
   * first byte, until the fault ends. With `loses`, `keepsPerMille` thousandths of the lost packet still arrive.
   */
  "clean-close": OnConnections & { readonly refuses?: boolean; readonly keepsPerMille?: number };
  /**
   * Drops the packets of connections. With `isSilent`, data is instead acknowledged and discarded, and the connection
   * stays open until one side closes it.
   */
  blackhole: OnConnections & { readonly isSilent?: boolean };
};

/** The advice for a failure that needs the fault "clean-close", which workloads draw by default. */
export const WITHOUT_PROXY = 'If your system has no proxy, set faults: { except: ["clean-close"] }.';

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

/**
 * Draws the fields of a "clean-close" fault. It acts either like a proxy without a backend, which closes each new
 * connection at once, or like a proxy that closes an open connection, often in the middle of a message.
 */
function drawClose(random: Random, context: DrawContext): ConnectionFaults["clean-close"] {
  if (random.chance(350_000)) return { ...draw(random, context, 1_000_000), refuses: true };
  const fields = draw(random, context, 150_000);
  const isPartial = fields.loses !== undefined && random.chance(600_000);
  return isPartial ? { ...fields, keepsPerMille: random.between(1, 999) } : fields;
}

type AnyFault = CommonFields & ConnectionFaults["clean-close"] & ConnectionFaults["blackhole"];

const inject: Executor<AnyFault & { readonly kind: keyof ConnectionFaults }> = (
  { kind, loses, pick, refuses, isSilent, keepsPerMille },
  where,
  active,
  { control },
) => {
  // The connections of a child process or thread count as those of the host that has started it.
  const isBetween = (...ends: [host: string, peer: string]): boolean => {
    const [host, peer] = ends.map((name) => control.host(name).root.name) as typeof ends;
    if (where.links.length > 0) return where.links.includes(`${host}>${peer}`);
    return where.hosts.length === 0 || where.hosts.includes(host);
  };
  const { connection } = where;
  const options = { how: kind, isBetween, loses, pick, connection, refuses, isSilent, keepsPerMille };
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

/**
 * The fault kinds that break TCP connections in any deployment. "clean-close" is not among them, because it models a
 * proxy between the hosts.
 */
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

  "clean-close": {
    ...ofConnections,
    does: "Closes TCP connections as a proxy does. Both ends get FIN and no error, and data in flight is lost.",
    effective: "a program's connection was closed",
    fields: () => ({
      ...fields(),
      refuses: z.boolean().exactOptional(),
      keepsPerMille: z.int().min(0).max(999).exactOptional(),
    }),
    check: ({ keepsPerMille, loses }, complain) => {
      if (keepsPerMille !== undefined && loses === undefined) complain("keepsPerMille", "needs the field loses");
    },
    frequency: { perMille: 2_000, minUs: 500_000, maxUs: 2_000_000 },
    draw: drawClose,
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
