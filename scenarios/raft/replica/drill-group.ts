/**
 * A replicated counter on three nodes, which one drill (drills.ts) operates from a client's host while the run's faults
 * go on. The drill says which options each member runs with, and a task on the member's host keeps it so across
 * crashes. Every step is repeated until it succeeds, so a broken promise usually shows as a step that never ends.
 */
import type { Control } from "../../../sim/control.ts";
import type { Host } from "../../../sim/host.ts";
import { makeFolder, orExit, replaceFile } from "../../../systems/kit/files.ts";
import { stoppableHost } from "../../../systems/kit/nested-host.ts";
import * as raft from "../../../systems/raft/index.ts";
import { discardStorage } from "../../../systems/raft/storage.ts";
import { HIDDEN_PREFIX, hiddenHosts } from "../hidden-host.ts";
import { expectEqual } from "./history.ts";
import { ignoreReplicaError } from "./ledger.ts";

/** `schema` counts the calls of `upgrade`. */
export type State = { total: number; schema: number };
export type Counter = raft.Replica<State, number, number>;
export type Options = raft.ReplicaOptions<State, number, number> &
  Partial<Pick<raft.VersionOptions<State, number, number>, "version" | "upgrade">>;
/** How to start a member: the options that differ from the group's, and whether its first start has `isClusterFirst`. */
export type Start = Partial<Options> & { readonly isFirst?: boolean };
export type Files = readonly { readonly name: string; readonly bytes: Uint8Array }[];

/** One start of a member. It has either a replica, or the error with which `startReplica` has rejected. */
type Process = {
  readonly order: Order;
  readonly boot: number;
  readonly result: Counter | raft.ReplicaError;
  readonly kill: () => Promise<void>;
};
/** The options with which the drill wants a member to run. A new object restarts the member. */
type Order = { readonly options: Options; isFirst: boolean };
type Member = {
  order: Order | null;
  process: Process | null;
  /** What the member's host must do next. It is done again if the host crashes meanwhile. */
  job: ((host: Host) => Promise<void>) | null;
  starts: number;
};

export const PROPERTY = "replica-drills";
const POLL_US = 25_000;

/** Returns the code of a ReplicaError, and throws any other error. */
export function codeOf(error: raft.ReplicaError): raft.ReplicaErrorCode {
  return ignoreReplicaError(error) ?? error.code;
}

export class DrillGroup {
  readonly names: readonly string[];
  readonly options: Options & { readonly folder: string; readonly raft: raft.RaftOptions };
  /** The host on which the drill runs. */
  host!: Host;
  /** What the drill waits for, or null once it has ended. */
  step: string | null = "the drill has not begun";
  /** The number of acknowledged commands. Each adds 1 to the counter. */
  total = 0;
  readonly #control: Control;
  readonly #members: Map<string, Member>;

  constructor(control: Control, options: DrillGroup["options"]) {
    this.#control = control;
    this.names = options.members;
    this.options = options;
    this.#members = new Map(this.names.map((name) => [name, { order: null, process: null, job: null, starts: 0 }]));
  }

  /** Carries out the drill's orders on a member's host. Call it at each boot of that host. */
  async operate(host: Host): Promise<void> {
    const member = this.#members.get(host.name)!;
    member.process = null;
    for (; this.step !== null; await host.timers.sleep(POLL_US)) await this.#followOrders(host, member);
  }

  async #followOrders(host: Host, member: Member): Promise<void> {
    const { folder } = this.options;
    if (member.process !== null && member.process.order !== member.order) {
      const { result, kill } = member.process;
      if ("stop" in result && host.random.chance(500_000)) await result.stop();
      await kill();
      member.process = null;
    }
    const { order } = member;
    if (order !== null && member.process === null) {
      const nested = stoppableHost(host, { incarnation: ++member.starts, isClusterFirst: order.isFirst });
      const hidden = hiddenHosts(nested.host, folder)(order.isFirst);
      const starting: Promise<Counter> = raft.startReplica(hidden, order.options);
      const result = await orExit(host, () => starting.catch((error) => ignoreReplicaError(error) ?? error));
      order.isFirst = false;
      member.process = { order, boot: host.boot.incarnation, result, kill: nested.end };
    }
    const { job } = member;
    // The order may have changed during the stop or the start.
    if (job === null || (member.process?.order ?? null) !== member.order) return;
    await orExit(host, () => job(hiddenHosts(host, folder)(false)));
    member.job = null;
  }

  /** Repeats `attempt` until its result is truthy. `step` is reported if that never happens. */
  async until<T>(step: string, attempt: () => T | Promise<T>): Promise<NonNullable<T>> {
    for (; ; await this.host.timers.sleep(POLL_US)) {
      this.step = step;
      const result = await attempt();
      if (result) return result;
    }
  }

  /** Starts these members, after stopping those that run. Without `start`, each keeps its options. */
  async start(names: readonly string[], start?: Start): Promise<void> {
    const { isFirst = false, ...own } = start ?? {};
    for (const name of names) {
      const member = this.#members.get(name)!;
      member.order = { options: start ? { ...this.options, ...own } : member.order!.options, isFirst };
    }
    await this.until(`${names.join(", ")} must start`, () => names.every((name) => this.processOf(name)));
  }

  /** Stops a member, and returns a function that starts it again with the same options. */
  async stop(name: string): Promise<() => Promise<void>> {
    const member = this.#members.get(name)!;
    const { order } = member;
    member.order = null;
    this.step = `${name} must stop`;
    await this.on(name, async () => {});
    return () => this.start([name], order!.options);
  }

  /** Returns the process of a member, or null unless it runs with its latest options. */
  processOf(name: string): Process | null {
    const { order, process } = this.#members.get(name)!;
    const isUp = this.#control.stateOf(name) !== "down" && this.#control.host(name).incarnationNumber === process?.boot;
    return isUp && process.order === order ? process : null;
  }

  /** Returns a member's status. A rejected start counts as the role "refused". */
  statusOf(name: string): (Pick<raft.ReplicaStatus, "role" | "problem"> & Partial<raft.ReplicaStatus>) | undefined {
    const result = this.processOf(name)?.result;
    return result instanceof raft.ReplicaError ? { role: "refused", problem: result.message } : result?.status();
  }

  /** Runs `job` on a member's host, and resolves with its result. `counter` is null if the member has no replica. */
  async on<T>(name: string, job: (host: Host, counter: Counter | null) => Promise<T>): Promise<T> {
    const member = this.#members.get(name)!;
    let value: T;
    member.job = async (host) => {
      const result = member.process?.result;
      value = await job(host, result && "stop" in result ? result : null);
    };
    await this.until(this.step!, () => member.job === null);
    return value!;
  }

  /** Makes a call at one of these members, and resolves with its result, or with the code of its error. */
  call<T>(names: readonly string[], call: (counter: Counter) => Promise<T>): Promise<T | raft.ReplicaErrorCode> {
    return this.on(this.host.random.pick(names), async (_, counter) =>
      counter === null ? "unavailable" : call(counter).catch(codeOf),
    );
  }

  /** Submits a command at these members until one acknowledges it, and checks that it was applied exactly once. */
  async write(names: readonly string[]): Promise<void> {
    const sequence = this.total + 1;
    await this.until(`${names.join(" or ")} must accept a command`, async () => {
      const result = await this.call(names, (counter) => counter.submit(sequence, { client: "drill", sequence }));
      if (result === "unavailable" || result === "indeterminate") return false;
      expectEqual(this.host, PROPERTY, `command ${sequence} in ${this.options.folder}`, result, sequence);
      return true;
    });
    this.total = sequence;
  }

  /** Returns true if the member serves a read, and checks the state that it has. */
  async serves(name: string): Promise<boolean> {
    const found = await this.call([name], (counter) =>
      counter.read((state) => ({ actual: state, version: counter.status().version })),
    );
    if (typeof found === "string") return false;
    const expected: State = { total: this.total, schema: found.version };
    expectEqual(this.host, PROPERTY, `${name}'s state in ${this.options.folder}`, found.actual, expected);
    return true;
  }

  async allServe(names: readonly string[] = this.names): Promise<void> {
    for (const name of names) await this.until(`${name} must serve a read`, () => this.serves(name));
  }

  /** Returns the durable files of a member's folder. */
  filesOf(name: string): Files {
    const prefix = `${this.options.folder}/${HIDDEN_PREFIX}`;
    const all = this.#control.host(name).disk.durableView();
    return all.flatMap(({ path, bytes }) =>
      path.startsWith(prefix) ? { name: path.slice(prefix.length), bytes } : [],
    );
  }

  /** Stops a member, and replaces its files by the result of `change`. They are then all durable. */
  async changeFiles(name: string, change: (files: Files) => Files): Promise<void> {
    const { folder } = this.options;
    await this.stop(name);
    const files = change(this.filesOf(name));
    await this.on(name, async (host) => {
      await makeFolder(host, folder);
      await discardStorage(host, folder);
      for (const file of files) await replaceFile(host, { folder, name: file.name }, file.bytes);
    });
  }
}
