/**
 * A target says how to start the nodes of a real system, check their health and talk to them. See
 * docs/services/live.md.
 */
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import type { Client, PlannedOperation, Scenario, ScenarioContext } from "../scenario.ts";

/** The fault kinds that can be applied to a real process. */
export const LIVE_FAULT_KINDS = ["partition", "loss", "kill", "pause", "wipe"] as const;

export type LiveFaultKind = (typeof LIVE_FAULT_KINDS)[number];

/** A scenario's context, in which `settings.chaosUs` is the duration of the run. */
export type LiveContext = ScenarioContext & {
  /** The IPv4 address of each node, by name. */
  readonly addresses: { readonly [node: string]: string };
  /** How many operations all clients together can invoke at the run's rate. */
  readonly operationsMax: number;
};

export type LiveNode = {
  readonly name: string;
  /** The node must listen here. Its loopback interface is its own, and nobody else can reach it. */
  readonly address: string;
  /** The data directory and working directory. It survives a kill, and a wipe empties it. */
  readonly directory: string;
  /** 1 at the first start. */
  readonly boot: number;
};

/** A program with its arguments, which stays in the foreground. No shell interprets it. */
export type LiveCommand =
  | readonly string[]
  | { readonly command: readonly string[]; readonly env?: { readonly [name: string]: string } };

/** The client side of a scenario. Any scenario is a workload; its other fields are for the simulator. */
export type LiveWorkload = Pick<
  Scenario,
  "settings" | "livenessOperations" | "finalOperations" | "checks" | "floors" | "limits"
> & {
  readonly title?: string;
  /** Creates a client, which must make one attempt for each operation. `host` is a production host (seedbed/host). */
  readonly client: (host: Host, context: LiveContext) => Client;
  /** Operations that have not started when the duration ends are skipped. */
  readonly operations: (random: Random, context: LiveContext) => readonly PlannedOperation[];
};

/** A real system under test; create one with `target()`. */
export type LiveTarget = {
  readonly name: string;
  readonly title?: string;
  /** The number of nodes, named n1, n2, …, which `--set nodes=5` changes; or their names. Default: 3. */
  readonly nodes?: number | readonly string[];
  /** For each program that the nodes need, how to install it. They are looked up before anything starts. */
  readonly requires?: { readonly [program: string]: string };
  /** Returns a node's command. Called at every boot, so it can also write configuration files. */
  readonly start: (node: LiveNode, context: LiveContext) => LiveCommand | Promise<LiveCommand>;
  /** Polled after all nodes were started, and after healing, until it is true. A rejection counts as false. */
  readonly isHealthy: (node: LiveNode, context: LiveContext) => boolean | Promise<boolean>;
  /** Called once, when all nodes are healthy and before the first operation. */
  readonly setUp?: (context: LiveContext) => void | Promise<void>;
  /** Symbolic fault targets, such as `leader`. Each is polled twice a second, and returns the nodes that match. */
  readonly roles?: { readonly [name: string]: (context: LiveContext) => Promise<readonly string[]> };
  /** `--workload` selects one by name. Default: the first. */
  readonly workloads: { readonly [name: string]: LiveWorkload };
  /** The kinds in generated plans, unless `--faults` is given. Default: partition, loss, kill and pause. */
  readonly faults?: readonly LiveFaultKind[];
  /** How long a generated fault lasts. Choose it above the system's timeouts. Default: 1 to 5 s. */
  readonly faultUs?: { readonly min: number; readonly max: number };
  /** Operations per second of all clients together, unless `--rate` is given. Default: 50. */
  readonly rate?: number;
  /** An operation without an outcome after this time is `info`, and its client is created again. Default: 10 s. */
  readonly operationUsMax?: number;
  /** How long the nodes may take to become healthy. Default: 30 s. */
  readonly healthyUsMax?: number;
};
