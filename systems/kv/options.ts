/** Settings of the store's servers and clients. */
import { RAFT_DEFAULTS, type RaftOptions } from "../raft/options.ts";
import type { SessionLimits } from "./sessions.ts";

/** The limits and features of a server. */
export type KvServerSettings = SessionLimits & {
  /** The options of the protocol. */
  readonly raft: RaftOptions;
  /** Commands that may wait for their commit at one leader. The clients of further ones must retry. */
  readonly pendingMax: number;
  /** A follower serves linearizable reads too, by asking the leader for an index. */
  readonly hasFollowerReads: boolean;
};

/** The usual settings of a server. */
export const KV_SERVER_DEFAULTS: KvServerSettings = {
  raft: RAFT_DEFAULTS,
  sessionTtlUs: 60_000_000,
  logTimeAdvanceUsMax: 100_000,
  sessionsMax: 1_000,
  pendingMax: 1_000,
  hasFollowerReads: false,
};

/** The timeouts and retries of a client. */
export type KvClientSettings = {
  /** An attempt without an answer for this long is given up, and the next server is asked. */
  readonly attemptTimeoutUs: number;
  /** An operation without an answer for this long is over. */
  readonly operationTimeoutUs: number;
  /** An operation ends after this many attempts. */
  readonly attemptsMax: number;
  /** The client stays with a server that does not answer until its attempts have timed out for this long in a row. */
  readonly patienceUs: number;
  /** Pause before asking again when no leader is known: a random time up to this. */
  readonly backoffUsMax: number;
  /** Reads ask any server, not only the leader: makes sense where followers serve them. */
  readonly readsFromAnyServer: boolean;
};

/** The usual settings of a client. */
export const KV_CLIENT_DEFAULTS: KvClientSettings = {
  attemptTimeoutUs: 300_000,
  operationTimeoutUs: 3_000_000,
  attemptsMax: 30,
  patienceUs: 0,
  backoffUsMax: 50_000,
  readsFromAnyServer: false,
};
