/**
 * The four steps of an online shard split, and the cutover, which caps the last shard and starts a new one after it.
 */
import type { Driver, IdRange } from "./driver.ts";
import { refuse, stall } from "./errors.ts";
import type { Edit, Job, Step } from "./job.ts";
import { closePrimary, deciding } from "./promotion.ts";
import { confirmStep, copy, copySourceOf, erase, isReceivingFrom, openStep, waitForReplicas } from "./replicas.ts";
import { type Child, childrenOf, type Group, type Pool, type PoolState, poolOf, serversOf } from "./topology.ts";

/**
 * Returns the id ranges of a split's child shards. Refuses the request unless they exactly cover the parent's range.
 */
export function rangesOf({ name, range }: Pool, children: readonly Child[]): readonly IdRange[] {
  if (children.length < 2 || children[0]?.min !== range.min)
    refuse(`A split of ${name} needs two or more children, of which the first starts at ${range.min}.`);
  return children.map(({ min }, index) => {
    const next = children[index + 1];
    const max = next === undefined ? range.max : next.min - 1;
    if (max !== null && max < min) refuse(`The children must start at ascending ids within ${name}.`);
    return { min, max };
  });
}

function moving(parent: string, state: PoolState): Edit {
  return (topology) => {
    for (const child of childrenOf(topology, parent)) {
      child.state = state;
      for (const replica of child.replicas) replica.state = "joining";
    }
  };
}

/**
 * Waits until the child shards have caught up with the parent. Each child's primary replicates from the parent's
 * primary, and the child's replicas from their own primary. None of them acknowledges commits.
 */
async function catchUp(job: Job, parent: string, groups: readonly Group[]): Promise<void> {
  const { primary } = job.pool(parent);
  const { applied } = await job.driver.status(primary);
  for (const { servers } of groups)
    for (const server of servers) {
      const source = server === servers[0] ? primary : servers[0]!;
      if (!(await isReceivingFrom(job, server, source))) await job.driver.replicate(job.at(server), source, false);
      await job.waitFor(server, applied);
    }
}

function catchUpStep(parent: string, groups: readonly Group[], then: string, edit?: Edit): Step {
  return {
    text: `replicate ${parent} to its children until they have caught up${then}`,
    run: (job) => catchUp(job, parent, groups).then(() => edit),
  };
}

export function splitSteps(parent: string, groups: readonly Group[]): readonly Step[] {
  const copies = groups.flatMap(({ pool, servers }) =>
    servers.map(
      (server, index): Step => ({
        text: `erase ${server}, and copy ${parent} to it for ${pool}`,
        run: (job) => copy(job, server, index === 0 ? copySourceOf(job.pool(parent)) : servers[0]!),
      }),
    ),
  );
  return [...copies, catchUpStep(parent, groups, "", moving(parent, "copied"))];
}

export function splitReadsSteps(parent: string, groups: readonly Group[]): readonly Step[] {
  return [catchUpStep(parent, groups, ", and route reads to them", moving(parent, "reads"))];
}

export function splitWritesSteps(parent: string, groups: readonly Group[]): readonly Step[] {
  const names = groups.map(({ pool }) => pool);
  const close: Step = {
    text: `make the primary of ${parent} read-only`,
    run: async (job) => deciding(await closePrimary(job, parent, job.pool(parent).primary)),
  };
  const move: Step = {
    text: `wait until ${names.join(" and ")} have applied every transaction, and route writes to them`,
    run: async (job) => {
      const { position } = job.operation.choice!; // Set by the previous step.
      const { primary } = job.pool(parent);
      for (const server of names.map((name) => job.pool(name).primary)) {
        if (!(await isReceivingFrom(job, server, primary))) await job.driver.replicate(job.at(server), primary, false);
        await job.waitFor(server, position);
      }
      return (topology, operation) => {
        moving(parent, "serving")(topology, operation);
        poolOf(topology, parent).state = "retired";
        operation.pools = names;
      };
    },
  };
  return [catchUpStep(parent, groups, ""), close, move, ...names.map(openStep), ...names.map(confirmStep)];
}

export function splitCleanupSteps(parent: string, groups: readonly Group[]): readonly Step[] {
  const prunes = groups.map(
    ({ pool }): Step => ({
      text: `delete the rows of other shards from ${pool}`,
      run: async (job) => {
        const { driver, chunkRows, host } = job.tools;
        const { primary, range } = job.pool(pool);
        while ((await driver.prune(job.at(primary), range, chunkRows)) > 0) host.mark("mysql.chunk-pruned");
        await waitForReplicas(job, pool);
      },
    }),
  );
  const retire: Step = {
    text: `stop replication in ${parent}, and retire its servers`,
    run: async (job) => {
      for (const { server } of job.pool(parent).replicas) {
        await job.driver.closeForWrites(job.at(server));
        await job.driver.detach(job.at(server));
      }
      return (topology) => {
        topology.retired = [...topology.retired, ...serversOf(poolOf(topology, parent))];
        for (const child of childrenOf(topology, parent)) child.parent = null;
        topology.pools = topology.pools.filter(({ name }) => name !== parent);
      };
    },
  };
  return [...prunes, retire];
}

/** Calls `fail` if the pool has rows with ids from `min` on. A cutover would route those ids to an empty shard. */
export async function checkUnused(
  driver: Driver,
  pool: Pool,
  min: number,
  fail: (why: string) => never,
): Promise<void> {
  const count = await driver.countRows(pool.primary, { min, max: null });
  if (count > 0) fail(`${pool.name} already has ${count} rows with ids from ${min}. Choose a higher id.`);
}

export function cutoverSteps(last: string, min: number, { pool: name, servers }: Group): readonly Step[] {
  const create: Step = {
    text: `erase ${servers.join(", ")}, and create the tables of ${last} on them`,
    run: async (job) => {
      const snapshot = await job.driver.snapshot(job.pool(last).primary);
      await snapshot.close();
      for (const server of servers) await erase(job, server, snapshot.schema);
    },
  };
  const cut: Step = {
    text: `check that ${last} has no id from ${min}, and route those ids to ${name}`,
    run: async (job) => {
      await checkUnused(job.driver, job.pool(last), min, stall);
      return (topology, operation) => {
        moving(last, "serving")(topology, operation);
        poolOf(topology, name).parent = null;
        poolOf(topology, last).range = { min: job.pool(last).range.min, max: min - 1 };
        operation.pools = [name];
      };
    },
  };
  return [create, cut, openStep(name), confirmStep(name)];
}
