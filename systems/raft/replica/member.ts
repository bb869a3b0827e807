/**
 * The life cycle of one replica: it reads its member id from disk or waits to be assigned one, runs a Raft node, and
 * shuts down.
 */
import { DiskError, type Host } from "../../../sim/host.ts";
import { releaseFolder } from "../../kit/demands.ts";
import { type DiskHost, orExit } from "../../kit/files.ts";
import { LimitedLog } from "../../kit/limited-log.ts";
import { AbandonedError } from "../boot.ts";
import { isVoter } from "../configuration.ts";
import type { NodeId } from "../message.ts";
import { type RaftNode, reportRefusal, startRaftNode } from "../node.ts";
import { UntrustedDiskError } from "../recovery.ts";
import { discardStorage } from "../storage.ts";
import { Calls } from "./calls.ts";
import { EventLog } from "./event-log.ts";
import { type Identity, identify, MismatchError, recordFounders } from "./founders.ts";
import { Group, type GroupMember } from "./group.ts";
import { Machine } from "./machine.ts";
import { Notices, type ReplicaStatus } from "./notices.ts";
import type { ReplicaOptions, Settings } from "./options.ts";
import { type Requester, Requests } from "./requests.ts";
import { firstRoster } from "./roster.ts";

const STOPPED = "This replica has been stopped.";
export const HOST_ENDED = "The host of this replica has ended.";
const REMOVED = "This member has been removed. To add it again, start it with an empty folder and the option join.";
const HOW_TO_JOIN = "Start it with the option join, and call addMember or replaceMember on a member with canChange.";
/**
 * Number of times per heartbeat interval that a stopping member checks whether its handover and its calls are complete.
 */
const STOP_TICKS = 5;

export class Member<State, Command> implements GroupMember, Requester {
  readonly calls: Calls;
  readonly machine: Machine<State, Command>;
  readonly group: Group;
  readonly requests: Requests;
  readonly notices: Notices;
  readonly log: LimitedLog;
  node: RaftNode | null = null;
  isRecorded = true;
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #storageHost: DiskHost;
  /** The role and the problem that `status` reports while the replica has no Raft node. */
  #absence: { readonly role: "waiting" | "refused"; readonly problem: string };
  /** The background work on the folder that continues after `start`, such as joining a group. Shutdown waits for it. */
  #background: Promise<void> | null = null;
  #events: EventLog | null = null;
  /** Cancels the notification of the listeners at the end of the host. Undefined if none is registered. */
  #cancelFinalNotice: (() => void) | undefined;
  #stopped: Promise<void> | null = null;
  #isClosed = false;

  constructor(host: Host, settings: Settings, options: Omit<ReplicaOptions<State, Command, unknown>, "members">) {
    this.#host = host;
    this.#settings = settings;
    this.#absence = { role: "refused", problem: "This member stays out of the cluster. Its disk has failed." };
    this.log = new LimitedLog(host);
    this.calls = new Calls(host, settings, this);
    this.machine = new Machine(options, this.calls);
    this.group = new Group(host, settings, this);
    this.requests = new Requests(host, settings, this);
    this.notices = new Notices(host, () => this.status());
    // Writes wait while the disk is full. This `sleep` rejects once the replica is closed, so that `stop` does not wait
    // forever.
    const sleep = (delayUs: number): Promise<void> =>
      this.#isClosed ? Promise.reject(new AbandonedError("ENOSPC", "the disk is full")) : host.timers.sleep(delayUs);
    const timers: DiskHost["timers"] = { after: (...given) => host.timers.after(...given), sleep };
    this.#storageHost = { disk: host.disk, mark: (name) => host.mark(name), timers };
  }

  get problem(): string | null {
    if (this.#stopped !== null) return STOPPED;
    if (this.#host.lifetime?.hasEnded === true) return HOST_ENDED;
    if (this.node === null) return this.#absence.problem;
    return this.group.isRemoved ? REMOVED : null;
  }

  status(): ReplicaStatus {
    const { node, group } = this;
    const role = this.#role();
    const isActive = node !== null && role !== "removed" && role !== "stopped";
    const leader = (isActive ? group.nameOf(node.leader) : null) ?? null;
    return { role, leader, term: node?.term ?? 0, applied: node?.applied ?? 0, problem: this.problem };
  }

  #role(): ReplicaStatus["role"] {
    const { node } = this;
    if (this.#stopped !== null || this.#host.lifetime?.hasEnded === true) return "stopped";
    if (node === null) return this.#absence.role;
    if (this.group.isRemoved) return "removed";
    if (node.isLeader) return "leader";
    return isVoter(node.appliedConfiguration, node.id) ? "follower" : "learner";
  }

  readonly onChange = (): void => {
    if (this.node !== null) this.group.follow(this.node);
    if (this.group.isRemoved) this.calls.abandonAll(REMOVED);
    this.#events?.update();
    this.notices.update();
  };

  /** Arranges that the listeners are notified if the host ends before this replica has stopped. */
  watchHost(): void {
    this.#cancelFinalNotice = this.#host.lifetime?.afterEnd(() => this.#notifyNow());
  }

  #notifyNow(): void {
    this.notices.update();
    this.notices.deliver();
  }

  async start(): Promise<void> {
    const host = this.#host;
    const { members, folder, canChange } = this.#settings;
    const isFirst = host.boot.isClusterFirst && !this.calls.usage.hasStopped;
    let identity: Identity;
    try {
      identity = await orExit(host, () => identify(host, { name: host.name, folder, members, isFirst, canChange }));
    } catch (error) {
      if (error instanceof UntrustedDiskError && canChange) return this.#wait(error.message);
      if (!(error instanceof UntrustedDiskError || error instanceof MismatchError)) throw error;
      const reason = error instanceof MismatchError ? error.message : `${error.message} ${HOW_TO_JOIN}`;
      reportRefusal(host, reason);
      return this.#stayOut(reason);
    }
    const isInDoubt = canChange && identity.isNew === true;
    this.group.port.isMuted = isInDoubt;
    await this.#boot(identity);
    if (isInDoubt) this.#inBackground(() => this.#withdrawIfIdUsed(identity.founders));
    if (!this.isRecorded) this.#inBackground(() => this.#recordOnceProven(identity.founders));
  }

  async #boot({ id, founders, isRecorded, isNew = false }: Identity): Promise<void> {
    const { raft, folder, port, canChange } = this.#settings;
    const listens = this.group.port.isMuted && founders.length === 1;
    this.machine.id = id;
    this.machine.roster = firstRoster(founders);
    this.isRecorded = isRecorded;
    this.#events = null;
    this.node = await startRaftNode(this.#host, {
      id,
      members: founders.map((name, i) => ({ id: i + 1, address: { host: name, port } })),
      options: listens ? { firstElectionUs: raft.electionTimeoutUsMax, ...raft } : raft,
      directory: folder,
      isNew,
      stateMachine: this.machine,
      storageHost: this.#storageHost,
      usedReads: this.calls.usage.reads,
      transport: (onMessage) => this.group.port.open(onMessage),
      onSettled: this.onChange,
      onRefused: (reason) => (canChange ? this.#wait(reason) : this.#stayOut(`${reason} ${HOW_TO_JOIN}`)),
    });
    if (this.node !== null) this.#events = new EventLog(this.#host, this.#settings, this, this.node);
    this.onChange();
  }

  #stayOut(reason: string): void {
    this.#absence = { role: "refused", problem: `This member stays out of the cluster. ${reason}` };
  }

  /**
   * Waits to be added to the group. The folder stays unchanged until an operator's call has assigned this process a new
   * member id.
   */
  #wait(reason: string): void {
    const { name, timers } = this.#host;
    const remedy = `Call addMember("${name}") on a member, or replaceMember("${name}") if the group has that name.`;
    this.#absence = { role: "waiting", problem: `This member waits to join its group. ${reason} ${remedy}` };
    this.#host.log(this.#absence.problem, undefined, "warn");
    this.machine.id = 0;
    this.machine.roster = firstRoster([]);
    this.isRecorded = true;
    this.group.awaitId((id) => {
      this.machine.id = id;
      timers.after(0, () => this.#inBackground(() => this.#join(id)));
    });
  }

  async #join(id: NodeId): Promise<void> {
    const { folder } = this.#settings;
    this.#host.mark("raft.joined");
    this.group.port.close();
    await discardStorage(this.#storageHost, folder);
    await recordFounders(this.#storageHost, folder, []);
    await this.#boot({ id, founders: [], isRecorded: true, isNew: true });
  }

  /**
   * If a new founder's id turns out to be in use, erases the folder and waits to be added again. Nothing is lost,
   * because the node has neither received a Raft message nor started a term.
   */
  async #withdrawIfIdUsed(founders: readonly string[]): Promise<void> {
    const { node } = this;
    if (node === null || !(await this.group.isIdUsed(node, founders))) return;
    const reason = "Its disk is new, although isClusterFirst is set and the group has known an earlier one.";
    this.node = null;
    this.#stayOut(reason);
    this.calls.abandonAll(this.#absence.problem);
    await node.close();
    await discardStorage(this.#storageHost, this.#settings.folder);
    this.group.port.isMuted = false;
    this.#wait(reason);
    this.onChange();
  }

  /**
   * Records the list of founders once a linearizable read has succeeded, which shows that the group works with that
   * list.
   */
  async #recordOnceProven(founders: readonly string[]): Promise<void> {
    while (this.problem === null && !this.isRecorded) {
      if (!(await this.calls.read(() => true).catch(() => false))) continue;
      await recordFounders(this.#storageHost, this.#settings.folder, founders);
      this.isRecorded = true;
    }
  }

  #inBackground(work: () => Promise<void>): void {
    if (this.#stopped !== null) return;
    this.#background = orExit(this.#host, () => work().catch((error: unknown) => this.#ignoreIfClosed(error)));
  }

  /**
   * Rethrows the error, unless it is a disk error during shutdown. The next start recovers from a failed write as it
   * does from a crash.
   */
  #ignoreIfClosed(error: unknown): void {
    if (!(this.#isClosed && error instanceof DiskError)) throw error;
  }

  stop(): Promise<void> {
    // Shut down in a later event, because the caller may be `apply` or a query, which run while the node processes an
    // input.
    this.#stopped ??= this.#host.timers.sleep(0).then(() => this.#shutDown());
    this.notices.update();
    return this.#stopped;
  }

  async #shutDown(): Promise<void> {
    if (this.node !== null) await this.#handOver(this.node);
    this.#isClosed = true;
    this.calls.abandonAll(STOPPED);
    this.notices.update();
    // A joining member creates its node in the background, so wait for that before closing the node.
    if (this.node === null) await this.#background;
    await this.node?.close().catch((error: unknown) => this.#ignoreIfClosed(error));
    await this.#background;
    this.group.port.close();
    // Wait until every call has settled, because the program may exit next. A pending membership change notices the
    // stop at its next poll.
    await this.#host.timers.sleep(2 * this.#settings.raft.heartbeatUs);
    this.calls.usage.hasStopped = true;
    releaseFolder(this.#host, this.#settings.folder);
    this.log.close();
    this.#cancelFinalNotice?.();
    this.#notifyNow();
  }

  /**
   * Transfers the leadership if this member has it. Waits until another member leads and the pending calls have ended,
   * but for at most two election timeouts.
   */
  async #handOver(node: RaftNode): Promise<void> {
    const { clock, timers } = this.#host;
    const { heartbeatUs, electionTimeoutUsMax } = this.#settings.raft;
    const deadlineUs = clock.monotonicUs() + 2 * electionTimeoutUsMax;
    let hasLed = false;
    for (; clock.monotonicUs() < deadlineUs; await timers.sleep(Math.ceil(heartbeatUs / STOP_TICKS))) {
      const successor = this.#successorOf(node);
      if (successor !== undefined && !node.isTransferring) node.transferLeadership(successor);
      hasLed ||= successor !== undefined;
      // Keep running until a new leader is known, because the successor may need this member's vote.
      const isVacant = hasLed && (node.isLeader || node.leader === 0);
      if (!isVacant && (this.calls.isEmpty || node.leader === 0)) return;
    }
  }

  /**
   * Chooses the target of a leadership transfer: the other voter with the longest log, preferring those that have
   * responded recently. Returns undefined if this member does not lead, or is the only voter.
   */
  #successorOf({ matches, configuration }: RaftNode): NodeId | undefined {
    const rankOf = (id: NodeId): number => Number(this.group.port.isHeard(id));
    const voters = (matches ?? []).filter(({ node }) => configuration.voters.includes(node));
    return voters.sort((a, b) => rankOf(b.node) - rankOf(a.node) || b.index - a.index || a.node - b.node)[0]?.node;
  }
}
