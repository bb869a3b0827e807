/**
 * Tracks and retries the pending commands and reads of one replica.
 *
 * A command is applied at most once. A leader accepts a forwarded command only once, and only in the term in which it
 * was sent, so resending within that term is safe. In a later term, the command is sent again only after an entry of a
 * later term has been applied, which proves that the first attempt is lost.
 *
 * Commands are sent in the order of their calls, as fast as send-window.ts allows. Under overload, the surplus thus
 * waits here and not in the log, and can be refused as "unavailable".
 */
import { recognizeCopies } from "../../../sim/copies.ts";
import type { Host, Timer } from "../../../sim/host.ts";
import { firstIdOfBoot } from "../../kit/boot-ids.ts";
import { claimOf, discardPromise } from "../../kit/demands.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import { commandBytesMax } from "../options.ts";
import { type CallOptions, checkCallOptions, NO_OPTIONS, type SubmitOptions } from "./call-options.ts";
import type { Settings } from "./options.ts";
import { SendWindow } from "./send-window.ts";

/**
 * Why a call of a replica failed. After "indeterminate", the command or membership change may or may not take effect.
 * After any other code, it certainly does not. "refused" means that retrying will not help.
 */
export type ReplicaErrorCode = "unavailable" | "too-large" | "indeterminate" | "refused";

/**
 * The error with which a call of a replica fails.
 *
 * @example
 * ```ts
 * import { type Replica, ReplicaError } from "seedbed/raft";
 *
 * export async function deposit(account: Replica<{ total: number }, number, number>, amount: number) {
 *   try {
 *     return await account.submit(amount);
 *   } catch (error) {
 *     // A retry after "indeterminate" could deposit the amount twice.
 *     if (error instanceof ReplicaError && error.code === "unavailable") return account.submit(amount);
 *     throw error;
 *   }
 * }
 * ```
 */
export class ReplicaError extends Error {
  static {
    recognizeCopies(ReplicaError, "ReplicaError");
  }

  /** The kind of failure, which also determines whether the call may still take effect. */
  readonly code: ReplicaErrorCode;
  constructor(code: ReplicaErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.name = "ReplicaError";
    this.code = code;
  }
}

/** The view of a replica that its components share. */
export type MemberView = {
  /** The replica's Raft node, or null while it has no usable disk. */
  readonly node: RaftNode | null;
  /** The reason why the replica accepts no calls, or null if it does. If this is null, `node` is not. */
  readonly problem: string | null;
  /** False until the member has the initial state that its group has agreed on. Commands and reads wait for that. */
  readonly isReady: boolean;
  /** True if the group's data is from release 0.10.0 or earlier, and no leader has assigned it a group id yet. */
  readonly isLegacy: boolean;
};

/**
 * The calls and reads that replicas on one folder have made since the host booted, and whether one has stopped. A
 * restarted replica continues these counters, so that ids are not reused.
 */
export type Usage = { calls: number; reads: number; hasStopped: boolean };

type Call = {
  /** The encoded command, or null for a read. */
  readonly data: Uint8Array | null;
  readonly query: (() => unknown) | null;
  /** True if the command has a client id. Such a command needs sessions, so it waits until an old group is upgraded. */
  readonly hasClient: boolean;
  readonly timeoutUs: number;
  readonly deadlineUs: number;
  /** The timer of a call with its own timeout, or null. Other deadlines are checked once per heartbeat interval. */
  readonly timer: Timer | null;
  readonly signal: AbortSignal | undefined;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
  /** The term in which the current attempt was sent, or 0 if no attempt is outstanding. */
  term: number;
  /** True if the command has had to wait for the send window. */
  wasHeld: boolean;
};

/** Number of retries per heartbeat interval while the connection to the leader is down or full. */
const BLOCKED_TICKS = 10;
const CALLS_MAX = 4_096;
/**
 * Size of the range of call numbers that each boot gets. A call's number combines the boot and a counter, and must fit
 * in the 48 bits of a forwarded command's context.
 */
const CALLS_PER_BOOT = 0x1_0000_0000;
const NO_LEADER = "No leader has answered in time.";
const OVERLOADED = "The group is overloaded: it commits commands more slowly than they are submitted.";
export const ABORTED = "The call was aborted.";
const USAGES = Symbol.for("seedbed.raft.usages");

export class Calls {
  readonly usage: Usage;
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #member: MemberView;
  readonly #calls: Map<number, Call> = new Map();
  /**
   * The number of pending calls for each abort signal. Calls that share a signal share one listener, because Node warns
   * about a signal with many listeners.
   */
  readonly #signals: Map<AbortSignal, number> = new Map();
  readonly #window: SendWindow;
  /** True while a command waits for the send window. Later commands wait behind it. */
  #isHolding = false;
  #isReleaseDue = false;
  /** Functions that settle the promises of the calls that have just ended. */
  readonly #settlements: (() => void)[] = [];
  #isTicking = false;

  constructor(host: Host, settings: Settings, member: MemberView) {
    this.#host = host;
    this.#settings = settings;
    this.#member = member;
    this.#window = new SendWindow(host, settings);
    this.usage = usageOf(host, settings.folder);
  }

  get isEmpty(): boolean {
    return this.#calls.size === 0;
  }

  /**
   * Submits a command, and resolves with its result. `dataOf` encodes the command, including the call's number, which
   * the state machine later passes to `finish`.
   */
  submit<T>(dataOf: (number: number) => Uint8Array, options: SubmitOptions = NO_OPTIONS): Promise<T> {
    return this.#begin(dataOf, null, options);
  }

  read<T>(query: () => T, options: CallOptions = NO_OPTIONS): Promise<T> {
    return this.#begin(() => null, query, options);
  }

  /**
   * Makes one attempt of a linearizable read, for a caller that retries by itself and needs no promise. `done` is called
   * from a synchronous handler, with true if the state may now be read.
   */
  tryRead(done: (isConfirmed: boolean) => void): void {
    const member = this.#member;
    this.usage.reads += 1;
    if (member.problem !== null || !member.isReady) done(false);
    else member.node!.read((isConfirmed) => done(isConfirmed && member.problem === null));
  }

  /**
   * Completes the call with this number, with the result or error of `outcome`. The promise is settled in a later
   * event, because Raft calls this from synchronous handlers.
   */
  finish(number: number, outcome: () => unknown): void {
    const call = this.#calls.get(number);
    if (call === undefined) return;
    this.#calls.delete(number);
    call.timer?.cancel();
    if (call.signal !== undefined) this.#countSignal(call.signal, -1);
    try {
      const value = copyOfResult(outcome(), call.query !== null) as never;
      this.#settleSoon(() => call.resolve(value));
    } catch (error) {
      this.#settleSoon(() => call.reject(error));
    }
  }

  /** Settles a call's promise in a later event. Calls that end together share a timer, because timers are expensive. */
  #settleSoon(settle: () => void): void {
    if (this.#settlements.push(settle) > 1) return;
    this.#host.timers.after(0, () => {
      for (const each of this.#settlements.splice(0)) each();
    });
  }

  /**
   * Called for each applied command, from any member. `number` identifies the pending call if this member submitted the
   * command, and is null otherwise.
   */
  onApplied(from: NodeId, bytes: number, number: number | null): void {
    this.#window.countApplied(from, bytes, number);
    if (number === null || !this.#isHolding || this.#isReleaseDue) return;
    this.#isReleaseDue = true;
    this.#host.timers.after(0, () => this.#releaseHeld());
  }

  /** Sends the waiting commands for which the window now has room. */
  #releaseHeld(): void {
    this.#isReleaseDue = false;
    this.#isHolding = false;
    for (const [number, call] of this.#calls) {
      if (call.data !== null && call.term === 0) this.#attempt(this.#member.node!, number, call);
      if (this.#isHolding) return;
    }
  }

  /**
   * Fails all commands that were already sent as indeterminate. Called after a snapshot is restored, which may include
   * those commands but not their results.
   */
  abandonSent(): void {
    this.#window.clear();
    for (const [number, call] of this.#calls) if (isSent(call)) this.#giveUp(number, call, "A snapshot has arrived.");
  }

  abandonAll(reason: string): void {
    for (const [number, call] of this.#calls) this.#giveUp(number, call, reason);
  }

  #giveUp(number: number, call: Call, reason: string): void {
    this.finish(number, () => {
      if (!isSent(call)) throw new ReplicaError("unavailable", reason, causeOf(call.signal));
      const detail = reason === NO_LEADER ? "" : ` ${reason}`;
      throw new ReplicaError("indeterminate", `The command may or may not take effect.${detail}`, causeOf(call.signal));
    });
  }

  #countSignal(signal: AbortSignal, change: 1 | -1): void {
    const count = (this.#signals.get(signal) ?? 0) + change;
    if (count === 0) {
      this.#signals.delete(signal);
      signal.removeEventListener("abort", this.#onAbort);
    } else {
      this.#signals.set(signal, count);
      signal.addEventListener("abort", this.#onAbort);
    }
  }

  readonly #onAbort = (): void => {
    for (const [number, call] of this.#calls) if (call.signal?.aborted) this.#giveUp(number, call, ABORTED);
  };

  #begin<T>(dataOf: (number: number) => Uint8Array | null, query: Call["query"], options: SubmitOptions): Promise<T> {
    const host = this.#host;
    const { raft } = this.#settings;
    return new Promise((resolve, reject) => {
      if (options !== NO_OPTIONS) checkCallOptions(options);
      const { signal, timeoutUs = this.#settings.timeoutUs } = options;
      // Delay the rejection, so that a caller that retries in a loop does not block the host.
      const refuse = (code: ReplicaErrorCode, message: string): void => {
        const delayUs = Math.min(raft.heartbeatUs, timeoutUs);
        host.timers.after(delayUs, () => reject(new ReplicaError(code, message, causeOf(signal))));
      };
      const { node, problem } = this.#member;
      if (problem !== null) return refuse("unavailable", problem);
      const hasClient = query === null && options.client !== undefined;
      if (this.#calls.size >= CALLS_MAX) return refuse("unavailable", `${CALLS_MAX} calls are waiting at this member.`);
      const number = firstIdOfBoot(host.boot.incarnation, CALLS_PER_BOOT) + this.usage.calls++;
      const data = dataOf(number);
      if (data !== null && data.length > commandBytesMax(raft))
        return refuse("too-large", `The command has ${data.length} bytes; the limit is ${commandBytesMax(raft)}.`);
      if (signal?.aborted) return refuse("unavailable", ABORTED);
      const deadlineUs = this.#activeUs(node!) + timeoutUs;
      const hasTimeout = options.timeoutUs !== undefined;
      const timer = hasTimeout ? host.timers.after(timeoutUs, () => this.#giveUp(number, call, NO_LEADER)) : null;
      const call: Call = {
        data,
        query,
        hasClient,
        timeoutUs,
        deadlineUs,
        timer,
        signal,
        resolve,
        reject,
        term: 0,
        wasHeld: false,
      };
      if (this.isEmpty) this.#isHolding = false;
      this.#calls.set(number, call);
      if (signal !== undefined) this.#countSignal(signal, 1);
      this.#attempt(node!, number, call);
      this.#keepTrying(node!);
    });
  }

  /**
   * Returns the monotonic time minus the time for which snapshots have blocked the thread. The deadlines of calls use
   * this clock, so that a snapshot does not use up their timeouts.
   */
  #activeUs(node: RaftNode): number {
    return this.#host.clock.monotonicUs() - node.snapshotBlockedUs;
  }

  #attempt(node: RaftNode, number: number, call: Call): void {
    const { data, query } = call;
    if (data !== null && node.appliedTerm > call.term) call.term = 0;
    const { term, leader } = node;
    if (leader === 0 || !this.#member.isReady || (call.hasClient && this.#member.isLegacy)) return;
    if (data === null) {
      if (call.term !== 0) return;
      call.term = term;
      this.usage.reads += 1;
      node.read((isConfirmed) => {
        if (isConfirmed) this.finish(number, query!);
        else call.term = 0;
      });
    } else if (call.term === 0) this.#send(node, number, call, data);
    else if (call.term === term && !node.isLeader && !node.isLeaderBlocked && this.#window.takeRepeat(number))
      node.forward(data, number);
  }

  /** Proposes or forwards a command. If the send window is full, the command waits, and fails near its deadline. */
  #send(node: RaftNode, number: number, call: Call, data: Uint8Array): void {
    const window = this.#window;
    const { term } = node;
    const isForwarded = !node.isLeader;
    const command = { bytes: data.length, term, isForwarded };
    this.#isHolding ||= !window.hasRoom(command, call.timeoutUs);
    call.wasHeld ||= this.#isHolding;
    // Fail a delayed command that can no longer commit before its deadline. Sending it would only add load.
    if (call.wasHeld && call.deadlineUs - this.#activeUs(node) < Math.min(window.roundTripUs, call.timeoutUs / 2)) {
      this.#host.mark("raft.overloaded");
      this.#giveUp(number, call, OVERLOADED);
      return;
    }
    if (this.#isHolding || (isForwarded && node.isLeaderBlocked)) return;
    // Mark the command as sent first, because a callback that runs inside `propose` may end the call.
    call.term = term;
    window.add(number, command);
    if (isForwarded) node.forward(data, number);
    else if (node.propose(data) === 0) {
      call.term = 0;
      window.remove(number);
    }
  }

  #keepTrying(node: RaftNode): void {
    if (this.#isTicking || this.isEmpty) return;
    this.#isTicking = true;
    this.#host.timers.after(
      Math.ceil(this.#settings.raft.heartbeatUs / (node.isLeaderBlocked ? BLOCKED_TICKS : 1)),
      () => {
        this.#isTicking = false;
        this.#isHolding = false;
        this.#window.removeLost(node.appliedTerm, this.#calls);
        for (const [number, call] of this.#calls) {
          if (this.#activeUs(node) >= call.deadlineUs) this.#giveUp(number, call, NO_LEADER);
          else this.#attempt(node, number, call);
        }
        this.#keepTrying(node);
      },
    );
  }
}

/** Returns error options whose `cause` is the signal's abort reason, or undefined if the signal is not aborted. */
export function causeOf(signal: AbortSignal | undefined): { readonly cause: unknown } | undefined {
  return signal?.aborted ? { cause: signal.reason } : undefined;
}

function isSent({ data, term }: Call): boolean {
  return data !== null && term !== 0;
}

/**
 * Returns this boot's counters for a folder. They are stored on the host's disk object, like the reservations of
 * folders, so that they outlive a stopped replica.
 */
function usageOf(host: Host, folder: string): Usage {
  const usages: Map<string, Usage> = Object.getOwnPropertyDescriptor(host.disk, USAGES)?.value ?? new Map();
  Reflect.defineProperty(host.disk, USAGES, { value: usages });
  const key = claimOf(host, String(folder));
  if (!usages.has(key)) usages.set(key, { calls: 0, reads: 0, hasStopped: false });
  return usages.get(key)!;
}

/** Returns a deep copy of the result of a command or query. Throws TypeError if it cannot be copied. */
export function copyOfResult<T>(result: T, isQuery: boolean): T {
  const type = typeof result;
  if (result == null || type === "boolean" || type === "number" || type === "string") return result;
  try {
    return structuredClone(result);
  } catch (cause) {
    const what = isQuery ? "The result of the query" : "The command was applied, but its result";
    const why = discardPromise(result) ? "the function must be synchronous." : (cause as Error).message;
    throw new TypeError(`${what} cannot be copied: ${why}`, { cause });
  }
}
