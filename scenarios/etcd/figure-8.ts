/**
 * A directed scenario for figure 8 of the Raft paper, with clients waiting for responses throughout. Entries that were
 * truncated and overwritten in their leader's log get committed after all. Random plans rarely reach this, because
 * three successive leaders must each be elected and then fail to reach a majority.
 */
import type { Fault, Plan } from "../../nemesis/index.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { etcdKeys } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";
import { WATCHERS, watching } from "./workload.ts";

const NODES = ["n1", "n2", "n3", "n4", "n5"];
/** The two nodes that give a majority to whichever candidate can reach them. */
const ELECTORS = ["n4", "n5"];
const TURNS = 30;
const START_US = 300_000;

type Stage = {
  readonly forUs: number;
  /** Only the links between this node and its `peers` are open, so that no other node can win an election. */
  readonly hub: string;
  readonly peers: readonly string[];
  /** If true, the `hub` node is cut off from its peers as soon as it becomes the leader. */
  readonly isCutAsLeader?: boolean;
};

const STAGES: readonly Stage[] = [
  { forUs: 1_500_000, hub: "n1", peers: ["n2", "n3", ...ELECTORS] },
  // In this stage, the entries that the leader n1 appends reach only n2.
  { forUs: 300_000, hub: "n1", peers: ["n2"] },
  { forUs: 300_000, hub: "n3", peers: ELECTORS, isCutAsLeader: true },
  // n3 truncates n1's log. In the next stage, n1 leads again and appends other commands at the same indexes.
  { forUs: 100_000, hub: "n3", peers: ["n1"] },
  { forUs: 500_000, hub: "n1", peers: ELECTORS, isCutAsLeader: true },
  { forUs: 500_000, hub: "n2", peers: ELECTORS },
];

export const kvFigure8: Scenario = etcdScenario({
  ...listed("kv-figure-8"),
  settings: {
    pace: { kind: "choice", of: ["usual"], about: "clients write continuously" },
    compactions: { kind: "choice", of: ["none"], about: "clients do not compact" },
    hasLeases: { kind: "choice", of: [false], about: "keys have no leases" },
    nodes: { kind: "choice", of: [NODES.length], about: "five nodes, as in figure 8 of the Raft paper" },
    clients: {
      kind: "integer",
      min: 20,
      max: 32,
      about: "enough clients that some are still free while others wait at the old leader",
    },
    thinkUsMax: { kind: "choice", of: [2_000_000], about: "a long think time, so that not all clients wait at once" },
    chaosUs: { kind: "choice", of: [4_000_000], about: "long enough for four leaders" },
    electionTimeoutUsMin: { kind: "choice", of: [80_000], about: "short enough for one election in each stage" },
    hasPreVote: { kind: "choice", of: [true], about: "disconnected nodes keep their term" },
    hasCheckQuorum: { kind: "choice", of: [false], about: "a leader without a quorum keeps accepting commands" },
    attemptTimeoutUs: { kind: "choice", of: [2_000_000], about: "clients wait until their leader is re-elected" },
    operationTimeoutUs: { kind: "choice", of: [3_000_000], about: "long enough for clients to retry" },
  },
  retryUs: 30_000,
  operations: writes,
  plan: figure8,
});

/** Plans puts of unique values, and watches of all keys, so that a command that is applied twice is detected. */
function writes(random: Random, context: EtcdContext): PlannedOperation[] {
  const keys = etcdKeys(context);
  const operationOf = (process: number, turn: number): PlannedOperation => {
    if (process < WATCHERS) return { process, afterUs: 0, ...watching(random, process) };
    const value = { key: random.pick(keys), value: `p${process}.${turn}` };
    return { process, afterUs: random.between(0, context.settings.thinkUsMax), f: "kv/put", value };
  };
  return context.clients.flatMap((_, process) =>
    Array.from({ length: TURNS }, (_, turn) => operationOf(process, turn)),
  );
}

function figure8(): Plan {
  // Restart all nodes first, so that the initial leader loses its leadership.
  const faults: Fault[] = [{ kind: "kill", hosts: ["all"], atUs: START_US, forUs: 10_000 }];
  const everyLink = NODES.flatMap((node) => linksFrom(node, NODES));
  let atUs = START_US;
  for (const { forUs, hub, peers, isCutAsLeader } of STAGES) {
    const open = peers.flatMap((peer) => [`${hub}>${peer}`, `${peer}>${hub}`]);
    const cut = { kind: "partition", shape: "link", forUs } as const;
    faults.push({ ...cut, atUs, links: everyLink.filter((link) => !open.includes(link)) });
    const when = { on: "state", name: "leader", target: hub, count: 1, afterUs: atUs } as const;
    if (isCutAsLeader === true) faults.push({ ...cut, when, links: linksFrom(hub, peers) });
    atUs += forUs;
  }
  return { format: 1, faults };
}

function linksFrom(from: string, others: readonly string[]): string[] {
  return others.filter((to) => to !== from).map((to) => `${from}>${to}`);
}
