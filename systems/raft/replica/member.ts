/**
 * The life cycle of one replica: it reads its member id from disk or waits to be assigned one, runs a Raft node, and
 * shuts down.
 */
import { DiskError, type Host } from "../../../sim/host.ts";
import { demand, releaseFolder } from "../../kit/demands.ts";
import { type DiskHost, orExit, whenFull } from "../../kit/files.ts";
import { LimitedLog } from "../../kit/limited-log.ts";
import { AbandonedError } from "../boot.ts";
import { isVoter } from "../configuration.ts";
import { drawNonce, FROM_INITIAL, FROM_UPGRADE, type GroupId, textOfGroup } from "../group-id.ts";
import type { NodeId } from "../message.ts";
import { type RaftNode, reportRefusal, startRaftNode } from "../node.ts";
import { UntrustedDiskError } from "../recovery.ts";
import { discardStorage } from "../storage.ts";
import { Acknowledgements } from "./acknowledgements.ts";
import { Affiliation } from "./affiliation.ts";
import { Calls } from "./calls.ts";
import { Deploys } from "./deploys.ts";
import { Divergence } from "./divergence.ts";
import { EventLog } from "./event-log.ts";
import {
  type Identity,
  identify,
  MismatchError,
  markOlderCopy,
  OLDER_COPY,
  readGroup,
  recordFounders,
} from "./founders.ts";
import { Founding } from "./founding.ts";
import { DISK_FULL, FullDisk } from "./full-disk.ts";
import { Group, type GroupMember, NO_SURVEY } from "./group.ts";
import { handOver } from "./handover.ts";
import type { Facts } from "./hello.ts";
import { Machine } from "./machine.ts";
import { Notices, type ReplicaStatus } from "./notices.ts";
import type { MachineDefinition, Settings } from "./options.ts";
import { outcomesPauseUs, readOutcomes, writeOutcomes } from "./outcome-file.ts";
import { Polls } from "./polls.ts";
import { type Requester, Requests } from "./requests.ts";
import { firstRoster } from "./roster.ts";
import { MemberState } from "./state.ts";

const STOPPED = "This replica has been stopped.";
export const HOST_ENDED = "The host of this replica has ended.";

export class Member<State, Command> implements GroupMember, Requester {
  readonly calls: Calls;
  readonly machine: Machine<State, Command>;
  readonly affiliation: Affiliation;
  readonly polls: Polls;
  readonly group: Group;
  readonly requests: Requests;
  readonly notices: Notices;
  readonly log: LimitedLog;
  readonly divergence: Divergence;
  readonly deploys: Deploys;
  readonly acknowledgements: Acknowledgements;
  node: RaftNode | null = null;
  isRecorded = true;
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #storageHost: DiskHost;
  readonly #fullDisk: FullDisk;
  readonly #state = new MemberState();
  /**
   * The background work on the folder that continues after `start`, such as joining a group. Its steps run one after
   * another, and shutdown waits for them.
   */
  #background: Promise<void> = Promise.resolve();
  /**
   * The latest values written, or being written, to the file `outcomes` (outcome-file.ts), and the earliest time of the
   * next write. Null for a built-in state machine, which never throws.
   */
  #outcomes: { count: number; doubtedAt: number; nextUs: number } | null;
  #events: EventLog | null = null;
  /**
   * Cancels the final status notification, which the listeners get if the host ends. Undefined if that notification is
   * not registered.
   */
  #cancelFinalNotice: (() => void) | undefined;
  /** The host names of the group's initial members, as the folder records them. */
  #founders: readonly string[] = [];
  /** Caches the group's identity as text, because the status is computed for listeners after each Raft input. */
  #shownGroup: { readonly group: GroupId | null; readonly text: string | null } = { group: null, text: null };
  #stopped: Promise<void> | null = null;
  /** Resolves when the Raft node is closed. Null until a halt or the shutdown begins to close the node. */
  #closed: Promise<void> | null = null;
  #isClosed = false;

  constructor(host: Host, settings: Settings, options: MachineDefinition<State, Command>) {
    this.#host = host;
    this.#settings = settings;
    this.#outcomes = options.format === undefined ? { count: -1, doubtedAt: 0, nextUs: 0 } : null;
    this.log = new LimitedLog(host);
    this.calls = new Calls(host, settings, this);
    this.machine = new Machine(options, this.calls);
    this.affiliation = new Affiliation(host, settings, this);
    this.polls = new Polls(host, settings, this);
    this.divergence = new Divergence(host, settings, this);
    this.deploys = new Deploys(host, this);
    this.acknowledgements = new Acknowledgements(host, settings, this);
    this.machine.onHalt = (problem) => this.#halt(problem);
    this.group = new Group(host, settings, this);
    this.requests = new Requests(host, settings, this);
    this.notices = new Notices(host, () => this.status());
    this.#fullDisk = new FullDisk(host, () => this.notices.update());
    // Writes wait while the disk is full. They give up once the replica is closed, so that `stop` does not wait forever.
    const giveUpIfClosed = (): void => {
      if (this.#isClosed) throw new AbandonedError("ENOSPC", "the disk is full");
    };
    this.#storageHost = { ...whenFull(host, giveUpIfClosed), onWait: (write) => this.#fullDisk.watch(write) };
  }

  get problem(): string | null {
    return this.#hasHostEnded() && this.#stopped === null ? HOST_ENDED : this.#state.problem;
  }

  #hasHostEnded(): boolean {
    return this.#host.lifetime?.hasEnded === true;
  }

  get isReady(): boolean {
    if (this.affiliation.founding !== null || this.divergence.doubtedAt > 0 || this.lacksRoster) return false;
    return this.machine.isCurrent || this.affiliation.isUpgraded;
  }

  get lacksRoster(): boolean {
    const { earlierHosts } = this.#settings;
    const { affiliation, machine } = this;
    return (
      earlierHosts !== undefined && machine.roster.version === 0 && !affiliation.founding && affiliation.isUpgraded
    );
  }

  get isLegacy(): boolean {
    return this.affiliation.founding === null && this.affiliation.group === null;
  }

  get facts(): Facts | null {
    const { versions, initialChecksum: initial } = this.machine;
    return this.isRecorded ? { canChange: this.#settings.canChange, version: versions.declared, initial } : null;
  }

  status(): ReplicaStatus {
    const { node, group } = this;
    const role = this.#role();
    const isActive = node !== null && role !== "removed" && role !== "stopped" && !this.machine.isHalted;
    const leader = (isActive ? group.nameOf(node.leader) : null) ?? null;
    return {
      role,
      leader,
      term: node?.term ?? 0,
      applied: node?.applied ?? 0,
      // A full disk is no reason to refuse calls: reads go on, and a quorum of other members can store writes.
      problem: this.problem ?? (this.#fullDisk.isStalled ? DISK_FULL : null),
      version: this.machine.versions.current,
      divergence: this.divergence.message,
      group: this.#groupText(),
    };
  }

  #groupText(): string | null {
    const { group } = this.affiliation;
    if (this.#shownGroup.group !== group) this.#shownGroup = { group, text: textOfGroup(group) };
    return this.#shownGroup.text;
  }

  #role(): ReplicaStatus["role"] {
    if (this.#hasHostEnded()) return "stopped";
    const { role } = this.#state;
    if (role !== null) return role;
    const node = this.node!;
    if (node.isLeader) return "leader";
    return isVoter(node.appliedConfiguration, node.id) ? "follower" : "learner";
  }

  readonly onChange = (): void => {
    const state = this.#state;
    if (this.node !== null && this.#closed === null && !this.machine.isHalted) this.#follow(this.node);
    state.objection = this.affiliation.refusal ?? this.divergence.objection;
    const removal = this.group.isRemoved ? `This member has been removed. ${this.#settings.advice.afterRemoval}` : null;
    if (removal !== null) state.enter("removed", removal);
    const reason = state.objection ?? removal;
    if (reason !== null) this.calls.abandonAll(reason);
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

  #follow(node: RaftNode): void {
    const { upgradedTo } = this.machine.record;
    if (upgradedTo !== null && this.isLegacy) {
      this.affiliation.group = upgradedTo;
      this.#host.timers.after(0, () => this.#inBackground(() => this.#completeUpgrade(node, upgradedTo)));
    }
    this.group.follow(node);
    this.affiliation.follow(node);
    this.polls.follow(node);
    this.deploys.follow();
    this.divergence.follow();
    if (this.affiliation.founding !== null) return;
    this.acknowledgements.follow(node);
    if (this.#areOutcomesDue()) this.#saveOutcomesSoon();
  }

  /** Returns true if the file `outcomes` is out of date, and has not been written within an election timeout. */
  #areOutcomesDue(): boolean {
    return this.#hasNewOutcomes() && this.#host.clock.monotonicUs() >= this.#outcomes!.nextUs;
  }

  #hasNewOutcomes(): boolean {
    const stored = this.#outcomes;
    if (stored === null || this.node === null || this.machine.hasFailedReplay) return false;
    return this.machine.throws.count > stored.count || this.divergence.doubtedAt !== stored.doubtedAt;
  }

  #saveOutcomesSoon(): void {
    this.#outcomes!.nextUs = Infinity;
    this.#host.timers.after(0, () => this.#inBackground(() => this.#saveOutcomes()));
  }

  async #saveOutcomes(): Promise<void> {
    const { folder, raft } = this.#settings;
    const startUs = this.#host.clock.monotonicUs();
    if (this.#hasNewOutcomes()) {
      const outcomes = { ...this.machine.throws.recent(), doubtedAt: this.divergence.doubtedAt };
      this.#outcomes = { count: outcomes.count, doubtedAt: outcomes.doubtedAt, nextUs: Infinity };
      await writeOutcomes(this.#storageHost, folder, outcomes);
    }
    const nowUs = this.#host.clock.monotonicUs();
    if (this.#outcomes !== null) this.#outcomes.nextUs = nowUs + outcomesPauseUs(nowUs - startUs, raft);
  }

  /**
   * Stops this member from serving, because its state is wrong or its code cannot apply the rest of the log. The Raft
   * node stops at once, so that it serves no further read. A node that is still booting is closed by `#boot`.
   */
  #halt(problem: string): void {
    this.#state.enter("halted", problem);
    this.#host.mark("raft.halted");
    this.#host.log(problem, undefined, "error");
    this.calls.abandonAll(problem);
    this.notices.update();
    this.node?.stop();
    this.#host.timers.after(0, () => this.#closeNode());
    if (this.#hasNewOutcomes()) this.#saveOutcomesSoon();
  }

  /** Takes this member out of its group for good, because it lacks entries that it has acknowledged. */
  onOlderCopy(evidence: string): void {
    if (this.#state.phase !== "serving") return;
    const { folder, canChange } = this.#settings;
    const reason = `${OLDER_COPY} ${evidence}`;
    this.node!.stop();
    this.#host.mark("raft.older-copy");
    this.#stayOut(this.#withRemedy(reason));
    this.#host.log(this.problem!, undefined, "error");
    this.calls.abandonAll(this.problem!);
    this.notices.update();
    const leave = async (): Promise<void> => {
      await markOlderCopy(this.#storageHost, folder, evidence);
      await this.#dropNode();
      if (canChange) this.#wait(reason, this.affiliation.group);
      this.onChange();
    };
    this.#host.timers.after(0, () => this.#inBackground(leave));
  }

  /** Closes the node, and forgets its state, so that this process can join the group as a new member. */
  async #dropNode(): Promise<void> {
    await this.#closeNode();
    this.node = null;
    this.#closed = null;
    this.#events = null;
    this.machine.reset();
  }

  async #closeNode(): Promise<void> {
    if (this.node === null) return;
    this.#closed ??= this.node.close().catch((error: unknown) => {
      // The next start recovers from a failed write as it does from a crash.
      if (!(error instanceof DiskError)) throw error;
    });
    await this.#closed;
  }

  /**
   * Completes the upgrade of a group from release 0.10.0. It stores the group's new identity, and requests a snapshot,
   * so that later boots load the state from that snapshot and no longer depend on `initial`.
   */
  async #completeUpgrade(node: RaftNode, group: GroupId): Promise<void> {
    this.#host.log(`The group has got the identity ${textOfGroup(group)}.`);
    node.compactFirstEntry();
    if (this.isRecorded) await this.#record(group);
  }

  #record(group: GroupId | null): Promise<void> {
    return recordFounders(this.#storageHost, this.#settings.folder, { founders: this.#founders, group, ballot: null });
  }

  /**
   * Opens the folder, and starts the Raft node. If that has to wait for disk space, it continues in the background, and
   * the member reports the problem meanwhile.
   */
  async start(): Promise<void> {
    const opened = orExit(this.#host, () => this.#open().catch((error: unknown) => this.#ignoreIfClosed(error)));
    // A first start must format the folder before it resolves, because the next start is not allowed to.
    if (this.#host.boot.isClusterFirst && !this.calls.usage.hasStopped) return await opened;
    if (await this.#fullDisk.endsBeforeStall(opened)) return;
    this.#state.enter("starting", DISK_FULL);
    this.#background = this.#background.then(() => opened).then(() => this.notices.update());
  }

  async #open(): Promise<void> {
    const host = this.#host;
    const { members, folder, canChange, restore, earlierHosts } = this.#settings;
    const isRequested = host.boot.isClusterFirst && (host.boot.isAssumed !== true || members?.length === 1);
    const isFirst = isRequested && !this.calls.usage.hasStopped;
    const origin = restore?.origin ?? FROM_INITIAL;
    const onFounding = (): void => this.#checkRestore();
    let identity: Identity;
    try {
      const start = { name: host.name, folder, members, isFirst, canChange, earlierHosts, origin, onFounding };
      identity = await identify(this.#storageHost, start);
    } catch (error) {
      if (error instanceof UntrustedDiskError && canChange) {
        return this.#wait(error.message, await readGroup(host, folder));
      }
      if (!(error instanceof UntrustedDiskError || error instanceof MismatchError)) throw error;
      const reason = error instanceof MismatchError ? error.message : this.#withRemedy(error.message);
      reportRefusal(host, reason);
      return this.#stayOut(reason);
    }
    if (identity.isNew !== true && identity.ballot === null) await this.#prepareReplay();
    await this.#boot(identity);
    this.machine.isStarting = false;
    if (!this.isRecorded) this.#inBackground(() => this.#recordOnceProven());
  }

  /**
   * Prepares two checks for a restart: that the log has every entry that this member has acknowledged, and that no
   * command throws in the replay which had succeeded before.
   */
  async #prepareReplay(): Promise<void> {
    this.acknowledgements.inquire();
    const outcomes = this.#outcomes && (await readOutcomes(this.#host, this.#settings.folder));
    if (outcomes === null) return;
    this.#outcomes = { count: outcomes.count, doubtedAt: outcomes.doubtedAt, nextUs: 0 };
    this.machine.earlierOutcomes = outcomes;
    this.machine.isStarting = true;
    this.divergence.reset(outcomes.doubtedAt);
  }

  /** Throws RangeError if this program cannot read the state in the backup. Every boot would fail on that state. */
  #checkRestore(): void {
    const { restore } = this.#settings;
    try {
      if (restore !== null) this.machine.restore([restore.state]);
    } catch (cause) {
      throw new RangeError(`The state in options.restore cannot be decoded: ${String(cause)}`, { cause });
    }
    const { current, declared } = this.machine.versions;
    demand(current <= declared, "options.version", `at least ${current}, the version of options.restore`, declared);
  }

  async #boot({ id, founders, group, ballot, isRecorded, isNew = false }: Identity): Promise<void> {
    const { raft, folder, port, canChange, restore } = this.#settings;
    const { affiliation } = this;
    const listens = ballot !== null && canChange && founders.length === 1;
    this.#founders = founders;
    affiliation.group = group;
    if (ballot !== null && founders.length === 1 && !listens) {
      affiliation.group = { origin: ballot.origin, nonce: drawNonce(this.#host.random) };
    } else if (ballot !== null) affiliation.founding = new Founding(this.#host, this.#settings, founders, ballot);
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
      ...(isNew && ballot !== null && restore !== null && { firstState: [restore.state] }),
      ...(ballot !== null && affiliation.founding === null && { onOpened: () => this.#record(affiliation.group) }),
      stateMachine: this.machine,
      storageHost: this.#storageHost,
      usedReads: this.calls.usage.reads,
      transport: (onMessage) => this.group.port.open(onMessage),
      onSettled: this.onChange,
      onRefused: (reason) =>
        canChange ? this.#wait(reason, ballot === null ? group : undefined) : this.#stayOut(this.#withRemedy(reason)),
    });
    if (this.machine.isHalted) return await this.#closeNode();
    const { node } = this;
    const { founding } = affiliation;
    if (node === null) return this.onChange();
    this.#state.enter(founding === null ? "serving" : "founding");
    this.#events = new EventLog(this.#host, this.#settings, this, node);
    if (founding !== null) this.#inBackground(() => this.#found(node, founding));
    // A group that was upgraded from release 0.10.0 needs a snapshot that compacts the start of its log. A crash may
    // have prevented that snapshot, so request it again.
    if (group?.origin === FROM_UPGRADE) node.compactFirstEntry();
    this.onChange();
  }

  /** Appends the remedy to the reason why this member cannot trust its folder. */
  #withRemedy(reason: string): string {
    return `${reason} ${this.#settings.advice.untrustedFolder}`;
  }

  #stayOut(reason: string): void {
    this.#state.enter("refused", `This member stays out of the cluster. ${reason}`);
  }

  /**
   * Waits to be added to the group. The folder stays unchanged until an operator's call has assigned this process a new
   * member id. Only the group to which the folder belongs may do so, or any group if `group` is undefined.
   */
  #wait(reason: string, group: GroupId | null | undefined): void {
    const { name, timers } = this.#host;
    const remedy = `Call addMember("${name}") on a member, or replaceMember("${name}") if the group has that name.`;
    const problem = `This member waits to join its group. ${reason} ${remedy}`;
    this.#state.enter("waiting", problem);
    this.#host.log(problem, undefined, "warn");
    this.machine.earlierOutcomes = null;
    this.#outcomes &&= { count: -1, doubtedAt: 0, nextUs: 0 };
    this.divergence.reset(0);
    this.affiliation.founding = null;
    this.affiliation.join(group ?? null);
    this.affiliation.isFree = group === undefined;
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
    const file = { founders: [], group: this.affiliation.group, ballot: null };
    await recordFounders(this.#storageHost, folder, file);
    await this.#boot({ ...file, id, isRecorded: true, isNew: true });
  }

  /** Runs the agreement on a new group's identity, and stores the result before the node may exchange Raft messages. */
  async #found(node: RaftNode, founding: Founding): Promise<void> {
    const { affiliation, group } = this;
    const founders = this.#founders;
    const result = await founding.run({
      store: (ballot) => recordFounders(this.#storageHost, this.#settings.folder, { founders, group: null, ballot }),
      announce: (names) => {
        for (const name of names) affiliation.sendHello({ name, id: founders.indexOf(name) + 1 }, false);
        group.ask(names, NO_SURVEY);
      },
      isLeader: () => node.isLeader,
      isStopped: () => this.#isClosed,
    });
    if (result === undefined) return;
    if (result === "used") return await this.#withdraw();
    await this.#record(result);
    affiliation.founding = null;
    affiliation.join(result);
    this.#state.enter("serving");
    group.port.release();
    this.onChange();
  }

  /**
   * Erases the folder of an initial member that started with an empty disk, although its id was used before. The member
   * then stays out, or waits to be added. Nothing is lost, because the node has exchanged no Raft message and applied
   * no command.
   */
  async #withdraw(): Promise<void> {
    const reason = "Its disk is new, although isClusterFirst is set and the group has known an earlier one.";
    this.#stayOut(this.#withRemedy(reason));
    this.calls.abandonAll(this.problem!);
    await this.#dropNode();
    await discardStorage(this.#storageHost, this.#settings.folder);
    if (this.#settings.canChange) this.#wait(reason, undefined);
    else reportRefusal(this.#host, this.#withRemedy(reason));
    this.onChange();
  }

  /**
   * Records the list of founders once a linearizable read has succeeded, which shows that the group works with that
   * list.
   */
  async #recordOnceProven(): Promise<void> {
    while (this.problem === null && !this.isRecorded) {
      if (!(await this.calls.read(() => true).catch(() => false))) continue;
      await this.#record(this.affiliation.group);
      this.isRecorded = true;
    }
  }

  #inBackground(work: () => Promise<void>): void {
    if (this.#stopped !== null) return;
    const step = (): Promise<void> => work().catch((error: unknown) => this.#ignoreIfClosed(error));
    this.#background = this.#background.then(() => orExit(this.#host, step));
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
    this.#state.enter("stopped", STOPPED);
    this.notices.update();
    return this.#stopped;
  }

  async #shutDown(): Promise<void> {
    const { node, calls, group } = this;
    if (node !== null && !this.machine.isHalted)
      await handOver(this.#host, this.#settings.raft, { node, calls, port: group.port });
    this.#isClosed = true;
    this.calls.abandonAll(STOPPED);
    this.notices.update();
    // A joining member creates its node in the background, so wait for that before closing the node.
    if (this.node === null) await this.#background;
    await this.#closeNode();
    await this.#background;
    if (this.affiliation.founding === null) await this.#saveOutcomes().catch((error) => this.#ignoreIfClosed(error));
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
}
