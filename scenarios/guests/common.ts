/** Settings, faults and workloads shared by the scenarios that test published npm packages. */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import { linkOf } from "../../run/environment.ts";
import type { PlannedOperation, ScenarioContext } from "../../run/scenario.ts";
import type { NetworkOptions } from "../../sim/net/network.ts";
import type { Random } from "../../sim/random.ts";

export const SETTINGS = {
  nodes: { kind: "choice", of: [1], about: "the server" },
  clients: { kind: "integer", min: 2, max: 3, about: "client processes" },
  chaosUs: { kind: "integer", min: 4_000_000, max: 8_000_000, about: "length of the chaos phase" },
  healing: { kind: "choice", of: ["all"], about: "every host restarts at healing" },
  // A short TCP timeout breaks connections often. With a long one, the program must recover through its own timeouts.
  userTimeoutUs: {
    kind: "integer",
    min: 200_000,
    max: 120_000_000,
    isLogarithmic: true,
    about: "how long TCP retransmits before it times out",
  },
} as const;

type Context = ScenarioContext<typeof SETTINGS>;

/** Network faults and pauses, but no crashes: the faults that a server with only in-memory state must survive. */
export const WITHOUT_CRASHES: readonly FaultKind[] = [
  ...(["partition", "loss", "delay", "hold", "slow-link", "reorder", "pause"] as const),
  ...CONNECTION_KINDS,
];

export function network({ settings }: Context): NetworkOptions {
  return { link: linkOf(settings), stream: { userTimeoutUs: settings.userTimeoutUs } };
}

/** Plans `count` operations on random client processes, spread over the chaos phase. */
export function spread(
  random: Random,
  { clients, settings }: Context,
  count: number,
  draw: (i: number) => Omit<PlannedOperation, "process" | "afterUs">,
): PlannedOperation[] {
  const pauseUsMax = 1_000 + Math.floor((2 * settings.chaosUs * clients.length) / count);
  return Array.from({ length: count }, (_, i) => ({
    process: random.below(clients.length),
    afterUs: random.between(1_000, pauseUsMax),
    ...draw(i),
  }));
}

/** Time allowed for clients to resend and catch up, once they can reach their server again. */
const SETTLING_US = 10_000_000;

/**
 * The workload that the check `delivery` verifies: clients add values, then read them. A `ping` succeeds if the client
 * is connected.
 */
export const ADDING = {
  network: network as typeof network,
  operations: (random: Random, context: Context): PlannedOperation[] =>
    spread(random, context, 80, (value) => ({ f: "add", value })),
  livenessOperations: (process: number): PlannedOperation[] =>
    [1_000, SETTLING_US].map((afterUs) => ({ process, afterUs, f: "ping", value: null })),
  finalOperations: ({ clients }: Context): PlannedOperation[] =>
    clients.map((_, process) => ({ process, afterUs: 1_000, f: "read", value: null })),
  limits: { livenessUsMax: 90_000_000 },
};
