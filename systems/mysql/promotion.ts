/** Planned promotion, failover and reopening: three ways to choose a primary, with the same steps afterwards. */
import type { Driver, ServerStatus } from "./driver.ts";
import { refuse, stall } from "./errors.ts";
import { attempt, type Edit, type Job, type Step } from "./job.ts";
import { hasReached, type Position } from "./position.ts";
import { confirmStep, follow, isReceivingFrom, openStep } from "./replicas.ts";
import { type Choice, isFollower, type Pool, poolOf, type Replica, replicaOf } from "./topology.ts";

/** A replica with the status that it reported. `status` is null if the replica did not reply. */
type Seen = Replica & { readonly status: ServerStatus | null };

/**
 * Returns the furthest position that a replica has applied or received. With semi-synchronous replication, an
 * acknowledged write may exist only in a relay log.
 */
function newestOf({ applied, replication }: ServerStatus): Position {
  const received = replication?.received ?? applied;
  return hasReached(applied, received) ? applied : received;
}

/**
 * Gets the status of each replica that may be replicating. Standbys come first, so that they win ties for promotion.
 */
function survey(pool: Pool, ask: (server: string) => Promise<ServerStatus>): Promise<readonly Seen[]> {
  const replicas = ["standby", "active", "backup"]
    .flatMap((role) => pool.replicas.filter((replica) => replica.role === role))
    .filter((replica) => isFollower(replica) || replica.state === "unknown");
  return Promise.all(replicas.map(async (replica) => ({ ...replica, status: await attempt(ask(replica.server)) })));
}

function doubtsOf({ server, role, state, status }: Seen): readonly string[] {
  if (role === "backup") return [];
  if (status === null) return [`${server} does not answer`];
  if (state !== "attached") return [`${server} had not caught up with the primary`];
  return (status.replication?.received ?? null) === null ? [`${server} has restarted, and lost its relay log`] : [];
}

/**
 * Chooses the non-backup replica that has received the most as the new primary. Returns null if there is no candidate.
 */
function chooseAmong(seen: readonly Seen[], isSemiSync: boolean): Choice | null {
  const followers = seen.flatMap((one) =>
    isFollower(one) && one.status !== null ? [{ ...one, position: newestOf(one.status) }] : [],
  );
  const candidates = followers.filter(({ role }) => role !== "backup");
  if (candidates.length === 0) return null;
  const { server, position } = candidates.reduce((a, b) => (hasReached(a.position, b.position) ? a : b));
  const doubts = [...(isSemiSync ? [] : ["replication is asynchronous"]), ...seen.flatMap(doubtsOf)];
  const behind = followers.filter((one) => hasReached(position, one.position)).map((one) => one.server);
  return { server, position, isClosed: false, behind, doubts };
}

function accept(choice: Choice | null, pool: Pool, acceptsLoss: boolean, fail: (why: string) => never): Choice {
  if (choice === null) return fail(`${pool.primary} does not answer, and no replica of ${pool.name} can replace it.`);
  if (choice.doubts.length > 0 && !acceptsLoss)
    fail(`A failover of ${pool.name} may lose acknowledged writes: ${choice.doubts.join("; ")}.`);
  return choice;
}

/** Refuses a failover up front if it would stop the replicas and then stall, for lack of a safe replacement. */
export async function checkFailover(
  driver: Driver,
  pool: Pool,
  isSemiSync: boolean,
  acceptsLoss: boolean,
): Promise<void> {
  const [primary, seen] = await Promise.all([
    attempt(driver.status(pool.primary)),
    survey(pool, (server) => driver.status(server)),
  ]);
  if (primary === null) accept(chooseAmong(seen, isSemiSync), pool, acceptsLoss, refuse);
}

/** Returns the replica to promote: `to` if given, or else preferably a standby. Refuses if it is not eligible. */
export function candidateOf(pool: Pool, to: string | null): string {
  const fit = pool.replicas.filter(({ role, state }) => role !== "backup" && state === "attached");
  const wanted = to === null ? (fit.find(({ role }) => role === "standby") ?? fit[0]) : replicaOf(pool, to);
  if (wanted === undefined || !fit.includes(wanted))
    refuse(`Only an attached active or standby replica of ${pool.name} can be promoted.`);
  return wanted.server;
}

/** Makes the pool's primary read-only, and only then reads its final position, which `successor` must reach. */
export async function closePrimary(job: Job, name: string, successor: string): Promise<Choice> {
  const { primary, replicas } = job.pool(name);
  await job.driver.closeForWrites(job.at(primary));
  const { applied } = await job.driver.status(primary);
  const behind = [primary, ...replicas.map(({ server }) => server)];
  return { server: successor, position: applied, isClosed: true, behind, doubts: [] };
}

export function deciding(choice: Choice): Edit {
  return (_, operation) => {
    operation.choice = choice;
  };
}

async function catchUp(job: Job, name: string, server: string, position: Position): Promise<void> {
  if (!(await isReceivingFrom(job, server, job.pool(name).primary))) await follow(job, name, server);
  await job.waitFor(server, position);
}

function switchStep(name: string): Step {
  return {
    text: `wait until the chosen server has applied every transaction, and record it as the primary of ${name}`,
    run: async (job) => {
      const { server, position, isClosed, behind, doubts } = job.operation.choice!; // Set by the previous step.
      const old = job.pool(name).primary;
      if (!isClosed) await job.waitFor(server, position);
      else if (server !== old) await catchUp(job, name, server, position);
      return (topology) => {
        const pool = poolOf(topology, name);
        for (const replica of pool.replicas) {
          if (isFollower(replica)) replica.state = behind.includes(replica.server) ? "joining" : "unknown";
          else if (server !== old && replica.state !== "copying") replica.needsCopy = true;
        }
        const state = isClosed ? "joining" : "detached";
        pool.replicas = pool.replicas.map((one) => (one.server === server ? { ...one, server: old, state } : one));
        pool.primary = server;
        if (doubts.length > 0) pool.loss = { server: old, after: position, reasons: doubts };
      };
    },
  };
}

/** Returns the steps of a planned promotion. If `successor` is the current primary, the steps just reopen the pool. */
export function promoteSteps(name: string, primary: string, successor: string): readonly Step[] {
  const prepare: Step = {
    text: `wait until ${successor} has caught up with ${primary}`,
    run: async (job) => catchUp(job, name, successor, (await job.driver.status(primary)).applied),
  };
  const close: Step = {
    text: `make ${primary} read-only, and choose ${successor}`,
    run: async (job) => deciding(await closePrimary(job, name, successor)),
  };
  return [...(successor === primary ? [] : [prepare]), close, switchStep(name), openStep(name), confirmStep(name)];
}

export function failoverSteps(name: string, primary: string, acceptsLoss: boolean): readonly Step[] {
  const isolate: Step = {
    text: `make ${primary} read-only, or else stop its replicas, and choose the one that has received the most`,
    run: async (job) => {
      const { driver, host } = job.tools;
      const pool = job.pool(name);
      const closed = await attempt(closePrimary(job, name, primary));
      const seen = await survey(pool, async (server) => {
        // Stop the replicas from acknowledging, so that a primary that is alive but unreachable can commit nothing
        // more.
        if (closed === null) await driver.stopReceiving(job.at(server));
        return driver.status(server);
      });
      const choice = chooseAmong(seen, job.topology.isSemiSync);
      if (closed !== null) return deciding({ ...closed, server: choice?.server ?? primary });
      const accepted = accept(choice, pool, acceptsLoss, stall);
      host.mark(accepted.doubts.length === 0 ? "mysql.lossless-failover" : "mysql.lossy-failover");
      return deciding(accepted);
    },
  };
  return [isolate, switchStep(name), openStep(name), confirmStep(name)];
}
