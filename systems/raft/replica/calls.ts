/**
 * The commands and reads that wait at one member.
 *
 * A command is applied at most once. A leader takes a forwarded command once, and only in the term in which it was
 * sent. It is therefore repeated within that term, and sent again only after an entry of a later term was applied,
 * which proves that the first attempt is lost.
 */
import type { Host } from "../../../sim/host.ts";
import { claimOf, discardPromise } from "../../kit/demands.ts";
import type { RaftNode } from "../node.ts";
import { commandBytesMax } from "../options.ts";
import type { Settings } from "./options.ts";

/**
 * After "indeterminate" the command or change may or may not take effect. After the others it certainly does not. Only
 * a change of the group can be "refused", which means that repeating it will not help.
 */
export type ReplicaErrorCode = "unavailable" | "too-large" | "indeterminate" | "refused";

/** A call of a replica did not succeed. */
export class ReplicaError extends Error {
  /** The cause, which also says whether the call may still take effect. */
  readonly code: ReplicaErrorCode;
  constructor(code: ReplicaErrorCode, message: string) {
    super(message);
    this.name = "ReplicaError";
    this.code = code;
  }
}

/** What the other parts of a member know of it. */
export type MemberView = {
  /** Null until the member has a disk that it can use. */
  readonly node: RaftNode | null;
  /** Why it takes no calls. If this is null, it has a node. */
  readonly obstacle: string | null;
};

/** What the replicas of one folder have done in this boot. A new one continues their numbers. */
export type Usage = { calls: number; reads: number; hasStopped: boolean };

type Call = {
  /** Null for a read. */
  readonly data: Uint8Array | null;
  readonly query: (() => unknown) | null;
  readonly deadlineUs: number;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
  /** The term of the attempt that is under way; 0 if there is none. */
  term: number;
  /** When the command was last forwarded, and how long to wait before repeating that in the same term. */
  sentUs: number;
  pauseUs: number;
};

/** A larger command can take several heartbeats to commit, and each copy of it delays that further. */
const SMALL_COMMAND_BYTES = 65_536;
/** How often in a heartbeat interval the calls are tried while the connection to the leader is full. */
const BLOCKED_TICKS = 10;
const CALLS_MAX = 4_096;
/** The number of a call is its boot and a counter, in the 48 bits of a forwarded command's context. */
const CALLS_PER_BOOT = 0x1_0000_0000;
const BOOTS_MAX = 0x1_0000;
const NO_LEADER = "No leader has answered in time.";
const USAGES = Symbol("usages");

export class Calls {
  readonly usage: Usage;
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #member: MemberView;
  readonly #calls: Map<number, Call> = new Map();
  #isTicking = false;

  constructor(host: Host, settings: Settings, member: MemberView) {
    this.#host = host;
    this.#settings = settings;
    this.#member = member;
    this.usage = usageOf(host, settings.folder);
  }

  get isEmpty(): boolean {
    return this.#calls.size === 0;
  }

  /** `dataOf` gets the number with which the state machine will call `finish`. */
  submit<T>(dataOf: (number: number) => Uint8Array, timeoutUs: number = this.#settings.timeoutUs): Promise<T> {
    return this.#begin(dataOf, null, timeoutUs);
  }

  read<T>(query: () => T): Promise<T> {
    return this.#begin(() => null, query, this.#settings.timeoutUs);
  }

  /** Raft calls from synchronous handlers, so the promise is settled in an event of its own. */
  finish(number: number, outcome: () => unknown): void {
    const call = this.#calls.get(number);
    if (call === undefined) return;
    this.#calls.delete(number);
    try {
      const value = copyOfResult(outcome(), call.query !== null) as never;
      this.#host.timers.after(0, () => call.resolve(value));
    } catch (error) {
      this.#host.timers.after(0, () => call.reject(error));
    }
  }

  /** A snapshot may include commands that are under way, and has no results. */
  abandonSent(): void {
    for (const [number, call] of this.#calls) if (isSent(call)) this.#giveUp(number, call, "A snapshot has arrived.");
  }

  abandonAll(reason: string): void {
    for (const [number, call] of this.#calls) this.#giveUp(number, call, reason);
  }

  #giveUp(number: number, call: Call, reason: string): void {
    this.finish(number, () => {
      if (!isSent(call)) throw new ReplicaError("unavailable", reason);
      const cause = reason === NO_LEADER ? "" : ` ${reason}`;
      throw new ReplicaError("indeterminate", `The command may or may not take effect.${cause}`);
    });
  }

  #begin<T>(dataOf: (number: number) => Uint8Array | null, query: Call["query"], timeoutUs: number): Promise<T> {
    const host = this.#host;
    const { raft } = this.#settings;
    return new Promise((resolve, reject) => {
      // The refusal takes an event, so that a caller who retries in a loop does not block the host.
      const refuse = (code: ReplicaErrorCode, message: string): void =>
        void host.timers.after(raft.heartbeatUs, () => reject(new ReplicaError(code, message)));
      const { node, obstacle } = this.#member;
      if (obstacle !== null) return refuse("unavailable", obstacle);
      if (this.#calls.size >= CALLS_MAX) return refuse("unavailable", `${CALLS_MAX} calls are waiting at this member.`);
      const number = (host.boot.incarnation % BOOTS_MAX) * CALLS_PER_BOOT + this.usage.calls++;
      const data = dataOf(number);
      if (data !== null && data.length > commandBytesMax(raft))
        return refuse("too-large", `The command has ${data.length} bytes; the limit is ${commandBytesMax(raft)}.`);
      const deadlineUs = host.clock.monotonicUs() + timeoutUs;
      const call = { data, query, deadlineUs, resolve, reject, term: 0, sentUs: 0, pauseUs: 0 };
      this.#calls.set(number, call);
      this.#attempt(node!, number, call);
      this.#keepTrying(node!);
    });
  }

  #attempt(node: RaftNode, number: number, call: Call): void {
    const { data, query } = call;
    if (data !== null && node.appliedTerm > call.term) call.term = 0;
    const { term, leader } = node;
    if (leader === 0) return;
    if (data === null) {
      if (call.term !== 0) return;
      call.term = term;
      this.usage.reads += 1;
      node.read((isConfirmed) => {
        if (isConfirmed) this.finish(number, query!);
        else call.term = 0;
      });
    } else if (node.isLeader) {
      if (call.term === 0 && node.propose(data) !== 0) call.term = term;
    } else if (!node.isLeaderBlocked) this.#forward(node, number, call, data);
  }

  #forward(node: RaftNode, number: number, call: Call, data: Uint8Array): void {
    const { raft } = this.#settings;
    const nowUs = this.#host.clock.monotonicUs();
    if (call.term !== 0 && (call.term !== node.term || nowUs < call.sentUs + call.pauseUs)) return;
    const isSmall = data.length <= SMALL_COMMAND_BYTES;
    call.pauseUs = isSmall ? raft.heartbeatUs : Math.max(raft.electionTimeoutUsMax, 2 * call.pauseUs);
    call.sentUs = nowUs;
    call.term = node.term;
    node.forward(data, number);
  }

  #keepTrying(node: RaftNode): void {
    if (this.#isTicking || this.isEmpty) return;
    this.#isTicking = true;
    const { timers, clock } = this.#host;
    timers.after(Math.ceil(this.#settings.raft.heartbeatUs / (node.isLeaderBlocked ? BLOCKED_TICKS : 1)), () => {
      this.#isTicking = false;
      for (const [number, call] of this.#calls) {
        if (clock.monotonicUs() >= call.deadlineUs) this.#giveUp(number, call, NO_LEADER);
        else this.#attempt(node, number, call);
      }
      this.#keepTrying(node);
    });
  }
}

function isSent({ data, term }: Call): boolean {
  return data !== null && term !== 0;
}

/** The disk keeps the usages, as it keeps the reservations of its folders. */
function usageOf(host: Host, folder: string): Usage {
  const usages: Map<string, Usage> = Object.getOwnPropertyDescriptor(host.disk, USAGES)?.value ?? new Map();
  Reflect.defineProperty(host.disk, USAGES, { value: usages });
  const key = claimOf(host, String(folder));
  if (!usages.has(key)) usages.set(key, { calls: 0, reads: 0, hasStopped: false });
  return usages.get(key)!;
}

/** Throws TypeError for a result that cannot be copied. */
export function copyOfResult<T>(result: T, isQuery: boolean): T {
  try {
    return structuredClone(result);
  } catch (cause) {
    const what = isQuery ? "The result of the query" : "The command was applied, but its result";
    const why = discardPromise(result) ? "the function must be synchronous." : (cause as Error).message;
    throw new TypeError(`${what} cannot be copied: ${why}`, { cause });
  }
}
