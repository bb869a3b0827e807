/** The tasks (backend processes) of a node as the publisher sees them, in the terms of Apache Mesos. */
import { compareText } from "../kit/text.ts";
import { type Backend, backendText, readVipLabel, type Protocol, vipText } from "./vip.ts";

export type TaskState =
  | "TASK_STAGING"
  | "TASK_STARTING"
  | "TASK_RUNNING"
  /** The task was asked to stop, and is finishing its open connections. */
  | "TASK_KILLING"
  | "TASK_UNREACHABLE"
  | "TASK_FINISHED"
  | "TASK_FAILED"
  | "TASK_KILLED"
  | "TASK_ERROR"
  | "TASK_LOST"
  | "TASK_DROPPED"
  | "TASK_GONE"
  | "TASK_GONE_BY_OPERATOR";

export type TaskPort = {
  readonly protocol: Protocol;
  readonly port: number;
  /** The values of the Mesos labels VIP_0, VIP_1, …, each of which requests a virtual IP. See `readVipLabel`. */
  readonly labels: readonly string[];
  readonly weight: number;
};

export type Task = {
  readonly id: string;
  readonly framework: string;
  readonly state: TaskState;
  readonly address: string;
  readonly ports: readonly TaskPort[];
};

/** The source from which the publisher polls its node's tasks. */
export type TaskSource = {
  /** Returns the tasks that are running or ended recently. Rejects if the node's agent does not respond. */
  poll(): Promise<readonly Task[]>;
};

/**
 * The final states of a task, in which it no longer serves. dcos/minuteman omitted two of them until commit fc09608.
 */
const TERMINAL: ReadonlySet<TaskState> = new Set<TaskState>([
  "TASK_FINISHED",
  "TASK_FAILED",
  "TASK_KILLED",
  "TASK_ERROR",
  "TASK_LOST",
  "TASK_DROPPED",
  "TASK_GONE",
  "TASK_GONE_BY_OPERATOR",
]);

export function isTerminal(state: TaskState): boolean {
  return TERMINAL.has(state);
}

/**
 * True if a task in this state is published as a backend: it has started and not ended. A task that is being killed is
 * published with weight 0.
 */
function hasEntries(state: TaskState): boolean {
  return !isTerminal(state) && state !== "TASK_STAGING" && state !== "TASK_STARTING";
}

/** Formats a map entry as `vip backend`, the form in which the publisher compares entries. */
export function entryText(vip: string, backend: string): string {
  return `${vip} ${backend}`;
}

export function splitEntry(entry: string): readonly [vip: string, backend: string] {
  const place = entry.indexOf(" ");
  return [entry.slice(0, place), entry.slice(place + 1)];
}

/**
 * Returns the map entries (`vip backend`) that the agent's tasks request, sorted and without duplicates. `onBadLabel`
 * is called for each label that is not a valid virtual IP.
 */
export function entriesOf(
  agent: string,
  tasks: readonly Task[],
  onBadLabel: (label: string) => void,
): readonly string[] {
  const entries = new Set<string>();
  for (const task of tasks) {
    if (!hasEntries(task.state)) continue;
    for (const { protocol, port, labels, weight } of task.ports) {
      const backend: Backend = {
        agent,
        address: task.address,
        port,
        weight: task.state === "TASK_KILLING" ? 0 : weight,
      };
      for (const label of labels) {
        const vip = readVipLabel(label, { protocol, framework: task.framework });
        if (vip === null) onBadLabel(label);
        else entries.add(entryText(vipText(vip), backendText(backend)));
      }
    }
  }
  return [...entries].sort(compareText);
}
