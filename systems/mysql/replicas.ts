/** Copying, attaching and removing replicas. */
import type { Checksum } from "./driver.ts";
import { refuse, stall } from "./errors.ts";
import { attempt, type Job, type Step } from "./job.ts";
import { isInHistory } from "./position.ts";
import { isFollower, mustAcknowledge, type Pool, poolOf, replicaOf } from "./topology.ts";

const EVERY_ID = { min: 0, max: null };

/** Returns the server to copy a pool from: an attached replica that serves no reads, or else the primary. */
export function copySourceOf({ primary, replicas }: Pool): string {
  const idle = replicas.find(({ role, state }) => role !== "active" && state === "attached");
  return idle?.server ?? primary;
}

export async function erase(job: Job, server: string, schema: readonly string[]): Promise<void> {
  await job.driver.closeForWrites(job.at(server));
  await job.driver.detach(job.at(server));
  await job.driver.reset(job.at(server), schema);
}

/** Replaces the server's data with a snapshot of `source`, and verifies the copy. At most two chunks are in memory. */
export async function copy(job: Job, server: string, source: string): Promise<void> {
  const { driver, chunkRows, host } = job.tools;
  const snapshot = await driver.snapshot(source);
  let copied = 0;
  let expected: readonly Checksum[] | undefined;
  try {
    await erase(job, server, snapshot.schema);
    let chunk = await snapshot.next(chunkRows);
    while (chunk !== null) {
      copied += chunk.rows.length;
      [chunk] = await Promise.all([snapshot.next(chunkRows), driver.load(job.at(server), chunk)]);
      host.mark("mysql.chunk-copied");
    }
    if (driver.checksums !== undefined) expected = await snapshot.checksums?.();
  } finally {
    await snapshot.close();
  }
  if (expected !== undefined) checkCopy(server, source, expected, await driver.checksums!(server));
  else {
    const found = await driver.countRows(server, EVERY_ID);
    if (found !== copied) stall(`${server} has ${found} rows, but ${copied} were copied to it.`);
  }
  await driver.setPosition(job.at(server), snapshot.position);
}

function checkCopy(server: string, source: string, expected: readonly Checksum[], found: readonly Checksum[]): void {
  const textOf = (checksums: readonly Checksum[], name: string): string => {
    const one = checksums.find(({ table }) => table === name);
    return one === undefined ? "no such table" : `${one.rows} rows with the checksum ${one.hash}`;
  };
  for (const { table } of [...expected, ...found]) {
    const original = textOf(expected, table);
    const copied = textOf(found, table);
    if (copied !== original) stall(`The copy of ${table} differs: ${server} has ${copied}, and ${source} ${original}.`);
  }
}

/**
 * Starts replication from the pool's primary. This discards the replica's relay log, so it first stores the state
 * `joining`, from which a later failover learns that acknowledged writes may be missing.
 */
export async function follow(job: Job, name: string, server: string): Promise<void> {
  await job.setState(name, server, "joining");
  const pool = job.pool(name);
  await job.driver.replicate(job.at(server), pool.primary, mustAcknowledge(pool, server));
}

export async function isReceivingFrom(job: Job, server: string, source: string): Promise<boolean> {
  const { replication } = await job.driver.status(server);
  return replication?.source === source && replication.isReceiving;
}

/**
 * Waits for a joining replica to catch up. It becomes `attached` if it does, `detached` if it has diverged or its
 * replication has failed, and otherwise stays `joining`.
 */
async function confirm(job: Job, name: string, server: string): Promise<void> {
  const { primary } = job.pool(name);
  const goal = (await job.driver.status(primary)).applied;
  const acknowledges = mustAcknowledge(job.pool(name), server);
  let status = await job.poll(server, goal);
  // Retry `follow` if the replica has the wrong acknowledgement mode. After a failed `follow`, it may still replicate
  // from this primary with its earlier settings, as in the child of a split.
  if (status.replication?.source === primary && status.replication.acknowledges === !acknowledges) {
    await follow(job, name, server);
    status = await job.poll(server, goal);
  }
  const { applied, history, replication } = status;
  if (replication?.source !== primary) return;
  const isPrefix = isInHistory(applied, (await job.driver.status(primary)).history);
  if (replication.error !== null || !isPrefix) {
    job.tools.host.mark("mysql.cannot-follow");
    await job.driver.detach(job.at(server));
    await job.setState(name, server, "detached");
  } else if (replication.isReceiving && isInHistory(goal, history)) await job.setState(name, server, "attached");
}

/**
 * Returns the step that points the replicas at the pool's primary and makes it writable. It ignores failing replicas.
 */
export function openStep(name: string): Step {
  return {
    text: `point the replicas of ${name} at its primary, and open it for writes`,
    pool: name,
    run: async (job) => {
      const { primary, replicas } = job.pool(name);
      await job.driver.detach(job.at(primary));
      await Promise.all(replicas.filter(isFollower).map(({ server }) => attempt(follow(job, name, server))));
      await job.driver.openForWrites(job.at(primary), job.topology.isSemiSync);
    },
  };
}

export function confirmStep(name: string): Step {
  return {
    text: `wait for the replicas of ${name} to catch up`,
    pool: name,
    run: async (job) => {
      for (const { server } of job.pool(name).replicas.filter(isFollower)) await attempt(confirm(job, name, server));
    },
  };
}

function attachStep(name: string, server: string): Step {
  return {
    text: `replicate to ${server}, after a new copy if it cannot follow the primary, and wait until it has caught up`,
    run: async (job) => {
      const stateOf = (): string => replicaOf(job.pool(name), server).state;
      for (const _ of ["as it is", "after a copy"]) {
        if (stateOf() === "detached" || stateOf() === "copying") {
          await job.setState(name, server, "copying");
          await copy(job, server, copySourceOf(job.pool(name)));
        }
        await follow(job, name, server);
        await confirm(job, name, server);
        if (stateOf() !== "detached") break;
      }
      if (stateOf() !== "attached") stall(`${server} has not caught up with the primary of ${name}.`);
    },
  };
}

export function cloneSteps(name: string, server: string): readonly Step[] {
  const copyStep: Step = {
    text: `erase ${server}, and copy ${name} to it`,
    run: async (job) => {
      await copy(job, server, copySourceOf(job.pool(name)));
      return (topology) => {
        replicaOf(poolOf(topology, name), server).state = "joining";
      };
    },
  };
  return [copyStep, attachStep(name, server)];
}

export function rejoinSteps(name: string, server: string): readonly Step[] {
  const compare: Step = {
    text: `make ${server} read-only, and compare its transactions with the primary's; erase it if it has others`,
    run: async (job) => {
      const { driver, host } = job.tools;
      const { state, needsCopy } = replicaOf(job.pool(name), server);
      if (state === "copying") return;
      if (state === "attached") await job.setState(name, server, "joining");
      await driver.closeForWrites(job.at(server));
      await driver.detach(job.at(server));
      const { applied } = await driver.status(server);
      const isPrefix = isInHistory(applied, (await driver.status(job.pool(name).primary)).history);
      if (!isPrefix) host.mark("mysql.diverged");
      return (topology) => {
        const replica = replicaOf(poolOf(topology, name), server);
        replica.state = isPrefix && !needsCopy ? "joining" : "copying";
        replica.needsCopy = false;
      };
    },
  };
  return [compare, attachStep(name, server)];
}

/** Waits until the attached replicas have applied every transaction that the primary has now. */
export async function waitForReplicas(job: Job, name: string): Promise<void> {
  const { primary, replicas } = job.pool(name);
  const { applied } = await job.driver.status(primary);
  for (const { server, state } of replicas) if (state === "attached") await job.waitFor(server, applied);
}

export function checkRemoval(pool: Pool, server: string, isSemiSync: boolean): void {
  replicaOf(pool, server);
  const hasOther = pool.replicas.some((one) => one.server !== server && one.role !== "backup" && isFollower(one));
  if (isSemiSync && pool.state === "serving" && !hasOther)
    refuse(`No other replica of ${pool.name} acknowledges commits. Clone or rejoin one first.`);
}

export function removeSteps(name: string, server: string, isGone: boolean): readonly Step[] {
  const stop: Step = {
    text: isGone ? `stop routing reads to ${server}` : `stop routing reads to ${server}, and stop its replication`,
    run: async (job) => {
      if (isFollower(replicaOf(job.pool(name), server))) await job.setState(name, server, "unknown");
      if (isGone) return;
      await job.driver.closeForWrites(job.at(server));
      await job.driver.detach(job.at(server));
    },
  };
  const retire: Step = {
    text: `wait until the other replicas have what ${server} acknowledged, and retire it`,
    run: async (job) => {
      if (job.pool(name).state === "serving") await waitForReplicas(job, name);
      return (topology) => {
        const pool = poolOf(topology, name);
        pool.replicas = pool.replicas.filter((replica) => replica.server !== server);
        if (!isGone) topology.retired = [...topology.retired, server];
      };
    },
  };
  return [stop, retire];
}
