/**
 * A Raft node on a Host: drives the core with messages, time and the disk, and a state machine with what is committed.
 *
 * Handlers of messages and timers are synchronous. One loop does all writing: it takes what the core wants persisted,
 * makes it durable, records that it is, and only then lets go the messages that rest on it. A disk that fails stops the
 * node (the next boot recovers); a disk that cannot be trusted keeps it out of the group forever.
 *
 * With a DurableMachine, the core's snapshots are markers (stored-state.ts), and the state travels below the core
 * (image-sender.ts, image-receiver.ts).
 *
 * Observations: for monitors those of checkers/raft/record.ts and "raft.refused" {host, reason}; for validation against
 * the specification "raft.step" (see step.ts) and "raft.repaired" {host}.
 */
import type {
  RaftAckRecord,
  RaftInput,
  RaftLogChange,
  RaftStateRecord,
  RaftTurnRecord,
} from "../../checkers/raft/record.ts";
import { type Channel, DiskError, type Host, type Timer } from "../../sim/host.ts";
import { hasRoom, RESERVE_BYTES } from "../kit/files.ts";
import { Applier } from "./applier.ts";
import { AbandonedError, openDisk, openTransport, type RaftNodeInit } from "./boot.ts";
import type { ChangeRefusal, MembershipChange } from "./changes.ts";
import { type Configuration, configurationOf, membersOf, NO_CONFIGURATION } from "./configuration.ts";
import { RaftCore, RaftInvariantError, type Role, type UnsavedState } from "./core.ts";
import type { DurableMachine } from "./durable-machine.ts";
import { ImageReceiver } from "./image-receiver.ts";
import { ImageSender } from "./image-sender.ts";
import { RaftLog } from "./log.ts";
import type { Message, NodeId, Snapshot } from "./message.ts";
import { ackOf, observationOf, suffixChange, viewOf, wholeChange } from "./observation.ts";
import { checkRaftOptions, commandBytesMax, type RaftOptions, withDriftOf } from "./options.ts";
import { Reads } from "./reads.ts";
import { UntrustedDiskError } from "./recovery.ts";
import { Donor } from "./repair.ts";
import { UnstorableStateError } from "./state-machine.ts";
import { type RaftStep, type StepListener, stepOfMessage, stepRecord } from "./step.ts";
import type { OpenedStorage, Storage } from "./storage.ts";
import { isDurable, positionOf } from "./stored-state.ts";
import type { Transport } from "./transport.ts";

/**
 * Boots a node. Null: its disk is empty or cannot be trusted, though this is not the cluster's first boot, and there is
 * no admission; it neither votes nor acknowledges anything, and opens no port. Ends the incarnation when the disk fails.
 */
export async function startRaftNode(host: Host, init: RaftNodeInit): Promise<RaftNode | null> {
  checkRaftOptions(init.options);
  try {
    const opened = await openDisk(host, init);
    if (init.onOpened !== undefined) await init.onOpened();
    const applier = new Applier(init.stateMachine);
    const configuration = opened.snapshot === null ? null : await applier.restore(opened.snapshot);
    return new RaftNode(host, init, { ...opened, applier, configuration });
  } catch (error) {
    if (error instanceof UntrustedDiskError) {
      reportRefusal(host, error.message);
      init.onRefused?.(error.message);
      return null;
    }
    if (!(error instanceof DiskError) || error instanceof AbandonedError) throw error;
    host.exit(`The disk failed while booting: ${error.message}`);
    return null;
  }
}

export function reportRefusal(host: Host, reason: string): void {
  host.mark("raft.refused-to-vote");
  host.log(`Stays out of the cluster: ${reason}`, undefined, "error");
  host.observe("raft.refused", () => ({ host: host.name, reason }));
}

/** Of the entries since the previous snapshot, the share that a large log keeps for followers that lag. */
const KEPT_SHARE = 0.5;
/** After a snapshot that did not fit on the disk, or could not be encoded. */
const SNAPSHOT_PAUSE_US = 10_000_000;

/** `configuration` is that of the snapshot, from which the state machine is restored; null without one. */
type Booted = OpenedStorage & { readonly applier: Applier; readonly configuration: Configuration | null };

type Durable = { readonly machine: DurableMachine; readonly sender: ImageSender; readonly receiver: ImageReceiver };

export class RaftNode {
  readonly #host: Host;
  readonly #core: RaftCore;
  readonly #storage: Storage;
  readonly #transport: Transport;
  // Invariant: its index <= commit.
  readonly #applier: Applier;
  readonly #donor = new Donor();
  readonly #durable: Durable | null;
  /** A DurableMachine applies nothing while a snapshot is due, which bounds its unsaved changes. */
  readonly #isPaused: (() => boolean) | undefined;
  readonly #options: RaftOptions;
  readonly #reads: Reads;
  readonly #onSettled: (() => void) | undefined;
  readonly #states: Channel<RaftStateRecord>;
  readonly #acks: Channel<RaftAckRecord>;
  readonly #steps: Channel<RaftStep>;
  readonly #turns: Channel<RaftTurnRecord>;
  readonly #step: StepListener = (name, a, b, c, d, e) => {
    if (this.#steps.hasSubscribers) this.#tellStep(name, a, b, c, d, e);
  };
  readonly #tellStep: StepListener = (name, a = 0, b = 0, c = 0, d = 0, e = 0) =>
    this.#steps.publish(stepRecord(this.#core, this.#host.name, name, [a, b, c, d, e]));
  readonly #resume = (): void => this.#guard(() => ({ kind: "wake" }));
  /** Messages in the core that a turn has reported: the state machine may make a request before they are sent. */
  #reportedCount = 0;
  #snapshotIndex: number;
  /** Of the latest snapshot, durable or not yet. */
  #takenIndex: number;
  /** The owner wants a snapshot that reaches this index. */
  #requestedIndex = 0;
  /** The applier's count at the latest snapshot. */
  #snapshotBytes = 0;
  /** No snapshot is taken before this time; 0 unless the last one was postponed. */
  #snapshotFromUs = 0;
  /** A received snapshot on its way to the disk. */
  #install: Snapshot | null = null;
  /** The configuration that the transport knows of. */
  #group: Configuration | null = null;
  #isFlushing = false;
  #isStopped = false;
  #isClosed = false;
  /** The latest run of the loop that writes. */
  #flushed: Promise<void> | null = null;
  #timer: Timer | null = null;
  #timerDueUs = 0;
  /** What the last observation said, so that only changes are told. */
  readonly #told = {
    term: -1,
    vote: -1,
    role: "" as Role | "",
    commit: -1,
    applied: -1,
    base: -1,
    snapshot: -1,
    durable: -1,
    durableTerm: -1,
    durableVote: -1,
  };

  /** Use startRaftNode. */
  constructor(host: Host, init: RaftNodeInit, opened: Booted) {
    const { members, stateMachine: machine } = init;
    const given = isDurable(machine) ? { catchUpEntriesMax: 0, ...init.options } : init.options;
    const options = withDriftOf(host.clock, given);
    const { nodeId: id, storage, snapshot, hardState, entries } = opened;
    this.#host = host;
    this.#states = host.channel("raft.state");
    this.#acks = host.channel("raft.ack");
    this.#steps = host.channel("raft.step");
    this.#turns = host.channel("raft.turn");
    this.#storage = storage;
    this.#options = options;
    this.#applier = opened.applier;
    this.#snapshotIndex = opened.applier.index;
    this.#takenIndex = opened.applier.index;
    this.#onSettled = init.onSettled;
    this.#reads = new Reads(options, host.boot.incarnation, this.#step, init.usedReads);
    const founders = members.map((member) => member.id);
    const configuration =
      opened.configuration ?? (founders.includes(id) ? configurationOf(founders) : NO_CONFIGURATION);
    this.#core = new RaftCore({
      id,
      configuration,
      options,
      randomBetween: (min, max) => host.random.between(min, max),
      hardState,
      log: new RaftLog(snapshot ?? { index: 0, term: 0 }, entries),
      snapshot,
      nowUs: host.clock.monotonicUs(),
      onStep: this.#step,
    });
    this.#durable = isDurable(machine) ? this.#durableOf(machine, init.directory) : null;
    this.#isPaused = isDurable(machine) ? () => this.#isSnapshotNeeded() : undefined;
    this.#step("boot", this.#core.log.baseIndex, this.#core.log.baseTerm);
    this.#transport = openTransport(host, init, (message) => this.#receive(message));
    this.#guard(() => ({ kind: "boot", options }), wholeChange(this.#core, "boot"));
  }

  #durableOf(machine: DurableMachine, directory: string): Durable {
    const send = (message: Message): void => {
      if (this.#isStopped) return;
      stepOfMessage(message, this.#step);
      this.#transport.send(message);
    };
    const deliver = (chunk: Message): boolean => {
      this.#guard(() => {
        this.#core.step(chunk, this.#host.clock.monotonicUs());
        return chunk;
      });
      return this.#install !== null;
    };
    const common = { host: this.#host, core: this.#core, machine, send };
    const sender = new ImageSender({ ...common, options: this.#options, directory });
    return { machine, sender, receiver: new ImageReceiver({ ...common, deliver }) };
  }

  get id(): NodeId {
    return this.#core.id;
  }
  get isLeader(): boolean {
    return this.#core.role === "leader";
  }
  /** It leads, and takes no commands because it is handing the leadership over. */
  get isTransferring(): boolean {
    return this.#core.isTransferring;
  }
  /** 0 when unknown. */
  get leader(): NodeId {
    return this.#core.leader;
  }
  /** A forwarded command would be dropped now. */
  get isLeaderBlocked(): boolean {
    return this.#transport.isBlocked?.(this.#core.leader) === true;
  }
  get term(): number {
    return this.#core.term;
  }
  get applied(): number {
    return this.#applier.index;
  }
  /** Of the last entry that was applied: none of an earlier term will follow. */
  get appliedTerm(): number {
    return this.#applier.term;
  }
  /** Who belonged to the group at the last entry that was applied. */
  get appliedConfiguration(): Configuration {
    return this.#core.configurationAt(this.#applier.index);
  }
  /** Where its log ends, which decides the votes that it can get. */
  get lastEntry(): { readonly term: number; readonly index: number } {
    return { term: this.#core.log.lastTerm, index: this.#core.log.lastIndex };
  }
  /** Of the last entry in the log, committed or not. */
  get lastTerm(): number {
    return this.#core.log.lastTerm;
  }
  get commit(): number {
    return this.#core.commit;
  }
  /** The state machine may already hold a received snapshot, of which the other getters say nothing yet. */
  get isInstalling(): boolean {
    return this.#install !== null;
  }
  /** See RaftCore.matches. */
  get matches(): RaftCore["matches"] {
    return this.#core.matches;
  }
  /** Of the latest durable snapshot. */
  get snapshotIndex(): number {
    return this.#snapshotIndex;
  }

  /** Takes a snapshot of at least what is applied now, soon. Not to be called from `apply`. */
  requestSnapshot(): void {
    this.#guard(() => {
      this.#requestedIndex = this.#applier.index;
      return { kind: "snapshot-request", index: this.#requestedIndex };
    });
  }

  /**
   * Appends a command; its index, or 0 when this node takes none now or the command exceeds `commandBytesMax`. It may
   * still be lost: watch what is applied there.
   */
  propose(command: Uint8Array): number {
    if (command.length > commandBytesMax(this.#options)) return 0;
    let index = 0;
    this.#guard(() => {
      index = this.#core.propose(command, this.#host.clock.monotonicUs());
      return { kind: "propose", bytes: command.length, index };
    });
    return index;
  }

  /** See RaftCore.forward. */
  forward(command: Uint8Array, context: number): void {
    if (command.length > commandBytesMax(this.#options)) return;
    this.#guard(() => {
      this.#core.forward(command, context);
      return { kind: "submit", context };
    });
  }

  /** From now on this node takes no input, and says nothing. */
  stop(): void {
    this.#isStopped = true;
    this.#durable?.sender.endAll();
  }

  /**
   * Stops, frees the port, and closes the files after the write that is under way. To the next start, that is a crash.
   * Only for a state machine in memory.
   */
  async close(): Promise<void> {
    this.stop();
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#transport.close();
    await this.#flushed;
    await this.#storage.close();
  }

  /**
   * Calls back with true once the state machine may be read linearizably, with false when the caller has to ask again.
   */
  read(done: (isConfirmed: boolean) => void): void {
    const nowUs = this.#host.clock.monotonicUs();
    const context = this.#reads.add(nowUs, done);
    if (context === 0) {
      done(false);
      return;
    }
    this.#guard(() => {
      this.#step("ask-read", context);
      this.#core.readIndex(context, nowUs);
      return { kind: "read", context };
    });
  }

  /** Hands the leadership to another member; false when this node does not lead, or a transfer is going on. */
  transferLeadership(to: NodeId): boolean {
    let isStarted = false;
    this.#guard(() => {
      isStarted = this.#core.transferLeadership(to, this.#host.clock.monotonicUs());
      return { kind: "transfer", target: to, isStarted };
    });
    return isStarted;
  }

  /** Who belongs to the group, as this node's log says. */
  get configuration(): Configuration {
    return this.#core.configuration;
  }

  /** Null: the change has begun, and is done once the configuration of a leader says so. */
  changeMembers(change: MembershipChange): ChangeRefusal | null {
    let refusal: ChangeRefusal | null = "not-leader";
    this.#guard(() => {
      refusal = this.#core.changeMembers(change, this.#host.clock.monotonicUs());
      return { kind: "change", change, refusal };
    });
    return refusal;
  }

  /** As #guard, without a closure for every message. */
  #receive(message: Message): void {
    if (this.#isStopped || (this.#durable !== null && isForTransfer(this.#durable, message))) return;
    try {
      if (message.kind === "repair-request") {
        const chunk = this.#donor.answer(message, this.#core, this.#options.chunkBytes);
        if (chunk !== null && this.#durable !== null) this.#durable.sender.donate(message);
        else if (chunk !== null) this.#transport.send(chunk);
      } else this.#core.step(message, this.#host.clock.monotonicUs());
      this.#settle(message, null);
    } catch (error) {
      this.#onInputFailed(error);
    }
  }

  /** Runs one input of the core and deals with what comes out. `input` returns its own description. */
  #guard(input: () => RaftInput, change: RaftLogChange | null = null): void {
    if (this.#isStopped) return;
    try {
      this.#settle(input(), change);
    } catch (error) {
      this.#onInputFailed(error);
    }
  }

  #onInputFailed(error: unknown): void {
    if (!(error instanceof RaftInvariantError)) throw error;
    this.#isStopped = true;
    this.#host.always(false, "raft-invariant", () => ({ error: error.message }));
    this.#host.exit(`The protocol is broken: ${error.message}`);
  }

  #settle(input: RaftInput, change: RaftLogChange | null): void {
    const core = this.#core;
    if (this.#turns.hasSubscribers) this.#tellTurn(input);
    for (const mark of core.takeMarks()) this.#host.mark(mark);
    this.#install ??= core.takeInstall();
    this.#followConfiguration();
    this.#applier.advance(core, this.#resume, this.#isPaused);
    this.#tell(change);
    this.#reportedCount = 0;
    for (const message of core.takeMessages()) this.#send(message);
    for (const { context, index } of core.takeReadStates()) this.#reads.confirm(context, index);
    for (const context of core.takeReadFailures()) this.#reads.fail(context);
    if (!this.#reads.isEmpty) this.#reads.serve(this.#applier.index, this.#host.clock.monotonicUs());
    this.#arm();
    // The loop begins with a call of the disk that is still pending when it returns: the handler stays synchronous.
    if (!this.#isFlushing && this.#hasWork()) this.#flushed = this.#flush().then(undefined, this.#onFlushFailed);
    this.#onSettled?.();
  }

  #followConfiguration(): void {
    const { configuration } = this.#core;
    if (configuration === this.#group) return;
    this.#group = configuration;
    this.#transport.setPeers(membersOf(configuration).filter((id) => id !== this.#core.id));
  }

  #send(message: Message): void {
    if (this.#acks.hasSubscribers && message.kind === "append-reply" && message.isSuccess)
      this.#acks.publish(ackOf(message, this.#host.name));
    if (message.kind === "timeout-now") this.#observeHandOver(message.term);
    if (this.#durable === null) this.#transport.send(message);
    else if (message.kind === "snapshot-chunk") this.#durable.sender.offer(message);
    else if (message.kind !== "snapshot-reply") this.#transport.send(message);
  }

  /** Apart from #send, which would otherwise make a context for this closure at every message. */
  #observeHandOver(term: number): void {
    this.#host.observe("raft.handed-over", () => ({ term }));
  }

  #tellTurn(input: RaftInput): void {
    const core = this.#core;
    const sent = core.messages.slice(this.#reportedCount);
    this.#reportedCount += sent.length;
    this.#turns.publish({ node: core.id, nowUs: this.#host.clock.monotonicUs(), input, sent, after: viewOf(core) });
  }

  #tell(change: RaftLogChange | null): void {
    const core = this.#core;
    const told = this.#told;
    const from = core.takeChangedFrom();
    const isNews =
      change !== null ||
      from !== 0 ||
      told.commit !== core.commit ||
      told.durable !== core.durableIndex ||
      told.role !== core.role ||
      told.term !== core.term ||
      told.vote !== core.vote ||
      told.applied !== this.#applier.index ||
      told.base !== core.log.baseIndex ||
      told.snapshot !== this.#snapshotIndex ||
      told.durableTerm !== core.durableTerm ||
      told.durableVote !== core.durableVote;
    if (!isNews) return;
    told.commit = core.commit;
    told.durable = core.durableIndex;
    told.role = core.role;
    told.term = core.term;
    told.vote = core.vote;
    told.applied = this.#applier.index;
    told.base = core.log.baseIndex;
    told.snapshot = this.#snapshotIndex;
    told.durableTerm = core.durableTerm;
    told.durableVote = core.durableVote;
    if (!this.#states.hasSubscribers) return;
    const context = {
      host: this.#host.name,
      incarnation: this.#host.boot.incarnation,
      applied: this.#applier.index,
      appliedHash: this.#applier.hash,
      snapshotIndex: this.#snapshotIndex,
    };
    this.#states.publish(observationOf(core, context, change ?? (from === 0 ? null : suffixChange(core, from))));
  }

  // Time

  /** One timer for the earliest deadline; a deadline that moved away is found out when it fires. */
  #arm(): void {
    const dueUs = this.#core.nextDeadlineUs();
    if (this.#timer !== null && this.#timerDueUs <= dueUs) return;
    this.#timer?.cancel();
    this.#timerDueUs = dueUs;
    const delayUs = Math.max(1, dueUs - this.#host.clock.monotonicUs());
    this.#timer = this.#host.timers.after(delayUs, () => this.#onTimer(), { sync: true });
  }

  #onTimer(): void {
    this.#timer = null;
    const nowUs = this.#host.clock.monotonicUs();
    this.#guard(() => {
      if (nowUs < this.#core.nextDeadlineUs()) return { kind: "wake" };
      this.#core.tick(nowUs);
      return { kind: "tick" };
    });
  }

  // The disk

  #hasWork(): boolean {
    return this.#core.hasUnsaved || this.#install !== null || this.#isSnapshotDue();
  }

  #isSnapshotDue(): boolean {
    return (
      this.#isSnapshotNeeded() &&
      this.#applier.index <= this.#core.durableIndex &&
      (this.#durable === null || !(this.#applier.isBusy || this.#isStopped))
    );
  }

  #isSnapshotNeeded(): boolean {
    const { wantedIndex } = this.#donor;
    const isWanted = this.#takenIndex < wantedIndex && wantedIndex <= this.#applier.index;
    const isDue = isWanted || this.#takenIndex < this.#requestedIndex || this.#isLogLarge();
    return (
      (isDue || this.#applier.index - this.#takenIndex >= this.#options.snapshotThresholdEntries) &&
      this.#install === null &&
      (this.#snapshotFromUs === 0 || this.#host.clock.monotonicUs() >= this.#snapshotFromUs) &&
      // A member that was added reads who belongs to the group in the log; before that its snapshot would say: nobody.
      membersOf(this.#core.configurationAt(this.#applier.index)).length > 0
    );
  }

  #isLogLarge(): boolean {
    const { snapshotThresholdBytes = Infinity, hasGrowingSnapshotThreshold } = this.#options;
    const latestBytes = hasGrowingSnapshotThreshold === true ? (this.#core.snapshot?.data.length ?? 0) : 0;
    return this.#applier.bytes - this.#snapshotBytes >= Math.max(snapshotThresholdBytes, latestBytes);
  }

  readonly #onFlushFailed = (error: unknown): void => {
    this.#isStopped = true;
    if (!(error instanceof DiskError)) throw error;
    if (this.#isClosed) return;
    this.#host.mark("raft.disk-failed");
    this.#host.exit(`The disk failed: ${error.message}`);
  };

  async #flush(): Promise<void> {
    this.#isFlushing = true;
    /** Synced, but not yet recorded to be: nothing of it may be acknowledged. */
    let unconfirmed: UnsavedState | null = null;
    while (!this.#isClosed) {
      if (this.#isSnapshotDue()) await this.#takeSnapshot();
      const unsaved = this.#core.takeUnsaved();
      if (unsaved !== null) {
        await this.#storage.save(unsaved);
        // A durable batch records that everything before it is synced.
        if (unconfirmed !== null) this.#saved(unconfirmed);
        unconfirmed = unsaved;
      } else if (unconfirmed !== null) {
        await this.#storage.confirm();
        const confirmed: UnsavedState = unconfirmed;
        unconfirmed = null;
        this.#saved(confirmed);
      } else if (this.#install !== null) {
        await this.#installSnapshot(this.#install);
      } else if (!this.#isSnapshotDue()) {
        this.#isFlushing = false;
        return;
      }
    }
  }

  #saved(unsaved: UnsavedState): void {
    this.#guard(() => {
      this.#core.saved(unsaved, this.#host.clock.monotonicUs());
      return { kind: "saved" };
    });
  }

  async #takeSnapshot(): Promise<void> {
    const durable = this.#durable;
    if (durable !== null) {
      // The machine is not called from a synchronous handler.
      await this.#host.timers.sleep(0);
      if (!this.#isSnapshotDue()) return;
    }
    const taken = this.#trySnapshot();
    // The flush must not go on in the microtasks of a synchronous handler.
    if (taken === null) return await this.#host.timers.sleep(0);
    // Only a promise is awaited: this may be the beginning of a synchronous handler's flush.
    const snapshot = taken instanceof Promise ? await taken.finally(this.#resume) : taken;
    const { index } = snapshot;
    // The entry that was in flight may not be in this node's durable log yet.
    if (index > this.#core.durableIndex) return;
    // Waiting for free space would block the log, and take the space that it has left.
    const fits =
      durable === null
        ? hasRoom(this.#host.disk, snapshot.data.length + RESERVE_BYTES / 4)
        : durable.machine.hasRoom?.() !== false;
    if (!fits) {
      this.#snapshotFromUs = this.#host.clock.monotonicUs() + SNAPSHOT_PAUSE_US;
      if (durable !== null) this.#resume();
      return;
    }
    this.#host.mark("raft.snapshot-taken");
    this.#step("take-snapshot", index, snapshot.term);
    const compactTo = this.#compactionPoint(index);
    this.#takenIndex = index;
    this.#snapshotBytes = this.#applier.bytes;
    if (durable !== null) await this.#save(durable, snapshot, compactTo);
    await this.#storage.saveSnapshot(snapshot);
    this.#snapshotIndex = index;
    this.#step("snapshot-taken", index);
    if (durable !== null) durable.sender.isStoring = false;
    this.#guard(() => {
      this.#core.snapshotTaken(snapshot, compactTo);
      return { kind: "snapshot-taken" };
    });
  }

  /** Null if it is postponed. A crash instead would repeat on every member, and at every boot. */
  #trySnapshot(): Snapshot | Promise<Snapshot> | null {
    try {
      return this.#applier.snapshot(this.#core);
    } catch (error) {
      if (!(error instanceof UnstorableStateError)) throw error;
      this.#host.mark("raft.state-unstorable");
      const message = `The snapshot is postponed, and the log grows until the state can be stored. ${error.message}`;
      this.#host.log(message, undefined, "warn");
      this.#snapshotFromUs = this.#host.clock.monotonicUs() + SNAPSHOT_PAUSE_US;
      return null;
    }
  }

  /** The log behind a snapshot at `index` is kept after this entry. */
  #compactionPoint(index: number): number {
    const { snapshotKeepEntries, snapshotKeepBytes } = this.#options;
    const { log } = this.#core;
    const lowest = Math.max(log.baseIndex, index - snapshotKeepEntries);
    if (snapshotKeepBytes === undefined)
      return this.#isLogLarge()
        ? Math.max(lowest, index - Math.floor((index - this.#snapshotIndex) * KEPT_SHARE))
        : lowest;
    let point = index;
    for (let bytes = 0; point > lowest; point--) {
      bytes += log.at(point).data.length;
      if (bytes > snapshotKeepBytes) break;
    }
    return point;
  }

  async #save({ machine, sender, receiver }: Durable, marker: Snapshot, compactTo: number): Promise<void> {
    sender.isStoring = true;
    const saving = machine.save(positionOf(marker));
    this.#resume();
    receiver.review();
    await saving;
    await sender.keepEntries(marker.index, compactTo);
  }

  /** Resolves with the marker's configuration. */
  async #installImage({ sender, receiver }: Durable, snapshot: Snapshot): Promise<Configuration> {
    const marker: Snapshot = { ...snapshot, isInstalled: true, isMarker: true };
    sender.isStoring = true;
    sender.endAll();
    await this.#host.timers.sleep(0);
    // The core installs only what the receiver has delivered.
    const image = receiver.complete!;
    return await this.#applier.restore(marker, async () => {
      if (this.#isStopped) return await new Promise(() => undefined);
      this.#host.mark("raft.install-begun");
      await image.install(positionOf(marker));
      await this.#storage.saveSnapshot(marker);
    });
  }

  async #installSnapshot(snapshot: Snapshot): Promise<void> {
    const durable = this.#durable;
    this.#step("begin-install", snapshot.index, snapshot.term);
    if (durable === null) await this.#storage.saveSnapshot({ ...snapshot, isInstalled: true });
    const configuration = await (durable === null
      ? this.#applier.restore(snapshot)
      : this.#installImage(durable, snapshot));
    if (durable !== null) {
      durable.sender.isStoring = false;
      durable.receiver.complete = null;
    }
    this.#install = null;
    this.#takenIndex = snapshot.index;
    this.#snapshotIndex = snapshot.index;
    this.#snapshotBytes = this.#applier.bytes;
    this.#core.snapshotInstalled(snapshot, configuration, this.#host.clock.monotonicUs());
    this.#guard(() => ({ kind: "snapshot-installed" }), wholeChange(this.#core, "install"));
  }
}

/** Shows a message to the transfers of images. True if the core must not see it. */
function isForTransfer({ sender, receiver }: Durable, message: Message): boolean {
  if (message.kind === "snapshot-chunk") return receiver.take(message);
  if (message.kind === "append-reply") sender.onAppendReply(message);
  if (message.kind !== "snapshot-reply") return false;
  sender.onSnapshotReply(message);
  return true;
}
