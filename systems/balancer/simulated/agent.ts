/**
 * A simulated agent of one node. It runs tasks (backend processes), responds to packets on their behalf, and reports
 * them to the publisher. It models the container runtime and the processes in it.
 *
 * A task can be slow, mute (it accepts connections but never responds), draining or ended. After a reboot, only the
 * node's permanent tasks run. A task serves one request at a time.
 */
import type { Address, DatagramSocket, Host } from "../../../sim/host.ts";
import type { TaskRecord } from "../../../checkers/balancer/record.ts";
import { PACKET_CODEC, type Packet } from "../packet.ts";
import { isTerminal, type Task, type TaskPort, type TaskSource, type TaskState } from "../tasks.ts";

export type TaskSpec = {
  readonly name: string;
  readonly framework: string;
  readonly port: TaskPort;
  /** The time that the task takes to serve one request. */
  readonly serviceUs: number;
};

export type AgentOptions = {
  readonly port: number;
  /** Tasks that every boot of this node runs. */
  readonly tasks: readonly TaskSpec[];
  /** The delay from the launch of a task until it serves requests. */
  readonly startUs: number;
  /** The maximum queueing delay at a task. A request that would wait longer is dropped. */
  readonly backlogUsMax: number;
  /** The number of most recently ended tasks that polls still report. */
  readonly endedMax: number;
};

export type Command =
  /** Starts a task. With `lingerUs`, it stays that long in TASK_STAGING, and as long again in TASK_STARTING. */
  | { readonly action: "launch"; readonly spec: TaskSpec; readonly lingerUs?: number }
  | { readonly action: "end"; readonly state: TaskState }
  /** The task keeps serving for `forUs` while it should get no new connections, and then ends. */
  | { readonly action: "drain"; readonly forUs: number }
  | { readonly action: "slow"; readonly factor: number }
  | { readonly action: "mute" }
  /** Sets the task's weight. Weight 0 takes a running task out of service until the next "weigh" or "well" command. */
  | { readonly action: "weigh"; readonly weight: number }
  /** The task is reported as TASK_UNREACHABLE until a "well" command, but keeps serving. */
  | { readonly action: "lose" }
  /** The agent fails all polls of its tasks for `forUs`. */
  | { readonly action: "hush"; readonly forUs: number }
  | { readonly action: "well" };

type Running = {
  readonly id: string;
  readonly spec: TaskSpec;
  state: TaskState;
  weight: number;
  factor: number;
  isMute: boolean;
  busyUntilUs: number;
  readonly connections: Map<string, LastRequest>;
};

/** The latest request accepted on a connection, and whether it has been answered. Used to detect retransmissions. */
type LastRequest = { request: number; payload: string; isAnswered: boolean };

type FromBalancer = Extract<Packet, { readonly type: "syn" | "ask" | "fin" }>;

const CONNECTIONS_MAX = 10_000;
const SERVING: readonly TaskState[] = ["TASK_RUNNING", "TASK_UNREACHABLE", "TASK_KILLING"];

export class TaskAgent implements TaskSource {
  readonly #host: Host;
  readonly #options: AgentOptions;
  readonly #socket: DatagramSocket<Packet>;
  readonly #running: Map<string, Running> = new Map();
  readonly #ended: Running[] = [];
  #hushedUntilUs = 0;

  constructor(host: Host, options: AgentOptions) {
    this.#host = host;
    this.#options = options;
    this.#socket = host.net.open<Packet>({
      port: options.port,
      codec: PACKET_CODEC,
      onMessage: (packet, from) => this.#take(packet, from),
      sync: true,
    });
    for (const spec of options.tasks) this.#launch(`${spec.name}.${host.boot.incarnation}`, spec);
  }

  async poll(): Promise<readonly Task[]> {
    const isHushed = this.#host.clock.monotonicUs() < this.#hushedUntilUs;
    if (isHushed || this.#host.buggify("balancer.agent-silent")) throw new Error("the agent does not answer");
    return [...this.#running.values(), ...this.#ended].map((task) => this.#reportOf(task));
  }

  #reportOf({ id, spec, state, weight }: Running): Task {
    const { protocol, port, labels } = spec.port;
    const ports = [{ protocol, port, labels, weight }];
    return { id, framework: spec.framework, state, address: this.#host.name, ports };
  }

  #take(packet: Packet, from: Address): void {
    if (packet.type === "command") {
      const result = this.#command(packet.task, JSON.parse(packet.argument) as Command);
      const { source, task, action } = packet;
      this.#socket.send(from, { type: "done", source, task, action, result });
    } else if (packet.type === "syn" || packet.type === "ask" || packet.type === "fin") this.#serve(packet, from);
  }

  #serve(packet: FromBalancer, from: Address): void {
    const task = [...this.#running.values()].find(
      ({ spec, state }) =>
        spec.port.port === packet.port && spec.port.protocol === packet.protocol && SERVING.includes(state),
    );
    const { boot, connection } = packet;
    const name = `${from.host}/${boot}/${connection}`;
    if (packet.type === "fin") {
      task?.connections.delete(name);
      return;
    }
    // Reset the connection, as a kernel would, if no task listens on the port, or the task does not know this TCP
    // connection.
    if (task === undefined || (packet.type === "ask" && packet.protocol === "tcp" && !task.connections.has(name))) {
      this.#socket.send(from, { type: "reset", boot, connection });
      return;
    }
    if (packet.type === "ask") {
      this.#answer(task, name, packet, from);
      return;
    }
    track(task, name);
    this.#socket.send(from, { type: "syn-ack", boot, connection });
  }

  #answer(task: Running, name: string, packet: Extract<Packet, { readonly type: "ask" }>, from: Address): void {
    if (task.isMute) return;
    const seen = track(task, name);
    const nowUs = this.#host.clock.monotonicUs();
    const { boot, connection, request } = packet;
    const server = `${task.id}@${this.#host.name}`;
    // Sends the response. A retransmitted request gets the payload of the original.
    const answer = (payload: string): void =>
      this.#socket.send(from, { type: "answer", boot, connection, request, server, payload });
    if (seen.request === request) {
      if (seen.isAnswered) answer(seen.payload);
      return;
    }
    const beginUs = Math.max(nowUs, task.busyUntilUs);
    if (beginUs - nowUs > this.#options.backlogUsMax) {
      this.#host.mark("balancer.backlog-full");
      return;
    }
    seen.request = request;
    seen.payload = packet.payload;
    seen.isAnswered = false;
    task.busyUntilUs = beginUs + task.spec.serviceUs * task.factor;
    this.#host.timers.after(
      task.busyUntilUs - nowUs,
      () => {
        if (isTerminal(task.state) || task.isMute) return;
        if (seen.request === request) seen.isAnswered = true;
        answer(packet.payload);
      },
      { sync: true },
    );
  }

  /**
   * Executes an operator's command on the task with the given id or name. Commands may be duplicated, so each states a
   * desired result and is idempotent.
   */
  #command(id: string, command: Command): string {
    const task = this.#running.get(id) ?? [...this.#running.values()].find(({ spec }) => spec.name === id);
    if (command.action === "launch")
      return task === undefined ? this.#launch(id, command.spec, command.lingerUs) : "done";
    if (task === undefined) return "no-such-task";
    switch (command.action) {
      case "end":
        this.#end(task, command.state);
        break;
      case "drain":
        if (task.state === "TASK_RUNNING") this.#drain(task, command.forUs);
        break;
      case "slow":
        task.factor = command.factor;
        break;
      case "mute":
        task.isMute = true;
        break;
      case "weigh":
        task.weight = command.weight;
        this.#observe(task);
        break;
      case "lose":
        if (task.state === "TASK_RUNNING") this.#setState(task, "TASK_UNREACHABLE");
        break;
      case "hush":
        this.#hushedUntilUs = this.#host.clock.monotonicUs() + command.forUs;
        break;
      case "well":
        this.#makeWell(task);
    }
    return "done";
  }

  #makeWell(task: Running): void {
    task.isMute = false;
    task.factor = 1;
    if (task.weight === task.spec.port.weight && task.state !== "TASK_UNREACHABLE") return;
    task.weight = task.spec.port.weight;
    this.#setState(task, task.state === "TASK_UNREACHABLE" ? "TASK_RUNNING" : task.state);
  }

  #launch(id: string, spec: TaskSpec, lingerUs?: number): string {
    const holder = [...this.#running.values()].find(
      (other) => other.spec.port.port === spec.port.port && other.spec.port.protocol === spec.port.protocol,
    );
    if (holder !== undefined) return "port-in-use";
    const task: Running = {
      id,
      spec,
      state: "TASK_STAGING",
      weight: spec.port.weight,
      factor: 1,
      isMute: false,
      busyUntilUs: 0,
      connections: new Map(),
    };
    this.#running.set(id, task);
    this.#observe(task);
    const advance = (afterUs: number, from: TaskState, to: TaskState): void => {
      this.#host.timers.after(afterUs, () => {
        if (task.state === from) this.#setState(task, to);
      });
    };
    if (lingerUs === undefined) advance(this.#options.startUs, "TASK_STAGING", "TASK_RUNNING");
    else {
      advance(lingerUs, "TASK_STAGING", "TASK_STARTING");
      advance(2 * lingerUs, "TASK_STARTING", "TASK_RUNNING");
    }
    return "done";
  }

  #drain(task: Running, forUs: number): void {
    this.#setState(task, "TASK_KILLING");
    this.#host.timers.after(forUs, () => {
      if (task.state === "TASK_KILLING") this.#end(task, "TASK_KILLED");
    });
  }

  #end(task: Running, state: TaskState): void {
    this.#running.delete(task.id);
    task.connections.clear();
    this.#ended.push(task);
    if (this.#ended.length > this.#options.endedMax) this.#ended.shift();
    this.#setState(task, state);
  }

  #setState(task: Running, state: TaskState): void {
    task.state = state;
    this.#observe(task);
  }

  #observe(task: Running): void {
    this.#host.observe("balancer.task", (): TaskRecord => {
      const { name, boot } = this.#host;
      const { protocol, port, labels } = task.spec.port;
      return {
        host: name,
        incarnation: boot.incarnation,
        task: task.id,
        state: task.state,
        isServing: SERVING.includes(task.state),
        backend: `${name}/${name}:${port}`,
        protocol,
        framework: task.spec.framework,
        labels,
        weight: task.state === "TASK_KILLING" ? 0 : task.weight,
      };
    });
  }
}

function track(task: Running, name: string): LastRequest {
  let seen = task.connections.get(name);
  if (seen === undefined) {
    seen = { request: -1, payload: "", isAnswered: false };
    task.connections.set(name, seen);
    // Evict the oldest connection, because connections whose "fin" was lost would otherwise accumulate.
    if (task.connections.size > CONNECTIONS_MAX)
      for (const oldest of task.connections.keys()) {
        task.connections.delete(oldest);
        break;
      }
  }
  return seen;
}
