/**
 * The types of a live target, which defines how to start the nodes of a real system, check their health and call them.
 * See docs/services/live.md.
 */
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import type { Client, PlannedOperation, Scenario, ScenarioContext } from "../scenario.ts";

/** The fault kinds that can be applied to a real process. */
export const LIVE_FAULT_KINDS = ["partition", "loss", "kill", "pause", "wipe"] as const;

export type LiveFaultKind = (typeof LIVE_FAULT_KINDS)[number];

/**
 * The context passed to a live target's functions. It extends a scenario's context, and `settings.chaosUs` is the
 * duration of the run.
 */
export type LiveContext = ScenarioContext & {
  /** The IPv4 address of each node, by name. */
  readonly addresses: { readonly [node: string]: string };
  /** How many operations all clients together can invoke at the run's rate. */
  readonly operationsMax: number;
};

export type LiveNode = {
  readonly name: string;
  /**
   * The IPv4 address on which the node must listen. Its loopback interface is private, so other nodes and clients
   * cannot reach that.
   */
  readonly address: string;
  /** The node's data directory and working directory. It survives a kill, and a wipe empties it. */
  readonly directory: string;
  /** The number of this start of the node, beginning with 1. */
  readonly boot: number;
};

/**
 * The command that starts a node: a program with its arguments. It must stay in the foreground. No shell interprets it.
 */
export type LiveCommand =
  | readonly string[]
  | { readonly command: readonly string[]; readonly env?: { readonly [name: string]: string } };

/**
 * The client side of a live test: its clients, operations and checks. Any scenario can serve as one, and its other
 * fields are then ignored.
 */
export type LiveWorkload = Pick<
  Scenario,
  "settings" | "livenessOperations" | "finalOperations" | "checks" | "floors" | "limits"
> & {
  readonly title?: string;
  /** Creates a client, which must make one attempt for each operation. `host` is a production host (seedbed/host). */
  readonly client: (host: Host, context: LiveContext) => Client;
  /** Generates the operations of the run. Those that have not started when the run's duration ends are skipped. */
  readonly operations: (random: Random, context: LiveContext) => readonly PlannedOperation[];
};

/** A real system under test; create one with `target()`. */
export type LiveTarget = {
  readonly name: string;
  readonly title?: string;
  /**
   * The number of nodes, or a list of their names. With a number, they are named n1, n2, …, and `--set nodes=5` changes
   * it. Default: 3.
   */
  readonly nodes?: number | readonly string[];
  /**
   * Maps each program that the nodes need to advice on how to install it. The programs are looked up before anything
   * starts.
   */
  readonly requires?: { readonly [program: string]: string };
  /** Returns the command that starts a node. Called at every boot, so it can also write configuration files. */
  readonly start: (node: LiveNode, context: LiveContext) => LiveCommand | Promise<LiveCommand>;
  /**
   * The health check of a node. Polled after all nodes were started, and after healing, until it returns true. A
   * rejection counts as false.
   */
  readonly isHealthy: (node: LiveNode, context: LiveContext) => boolean | Promise<boolean>;
  /** Initializes the system. Called once, when all nodes are healthy and before the first operation. */
  readonly setUp?: (context: LiveContext) => void | Promise<void>;
  /** Symbolic fault targets, such as `leader`. Each is polled twice a second, and returns the nodes that match. */
  readonly roles?: { readonly [name: string]: (context: LiveContext) => Promise<readonly string[]> };
  /** The available workloads by name, of which `--workload` selects one. Default: the first. */
  readonly workloads: { readonly [name: string]: LiveWorkload };
  /** The fault kinds in generated plans, unless `--faults` is given. Default: partition, loss, kill and pause. */
  readonly faults?: readonly LiveFaultKind[];
  /**
   * The range of durations of a generated fault, in microseconds. Choose it above the system's timeouts. Default: 1 to
   * 5 s.
   */
  readonly faultUs?: { readonly min: number; readonly max: number };
  /** Operations per second of all clients together, unless `--rate` is given. Default: 50. */
  readonly rate?: number;
  /**
   * The timeout of an operation, in microseconds. After it, the outcome is `info` (unknown), and the client is created
   * again. Default: 10 s.
   */
  readonly operationUsMax?: number;
  /** How long the nodes may take to become healthy. Default: 30 s. */
  readonly healthyUsMax?: number;
};
