/**
 * A replicated state machine on a fixed Raft group. Any member takes commands and reads.
 *
 * A command is applied at most once. A leader takes a forwarded command once, and only in the term in which it was
 * sent. It is therefore repeated within that term, and sent anew only after an entry of a later term was applied,
 * which proves that the first attempt is lost.
 */
import { behavioursOn } from "../../sim/behaviours.ts";
import type { Host } from "../../sim/host.ts";
import { concatenate } from "../kit/bytes.ts";
import { copyOfBytes, demand, demandLike, discardPromise, isPort, withFolders, withOverrides } from "../kit/demands.ts";
import { orExit } from "../kit/files.ts";
import type { RaftNodeInit } from "./boot.ts";
import { type RaftNode, reportRefusal, startRaftNode } from "./node.ts";
import { UntrustedDiskError } from "./recovery.ts";
import { identify, MismatchError } from "./replica/founders.ts";
import { commandBytesMax, fittedToTransport, OPTIONAL_NAMES, RAFT_DEFAULTS, type RaftOptions } from "./options.ts";
import { jsonState, type StateCodec, toJson } from "./replica-json.ts";
import { UnstorableStateError } from "./state-machine.ts";
import { warnOfUnknown } from "../kit/unknown-options.ts";

/** The options of `startReplica`. */
export type ReplicaOptions<State, Command, Result> = {
  /** The host names of all members, in the same order on each and at every boot. */
  readonly members: readonly string[];
  /** The port on which the members talk to each other. */
  readonly port: number;
  /** Returns the first state: an object or array of JSON data, unless `stateCodec` is given. */
  readonly initial: () => State;
  /**
   * Changes the state in place, and returns a result. It must be synchronous and depend on nothing but its arguments:
   * put times and random values in the command. Changes that it made before a throw stay, so validate first.
   */
  readonly apply: (state: State, command: Command) => Result;
  /**
   * For a state that is not JSON data. A decoded state must behave like its original. The default codec also keeps
   * objects that `apply` has put in several places, objects without a prototype, `undefined` and -0.
   */
  readonly stateCodec?: StateCodec<State>;
  /** How long `submit` and `read` keep trying. Default: 5 s. */
  readonly timeoutUs?: number;
  /**
   * A folder right below the root of the host's disk. Default: "/raft". Two groups on one host need different folders
   * and ports.
   */
  readonly folder?: string;
  /** Overrides REPLICA_DEFAULTS. */
  readonly raft?: Partial<RaftOptions>;
};

/** One member of a replicated state machine. Any member accepts commands and reads. */
export type Replica<State, Command, Result> = {
  /**
   * Applies a command of JSON data at most once, and resolves with a copy of what `apply` returned. Rejects with what
   * `apply` threw, or with ReplicaError. A TypeError reports a command that is not JSON data and was not applied, or a
   * result that `structuredClone` cannot copy, whose command was applied.
   */
  submit(command: Command): Promise<Result>;
  /** A linearizable read. Resolves with a copy of the result. `query` must be synchronous and change nothing. */
  read<T>(query: (state: State) => T): Promise<T>;
  /** The name of the leader, as far as this member knows. */
  leader(): string | null;
  /** Begins to hand the leadership over. False unless this member leads, `to` is another, and no transfer is under way. */
  transferLeadership(to: string): boolean;
};

/** After "indeterminate" the command may or may not take effect. After the others it certainly does not. */
export type ReplicaErrorCode = "unavailable" | "too-large" | "indeterminate";

/** A `submit` or `read` did not succeed. */
export class ReplicaError extends Error {
  /** The cause, which also says whether the command may still take effect. */
  readonly code: ReplicaErrorCode;
  constructor(code: ReplicaErrorCode, message: string) {
    super(message);
    this.name = "ReplicaError";
    this.code = code;
  }
}

/** The protocol options of `startReplica`. The transport "connections" is TCP. */
export const REPLICA_DEFAULTS: RaftOptions = {
  ...RAFT_DEFAULTS,
  transport: "connections",
  electionTimeoutUsMin: 400_000,
  electionTimeoutUsMax: 800_000,
  snapshotThresholdEntries: 10_000,
  snapshotKeepEntries: 1_000,
  snapshotThresholdBytes: 16_777_216,
  hasGrowingSnapshotThreshold: true,
  hasCommitNotices: true,
  segmentBytes: 4_194_304,
};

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

/** Recovers this member from the host's disk and joins its group. Rejects with RangeError for invalid options. */
export async function startReplica<State, Command, Result>(
  host: Host,
  options: ReplicaOptions<State, Command, Result>,
): Promise<Replica<State, Command, Result>> {
  demandLike("options", options, { members: [""], initial: Function, apply: Function });
  const { port, apply, stateCodec = jsonState<State>(), timeoutUs = 5_000_000, folder = "/raft" } = options;
  const given = withOverrides(REPLICA_DEFAULTS, options.raft);
  demandLike("options", { stateCodec, raft: given }, { stateCodec: jsonState(), raft: REPLICA_DEFAULTS });
  warnOfUnknown(host, "Raft", options, { names: "members port initial apply stateCodec timeoutUs folder raft" });
  warnOfUnknown(host, "options.raft", given, { defaults: RAFT_DEFAULTS, names: OPTIONAL_NAMES });
  const raft = fittedToTransport(given);
  const { cluster, transport } = raft;
  demand(cluster <= 0xffff_ffff, "raft.cluster", "an integer below 2^32", cluster);
  demand(/^(datagrams|connections)$/.test(transport), "raft.transport", '"datagrams" or "connections"', transport);
  demand(isPort(port), "options.port", "an integer from 1 to 65535", port);
  demand(apply.constructor.name === "Function", "options.apply", "a synchronous function", apply);
  const members = [...options.members];
  const id = members.indexOf(host.name) + 1;
  if (id === 0 || new Set(members).size < members.length)
    throw new RangeError(`The members must be distinct and include this host, ${host.name}: ${members.join(", ")}.`);
  if (!Number.isSafeInteger(timeoutUs) || timeoutUs < 1)
    throw new RangeError(`timeoutUs is ${timeoutUs}: it has to be an integer from 1.`);
  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  const encode = (value: State): Uint8Array => copyOfBytes("the result of stateCodec.encode", stateCodec.encode(value));
  const first = options.initial();
  demand(typeof first === "object", "the result of options.initial", "an object that apply can change", first);
  // Through the codec, so that a state that cannot be stored fails at the first boot and not at the first snapshot.
  // As plain JSON by default, in which an object that `initial` uses twice becomes two.
  let state: State = options.stateCodec === undefined ? JSON.parse(toJson(first)) : stateCodec.decode(encode(first));
  const calls = new Map<number, Call>();
  let nextNumber = (host.boot.incarnation % BOOTS_MAX) * CALLS_PER_BOOT;
  let isTicking = false;
  let refusal = "Its disk has failed.";

  /** Raft calls from synchronous handlers, so the promise is settled in an event of its own. */
  const finish = (number: number, outcome: () => unknown): void => {
    const call = calls.get(number);
    if (call === undefined) return;
    calls.delete(number);
    try {
      const value = copyOfResult(outcome(), call) as never;
      host.timers.after(0, () => call.resolve(value));
    } catch (error) {
      host.timers.after(0, () => call.reject(error));
    }
  };
  const fail = (number: number, error: unknown): void =>
    finish(number, () => {
      throw error;
    });
  const giveUp = (number: number, { data, term }: Call): void => {
    if (data === null || term === 0) fail(number, new ReplicaError("unavailable", "No leader has answered in time."));
    else fail(number, new ReplicaError("indeterminate", "The command may or may not take effect."));
  };

  const init: RaftNodeInit = {
    id,
    members: members.map((name, i) => ({ id: i + 1, address: { host: name, port } })),
    options: raft,
    directory: folder,
    onRefused: (reason) => (refusal = reason),
    stateMachine: {
      apply: ({ data }) => {
        const { from, number, command } = JSON.parse(decoder.decode(data));
        try {
          const result = options.apply(state, command);
          if (from === id) finish(number, () => result);
        } catch (error) {
          // Every member throws alike. A crash would repeat at each boot, because the command stays in the log.
          if (from === id) fail(number, error);
        }
        return 0;
      },
      snapshot: () => {
        try {
          const bytes = encode(state);
          // A snapshot replaces the log, so one that the codec cannot read would stop every later boot.
          options.stateCodec?.decode(bytes.slice());
          return [bytes];
        } catch (error) {
          throw new UnstorableStateError(String(error));
        }
      },
      restore: (chunks) => {
        state = stateCodec.decode(concatenate(chunks));
        // The snapshot may include commands that are under way.
        for (const [number, call] of calls) if (call.data !== null && call.term !== 0) giveUp(number, call);
      },
    },
  };
  const node = await withFolders(host, [folder], async () => {
    try {
      const start = { name: host.name, folder, members, isFirst: host.boot.isClusterFirst };
      if (behavioursOn(host).recordsFounders) await orExit(host, () => identify(host, start));
    } catch (error) {
      if (!(error instanceof MismatchError || error instanceof UntrustedDiskError)) throw error;
      refusal = error.message;
      reportRefusal(host, refusal);
      return null;
    }
    return startRaftNode(host, init);
  });

  const attempt = (member: RaftNode, number: number, call: Call): void => {
    const { data, query } = call;
    if (data !== null && member.appliedTerm > call.term) call.term = 0;
    const { term, leader } = member;
    if (leader === 0) return;
    if (data === null) {
      if (call.term !== 0) return;
      call.term = term;
      member.read((isConfirmed) => {
        if (isConfirmed) finish(number, query!);
        else call.term = 0;
      });
    } else if (member.isLeader) {
      if (call.term === 0 && member.propose(data) !== 0) call.term = term;
    } else if (!member.isLeaderBlocked) forward(member, number, call, data);
  };
  const forward = (member: RaftNode, number: number, call: Call, data: Uint8Array): void => {
    const nowUs = host.clock.monotonicUs();
    if (call.term !== 0 && (call.term !== member.term || nowUs < call.sentUs + call.pauseUs)) return;
    const isSmall = data.length <= SMALL_COMMAND_BYTES;
    call.pauseUs = isSmall ? raft.heartbeatUs : Math.max(raft.electionTimeoutUsMax, 2 * call.pauseUs);
    call.sentUs = nowUs;
    call.term = member.term;
    member.forward(data, number);
  };
  const keepTrying = (member: RaftNode): void => {
    if (isTicking || calls.size === 0) return;
    isTicking = true;
    host.timers.after(Math.ceil(raft.heartbeatUs / (member.isLeaderBlocked ? BLOCKED_TICKS : 1)), () => {
      isTicking = false;
      for (const [number, call] of calls) {
        if (host.clock.monotonicUs() >= call.deadlineUs) giveUp(number, call);
        else attempt(member, number, call);
      }
      keepTrying(member);
    });
  };
  const begin = <T>(dataOf: (number: number) => Uint8Array | null, query: Call["query"]): Promise<T> =>
    new Promise((resolve, reject) => {
      // The refusal takes an event, so that a caller who retries in a loop does not block the host.
      const refuse = (code: ReplicaErrorCode, message: string): void =>
        void host.timers.after(raft.heartbeatUs, () => reject(new ReplicaError(code, message)));
      if (node === null) return refuse("unavailable", `This member stays out of the cluster. ${refusal}`);
      if (calls.size >= CALLS_MAX) return refuse("unavailable", `${CALLS_MAX} calls are waiting at this member.`);
      const number = nextNumber++;
      const data = dataOf(number);
      if (data !== null && data.length > commandBytesMax(raft))
        return refuse("too-large", `The command has ${data.length} bytes; the limit is ${commandBytesMax(raft)}.`);
      const deadlineUs = host.clock.monotonicUs() + timeoutUs;
      const call = { data, query, deadlineUs, resolve, reject, term: 0, sentUs: 0, pauseUs: 0 };
      calls.set(number, call);
      attempt(node, number, call);
      keepTrying(node);
    });

  return {
    submit: (command) => begin((number) => encoder.encode(toJson({ from: id, number, command })), null),
    read: (query) =>
      begin(
        () => null,
        () => query(state),
      ),
    leader: () => members[(node?.leader ?? 0) - 1] ?? null,
    transferLeadership: (to) => members.includes(to) && (node?.transferLeadership(members.indexOf(to) + 1) ?? false),
  };
}

function copyOfResult(result: unknown, { query }: Call): unknown {
  try {
    return structuredClone(result);
  } catch (cause) {
    const what = query === null ? "The command was applied, but its result" : "The result of the query";
    const why = discardPromise(result) ? "the function must be synchronous." : (cause as Error).message;
    throw new TypeError(`${what} cannot be copied: ${why}`, { cause });
  }
}
