/**
 * The simulated operator on each host of the KV store that runs on `startReplica`. It subscribes to its replica's
 * status, restarts the replica, sometimes with an empty disk, and requests membership changes, including invalid ones.
 * The operators of all hosts do this concurrently.
 */
import type { Host } from "../../../sim/host.ts";
import { Random } from "../../../sim/random.ts";
import type { ReplicaOptions, ReplicaStatus } from "../../../systems/raft/index.ts";
import type { Request } from "../../../systems/raft/replica/decision.ts";
import { discardStorage } from "../../../systems/raft/storage.ts";
import { orExit } from "../../../systems/kit/files.ts";
import { Callbacks } from "./callbacks.ts";
import { checkHealth, type HealthCheck } from "./health.ts";
import { ignoreReplicaError, type Ledger } from "./ledger.ts";
import { CheckedReplica, type Timing } from "./model.ts";
import { drawLimits } from "./retries.ts";
import { withoutSizeLimit } from "./snapshots.ts";
import type { ReplicaContext } from "../settings.ts";

type Options<State, Command, Result> = Omit<ReplicaOptions<State, Command, Result>, "members"> & Timing;

const PAUSE_US_MAX = 500_000;
const SHORT_PAUSE_US_MAX = 50_000;
const STOP_PER_MILLION = 40_000;
const EARLY_STOP_PER_MILLION = 200_000;
const DISCARD_PER_MILLION = 150_000;
const MISTAKE_PER_MILLION = 150_000;
/**
 * Time added to the timeout of calls if the group can change. A membership change takes several heartbeats, which is
 * longer than the clients' shortest timeouts.
 */
const CHANGE_US = 400_000;
/**
 * Highest member id that may be requested during the faults. Trace validation supports 16 members, and the final repair
 * of the group adds a few.
 */
const IDS_MAX = 10;
/**
 * Probability that the simulated operator makes random calls to its replica: together with a start or a stop
 * (`restart`), and at an ordinary step of its loop (`turn`).
 */
const CALLS_PER_MILLION = { restart: 700_000, turn: 100_000 };
/** Probability that a replica is restarted as soon as the first calls after its start have settled. */
const EARLY_RESTART_PER_MILLION = 200_000;
const LIMIT_PER_MILLION = 500_000;

/** What the operators of all hosts share in one run. */
export type Operated = { readonly context: ReplicaContext; readonly ledger: Ledger; readonly health: HealthCheck };

export async function operateReplica<State, Command, Result>(
  host: Host,
  run: Operated,
  options: Options<State, Command, Result>,
): Promise<Operator<State, Command, Result>> {
  const operator = new Operator(host, run, options);
  await operator.start();
  host.spawn("operator", () => operator.work());
  return operator;
}

class Operator<State, Command, Result> {
  /** The current replica. Each call of `start` replaces it. */
  replica!: CheckedReplica<State, Command, Result>;
  readonly #host: Host;
  readonly #options: Options<State, Command, Result>;
  readonly #ledger: Ledger;
  readonly #health: HealthCheck;
  readonly #random: Random;
  #callbacks!: Callbacks<State, Command, Result>;
  /**
   * Settles when the random calls that were made right after the replica's start have settled. Null if there were none,
   * or once `#restartEarly` has taken the promise.
   */
  #firstCalls: Promise<unknown> | null = null;
  #hasList = false;
  #hasSizeLimit = false;

  constructor(host: Host, { context, ledger, health }: Operated, options: Options<State, Command, Result>) {
    this.#host = host;
    this.#ledger = ledger;
    this.#health = health;
    this.#options = { ...options, timeoutUs: options.timeoutUs + (this.#ledger.canChange ? CHANGE_US : 0) };
    this.#random = new Random(String(context.settings.transferDraw), `${host.name}/${host.boot.incarnation}`);
  }

  async start(): Promise<void> {
    const host = this.#host;
    const { founders, nodes, canChange } = this.#ledger;
    const isFounding = host.boot.isClusterFirst && !this.#ledger.running.has(host.name);
    // After the faults, always start with `join` and all host names instead of the list of founders, because all
    // founders may have left the group.
    const mayKeepList = this.#ledger.isUnderFaults() && this.#random.chance(500_000);
    this.#hasList = founders.includes(host.name) && (!canChange || isFounding || mayKeepList);
    const group = this.#hasList ? { members: founders, canChange } : { join: nodes };
    const raft = this.#ledger.isUnderFaults() ? this.#options.raft : withoutSizeLimit(this.#options.raft);
    this.#hasSizeLimit = raft.snapshotBytesMax !== undefined;
    const callbacks = new Callbacks<State, Command, Result>(host, this.#ledger, this.#random);
    const release = this.#ledger.releases.definitionFor(host, this.#options, this.#random);
    const options = callbacks.wrap({ ...this.#options, ...release, ...group, raft });
    const replica = new CheckedReplica<State, Command, Result>(host, this.#ledger, this.#options);
    await replica.start(options);
    callbacks.attach(replica);
    this.replica = replica;
    this.#callbacks = callbacks;
    const notices: ReplicaStatus[][] = [[], []];
    this.#ledger.running.set(host.name, {
      incarnation: host.boot.incarnation,
      replica: replica.unchecked,
      checked: replica,
      notices,
    });
    replica.subscribe((status) => notices[0]!.push(status));
    replica.subscribe((status) => this.#misbehave(replica, status));
    replica.subscribe((status) => notices[1]!.push(status));
    this.#firstCalls = this.#maybeCall(CALLS_PER_MILLION.restart);
  }

  #maybeCall(perMillion: number): Promise<unknown> | null {
    return this.#ledger.isUnderFaults() && this.#random.chance(perMillion) ? this.#callbacks.makeCalls() : null;
  }

  #misbehave(replica: CheckedReplica<State, Command, Result>, { role, term }: ReplicaStatus): void {
    if (!this.#ledger.isUnderFaults() || this.#holdsLastId()) return;
    if (role === "learner" && term === 0 && this.#random.chance(EARLY_STOP_PER_MILLION)) void replica.stop();
    if (!this.#random.chance(30_000)) return;
    const cancel = replica.subscribe(() => cancel());
    replica.transferLeadership(this.#random.chance(100_000) ? this.#random.pick(this.#ledger.nodes) : this.#host.name);
    throw new Error("This listener throws on purpose.");
  }

  async work(): Promise<void> {
    const ledger = this.#ledger;
    // Keep going while the replica is a learner. It may find out only after the group's final repair that its code is
    // too old, and must then still be upgraded.
    while (ledger.phase !== "done" || this.replica.status().role === "learner") {
      if (await this.#restartEarly()) continue;
      // Poll more often while waiting to join, because the member will be a learner only briefly. Do the same during
      // the final repair.
      const isAlert = ledger.isUnderFaults() ? this.replica.status().role === "waiting" : ledger.phase !== "faults";
      await this.#host.timers.sleep(this.#random.between(1, isAlert ? SHORT_PAUSE_US_MAX : PAUSE_US_MAX));
      checkHealth(this.#health, this.#host, this.replica.unchecked);
      const { role, term } = this.replica.status();
      // A listener has stopped the replica. If its term is 0, erase its disk too: such a learner has acknowledged
      // nothing, so it cannot have become a voter.
      if (role === "stopped") await this.#restart(term === 0);
      else if (this.#holdsLastId()) continue;
      else if (ledger.releases.takeTurn(this.#host, this.replica, this.#random)) await this.#restart(false);
      else if (ledger.isUnderFaults()) await this.#takeTurn(role);
      else if (this.#hasSizeLimit) await this.#restart(false);
      else if (ledger.phase !== "faults") await this.#finish(role);
    }
  }

  /**
   * Sometimes restarts a replica that has just started, at once or after its first calls. The next replica then replays
   * those calls from the log while it makes its own. Returns true after a restart.
   */
  async #restartEarly(): Promise<boolean> {
    const calls = this.#firstCalls;
    this.#firstCalls = null;
    if (calls === null || !this.#random.chance(EARLY_RESTART_PER_MILLION)) return false;
    if (this.#random.chance(800_000)) await calls;
    if (!this.#ledger.isUnderFaults() || this.#holdsLastId() || this.replica.status().role === "stopped") return false;
    this.#host.mark("kv.restarted-early");
    await this.#restart(false);
    return true;
  }

  #hasFreeId(): boolean {
    return this.#ledger.newest.roster.nextId <= IDS_MAX;
  }

  /**
   * True if this host is joining the group, and the ids for the faults are used up. Its operator then leaves it alone:
   * after each restart, a call that is still open would admit it under yet another id.
   */
  #holdsLastId(): boolean {
    const [ledger, { name }] = [this.#ledger, this.#host];
    if (!ledger.isUnderFaults() || this.#hasFreeId()) return false;
    return ledger.staying.some((seat) => seat.name === name) && !ledger.voters.includes(name);
  }

  async #takeTurn(role: ReplicaStatus["role"]): Promise<void> {
    const ledger = this.#ledger;
    const random = this.#random;
    void this.#maybeCall(CALLS_PER_MILLION.turn);
    if (role === "removed" && random.chance(500_000)) return this.#restart(random.chance(800_000));
    if (role === "waiting") return random.chance(STOP_PER_MILLION / 4) ? this.#restart(false) : undefined;
    const discards = ledger.canChange && random.chance(role === "learner" ? 700_000 : DISCARD_PER_MILLION);
    if (discards && ledger.tryToDiscard(this.#host.name)) return this.#restart(true);
    if (random.chance(STOP_PER_MILLION)) return this.#restart(false);
    const request = ledger.canChange ? this.#choose() : null;
    if (request === null) return;
    // A membership change is usually proposed after one heartbeat interval, so let many timeouts and aborts fire just
    // before or after that moment.
    const fromUs = random.pick([0, 1, 1, 1, 2]) * this.#options.raft.heartbeatUs;
    const limits = random.chance(LIMIT_PER_MILLION) ? drawLimits(this.#host, random, fromUs) : {};
    await this.replica.change(request, limits).catch(ignoreReplicaError);
  }

  async #finish(role: ReplicaStatus["role"]): Promise<void> {
    const ledger = this.#ledger;
    if (role === "removed") return this.#restart(true);
    if (role === "waiting" && this.#hasList) return this.#restart(false);
    if (role !== "leader" || ledger.phase !== "repair") return;
    const request = ledger.repair();
    if (request !== null) {
      ledger.noteRepairCall(request);
      return this.replica.change(request).catch(ignoreReplicaError);
    }
    ledger.beginHandover(this.#host.name);
    const { replica } = this;
    const { term } = replica.status();
    const hasSuccessor = ledger.voters.some(
      (name) => ledger.statusOf(name)?.role === "follower" && ledger.isSound(name),
    );
    await this.#restart(false);
    if (!ledger.endHandover()) return;
    const details = (): string =>
      `${this.#host.name} stopped in calm as the leader of term ${term}, without an election`;
    this.#host.always(!hasSuccessor || replica.status().term > term, "replica-hands-over", details);
  }

  #choose(): Request | null {
    const ledger = this.#ledger;
    const random = this.#random;
    const waiting = ledger.nodes.filter((host) => ledger.statusOf(host)?.role === "waiting");
    const name = random.pick(waiting.length > 0 && random.chance(500_000) ? waiting : ledger.nodes);
    const isMember = ledger.staying.some((seat) => seat.name === name);
    const sensible = isMember ? (waiting.includes(name) ? "replace" : "remove") : "add";
    const kind = random.chance(MISTAKE_PER_MILLION) ? random.pick(["add", "remove", "replace"] as const) : sensible;
    const isAllowed = kind === "remove" ? ledger.canSpare(name) : this.#hasFreeId();
    return isAllowed ? { kind, name } : null;
  }

  async #restart(erases: boolean): Promise<void> {
    const host = this.#host;
    const { replica } = this;
    void this.#maybeCall(CALLS_PER_MILLION.restart);
    const stopped = Promise.all([replica.stop(), replica.stop()]);
    void this.#maybeCall(CALLS_PER_MILLION.turn);
    await stopped;
    host.mark("kv.replica-stopped");
    const lasts = this.#ledger.running.get(host.name)!.notices.map((notices) => notices.at(-1)?.role);
    const details = (): string => `stop resolved, but the last notices have the roles ${lasts.join(" and ")}`;
    host.always(lasts.join() === "stopped,stopped", "replica-notifies", details);
    if (erases) {
      const id = this.#ledger.ids.get(host.name)!;
      this.#ledger.ids.delete(host.name);
      await orExit(host, () => discardStorage(host, "/raft"));
      this.#ledger.erasedIds.add(id);
    }
    await this.start();
  }
}
