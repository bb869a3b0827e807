/**
 * The MySQL manager: runs operations step by step, and stores each step's completion so that any manager can resume.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Driver, TopologyStore } from "./driver.ts";
import { checkRequest } from "./format.ts";
import { Job, type ManagerHost, type Tools } from "./job.ts";
import { type Layout, topologyOf } from "./layout.ts";
import { TopologyRepository } from "./topology-repository.ts";
import { begin, checkEmpty, checkServers, stepsOf } from "./requests.ts";
import { type Routing, shardsOf } from "./routing.ts";
import { childrenOf, type Loss, type Operation, poolOf, type Request, type Topology } from "./topology.ts";

export type ManagerOptions = {
  readonly driver: Driver;
  readonly store: TopologyStore;
  /** Passes the routing configuration to the application. Calls from several managers may arrive out of order. */
  readonly publish?: (routing: Routing) => Promise<void>;
  /** Called before each step. `index` counts from 0. */
  readonly onStep?: (text: string, index: number, count: number) => void;
  /** Number of rows that are copied or deleted in one batch. Default: 2,000. */
  readonly chunkRows?: number;
  /** The interval between status polls of a replica that is catching up. Default: 10 ms. */
  readonly pollUs?: number;
  /** How long a replica may take to catch up. Default: 60 s. */
  readonly catchUpUs?: number;
};

export type Report = {
  readonly request: Request;
  /** The pool's primary after `promote`, `failover` or `reopen`. Null for other requests. */
  readonly primary: string | null;
  /** Describes the acknowledged writes that this failover may have lost. Null if none can have been lost. */
  readonly loss: Loss | null;
  /** The replicas in the operation's pools that are not attached afterwards, and so need a `rejoin` request. */
  readonly notAttached: readonly string[];
};

/**
 * Manages sharded MySQL servers. Methods reject with ManagerError, ServerError, or an error of the store or `publish`.
 */
export type Manager = {
  /** Stores the initial topology, sets up replication, and makes the primaries writable. */
  init(layout: Layout): Promise<readonly Report[]>;
  /** A dry run: validates the request as `run` would, and returns a description of each step. It changes nothing. */
  plan(request: Request): Promise<readonly string[]>;
  /** Executes a request. If a step fails, the operation stays stored, and `resume` can continue it. */
  run(request: Request): Promise<Report>;
  /**
   * Takes over and completes all unfinished operations, or those of one pool. If some fail, it still tries the rest,
   * and then throws the first error.
   */
  resume(pool?: string): Promise<readonly Report[]>;
  topology(): Promise<Topology>;
  routing(): Promise<Routing>;
};

function reportOf({ topology, operation }: Job): Report {
  const { request, choice } = operation;
  const pools = topology.pools.filter(({ name, state }) => state === "serving" && operation.pools.includes(name));
  const pool = choice === null || request.kind === "split-writes" ? undefined : pools[0];
  const replicas = pools.flatMap((one) => one.replicas);
  return {
    request,
    primary: pool?.primary ?? null,
    loss: pool !== undefined && choice!.doubts.length > 0 ? pool.loss : null,
    notAttached: replicas.filter(({ state }) => state !== "attached").map(({ server }) => server),
  };
}

export function createManager(host: ManagerHost, options: ManagerOptions): Manager {
  refuseUnknown("createManager", options, { names: "driver store publish onStep chunkRows pollUs catchUpUs" });
  const { driver, chunkRows = 2_000, pollUs = 10_000, catchUpUs = 60_000_000 } = options;
  for (const [name, value] of Object.entries({ chunkRows, pollUs, catchUpUs }))
    if (!Number.isSafeInteger(value) || value < 1) throw new RangeError(`${name} must be an integer from 1.`);
  const repository = new TopologyRepository(options.store, options.publish);
  const tools: Tools = { host, driver, repository, chunkRows, pollUs, catchUpUs };

  const complete = async (job: Job): Promise<Report> => {
    const steps = stepsOf(job.operation);
    while (job.operation.step < steps.length) {
      const step = steps[job.operation.step]!;
      const isDue = step.pool === undefined || job.operation.pools.includes(step.pool);
      if (isDue) options.onStep?.(step.text, job.operation.step, steps.length);
      const edit = isDue ? await step.run(job) : undefined;
      host.mark("mysql.step-done");
      await job.change((topology, operation) => {
        edit?.(topology, operation);
        if (++operation.step === steps.length)
          topology.operations = topology.operations.filter((one) => one !== operation);
      });
    }
    return reportOf(job);
  };

  const plan = async (request: Request): Promise<readonly string[]> => {
    checkRequest(request);
    const { topology } = await repository.read();
    const before = { ...topology };
    const operation = begin(topology, request);
    await checkServers(driver, before, request);
    const ended = before.operations.filter((one) => !topology.operations.includes(one));
    const dissolved =
      "pool" in request ? childrenOf(before, request.pool).filter((one) => !topology.pools.includes(one)) : [];
    return [
      ...ended.map((one) => `abandon the unfinished ${one.request.kind}`),
      ...dissolved.map(({ name }) => `dissolve ${name}, and list its servers as spares`),
      ...stepsOf(operation).map(({ text }) => text),
    ];
  };

  const takeOver = (known: Operation): Promise<Job | null> =>
    repository.change((topology) => {
      const operation = topology.operations.find(({ epoch }) => epoch === known.epoch);
      if (operation === undefined) return null;
      operation.epoch = ++topology.epoch;
      return new Job(tools, topology, operation);
    });

  const resume = async (pool?: string): Promise<readonly Report[]> => {
    const { version, topology } = await repository.read();
    if (pool !== undefined) poolOf(topology, pool);
    // Publish first: a manager may have been killed after storing a change but before publishing its routing.
    await repository.publishRouting(version, topology);
    const reports: Report[] = [];
    const failures: unknown[] = [];
    for (const operation of topology.operations) {
      const { pools, request } = operation;
      if (pool !== undefined && !pools.includes(pool) && !("pool" in request && request.pool === pool)) continue;
      try {
        const job = await takeOver(operation);
        if (job !== null) reports.push(await complete(job));
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
    return reports;
  };

  return {
    init: async (layout) => {
      const topology = topologyOf(layout);
      for (const server of layout.spares) await checkEmpty(driver, server);
      for (const { name } of topology.pools) begin(topology, { kind: "reopen", pool: name });
      await repository.create(topology);
      return resume();
    },
    plan,
    run: async (request) => {
      await plan(request);
      return complete(await repository.change((topology) => new Job(tools, topology, begin(topology, request))));
    },
    resume,
    topology: async () => (await repository.read()).topology,
    routing: async () => {
      const { version, topology } = await repository.read();
      return { version, shards: shardsOf(topology) };
    },
  };
}
