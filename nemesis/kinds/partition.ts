/** The fault kind `partition`, and the directed links that each shape of partition cuts. */
import { z } from "zod";
import type { Random } from "../../sim/random.ts";
import { majorityOf, pairsBetween, splitLink } from "../execute/targets.ts";
import { drawHost, leaderOr, sideOfLeader } from "./draw-targets.ts";
import { type LinkEntry, links, onHosts, type OnHosts } from "./fields.ts";
import type { Complain, DrawContext, FaultFrom, Hosts, RecordsOf, Where } from "./record.ts";

type Partition = OnHosts & {
  readonly shape: "halves" | "ring" | "bridge" | "isolate" | "one-way" | "link";
  readonly links?: readonly LinkEntry[];
  /** For the shape "one-way": drops the messages that the hosts send ("out"), or the messages sent to them ("in"). */
  readonly direction?: "out" | "in";
  /**
   * For the shapes "halves", "isolate" and "one-way": if true, the links between the hosts and the clients are cut too.
   */
  readonly cutClients?: boolean;
};

export type PartitionFaults = { partition: Partition };

type PartitionFault = FaultFrom<"partition", Partition>;

export const partitionKind: RecordsOf<PartitionFaults> = {
  partition: {
    family: "network",
    does: "Blocks all traffic on the selected links.",
    effective: "a deliverable packet was dropped",
    harm: "passing",
    resource: null,
    fields: () => ({
      shape: z.enum(["halves", "ring", "bridge", "isolate", "one-way", "link"]),
      ...onHosts,
      links: links.exactOptional(),
      direction: z.enum(["out", "in"]).exactOptional(),
      cutClients: z.boolean().exactOptional(),
    }),
    check: checkShape,
    frequency: { perMille: 2_400, minUs: 50_000, maxUs: 1_600_000, atPointsPerMillion: 250_000 },
    // The shapes of partitions are Jepsen's. `isolate` is the most frequent, because it triggered the most failures in
    // the NEAT study (OSDI 2018).
    draw: drawPartition,
    pairs: [
      ["kill", 300],
      ["power-loss", 300],
      ["pause", 300],
      ["wipe", 300],
    ],
    directed: ({ leader }) => ({ shape: "isolate", hosts: [leader], forUs: 400_000 }),
    inject: (fault, where, active, cluster) =>
      cluster.control.network.addRule({
        pairs: cutLinks(fault, where, cluster),
        props: { block: true },
        fault: active,
      }),
  },
};

/**
 * For each shape of partition, which fields are required (true), forbidden (false) or optional (null). `clients` says
 * whether `cutClients` is allowed.
 */
const FIELDS_OF_SHAPE = {
  halves: { hosts: true, links: false, direction: false, clients: true },
  isolate: { hosts: true, links: false, direction: false, clients: true },
  "one-way": { hosts: true, links: false, direction: true, clients: true },
  bridge: { hosts: true, links: false, direction: false, clients: false },
  ring: { hosts: null, links: false, direction: false, clients: false },
  link: { hosts: false, links: true, direction: false, clients: false },
} as const;

function checkShape(fault: PartitionFault, complain: Complain): void {
  const { shape } = fault;
  const allowed = FIELDS_OF_SHAPE[shape];
  const fields: readonly (readonly [name: string, isThere: boolean, isRequired: boolean | null])[] = [
    ['"hosts" or "groups"', fault.hosts !== undefined || fault.groups !== undefined, allowed.hosts],
    ['"links"', fault.links !== undefined, allowed.links],
    ['"direction"', fault.direction !== undefined, allowed.direction],
    ['"cutClients"', fault.cutClients !== undefined, allowed.clients ? null : false],
  ];
  const wrong = fields.filter(([, isThere, isRequired]) => isRequired !== null && isThere !== isRequired);
  if (wrong.length === 0) return;
  const problems = wrong.map(([name, isThere]) => `${isThere ? "has no" : "needs"} ${name}`);
  complain("", `a partition of shape ${JSON.stringify(shape)} ${problems.join(", and ")}.`);
}

function drawPartition(random: Random, context: DrawContext): Partition {
  const roll = random.below(100);
  // If the system has only one node, a partition can only cut it off from its clients.
  const isAlone = context.nodes.length === 1;
  const cutClients = random.chance(300_000) || isAlone ? { cutClients: true } : {};
  if (roll < 30 || isAlone) return { shape: "isolate", hosts: drawHost(random, context), ...cutClients };
  if (roll < 55) {
    const side = random.chance(500_000) ? sideOfLeader(context) : [random.pick(["minority", "majority"])];
    return { shape: "halves", hosts: side, ...cutClients };
  }
  if (roll < 75) {
    const direction = random.pick(["out", "in"] as const);
    return { shape: "one-way", direction, hosts: drawHost(random, context), ...cutClients };
  }
  if (roll < 85) return { shape: "bridge", hosts: drawHost(random, context) };
  if (roll < 93) return { shape: "ring" };
  return { shape: "link", links: random.chance(500_000) ? ["one>another"] : [`${leaderOr(context, "one")}>another`] };
}

type LinkPair = readonly [from: string, to: string];

export function cutLinks(fault: PartitionFault, where: Where, { nodes, clients }: Hosts): readonly LinkPair[] {
  const { hosts, order } = where;
  // Clients that are listed in `hosts` belong to that side of the partition, and are cut off from the other side.
  const cut = fault.cutClients === true ? [...nodes, ...clients] : nodes;
  const rest = cut.filter((host) => !hosts.includes(host));
  switch (fault.shape) {
    case "halves":
      return [...pairsBetween(hosts, rest), ...pairsBetween(rest, hosts)];
    case "isolate":
      return [...pairsBetween(hosts, cut), ...pairsBetween(rest, hosts)];
    case "one-way":
      return fault.direction === "out" ? pairsBetween(hosts, rest) : pairsBetween(rest, hosts);
    case "bridge":
      return bridge(hosts, order);
    case "ring":
      return ring(order);
    case "link":
      return where.links.map(splitLink);
  }
}

/**
 * Returns the links that a bridge partition cuts. The nodes outside `middle` form two halves that cannot reach each
 * other, but both can reach `middle`.
 */
function bridge(middle: readonly string[], order: readonly string[]): readonly LinkPair[] {
  const others = order.filter((node) => !middle.includes(node));
  const half = Math.ceil(others.length / 2);
  const left = others.slice(0, half);
  const right = others.slice(half);
  return [...pairsBetween(left, right), ...pairsBetween(right, left)];
}

/**
 * Returns the links that a ring partition cuts. Each node receives from a different majority: a window of the ring
 * around itself (Jepsen, nemesis.clj, majorities-ring). If the majority has an even size, the window is off-centre, so
 * some links work in one direction only.
 */
function ring(order: readonly string[]): readonly LinkPair[] {
  const size = order.length;
  const window = majorityOf(size);
  const before = Math.floor(window / 2);
  const pairs: LinkPair[] = [];
  order.forEach((node, i) => {
    const heard = new Set<string>();
    for (let k = 0; k < window; k++) heard.add(order[(i - before + k + size) % size] as string);
    for (const other of order) if (!heard.has(other)) pairs.push([other, node]);
  });
  return pairs;
}
