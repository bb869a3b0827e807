/** Settings of the store's servers and clients. */
import { RAFT_DEFAULTS, type RaftOptions } from "../raft/options.ts";
import type { SessionLimits } from "./sessions.ts";

/** The limits and features of a server. */
export type KvServerSettings = SessionLimits & {
  /** The options of the Raft protocol. */
  readonly raft: RaftOptions;
  /**
   * Maximum number of commands that wait for their commit at one leader. Clients of further commands are asked to
   * retry.
   */
  readonly pendingMax: number;
  /** If true, followers also serve linearizable reads, by requesting a read index from the leader. */
  readonly hasFollowerReads: boolean;
};

/** The default settings of a KV server. */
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
  /** Timeout of one attempt, after which the client retries, normally at the next server. */
  readonly attemptTimeoutUs: number;
  /** Timeout of an operation, including all its attempts. */
  readonly operationTimeoutUs: number;
  /** Maximum number of attempts of one operation. */
  readonly attemptsMax: number;
  /**
   * How long the client keeps retrying an unresponsive server before it tries the next. With 0, it moves on after one
   * timeout.
   */
  readonly patienceUs: number;
  /** Maximum of the random pause before a retry when no leader is known. */
  readonly backoffUsMax: number;
  /**
   * If true, each read goes to a random server instead of the leader. Use it if the servers have `hasFollowerReads`.
   */
  readonly readsFromAnyServer: boolean;
};

/** The default settings of a KV client. */
export const KV_CLIENT_DEFAULTS: KvClientSettings = {
  attemptTimeoutUs: 300_000,
  operationTimeoutUs: 3_000_000,
  attemptsMax: 30,
  patienceUs: 0,
  backoffUsMax: 50_000,
  readsFromAnyServer: false,
};
