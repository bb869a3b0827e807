/** The settings of the balancer's scenarios. */
import type { ScenarioContext } from "../../run/scenario.ts";
import { PACE_SETTING } from "../pace.ts";

const OWN_SETTINGS = {
  nodes: { kind: "choice", of: [3, 3, 4, 4, 5, 6], about: "nodes, each with a balancer and tasks" },
  clients: { kind: "integer", min: 2, max: 4, about: "client processes, each using a different node" },
  chaosUs: {
    kind: "integer",
    min: 1_500_000,
    max: 2_500_000,
    about: "length of the chaos phase, in microseconds of simulation time",
  },
  latencyUs: { kind: "integer", min: 200, max: 3_000, isLogarithmic: true, about: "mean one-way latency of a link" },
  thinkUsMax: { kind: "integer", min: 20_000, max: 60_000, about: "maximum think time between a client's operations" },
  serviceUs: {
    kind: "integer",
    min: 100,
    max: 1_500,
    isLogarithmic: true,
    about: "time that a task needs to serve a request",
  },
  pollUs: { kind: "integer", min: 60_000, max: 200_000, about: "interval at which publishers poll their node's tasks" },
  reconcileUs: { kind: "integer", min: 300_000, max: 1_500_000, about: "interval at which tables are recomputed" },
  addresses: {
    kind: "choice",
    of: [4, 6, 16, 16_777_215],
    about: "size of the address block for named VIPs; below 16, names may have to wait for an address",
  },
  connectionsMax: { kind: "choice", of: [48, 400, 400], about: "connections that a balancer tracks at once" },
  hasOddInput: {
    kind: "boolean",
    truePerMillion: 200_000,
    about: "adds malformed and borderline labels and map entries",
  },
  hasLongRecovery: {
    kind: "boolean",
    truePerMillion: 350_000,
    inOlderRepros: true,
    about: "after healing, clients go on until every backend must have been probed and used again",
  },
  decayUs: { kind: "integer", min: 15_000, max: 40_000, about: "time constant of the latency average" },
  failuresMax: { kind: "integer", min: 2, max: 5, about: "consecutive failures that open a circuit breaker" },
  backoffUs: {
    kind: "integer",
    min: 100_000,
    max: 400_000,
    about: "time until an open circuit breaker allows a probe",
  },
  connectTimeoutUs: {
    kind: "integer",
    min: 50_000,
    max: 120_000,
    about: "timeout for opening a connection to a backend",
  },
  responseTimeoutUs: {
    kind: "integer",
    min: 80_000,
    max: 250_000,
    about: "timeout for a backend's reply",
  },
  idleUs: {
    kind: "integer",
    min: 400_000,
    max: 2_000_000,
    isLogarithmic: true,
    about: "idle timeout of a connection",
  },
  wholeScanMax: {
    kind: "choice",
    of: [1, 2, 10, 10],
    about: "backend sets up to this size are scanned in full, larger ones are sampled",
  },
  pingUs: { kind: "integer", min: 30_000, max: 60_000, about: "interval between a node's pings" },
  detectMs: { kind: "integer", min: 100, max: 250, about: "maximum ping timeout, in milliseconds" },
  entropyUs: {
    kind: "integer",
    min: 200_000,
    max: 600_000,
    about: "anti-entropy interval per neighbour; the actual interval is up to twice as long",
  },
} as const;

export const BALANCER_SETTINGS: typeof OWN_SETTINGS & { readonly pace: typeof PACE_SETTING } = {
  ...OWN_SETTINGS,
  pace: PACE_SETTING,
};

export type BalancerContext = ScenarioContext<typeof BALANCER_SETTINGS>;
