/** The interface that each of Maelstrom's workloads implements. */
import type { Check, Client, PlannedOperation } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import type { Step } from "../stress.ts";
import type { Caller } from "./client.ts";
import type { Cluster } from "./cluster.ts";
import type { Body } from "./messages.ts";

export type Workload = {
  readonly title: string;
  /** Requests that each node gets after `init`. */
  readonly setup?: readonly Body[];
  /** How long a client waits for a reply. Default: 5 s. */
  readonly timeoutUs?: number;
  /**
   * Returns a function that generates a run's operations in order. If client `process` is busy, another client executes
   * the operation.
   */
  readonly generator: (random: Random) => (process: number) => Step;
  /** The operations that each client invokes once the system has had time to converge. */
  readonly final?: readonly Step[];
  /** Creates the clients' shared state for one run. */
  readonly start: (cluster: Cluster) => Clients;
  readonly checks: readonly Check[];
};

export type Clients = {
  /** Returns the function that executes the operations of one client. */
  readonly invoker: (caller: Caller, process: number) => Client["invoke"];
  readonly counts?: () => { readonly [name: string]: number };
};

/** Builds the `start` function of a workload whose clients keep no state. */
export function stateless(
  invoke: (caller: Caller, operation: PlannedOperation) => ReturnType<Client["invoke"]>,
): Workload["start"] {
  return () => ({ invoker: (caller) => (operation) => invoke(caller, operation) });
}

export const READ: Step = { f: "read", value: null };
