/** A job is one manager's attempt to execute a stored operation, until it ends or another manager takes it over. */
import type { Host } from "../../sim/host.ts";
import { type Driver, ServerError, type ServerStatus, type Target } from "./driver.ts";
import { ManagerError, stall } from "./errors.ts";
import type { TopologyRepository } from "./topology-repository.ts";
import { formatPosition, isInHistory, type Position } from "./position.ts";
import { type Operation, type Pool, poolOf, type ReplicaState, replicaOf, type Topology } from "./topology.ts";

export type ManagerHost = Pick<Host, "clock" | "timers" | "mark">;

export type Tools = {
  readonly host: ManagerHost;
  readonly driver: Driver;
  readonly repository: TopologyRepository;
  readonly chunkRows: number;
  readonly pollUs: number;
  readonly catchUpUs: number;
};

export type Edit = (topology: Topology, operation: Operation) => void;

export type Step = {
  readonly text: string;
  /** The pool that the step changes. The step is skipped if another operation has taken over this pool. */
  readonly pool?: string;
  /**
   * Performs the step, and must be safe to repeat after an interruption. A returned edit of the topology is stored
   * atomically with the step's completion.
   */
  // biome-ignore lint/suspicious/noConfusingVoidType: most steps return nothing
  run(job: Job): Promise<Edit | void>;
};

/** Returns the result of a server call, or null if the server fails or is unreachable. Rethrows a `fenced` error. */
export async function attempt<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ServerError && error.code !== "fenced") return null;
    throw error;
  }
}

export class Job {
  readonly tools: Tools;
  readonly driver: Driver;
  /** The topology as of this job's last stored change. */
  topology: Topology;
  operation: Operation;

  constructor(tools: Tools, topology: Topology, operation: Operation) {
    this.tools = tools;
    this.driver = tools.driver;
    this.topology = topology;
    this.operation = operation;
  }

  at(server: string): Target {
    return { server, epoch: this.operation.epoch };
  }

  pool(name: string): Pool {
    return poolOf(this.topology, name);
  }

  /**
   * Stores an edit of the topology. Throws `superseded` if this job no longer owns the operation, or the operation no
   * longer owns `pool`.
   */
  async change(edit: Edit, pool?: string): Promise<void> {
    [this.topology, this.operation] = await this.tools.repository.change((topology) => {
      const operation = topology.operations.find(({ epoch }) => epoch === this.operation.epoch);
      if (operation === undefined || (pool !== undefined && !operation.pools.includes(pool))) {
        this.tools.host.mark("mysql.superseded");
        throw new ManagerError("superseded", "Another manager has taken over this operation, or has ended it.");
      }
      edit(topology, operation);
      return [topology, operation] as const;
    });
  }

  async setState(pool: string, server: string, state: ReplicaState): Promise<void> {
    if (replicaOf(this.pool(pool), server).state === state) return;
    await this.change((topology) => {
      replicaOf(poolOf(topology, pool), server).state = state;
    }, pool);
  }

  /**
   * Polls until the server has applied `position`, its replication has stopped, or `catchUpUs` has passed. Returns the
   * server's last status.
   */
  async poll(server: string, position: Position): Promise<ServerStatus> {
    const { host, pollUs, catchUpUs } = this.tools;
    const endUs = host.clock.monotonicUs() + catchUpUs;
    for (;;) {
      const status = await this.driver.status(server);
      const { history, replication } = status;
      const isStopped = replication === null || replication.received === null || replication.error !== null;
      if (isInHistory(position, history) || isStopped || host.clock.monotonicUs() >= endUs) return status;
      await host.timers.sleep(pollUs);
    }
  }

  async waitFor(server: string, position: Position): Promise<void> {
    const { history, applied, replication } = await this.poll(server, position);
    if (isInHistory(position, history)) return;
    const why = replication?.error ?? `it is at "${formatPosition(applied)}"`;
    stall(`${server} has not reached "${formatPosition(position)}": ${why}.`);
  }
}
