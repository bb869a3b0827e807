/**
 * Tests the group identity, initial state, backups and restores of `startReplica` under faults. Beside the KV store,
 * the first three nodes run a replicated counter. A simulated operator creates the counter's group anew several times,
 * from a backup or from scratch, and each such group is a generation. One host is left out of each new generation, and
 * keeps running on the data folder of an earlier generation. Like the store, the counter has client ids (counter.ts),
 * versions, drawn Raft options and changes of its members, so a backup must carry all that they need.
 *
 * The counter has its own port and folders, and is hidden from the monitors of Raft, which support only one group.
 */
import type { Eventually } from "../../../run/scenario.ts";
import type { Host } from "../../../sim/host.ts";
import { Random } from "../../../sim/random.ts";
import { orExit } from "../../../systems/kit/files.ts";
import { type ApplyContext, backUpFolder, type RaftOptions, startReplica } from "../../../systems/raft/index.ts";
import { raftOptionsOf } from "../../../systems/raft/replica/options.ts";
import { resultOf } from "../../../systems/raft/replica/outcome.ts";
import { hiddenHosts } from "../hidden-host.ts";
import { applyOnce, type Command, type Counter, CounterClient, type Id, type State } from "./counter.ts";
import { backupOf, type Crowd, crowdNear } from "./crowd.ts";
import { checkProblem } from "./health.ts";
import { ignoreReplicaError, type Ledger } from "./ledger.ts";
import { replicaRaftOptions, withoutSizeLimit } from "./snapshots.ts";
import type { ReplicaContext } from "../settings.ts";

/** One of the successive Raft groups that run the test's counter. Each is created from scratch or from a backup. */
type Generation = {
  readonly number: number;
  /** The host that is left out of this new group, and keeps running an earlier group. Null for the first group. */
  readonly survivor: string | null;
  /** The backup that the group is restored from, or null if it starts from `initial`. */
  readonly restore: Uint8Array | null;
  /** The version of the state machine that this generation runs. It rises with each restore. */
  readonly version: number;
  /** The synthetic clients (crowd.ts) in the backup from which the first group started, or null. */
  readonly crowd: Crowd | null;
  /** The hosts that have formatted a data folder for this group. */
  readonly started: Set<string>;
  /** The hosts that know the identity of this generation's group. */
  readonly founded: Set<string>;
  /** The hosts whose replica of this group has served at least one read. */
  readonly readers: Set<string>;
  /**
   * The `founder` field that every read must return, which identifies the group's initial state. Null until the first
   * read.
   */
  founder: string | null;
  /**
   * The lowest counter value that a read may return: the highest acknowledged value, or at first the value that the
   * restored backup must contain.
   */
  count: number;
};

type History = {
  readonly context: ReplicaContext;
  readonly ledger: Ledger;
  readonly generations: Generation[];
  /**
   * For each host, the group (generation) whose replica it has last started. The entry is removed when that replica is
   * stopped.
   */
  readonly running: Map<string, Generation>;
  readonly issued: Id[];
  /** True once any host has started its operator. */
  isBegun: boolean;
};

const PORT = 7002;
const MEMBERS = 3;
const GENERATIONS_MAX = 6;
const CROWD_GENERATIONS_MAX = 2;
const PAUSE_US_MAX = 150_000;
const FOUNDED_US_MAX = 20_000_000;

/**
 * Returns a tag that differs on each host and in each boot. `initial` puts it in the state, to show whose initial state
 * a member has.
 */
export function founderOf(host: Host): string {
  return `${host.name}/${host.boot.incarnation}`;
}

/** Returns the record of a run's counter, or null if the run has none. */
export function generationsOf(context: ReplicaContext, ledger: Ledger): History | null {
  const { settings, nodes } = context;
  if (settings["hasGenerations"] !== true || nodes.length < MEMBERS) return null;
  const generations = [settings["hasCrowd"] ? firstNear(settings["crowd"] as Crowd["limit"]) : generationOf(0, null)];
  return { context, ledger, generations, running: new Map(), issued: [], isBegun: false };
}

/**
 * Starts a task that runs this host's replica of the counter. The task ends after the faults, once the last group has
 * served a read.
 */
export function operateGenerations(host: Host, history: History): void {
  if (!history.context.nodes.slice(0, MEMBERS).includes(host.name)) return;
  history.isBegun = true;
  host.spawn("generations", () => new CounterOperator(host, history).work());
}

/**
 * Returns the liveness condition that the counter's last group serves a read, even if faults have interrupted its
 * creation or its restore from a backup.
 */
export function lastGenerationServes(history: History | null): Eventually {
  const pending = (): string | null => {
    const { generations, running } = history!;
    const { number, restore } = generations.at(-1)!;
    if (!isAwaited(history!)) return running.size === 0 ? null : "a replica of the counter has not stopped";
    return `generation ${number} of the counter, which is ${restore === null ? "new" : "restored"}, serves no read`;
  };
  const applies = (): boolean => history?.isBegun === true && canRecover(history);
  return { name: "replica-founds", withinUs: FOUNDED_US_MAX, applies, pending };
}

function canRecover({ context: { nodes, settings }, ledger }: History): boolean {
  return settings.healing === "all" && nodes.slice(0, MEMBERS).every((name) => ledger.isSound(name));
}

function isAwaited(history: History): boolean {
  return history.generations.at(-1)!.readers.size === 0 && canRecover(history);
}

function firstNear(limit: Crowd["limit"]): Generation {
  const crowd = crowdNear(limit);
  const state: State = { founder: "0/crowd", count: 0, version: 0, applied: {} };
  return { ...generationOf(0, null), crowd, restore: backupOf(crowd, state) };
}

function generationOf(number: number, survivor: string | null): Generation {
  const hosts = { started: new Set<string>(), founded: new Set<string>(), readers: new Set<string>() };
  return { number, survivor, restore: null, version: 1, crowd: null, ...hosts, founder: null, count: 0 };
}

class CounterOperator {
  readonly #host: Host;
  readonly #context: ReplicaContext;
  readonly #history: History;
  readonly #members: readonly string[];
  readonly #random: Random;
  readonly #hiddenHost: (isClusterFirst: boolean) => Host;
  readonly #client: CounterClient;

  constructor(host: Host, history: History) {
    const { context } = history;
    this.#host = host;
    this.#context = context;
    this.#history = history;
    this.#members = context.nodes.slice(0, MEMBERS);
    this.#random = new Random(String(context.settings.transferDraw), `generations/${founderOf(host)}`);
    this.#hiddenHost = hiddenHosts(host, "Counter");
    const isEager = context.settings["floodsCounter"] === true && founderOf(host) === `${this.#members[0]}/1`;
    this.#client = new CounterClient(host, this.#random, history.issued, isEager);
  }

  async work(): Promise<void> {
    const { name } = this.#host;
    this.#history.running.delete(name);
    for (; this.#isWorking(); await this.#pause()) {
      const generation = this.#generationToRun();
      if (generation === null) continue;
      this.#history.running.set(name, generation);
      await this.#run(generation);
      this.#history.running.delete(name);
    }
  }

  #isWorking(): boolean {
    return this.#history.ledger.isUnderFaults() || isAwaited(this.#history);
  }

  /**
   * Returns the group (generation) whose replica this host should run now, or null if the replica must stay down. While
   * a group is created without a backup, all replicas of earlier groups must be down. The new members could otherwise
   * join an earlier group, as if they were its initial members and had started late.
   */
  #generationToRun(): Generation | null {
    const { generations, running } = this.#history;
    const latest = generations.at(-1)!;
    const own = generations.findLast(({ survivor }) => survivor !== this.#host.name)!;
    if (latest.restore !== null || latest.founded.size >= MEMBERS - 1) return own;
    return own === latest && [...running.values()].every((each) => each === latest) ? own : null;
  }

  async #run(generation: Generation): Promise<void> {
    const { name } = this.#host;
    const { settings } = this.#context;
    const host = this.#hiddenHost(!generation.started.has(name));
    const { number, version } = generation;
    const machine = {
      folder: `/counter-${number}`,
      version,
      initial: (): State => ({ founder: `${number}/${founderOf(host)}`, count: 0, version, applied: {} }),
      upgrade: (state: State, to: number): void => {
        this.#expectVersion(state, to - 1);
        state.version = to;
      },
      apply: (state: State, command: Command, context: ApplyContext): unknown => {
        this.#expectVersion(state, context.version);
        return "id" in command ? resultOf(applyOnce(host, state, command.id)) : this.#apply(generation, state, command);
      },
    };
    const raft = this.#raftOptionsOf(generation);
    // Allow membership changes only in a group that was restored from a backup. In a group that was created from
    // scratch, an initial member that starts late may already belong to a later generation.
    const canChange = generation.restore !== null && raft.hasPreVote && raft.hasCheckQuorum;
    const replica = await startReplica(host, {
      ...machine,
      ...(generation.restore !== null && { restore: generation.restore }),
      members: this.#members,
      port: PORT,
      raft,
      canChange,
      timeoutUs: 2 * settings.electionTimeoutUsMin,
    });
    generation.started.add(name);
    const isCurrent = (): boolean => this.#isWorking() && this.#generationToRun() === generation;
    for (; isCurrent() && this.#random.chance(970_000); await this.#pause()) {
      checkProblem(host, replica.status());
      if (replica.status().group !== null) generation.founded.add(name);
      await this.#use(generation, replica).catch(ignoreReplicaError);
      if (canChange && generation.survivor !== null && this.#random.chance(100_000))
        await replica.removeMember(generation.survivor).catch(ignoreReplicaError);
    }
    await replica.stop();
    if (generation.founder === null || !this.#mayFollow(generation)) return;
    // A stopped member may lack acknowledged commands, so its backup guarantees no minimum value of the counter.
    const backup = await orExit(host, () => backUpFolder(host, machine).catch(ignoreReplicaError));
    if (backup !== undefined) this.#foundNext(generation, backup.bytes, 0);
  }

  /**
   * Returns a generation's Raft options. A generation with many synthetic clients (crowd.ts) uses only the drawn timing
   * and transport, because its snapshots are too large for the small thresholds and chunk sizes that runs draw.
   */
  #raftOptionsOf({ crowd }: Generation): RaftOptions {
    const drawn = withoutSizeLimit(replicaRaftOptions(this.#context.settings));
    const { transport, heartbeatUs, electionTimeoutUsMin, electionTimeoutUsMax } = drawn;
    return crowd ? raftOptionsOf({ transport, heartbeatUs, electionTimeoutUsMin, electionTimeoutUsMax }) : drawn;
  }

  #expectVersion(state: State, version: number): void {
    const details = (): string => `the counter's group is at version ${version}, but its state at ${state.version}`;
    this.#host.always(state.version === version, "replica-versions", details);
  }

  #apply(generation: Generation, state: State, command: Exclude<Command, { id: Id }>): number {
    const { restore } = this.#history.generations[command.generation]!;
    // A command must come from this member's own group, with one exception if neither group was restored from a backup.
    // A leftover member that never learned its group's identity may join the later group, like an initial member that
    // starts late.
    const isOwn = command.generation === generation.number || (restore === null && generation.restore === null);
    const details = (): string =>
      `a member of generation ${generation.number} with the first state ${state.founder} applied ${JSON.stringify(command)}`;
    this.#host.always(isOwn && command.founder === state.founder, "replica-one-group", details);
    return ++state.count;
  }

  /** Reads and increments the counter, and sometimes creates the next group, from a backup or from scratch. */
  async #use(generation: Generation, replica: Counter): Promise<void> {
    const { number, count: acknowledged } = generation;
    const { founder, count } = await replica.read(({ founder, count }) => ({ founder, count }));
    if (generation.restore === null && this.#isLateFounder(generation, founder)) return;
    generation.founder ??= founder;
    const details = (): string =>
      `generation ${number} began with ${generation.founder} and reached ${acknowledged}, but a read has ${founder} and ${count}`;
    this.#host.always(founder === generation.founder && count >= acknowledged, "replica-keeps-state", details);
    generation.readers.add(this.#host.name);
    const command = { founder, generation: number };
    const result = (await replica.submit(command)) as number;
    generation.count = Math.max(generation.count, result);
    if (this.#random.chance(500_000)) await this.#client.useIds(replica, generation.crowd);
    await this.#client.crossLimits(replica, command, this.#raftOptionsOf(generation));
    if (!this.#mayFollow(generation) || !this.#random.chance(200_000)) return;
    if (this.#random.chance(400_000)) return this.#foundNext(generation, null, 0);
    const countMin = generation.count;
    this.#foundNext(generation, (await replica.backup()).bytes, countMin);
  }

  /**
   * Returns true if this host's replica was started for `generation`, but has joined a later group before it served any
   * read. `founder` begins with the number of the group that it has joined.
   */
  #isLateFounder(generation: Generation, founder: string): boolean {
    return !generation.readers.has(this.#host.name) && Number.parseInt(founder, 10) > generation.number;
  }

  #mayFollow(generation: Generation): boolean {
    const { generations } = this.#history;
    const isFounded = generation.founded.size >= MEMBERS - 1;
    const countMax = generation.crowd === null ? GENERATIONS_MAX : CROWD_GENERATIONS_MAX;
    const isLast = generations.length >= countMax || !this.#history.ledger.isUnderFaults();
    return generation === generations.at(-1) && isFounded && !isLast;
  }

  #foundNext(previous: Generation, restore: Uint8Array | null, count: number): void {
    const { generations } = this.#history;
    // Never restore the same backup twice. That would be safe only with all members of the earlier groups down, as when
    // a group is created without a backup.
    const isRepeated = generations.some(
      ({ restore: used }) =>
        used !== null && used.length === restore?.length && used.every((it, i) => it === restore[i]),
    );
    if (!this.#mayFollow(previous) || isRepeated) return;
    const next = generationOf(generations.length, this.#random.pick(this.#members));
    const { founder, crowd, version } = previous;
    generations.push(restore === null ? next : { ...next, restore, count, founder, crowd, version: version + 1 });
    this.#host.mark(restore === null ? "kv.group-refounded" : "kv.group-restored");
  }

  #pause(): Promise<void> {
    return this.#host.timers.sleep(this.#random.between(1, PAUSE_US_MAX));
  }
}
