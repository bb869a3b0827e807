/**
 * What the manager asks of database servers. A server starts read-only, without semi-synchronous commits, with
 * replication stopped and with an empty relay log. It logs what it replicates, and syncs its log at each commit.
 */
import type { Gtid, Position } from "./position.ts";

/** The ids from `min` to `max`, both included. A `max` of null has no end. */
export type IdRange = { readonly min: number; readonly max: number | null };

export type Replication = {
  readonly source: string;
  /** The receiver is connected, or tries to connect. */
  readonly isReceiving: boolean;
  /** While it is receiving, it acknowledges its source's commits. Absent if the driver does not report this. */
  readonly acknowledges?: boolean;
  /** The end of the relay log. Null if replication has not been started since the server started. */
  readonly received: Position | null;
  /** Why replication has stopped for good, as when the source lacks this server's position. Not a lost connection. */
  readonly error: string | null;
};

export type ServerStatus = {
  readonly isReadOnly: boolean;
  /** Commits wait for a replica's acknowledgement, without a time limit. */
  readonly isSemiSync: boolean;
  /** The end of the binary log. The rows of its last transactions may not be visible yet. */
  readonly applied: Position;
  /** The last transaction of each domain and originating server: `gtid_binlog_state`. On MySQL, `applied`. */
  readonly history: readonly Gtid[];
  readonly replication: Replication | null;
};

/** Rows of one table, in a form that only the driver reads. */
export type Chunk = { readonly table: string; readonly rows: readonly unknown[] };

/** Equal for tables with the same values, in any order. */
export type Checksum = { readonly table: string; readonly rows: number; readonly hash: string };

/** All sharded tables as of one position. It blocks no writes. */
export type Snapshot = {
  readonly position: Position;
  /** What `reset` needs to create the tables. */
  readonly schema: readonly string[];
  /** The next rows, at least one and at most `rowsMax`, or null at the end. One call at a time. */
  next(rowsMax: number): Promise<Chunk | null>;
  /** After the last rows: the checksum of each table. */
  checksums?(): Promise<readonly Checksum[]>;
  /** Never fails. */
  close(): Promise<void>;
};

/**
 * A server, and the epoch of the operation that changes it. The server durably keeps the highest epoch that it has
 * seen, and refuses a lower one atomically with the change. Calls of one epoch never take effect out of order.
 */
export type Target = { readonly server: string; readonly epoch: number };

/** Each call ends within a time limit, may be repeated, and fails with a ServerError. */
export type Driver = {
  status(server: string): Promise<ServerStatus>;
  /** The number of rows whose sharding key is in the range, over all tables. */
  countRows(server: string, range: IdRange): Promise<number>;
  /** Of each sharded table. Without it, or without those of the snapshot, only the rows of a copy are counted. */
  checksums?(server: string): Promise<readonly Checksum[]>;
  snapshot(server: string): Promise<Snapshot>;
  /** Sets how commits are acknowledged, and then ends read-only mode. */
  openForWrites(target: Target, isSemiSync: boolean): Promise<void>;
  /**
   * Sets read-only mode. Sessions that wait for an acknowledgement are disconnected, and their transactions stay in
   * the log. Afterwards the log does not grow by the application's writes.
   */
  closeForWrites(target: Target): Promise<void>;
  /**
   * Discards the relay log, ends semi-synchronous commits, and replicates from `source`, starting after the end of
   * the server's own binary log. It does not wait for the connection.
   */
  replicate(target: Target, source: string, acknowledges: boolean): Promise<void>;
  /** Stops receiving and acknowledging. The relay log is kept, and its application goes on. */
  stopReceiving(target: Target): Promise<void>;
  /** Stops replication, discards the relay log and forgets the source. */
  detach(target: Target): Promise<void>;
  /** On a closed and detached server: drops the sharded tables and the binary log, and creates empty tables. */
  reset(target: Target, schema: readonly string[]): Promise<void>;
  /** Inserts rows durably, without logging them. */
  load(target: Target, chunk: Chunk): Promise<void>;
  /** After `reset` and `load`: makes the empty binary log start at this position. */
  setPosition(target: Target, position: Position): Promise<void>;
  /** Deletes up to `rowsMax` rows outside `keep`, as logged transactions. Returns their number: 0 if none is left. */
  prune(target: Target, keep: IdRange, rowsMax: number): Promise<number>;
};

/** `unreachable`: the call may or may not take effect. `fenced`: the server has seen a higher epoch. */
export type ServerErrorCode = "unreachable" | "fenced" | "failed";

export class ServerError extends Error {
  override readonly name = "ServerError";
  readonly code: ServerErrorCode;
  readonly server: string;

  constructor(code: ServerErrorCode, server: string, detail: string) {
    super(`${server}: ${detail}`);
    this.code = code;
    this.server = server;
  }
}

/** One durable value with compare-and-swap. A read sees every swap that has completed. */
export type TopologyStore = {
  /** Null if nothing is stored. */
  read(): Promise<{ readonly version: number; readonly bytes: Uint8Array } | null>;
  /** Stores the bytes as `version + 1` if the stored version is `version` (0: nothing is stored). */
  swap(version: number, bytes: Uint8Array): Promise<boolean>;
};
