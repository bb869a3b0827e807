/**
 * Tests the identity, first state, backups and restores of `startReplica` under faults. Beside the store, the first three
 * nodes run a counter, whose group an operator founds again and again, from a backup or from nothing. Each time, one
 * host is left out, and keeps running the folder of an earlier group.
 *
 * The counter has its own port and folders, and is hidden from the monitors of Raft, which know only one group.
 */
import type { Disk, Host } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { orExit } from "../../systems/kit/files.ts";
import { backUpFolder, type Replica, startReplica } from "../../systems/raft/index.ts";
import { raftOptions } from "../raft/options.ts";
import { checkProblem } from "./replica-health.ts";
import { ignoreReplicaError, ledgerOf } from "./replica-ledger.ts";
import type { KvContext } from "./settings.ts";

/** The counter. `founder` differs in each call of `initial`, so it shows which first state a member has. */
type State = { founder: string; count: number };
/** An increment, with the first state that its sender has read, and the generation of the sender's folder. */
type Command = { readonly founder: string; readonly generation: number };

/** One founding of the counter's group. */
type Generation = {
  readonly number: number;
  /** The host that is left out of this founding, or null in the first. */
  readonly survivor: string | null;
  /** The backup that the group is restored from, or null if it starts from `initial`. */
  readonly restore: Uint8Array | null;
  /** The hosts that have formatted a folder for this generation. */
  readonly started: Set<string>;
  /** The hosts that know the identity of this generation's group. */
  readonly founded: Set<string>;
  /** The hosts on whose folder of this generation a read has succeeded. */
  readonly readers: Set<string>;
  /** The first state that reads must return, or null until the first read. */
  founder: string | null;
  /** The highest count that has been acknowledged, or that the backup must contain. */
  count: number;
};

type History = {
  readonly generations: Generation[];
  /** The generation of the folder that each host has last started, while its replica has not been stopped. */
  readonly running: Map<string, Generation>;
};

const PORT = 7002;
const MEMBERS = 3;
const GENERATIONS_MAX = 6;
const RUNS_PER_MILLION = 350_000;
const PAUSE_US_MAX = 150_000;
/** A prefix for the names of the counter's files. Monitors recognize the store's log by the names of its files. */
const PREFIX = "counter-";

const histories: WeakMap<KvContext, History> = new WeakMap();

/** Returns a text for the store's `initial` that differs on each host and in each boot. */
export function founderOf(host: Host): string {
  return `${host.name}/${host.boot.incarnation}`;
}

/** Starts this host's part in the counter's group, in the runs that have one. It ends with the faults. */
export function operateGenerations(host: Host, context: KvContext): void {
  const members = context.nodes.slice(0, MEMBERS);
  const hasCounter = new Random(String(context.settings.transferDraw), "generations").chance(RUNS_PER_MILLION);
  if (!hasCounter || members.length < MEMBERS || !members.includes(host.name)) return;
  const history = histories.get(context) ?? { generations: [generationOf(0, null)], running: new Map() };
  histories.set(context, history);
  host.spawn("generations", () => new CounterOperator(host, context, history).work());
}

function generationOf(number: number, survivor: string | null): Generation {
  const hosts = { started: new Set<string>(), founded: new Set<string>(), readers: new Set<string>() };
  return { number, survivor, restore: null, ...hosts, founder: null, count: 0 };
}

class CounterOperator {
  readonly #host: Host;
  readonly #context: KvContext;
  readonly #history: History;
  readonly #members: readonly string[];
  readonly #random: Random;
  readonly #disk: Disk;

  constructor(host: Host, context: KvContext, history: History) {
    this.#host = host;
    this.#context = context;
    this.#history = history;
    this.#members = context.nodes.slice(0, MEMBERS);
    this.#random = new Random(String(context.settings.transferDraw), `generations/${founderOf(host)}`);
    this.#disk = withPrefixedNames(host.disk);
  }

  async work(): Promise<void> {
    const { name } = this.#host;
    this.#history.running.delete(name);
    for (; ledgerOf(this.#context).isUnderFaults(); await this.#pause()) {
      const generation = this.#generationToRun();
      if (generation === null) continue;
      this.#history.running.set(name, generation);
      await this.#run(generation);
      this.#history.running.delete(name);
    }
  }

  /**
   * Returns the generation whose folder this host should run now, or null if it must stay down. A founding without a
   * backup needs all earlier members down, because its founders could otherwise take themselves for late founders of an
   * earlier group.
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
    const host = hiddenHost(this.#host, this.#disk, !generation.started.has(name));
    const machine = {
      folder: `/counter-${generation.number}`,
      initial: (): State => ({ founder: `${generation.number}/${founderOf(host)}`, count: 0 }),
      apply: (state: State, command: Command): number => this.#apply(generation, state, command),
    };
    const replica = await startReplica(host, {
      ...machine,
      ...(generation.restore !== null && { restore: generation.restore }),
      members: this.#members,
      port: PORT,
      raft: raftOptions(settings),
      timeoutUs: 2 * settings.electionTimeoutUsMin,
    });
    generation.started.add(name);
    const isCurrent = (): boolean => ledgerOf(this.#context).isUnderFaults() && this.#generationToRun() === generation;
    for (; isCurrent() && this.#random.chance(970_000); await this.#pause()) {
      checkProblem(host, replica.status());
      if (replica.status().group !== null) generation.founded.add(name);
      await this.#use(generation, replica).catch(ignoreReplicaError);
    }
    await replica.stop();
    if (generation.founder === null || !this.#mayFollow(generation)) return;
    // A stopped member may lack acknowledged commands, so its backup promises no count.
    const backup = await orExit(host, () => backUpFolder(host, machine).catch(ignoreReplicaError));
    if (backup !== undefined) this.#foundNext(generation, backup.bytes, 0);
  }

  #apply(generation: Generation, state: State, command: Command): number {
    const { restore } = this.#history.generations[command.generation]!;
    // A survivor that never learned its group's identity may join a later group without a backup, as a late founder.
    const isOwn = command.generation === generation.number || (restore === null && generation.restore === null);
    const details = (): string =>
      `a member of generation ${generation.number} with the first state ${state.founder} applied ${JSON.stringify(command)}`;
    this.#host.always(isOwn && command.founder === state.founder, "replica-one-group", details);
    return ++state.count;
  }

  /** Reads and increments the counter, and sometimes founds the next generation. */
  async #use(generation: Generation, replica: Replica<State, Command, number>): Promise<void> {
    const { number, count: acknowledged } = generation;
    const { founder, count } = await replica.read((state) => state);
    if (generation.restore === null && this.#isLateFounder(generation, founder)) return;
    generation.founder ??= founder;
    const details = (): string =>
      `generation ${number} began with ${generation.founder} and reached ${acknowledged}, but a read has ${founder} and ${count}`;
    this.#host.always(founder === generation.founder && count >= acknowledged, "replica-keeps-state", details);
    generation.readers.add(this.#host.name);
    const result = await replica.submit({ founder, generation: number });
    generation.count = Math.max(generation.count, result);
    if (!this.#mayFollow(generation) || !this.#random.chance(200_000)) return;
    if (this.#random.chance(400_000)) return this.#foundNext(generation, null, 0);
    const countMin = generation.count;
    this.#foundNext(generation, (await replica.backup()).bytes, countMin);
  }

  /** Returns true if this host's folder, on which no read has succeeded yet, has joined a later generation. */
  #isLateFounder(generation: Generation, founder: string): boolean {
    return !generation.readers.has(this.#host.name) && Number.parseInt(founder, 10) > generation.number;
  }

  #mayFollow(generation: Generation): boolean {
    const { generations } = this.#history;
    const isFounded = generation.founded.size >= MEMBERS - 1;
    return generation === generations.at(-1) && isFounded && generations.length < GENERATIONS_MAX;
  }

  #foundNext(previous: Generation, restore: Uint8Array | null, count: number): void {
    const { generations } = this.#history;
    // Two restores of one backup need all earlier members down, like a founding without a backup.
    const isRepeated = restore !== null && generations.some((each) => each.restore?.join() === restore.join());
    if (!this.#mayFollow(previous) || isRepeated) return;
    const next = generationOf(generations.length, this.#random.pick(this.#members));
    generations.push(restore === null ? next : { ...next, restore, count, founder: previous.founder });
    this.#host.mark(restore === null ? "kv.group-refounded" : "kv.group-restored");
  }

  #pause(): Promise<void> {
    return this.#host.timers.sleep(this.#random.between(1, PAUSE_US_MAX));
  }
}

/** Returns a view of the host that has this disk and this `isClusterFirst`, and publishes nothing to monitors. */
function hiddenHost(host: Host, disk: Disk, isClusterFirst: boolean): Host {
  const nothing = (): void => undefined;
  return overriding(host, {
    disk,
    boot: { ...host.boot, isClusterFirst },
    observe: nothing,
    channel: () => ({ hasSubscribers: false, publish: nothing }),
    mark: (name) => (name === "raft.foreign-disk-refused" ? host.mark(name) : undefined),
    log: (message, ...rest) => host.log(`Counter: ${message}`, ...rest),
  });
}

function withPrefixedNames(disk: Disk): Disk {
  const stored = (path: string): string => path.replace(/^(\/[^/]+\/)/, `$1${PREFIX}`);
  return overriding(disk, {
    open: (path, options) => disk.open(stored(path), options),
    rename: (from, to) => disk.rename(stored(from), stored(to)),
    unlink: (path) => disk.unlink(stored(path)),
    list: async (path) => (await disk.list(path)).map((name) => name.slice(PREFIX.length)),
  });
}

/** Returns an object that has the members of `overrides`, and otherwise those of `target`. */
function overriding<T extends object>(target: T, overrides: Partial<T>): T {
  return new Proxy(overrides as T, {
    get: (own, key) => {
      if (Object.hasOwn(own, key)) return Reflect.get(own, key);
      const value: unknown = Reflect.get(target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
