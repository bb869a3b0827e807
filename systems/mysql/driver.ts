/**
 * The interface through which the manager controls database servers. A server must start read-only, without
 * semi-synchronous commits, with replication stopped and with an empty relay log. It must write replicated transactions
 * to its binary log, and sync that log at each commit.
 */
import type { Gtid, Position } from "./position.ts";

/** The row ids from `min` to `max`, both inclusive. A null `max` means no upper bound. */
export type IdRange = { readonly min: number; readonly max: number | null };

export type Replication = {
  readonly source: string;
  /** True if the replica's receiver (I/O thread) is connected to its source, or is trying to connect. */
  readonly isReceiving: boolean;
  /**
   * True if the replica sends semi-synchronous acknowledgements while it is receiving. Absent if the driver cannot
   * tell.
   */
  readonly acknowledges?: boolean;
  /** The position at the end of the relay log. Null if replication has not been started since the server started. */
  readonly received: Position | null;
  /**
   * The error that has stopped replication permanently, such as a source that lacks this server's position. Null if
   * there is none; a lost connection does not count.
   */
  readonly error: string | null;
};

export type ServerStatus = {
  readonly isReadOnly: boolean;
  /** True if commits wait for a replica's acknowledgement, without a time limit. */
  readonly isSemiSync: boolean;
  /** The position at the end of the binary log. The rows of its last transactions may not be visible yet. */
  readonly applied: Position;
  /**
   * The last transaction of each domain and originating server (MariaDB's `gtid_binlog_state`). On MySQL, it equals
   * `applied`.
   */
  readonly history: readonly Gtid[];
  readonly replication: Replication | null;
};

/** A batch of rows from one table, in a format that only the driver interprets. */
export type Chunk = { readonly table: string; readonly rows: readonly unknown[] };

/** A table's row count and hash. Tables with the same rows have equal checksums, regardless of row order. */
export type Checksum = { readonly table: string; readonly rows: number; readonly hash: string };

/** A consistent read of all sharded tables as of one replication position. It does not block writes. */
export type Snapshot = {
  readonly position: Position;
  /** The table definitions, which `Driver.reset` needs to create the tables on another server. */
  readonly schema: readonly string[];
  /** Returns the next 1 to `rowsMax` rows, or null at the end. Calls must not overlap. */
  next(rowsMax: number): Promise<Chunk | null>;
  /** Returns the checksum of each table. Call it only after `next` has returned null. */
  checksums?(): Promise<readonly Checksum[]>;
  /** Releases the snapshot. Never rejects. */
  close(): Promise<void>;
};

/**
 * The server to change, and the epoch (fencing token) of the operation that changes it. The server durably stores the
 * highest epoch that it has seen, and rejects a lower one atomically with the change. Calls of one epoch never take
 * effect out of order.
 */
export type Target = { readonly server: string; readonly epoch: number };

/**
 * The manager's commands to database servers. Each call ends within a time limit, is safe to repeat, and fails with a
 * ServerError.
 */
export type Driver = {
  status(server: string): Promise<ServerStatus>;
  /** The number of rows whose sharding key is in the range, over all tables. */
  countRows(server: string, range: IdRange): Promise<number>;
  /**
   * Returns the checksum of each sharded table. If this method or `Snapshot.checksums` is missing, a copy is verified
   * only by its row count.
   */
  checksums?(server: string): Promise<readonly Checksum[]>;
  snapshot(server: string): Promise<Snapshot>;
  /** Enables or disables semi-synchronous commits, and then ends read-only mode. */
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
  /** Stops receiving and acknowledging transactions. The relay log is kept, and the replica continues to apply it. */
  stopReceiving(target: Target): Promise<void>;
  /** Stops replication, discards the relay log and forgets the source. */
  detach(target: Target): Promise<void>;
  /**
   * Drops the sharded tables and the binary log, and creates empty tables. The server must be read-only and detached.
   */
  reset(target: Target, schema: readonly string[]): Promise<void>;
  /** Inserts rows durably, without writing them to the binary log. */
  load(target: Target, chunk: Chunk): Promise<void>;
  /** Makes the empty binary log start at this position. Called after `reset` and `load`. */
  setPosition(target: Target, position: Position): Promise<void>;
  /** Deletes up to `rowsMax` rows outside `keep`, as logged transactions. Returns their number: 0 if none is left. */
  prune(target: Target, keep: IdRange, rowsMax: number): Promise<number>;
};

/**
 * Why a server call failed. `unreachable`: it may or may not take effect. `fenced`: the server has seen a higher epoch.
 */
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

/** Stores the topology as one durable value with compare-and-swap. A read sees every swap that has completed. */
export type TopologyStore = {
  /** Returns the stored bytes and their version, or null if nothing is stored. */
  read(): Promise<{ readonly version: number; readonly bytes: Uint8Array } | null>;
  /** Stores the bytes as `version + 1` if the stored version is `version` (0: nothing is stored). */
  swap(version: number, bytes: Uint8Array): Promise<boolean>;
};
