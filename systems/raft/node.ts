/**
 * Runs a Raft node on a Host. It connects the core (core.ts) to the network, timers and disk, and applies committed
 * entries to a state machine.
 *
 * The handlers of messages and timers are synchronous. One loop does all writing: it takes the core's unsaved state,
 * syncs it, records that sync on disk, and only then releases the messages that depend on it. A disk error stops the
 * node, and the next boot recovers. A disk that cannot be trusted keeps the node out of the group, unless it is
 * repaired or rejoins as a new member (boot.ts).
 *
 * The state machine and the callbacks of reads may call the node. Such a call reaches the core at once, but no entry is
 * applied, no read served and no snapshot taken until the callback has returned.
 *
 * The snapshots of a state machine in memory pass through files, beside that loop (snapshot-taker.ts,
 * snapshot-sender.ts, snapshot-receiver.ts). Only the loop makes such a file the node's snapshot.
 *
 * With a DurableMachine, the core's snapshots are only markers with the metadata (stored-state.ts), and the state is
 * transferred outside the core (image-sender.ts, image-receiver.ts).
 *
 * The node publishes the observations of checkers/raft/record.ts and "raft.refused" {host, reason} for monitors.
 * Validation against the specification uses "raft.step" (step.ts) and "raft.repaired" {host}.
 */
import type {
  RaftAckRecord,
  RaftInput,
  RaftLogChange,
  RaftStateRecord,
  RaftTurnRecord,
} from "../../checkers/raft/record.ts";
import { type Channel, DiskError, type Host, type Timer } from "../../sim/host.ts";
import type { Knob } from "../kit/knob.ts";
import { Applier } from "./applier.ts";
import { AbandonedError, openDisk, openTransport, type RaftNodeInit } from "./boot.ts";
import type { ChangeRefusal, MembershipChange } from "./changes.ts";
import { type Configuration, configurationOf, membersOf, NO_CONFIGURATION } from "./configuration.ts";
import { RaftCore, RaftInvariantError, type Role, type UnsavedState } from "./core.ts";
import type { DurableMachine } from "./durable-machine.ts";
import { ImageReceiver } from "./image-receiver.ts";
import { ImageSender } from "./image-sender.ts";
import { RaftLog } from "./log.ts";
import type { ForwardMessage, Message, NodeId, Snapshot, SnapshotChunk } from "./message.ts";
import {
  ackOf,
  observationOf,
  type RaftVariables,
  suffixChange,
  variablesOf,
  viewOf,
  wholeChange,
} from "./observation.ts";
import { checkRaftOptions, commandBytesMax, type RaftOptions, withDriftOf } from "./options.ts";
import { Reads } from "./reads.ts";
import { UntrustedDiskError } from "./recovery.ts";
import { RepairSource } from "./repair.ts";
import { blockBytesOf } from "./snapshot-data.ts";
import type { SnapshotFolder } from "./snapshot-draft.ts";
import { SnapshotLimit } from "./snapshot-limit.ts";
import { messageOfNote, noteOfMessage, type SnapshotNote } from "./snapshot-notes.ts";
import { readData } from "./snapshot-reader.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";
import { SnapshotSender } from "./snapshot-sender.ts";
import { SnapshotTaker, type Taken } from "./snapshot-taker.ts";
import { SnapshotTurns } from "./snapshot-turns.ts";
import type { MemoryMachine } from "./state-machine.ts";
import { type RaftStep, type StepListener, stepOfMessage, stepRecord } from "./step.ts";
import type { OpenedStorage, Storage } from "./storage.ts";
import { isDurable, positionOf } from "./stored-state.ts";
import type { Transport } from "./transport.ts";

/**
 * Starts a Raft node, and exits the process if the disk fails. Returns null if the node must stay out of the group: its
 * disk cannot be trusted, or is empty after the cluster's first boot, and `init.admission` is absent. Such a node opens
 * no port, so it neither votes nor acknowledges entries.
 */
export async function startRaftNode(host: Host, init: RaftNodeInit): Promise<RaftNode | null> {
  checkRaftOptions(init.options);
  try {
    const opened = await openDisk(host, init);
    if (init.onOpened !== undefined) await init.onOpened();
    const applier = new Applier(host, init.stateMachine);
    const { snapshot } = opened;
    const configuration = snapshot && (await applier.restore(snapshot, readData(host, init.directory, snapshot)));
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

/**
 * When the log's size in bytes triggers a snapshot, the fraction of the entries since the previous snapshot that is
 * kept for lagging followers.
 */
const KEPT_SHARE = 0.5;
/** The default of `snapshotKeepBytes`. */
export const KEPT_BYTES_MAX: Knob = { value: 16_777_216 };
/** Time to wait before another attempt after a snapshot did not fit on the disk or could not be encoded. */
const SNAPSHOT_PAUSE_US = 10_000_000;

/**
 * The state that a node has recovered at boot. `configuration` is that of the restored snapshot, or null if there was
 * no snapshot.
 */
type Booted = OpenedStorage & { readonly applier: Applier; readonly configuration: Configuration | null };

type Durable = { readonly machine: DurableMachine; readonly sender: ImageSender; readonly receiver: ImageReceiver };

type InMemory = { readonly taker: SnapshotTaker; readonly sender: SnapshotSender; readonly receiver: SnapshotReceiver };

export class RaftNode {
  readonly #host: Host;
  readonly #core: RaftCore;
  readonly #storage: Storage;
  readonly #transport: Transport;
  // Invariant: the applied index is at most the core's commit index.
  readonly #applier: Applier;
  readonly #repairSource = new RepairSource();
  readonly #folder: SnapshotFolder;
  // Invariant: exactly one of `#durable` and `#inMemory` is null, depending on the kind of state machine.
  readonly #durable: Durable | null;
  readonly #inMemory: InMemory | null;
  /** True while a DurableMachine needs a snapshot. No entry is applied then, which bounds its unsaved changes. */
  readonly #isPaused = (): boolean => this.#durable !== null && this.#isSnapshotNeeded();
  /** Coordinates large snapshots with the other members. Null for a DurableMachine, or without `largeSnapshotBytes`. */
  readonly #snapshotTurns: SnapshotTurns | null;
  readonly #snapshotLimit: SnapshotLimit;
  readonly #options: RaftOptions;
  readonly #reads: Reads;
  readonly #onSettled: (() => void) | undefined;
  readonly #states: Channel<RaftStateRecord>;
  readonly #acks: Channel<RaftAckRecord>;
  readonly #steps: Channel<RaftStep>;
  readonly #turns: Channel<RaftTurnRecord>;
  readonly #step: StepListener = (name, a, b, c, d, e) => {
    if (this.#steps.hasSubscribers) this.#publishStep(name, a, b, c, d, e);
  };
  readonly #publishStep: StepListener = (name, a = 0, b = 0, c = 0, d = 0, e = 0) =>
    this.#steps.publish(stepRecord(this.#core, this.#host.name, name, [a, b, c, d, e]));
  readonly #resume = (): void => this.#runInput(() => ({ kind: "wake" }));
  /**
   * The number of unsent messages that a "raft.turn" record has already reported. It avoids reporting them twice if the
   * state machine calls the node before they are sent.
   */
  #reportedCount = 0;
  #snapshotIndex: number;
  /** The index of the latest snapshot, which may not be durable yet. */
  #takenIndex: number;
  /** The applied index at the last call of `requestSnapshot`. A snapshot is due until one reaches this index. */
  #requestedIndex = 0;
  /** The minimum index up to which a snapshot compacts the log, even if the options would keep those entries. */
  #compactionMin = 0;
  /** The total size of the applied entries (`Applier.bytes`) when the latest snapshot was taken. */
  #snapshotBytes = 0;
  /** No snapshot is taken before this time. It is 0 until a snapshot has to be postponed. */
  #snapshotFromUs = 0;
  /** A snapshot whose file could not be read. If it is still the latest snapshot, the node must take a new one. */
  #unreadable: Snapshot | undefined;
  /** The received snapshot that is being written and installed, or null. */
  #install: Snapshot | null = null;
  /** The configuration whose members were last passed to the transport. */
  #group: Configuration | null = null;
  /** True while the node processes the core's outputs, which calls the state machine and the callbacks of reads. */
  #isProcessing = false;
  /**
   * True if an event is scheduled to process the core's outputs, because requests are batched, or a callback such as
   * `apply` has called this node.
   */
  #isResumeDue = false;
  /** The id of the most recent leader that this node has known, or 0 before the first. */
  #lastLeader: NodeId = 0;
  #leaderChanges = 0;
  #isFlushing = false;
  #isStopped = false;
  #isClosed = false;
  /** The promise of the latest call of `#flush`, which `close` waits for. */
  #flushed: Promise<void> | null = null;
  #timer: Timer | null = null;
  #timerDueUs = 0;
  /** The values in the last "raft.state" record, so that a new record is published only after a change. */
  readonly #published = {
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

  /** Do not call this directly. `startRaftNode` opens the storage and creates the node. */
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
      sinkFor: isDurable(machine) ? undefined : (first) => this.#inMemory!.receiver.begin(first),
    });
    this.#folder = { host: init.storageHost ?? host, directory: init.directory, blockBytes: blockBytesOf(options) };
    this.#durable = isDurable(machine) ? this.#durableOf(machine, init.directory) : null;
    this.#snapshotTurns = isDurable(machine) ? null : this.#snapshotTurnsOf(machine);
    this.#inMemory = isDurable(machine) ? null : this.#inMemoryOf();
    this.#snapshotLimit = new SnapshotLimit({
      host,
      core: this.#core,
      options,
      broadcast: this.#broadcast,
      requestSnapshot: () => void host.timers.after(0, () => this.requestSnapshot()),
    });
    this.#snapshotLimit.review();
    this.#step("boot", this.#core.log.baseIndex, this.#core.log.baseTerm);
    this.#transport = openTransport(host, init, (message) => this.#receive(message));
    this.#runInput(() => ({ kind: "boot", options }), wholeChange(this.#core, "boot"));
  }

  #snapshotTurnsOf(machine: MemoryMachine): SnapshotTurns | null {
    const options = this.#options;
    if (options.largeSnapshotBytes === undefined) return null;
    return new SnapshotTurns({
      host: this.#host,
      core: this.#core,
      machine,
      options,
      largeBytes: options.largeSnapshotBytes,
      broadcast: this.#broadcast,
      isNeeded: () => !this.#isStopped && this.#isSnapshotNeeded(),
      transferLeadership: (to) => this.transferLeadership(to),
      onTurn: this.#resume,
    });
  }

  readonly #broadcast = (note: SnapshotNote): void => {
    const { id, configuration, leader } = this.#core;
    if (this.#isStopped) return;
    // Include the leader, because a new member has no configuration until it has installed its first snapshot.
    for (const to of new Set([...membersOf(configuration), leader]))
      if (to !== id && to !== 0) this.#transport.send(messageOfNote(id, to, note));
  };

  #receiveNote(message: ForwardMessage): void {
    const note = message.to === this.#core.id ? noteOfMessage(message) : null;
    if (note === null) return;
    this.#snapshotTurns?.onNote(message.from, note);
    this.#snapshotLimit.onNote(message.from, note);
  }

  #inMemoryOf(): InMemory {
    const common = {
      host: this.#host,
      folder: this.#folder,
      core: this.#core,
      send: (message: Message) => (this.#isStopped ? undefined : this.#transport.send(message)),
      onFailed: this.#onFlushFailed,
    };
    const taker = new SnapshotTaker({
      ...common,
      applier: this.#applier,
      turns: this.#snapshotTurns,
      isWanted: () => !this.#isStopped && this.#install === null,
      resume: this.#resume,
      postpone: () => this.#postponeSnapshot(),
    });
    const sender = new SnapshotSender({ ...common, options: this.#options, onUnreadable: this.#onUnreadable });
    const receiver = new SnapshotReceiver(common);
    // The log has precedence over the files of snapshots.
    this.#storage.onLogFull = () => {
      taker.giveWay();
      receiver.dropBefore(this.#core.term);
    };
    return { taker, sender, receiver };
  }

  /**
   * Ends a snapshot transfer whose file is gone or damaged. If it is the latest snapshot, this marks it as unreadable,
   * so that the node takes a new snapshot of the state in memory.
   */
  readonly #onUnreadable = (to: NodeId, snapshot: Snapshot, error: DiskError): void => {
    this.#host.mark("raft.snapshot-unreadable");
    if (this.#core.snapshotSentTo(to) === snapshot) this.#core.abandonSnapshot(to);
    this.#repairSource.abandon(to);
    if (snapshot.index < this.#takenIndex || snapshot === this.#unreadable) return;
    this.#unreadable = snapshot;
    this.#host.log(`The snapshot cannot be sent, so another is taken. ${error.message}`, undefined, "warn");
  };

  #durableOf(machine: DurableMachine, directory: string): Durable {
    const send = (message: Message): void => {
      if (this.#isStopped) return;
      stepOfMessage(message, this.#step);
      this.#transport.send(message);
    };
    const deliver = (chunk: Message): boolean => {
      this.#runInput(() => {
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
  /** True if this node leads, but refuses commands because it is transferring its leadership. */
  get isTransferring(): boolean {
    return this.#core.isTransferring;
  }
  /** The id of the current leader, or 0 if it is unknown. */
  get leader(): NodeId {
    return this.#core.leader;
  }
  /** True if the connection to the leader is down or full, so that a forwarded command would be dropped. */
  get isLeaderBlocked(): boolean {
    return this.#transport.isBlocked?.(this.#core.leader) === true;
  }
  get term(): number {
    return this.#core.term;
  }
  get applied(): number {
    return this.#applier.index;
  }
  /** The term of the last applied entry. No entry of an earlier term will be applied after it. */
  get appliedTerm(): number {
    return this.#applier.term;
  }
  /** The configuration in effect at the last applied entry. */
  get appliedConfiguration(): Configuration {
    return this.#core.configurationAt(this.#applier.index);
  }
  /** The term and index of the last log entry, which determine whether peers may vote for this node. */
  get lastEntry(): { readonly term: number; readonly index: number } {
    return { term: this.#core.log.lastTerm, index: this.#core.log.lastIndex };
  }
  /** The term of the last log entry, whether or not it is committed. */
  get lastTerm(): number {
    return this.#core.log.lastTerm;
  }
  get commit(): number {
    return this.#core.commit;
  }
  /**
   * True while a received snapshot is being installed. The state machine may then already have its state, although the
   * other getters do not reflect it yet.
   */
  get isInstalling(): boolean {
    return this.#install !== null;
  }
  /** On a leader, the index up to which each follower has durably stored the log. Null on other nodes. */
  get matches(): RaftCore["matches"] {
    return this.#core.matches;
  }
  /** The index of the latest durable snapshot, or 0 if there is none. */
  get snapshotIndex(): number {
    return this.#snapshotIndex;
  }
  /** The size of the data of the latest durable snapshot, or 0 if there is none. */
  get snapshotBytes(): number {
    return this.#core.snapshot?.data.length ?? 0;
  }
  /** The index up to which this node's log is durable. */
  get durableIndex(): number {
    return this.#core.durableIndex;
  }
  /** The number of leader changes that this node has seen, including the first leader that it learned of. */
  get leaderChanges(): number {
    return this.#leaderChanges;
  }

  /** Returns the variables on which safety rests. */
  inspect(): RaftVariables {
    return variablesOf(this.#core);
  }

  /** Returns the number of entries in the log, and the total size of their data. */
  measureLog(): { readonly logEntries: number; readonly logBytes: number } {
    const { log } = this.#core;
    return { logEntries: log.lastIndex - log.baseIndex, logBytes: log.bytes };
  }

  /** The total time for which encoding large snapshots has blocked this node's thread. */
  get snapshotBlockedUs(): number {
    return this.#snapshotTurns?.blockedUs ?? 0;
  }

  /** Returns the reason why the leader cannot send its snapshot to a new member, or null if it can. */
  checkSnapshotSendable(): string | null {
    return this.#snapshotLimit.checkSendable();
  }

  /** Schedules a snapshot that includes at least the entries whose `apply` has returned. */
  requestSnapshot(): void {
    this.#runInput(() => {
      this.#requestedIndex = this.#applier.index;
      return { kind: "snapshot-request", index: this.#requestedIndex };
    });
  }

  /**
   * Requests a snapshot that compacts at least the log's first entry, unless that entry is gone or a requested snapshot
   * is pending. A follower with an empty log then gets its state from a snapshot, instead of replaying the log.
   */
  compactFirstEntry(): void {
    if (this.#core.log.baseIndex > 0 || this.#snapshotIndex < this.#requestedIndex) return;
    this.#compactionMin = 1;
    this.requestSnapshot();
  }

  /**
   * Appends a command, and returns its index. Returns 0 if this node accepts no commands now, or if the command exceeds
   * `commandBytesMax`. The entry may still be lost, so the caller must check which entry is applied at that index.
   */
  propose(command: Uint8Array): number {
    if (command.length > commandBytesMax(this.#options)) return 0;
    const core = this.#core;
    const nowUs = this.#host.clock.monotonicUs();
    const isBatched = core.commit < core.log.lastIndex;
    let index = 0;
    this.#runRequest(isBatched, () => {
      index = isBatched ? core.append(command, nowUs) : core.propose(command, nowUs);
      return { kind: "propose", bytes: command.length, index };
    });
    return index;
  }

  /**
   * Forwards a command to the leader, as `RaftCore.forward` describes. Drops a command that exceeds `commandBytesMax`.
   */
  forward(command: Uint8Array, context: number): void {
    if (command.length > commandBytesMax(this.#options)) return;
    this.#runInput(() => {
      this.#core.forward(command, context);
      return { kind: "submit", context };
    });
  }

  /** Stops the node: it ignores all further inputs, and sends no more messages. */
  stop(): void {
    this.#isStopped = true;
    this.#durable?.sender.endAll();
  }

  /**
   * Stops the node, frees its port, and closes its files after any write in progress. The next start recovers as after
   * a crash. Supported only for a state machine in memory.
   */
  async close(): Promise<void> {
    this.stop();
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#transport.close();
    await this.#flushed;
    const { taker, sender, receiver } = this.#inMemory!;
    await Promise.allSettled([taker.cancel(), sender.close(), receiver.close()]);
    await this.#storage.close();
  }

  /** Applies the entries that the state machine has deferred, if it accepts them now. */
  resume(): void {
    this.#resume();
  }

  /**
   * Starts a linearizable read. Calls `done` with true once the state machine is up to date for that read, or with
   * false if the caller must retry.
   */
  read(done: (isConfirmed: boolean) => void): void {
    const nowUs = this.#host.clock.monotonicUs();
    const isBatched = !this.#reads.isEmpty;
    const context = this.#reads.add(nowUs, done);
    if (context === 0) {
      done(false);
      return;
    }
    this.#runRequest(isBatched, () => {
      this.#step("ask-read", context);
      this.#core.readIndex(context, nowUs);
      return { kind: "read", context };
    });
  }

  /**
   * Starts to transfer the leadership to the member `to`. Returns false if this node does not lead, `to` is not another
   * voter, or a transfer is in progress.
   */
  transferLeadership(to: NodeId): boolean {
    let isStarted = false;
    this.#runInput(() => {
      isStarted = this.#core.transferLeadership(to, this.#host.clock.monotonicUs());
      return { kind: "transfer", target: to, isStarted };
    });
    return isStarted;
  }

  /** The latest configuration in this node's log, which may be uncommitted. */
  get configuration(): Configuration {
    return this.#core.configuration;
  }

  /**
   * Starts a membership change. Returns null if it has begun, and otherwise the reason for the refusal. The caller must
   * watch the leader's configuration to see whether it completes.
   */
  changeMembers(change: MembershipChange): ChangeRefusal | null {
    let refusal: ChangeRefusal | null = "not-leader";
    this.#runInput(() => {
      refusal = this.#core.changeMembers(change, this.#host.clock.monotonicUs());
      return { kind: "change", change, refusal };
    });
    return refusal;
  }

  /**
   * Passes a received message to the core, and processes the outputs. It repeats the logic of `#runInput` to avoid
   * allocating a closure for every message.
   */
  #receive(message: Message): void {
    if (this.#isStopped || (this.#durable !== null && isForTransfer(this.#durable, message))) return;
    if (message.kind === "forward" && message.term === 0) {
      this.#receiveNote(message);
      return;
    }
    try {
      if (message.kind === "repair-request") {
        const found = this.#repairSource.chunkFor(message, this.#core, this.#options);
        if (found !== null && this.#durable !== null) this.#durable.sender.sendRepair(message);
        else if (found !== null) this.#inMemory!.sender.send(found.chunk, found.snapshot);
      } else this.#core.step(message, this.#host.clock.monotonicUs());
      this.#processOutputs(message, null);
    } catch (error) {
      this.#onInputFailed(error);
    }
  }

  /**
   * Runs one input of the core, and processes its outputs. `input` calls the core, and returns a description of that
   * input for monitors. A violated Raft invariant exits the process.
   */
  #runInput(input: () => RaftInput, change: RaftLogChange | null = null): void {
    if (this.#isStopped) return;
    try {
      this.#processOutputs(input(), change);
    } catch (error) {
      this.#onInputFailed(error);
    }
  }

  /**
   * Passes a command or a read to the core. With `isBatched`, which is set if an earlier request is pending, the core's
   * outputs are processed in a later event. All requests of one turn of the event loop then share one append message
   * and one disk write.
   */
  #runRequest(isBatched: boolean, input: () => RaftInput): void {
    if (!isBatched) this.#runInput(input);
    else if (!this.#isStopped) {
      const request = input();
      if (this.#turns.hasSubscribers) this.#publishTurn(request);
      this.#resumeLater();
    }
  }

  #onInputFailed(error: unknown): void {
    if (!(error instanceof RaftInvariantError)) throw error;
    this.#isStopped = true;
    this.#host.always(false, "raft-invariant", () => ({ error: error.message }));
    this.#host.exit(`The protocol is broken: ${error.message}`);
  }

  #processOutputs(input: RaftInput, change: RaftLogChange | null): void {
    if (this.#turns.hasSubscribers) this.#publishTurn(input);
    if (this.#isProcessing || this.#applier.isInCall) {
      this.#resumeLater();
      return;
    }
    this.#isProcessing = true;
    try {
      this.#drainOutputs(change);
    } finally {
      this.#isProcessing = false;
    }
  }

  /**
   * Schedules the processing of the core's outputs for a later event. Processing them inside a callback such as `apply`
   * would apply the current entry a second time, or show a half-applied command to a read or a snapshot.
   */
  #resumeLater(): void {
    if (this.#isResumeDue) return;
    this.#isResumeDue = true;
    const resume = (): void => {
      this.#isResumeDue = false;
      this.#runInput(() => {
        this.#core.replicate(this.#host.clock.monotonicUs());
        return { kind: "wake" };
      });
    };
    this.#host.timers.after(0, resume, { sync: true });
  }

  #drainOutputs(change: RaftLogChange | null): void {
    const core = this.#core;
    for (const mark of core.takeMarks()) this.#host.mark(mark);
    this.#install ??= core.takeInstall();
    this.#followConfiguration();
    if (core.leader !== 0 && core.leader !== this.#lastLeader) {
      this.#lastLeader = core.leader;
      this.#leaderChanges += 1;
    }
    this.#applier.advance(core, this.#resume, this.#isPaused);
    this.#publishState(change);
    this.#reportedCount = 0;
    for (const message of core.takeMessages()) this.#send(message);
    for (const { context, index } of core.takeReadStates()) this.#reads.confirm(context, index);
    for (const context of core.takeReadFailures()) this.#reads.fail(context);
    if (!this.#reads.isEmpty) this.#reads.serve(this.#applier.index, this.#host.clock.monotonicUs());
    this.#armTimer();
    this.#reviewSnapshots();
    // Starting the write loop keeps this handler synchronous, because the loop first awaits an operation that completes
    // in a later event.
    if (!this.#isFlushing && this.#hasWork()) this.#flushed = this.#flush().then(undefined, this.#onFlushFailed);
    this.#onSettled?.();
  }

  /** Releases the files of finished transfers, and starts a snapshot of a state machine in memory if one is due. */
  #reviewSnapshots(): void {
    if (this.#inMemory === null || this.#isStopped) return;
    const { taker, sender, receiver } = this.#inMemory;
    sender.review();
    receiver.review(this.#core.commit);
    if (!taker.isBusy && this.#isSnapshotNeeded() && this.#snapshotTurns?.mayStart() !== false) taker.start();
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
    if (message.kind === "heartbeat") this.#snapshotLimit.onHeartbeat();
    if (message.kind === "timeout-now") this.#observeHandOver(message.term);
    if (message.kind === "snapshot-chunk") this.#sendChunk(message);
    else if (message.kind === "snapshot-reply") this.#inMemory?.receiver.reply(message);
    else this.#transport.send(message);
  }

  #sendChunk(chunk: SnapshotChunk): void {
    this.#durable?.sender.offer(chunk);
    const snapshot = this.#core.snapshotSentTo(chunk.to);
    // Skip the chunk if its transfer has ended since the core produced it.
    if (snapshot?.index === chunk.snapshotIndex && snapshot.checksum === chunk.snapshotChecksum)
      this.#inMemory?.sender.send(chunk, snapshot);
  }

  /**
   * Publishes "raft.handed-over". It is separate from `#send`, where its closure would cost an allocation for every
   * message.
   */
  #observeHandOver(term: number): void {
    this.#host.observe("raft.handed-over", () => ({ term }));
  }

  #publishTurn(input: RaftInput): void {
    const core = this.#core;
    const sent = core.messages.slice(this.#reportedCount);
    this.#reportedCount += sent.length;
    this.#turns.publish({ node: core.id, nowUs: this.#host.clock.monotonicUs(), input, sent, after: viewOf(core) });
  }

  #publishState(change: RaftLogChange | null): void {
    const core = this.#core;
    const published = this.#published;
    const from = core.takeChangedFrom();
    const hasChanged =
      change !== null ||
      from !== 0 ||
      published.commit !== core.commit ||
      published.durable !== core.durableIndex ||
      published.role !== core.role ||
      published.term !== core.term ||
      published.vote !== core.vote ||
      published.applied !== this.#applier.index ||
      published.base !== core.log.baseIndex ||
      published.snapshot !== this.#snapshotIndex ||
      published.durableTerm !== core.durableTerm ||
      published.durableVote !== core.durableVote;
    if (!hasChanged) return;
    published.commit = core.commit;
    published.durable = core.durableIndex;
    published.role = core.role;
    published.term = core.term;
    published.vote = core.vote;
    published.applied = this.#applier.index;
    published.base = core.log.baseIndex;
    published.snapshot = this.#snapshotIndex;
    published.durableTerm = core.durableTerm;
    published.durableVote = core.durableVote;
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

  // Timers

  /**
   * Sets the node's single timer to the core's next deadline. If the deadline has moved later, the old timer is kept,
   * and is set again when it fires.
   */
  #armTimer(): void {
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
    this.#runInput(() => {
      if (nowUs < this.#core.nextDeadlineUs()) return { kind: "wake" };
      this.#core.tick(nowUs);
      return { kind: "tick" };
    });
  }

  // Writing to disk

  #hasWork(): boolean {
    return this.#core.hasUnsaved || this.#install !== null || this.#isSnapshotDue();
  }

  /** Returns true if the write loop can store a snapshot now, which requires that the entries it covers are durable. */
  #isSnapshotDue(): boolean {
    const { durableIndex } = this.#core;
    if (this.#inMemory !== null)
      return this.#install === null && (this.#inMemory.taker.taken?.snapshot.index ?? Infinity) <= durableIndex;
    return (
      this.#isSnapshotNeeded() && this.#applier.index <= durableIndex && !(this.#applier.isBusy || this.#isStopped)
    );
  }

  #isSnapshotNeeded(): boolean {
    const { wantedIndex } = this.#repairSource;
    const isWanted = this.#takenIndex < wantedIndex && wantedIndex <= this.#applier.index;
    const isDue = isWanted || this.#takenIndex < this.#requestedIndex || this.#isLogLarge();
    return (
      (isDue || this.#isLogLong() || this.#unreadable === this.#core.snapshot) &&
      this.#install === null &&
      (this.#snapshotFromUs === 0 || this.#host.clock.monotonicUs() >= this.#snapshotFromUs) &&
      // A new member takes no snapshot until it has applied a configuration entry, because the snapshot's configuration
      // would be empty.
      membersOf(this.#core.configurationAt(this.#applier.index)).length > 0
    );
  }

  #isLogLong(): boolean {
    const { snapshotThresholdEntries, snapshotBytesPerEntry = Infinity } = this.#options;
    const entries = this.#applier.index - this.#takenIndex;
    return entries >= snapshotThresholdEntries && entries >= this.#snapshotLimit.growthBytes / snapshotBytesPerEntry;
  }

  #isLogLarge(): boolean {
    const { snapshotThresholdBytes = Infinity, hasGrowingSnapshotThreshold } = this.#options;
    const latestBytes = hasGrowingSnapshotThreshold === true ? this.#snapshotLimit.growthBytes : 0;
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
    /**
     * The last batch, if it is synced but that sync is not yet recorded on disk. It must not be acknowledged until
     * then.
     */
    let unconfirmed: UnsavedState | null = null;
    while (!this.#isClosed) {
      if (this.#isSnapshotDue()) {
        await (this.#durable === null ? this.#storeSnapshot(this.#inMemory!.taker.taken!) : this.#takeMarker());
        this.#inMemory?.taker.finish();
        this.#afterSnapshot();
      }
      const unsaved = this.#core.takeUnsaved();
      if (unsaved !== null) {
        await this.#storage.save(unsaved);
        // This batch is now durable, which also records that the previous batch was synced.
        if (unconfirmed !== null) this.#saved(unconfirmed);
        unconfirmed = unsaved;
      } else if (unconfirmed !== null) {
        await this.#storage.confirm();
        const confirmed: UnsavedState = unconfirmed;
        unconfirmed = null;
        this.#saved(confirmed);
      } else if (this.#install !== null) {
        await this.#installSnapshot(this.#install);
        this.#snapshotTurns?.finish();
        this.#afterSnapshot();
      } else if (!this.#isSnapshotDue()) {
        this.#isFlushing = false;
        return;
      }
    }
  }

  #afterSnapshot(): void {
    this.#snapshotLimit.review();
    this.#reviewSnapshots();
  }

  #saved(unsaved: UnsavedState): void {
    this.#runInput(() => {
      this.#core.saved(unsaved, this.#host.clock.monotonicUs());
      return { kind: "saved" };
    });
  }

  /** Makes a DurableMachine save its state, unless the disk is too full. */
  async #takeMarker(): Promise<void> {
    // Yield first. This code may still run in a handler declared as `sync`, which must not call a DurableMachine.
    await this.#host.timers.sleep(0);
    if (!this.#isSnapshotDue()) return;
    if (this.#durable!.machine.hasRoom?.() !== false)
      return await this.#storeSnapshot({
        snapshot: this.#applier.marker(this.#core),
        appliedBytes: this.#applier.bytes,
      });
    // Postpone the snapshot. Waiting for disk space would block the log's writes, and take the space that they need.
    this.#postponeSnapshot();
    this.#resume();
  }

  #postponeSnapshot(): void {
    this.#snapshotFromUs = this.#host.clock.monotonicUs() + SNAPSHOT_PAUSE_US;
  }

  async #storeSnapshot({ snapshot, appliedBytes, draft }: Taken): Promise<void> {
    const durable = this.#durable;
    const { index } = snapshot;
    this.#host.mark("raft.snapshot-taken");
    const begin = (): void => this.#step("take-snapshot", index, snapshot.term);
    if (durable !== null) begin();
    const compactTo = this.#compactionPoint(index);
    // Yield first, because this code may still run in a handler declared as `sync`, which must not queue microtasks.
    if (draft !== undefined) await this.#host.timers.sleep(0);
    const before = [this.#takenIndex, this.#snapshotBytes] as const;
    this.#takenIndex = index;
    this.#snapshotBytes = appliedBytes;
    if (durable !== null) await this.#save(durable, snapshot, compactTo);
    // If this snapshot replaces an unreadable snapshot at the same index, copy the `isInstalled` flag from it. Recovery
    // needs the flag to discard the log entries that an installed snapshot has replaced.
    const latest = this.#core.snapshot;
    const stored = latest?.index === index ? { ...latest, ...snapshot } : snapshot;
    if (draft === undefined) await this.#storage.saveSnapshot(stored);
    else if (!(await this.#storage.saveSnapshotIfRoom(stored, draft, begin))) {
      [this.#takenIndex, this.#snapshotBytes] = before;
      return this.#inMemory!.taker.postponeForSpace();
    }
    this.#snapshotIndex = index;
    this.#step("snapshot-taken", index);
    if (durable !== null) durable.sender.isStoring = false;
    this.#runInput(() => {
      this.#core.snapshotTaken(stored, compactTo);
      return { kind: "snapshot-taken" };
    });
  }

  /**
   * Returns the index up to which to compact the log after a snapshot at `index`. Later entries are kept for lagging
   * followers.
   */
  #compactionPoint(index: number): number {
    const { snapshotKeepEntries, snapshotKeepBytes } = this.#options;
    const { log } = this.#core;
    const isHalved = snapshotKeepBytes === undefined && this.#isLogLarge();
    const shared = isHalved ? Math.floor((index - this.#snapshotIndex) * KEPT_SHARE) : Infinity;
    const lowest = Math.max(log.baseIndex, this.#compactionMin, index - Math.min(snapshotKeepEntries, shared));
    let point = index;
    for (let bytes = 0; point > lowest; point--) {
      bytes += log.at(point).data.length;
      if (bytes > (snapshotKeepBytes ?? KEPT_BYTES_MAX.value)) break;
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

  #dataOf(snapshot: Snapshot): AsyncIterable<Uint8Array> {
    return readData(this.#host, this.#folder.directory, snapshot);
  }

  /** Installs a received state into the DurableMachine, and resolves with the snapshot's configuration. */
  async #installImage({ sender, receiver }: Durable, snapshot: Snapshot): Promise<Configuration> {
    const marker: Snapshot = { ...snapshot, isMarker: true };
    sender.isStoring = true;
    sender.endAll();
    await this.#host.timers.sleep(0);
    // `complete` is set, because the core installs only a snapshot that the receiver has delivered.
    const image = receiver.complete!;
    return await this.#applier.restore(marker, this.#dataOf(marker), async () => {
      if (this.#isStopped) return await new Promise(() => undefined);
      this.#host.mark("raft.install-begun");
      await image.install(positionOf(marker));
      await this.#storage.saveSnapshot(marker);
    });
  }

  async #installSnapshot(received: Snapshot): Promise<void> {
    const snapshot: Snapshot = { ...received, isInstalled: true };
    const durable = this.#durable;
    if (this.#inMemory !== null) {
      // Yield first, because this code may still run in a handler declared as `sync`, which must not queue microtasks.
      await this.#host.timers.sleep(0);
      await this.#inMemory.taker.cancel();
      this.#snapshotTurns?.beginInstall(snapshot.data.length);
    }
    this.#step("begin-install", snapshot.index, snapshot.term);
    if (this.#inMemory !== null) await this.#storage.saveSnapshot(snapshot, this.#inMemory.receiver.take());
    const configuration = await (durable === null
      ? this.#applier.restore(snapshot, this.#dataOf(snapshot))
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
    this.#runInput(() => ({ kind: "snapshot-installed" }), wholeChange(this.#core, "install"));
  }
}

/**
 * Passes a message to the sender or receiver of a DurableMachine's state. Returns true if they have consumed it, so
 * that the core must not see it.
 */
function isForTransfer({ sender, receiver }: Durable, message: Message): boolean {
  if (message.kind === "snapshot-chunk") return receiver.take(message);
  if (message.kind === "append-reply") sender.onAppendReply(message);
  if (message.kind !== "snapshot-reply") return false;
  sender.onSnapshotReply(message);
  return true;
}
