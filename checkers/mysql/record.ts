/** What the simulated MySQL servers and their managers publish to monitors. */

export type Transaction = {
  readonly gtid: { readonly domain: number; readonly server: number; readonly sequence: number };
  /** Row ids with their new values. Null deletes the row. */
  readonly writes: readonly (readonly [id: number, value: string | null])[];
};

/** A server's state, published after each change. `log` and `rows` are not copies: the server keeps mutating them. */
export type ServerRecord = {
  readonly isReadOnly: boolean;
  /** The sequence number of the last transaction before `log`, or 0 if the log starts at the beginning. */
  readonly start: number;
  readonly log: readonly Transaction[];
  /** The sequence number of the last transaction applied to `rows`. Later ones await a replica's acknowledgement. */
  readonly committed: number;
  readonly rows: ReadonlyMap<number, string>;
};

export type RangeRecord = { readonly min: number; readonly max: number | null };

export type PoolRecord = {
  readonly name: string;
  readonly range: RangeRecord;
  readonly state: string;
  readonly parent: string | null;
  readonly primary: string;
  readonly replicas: readonly { readonly server: string; readonly role: string; readonly state: string }[];
  readonly loss: { readonly server: string; readonly after: readonly { readonly sequence: number }[] } | null;
};

export type RequestRecord = {
  readonly kind: string;
  readonly pool?: string;
  readonly to?: string | null;
  readonly acceptsLoss?: boolean;
  readonly server?: string;
  readonly role?: string;
  readonly isGone?: boolean;
  readonly min?: number;
};

export type TopologyRecord = {
  readonly version: number;
  readonly pools: readonly PoolRecord[];
  readonly spares: readonly string[];
  readonly retired: readonly string[];
  readonly operations: readonly {
    readonly request: RequestRecord;
    /**
     * The pools that the operation has locked. An unfinished cutover or split may already have released the pool that
     * its request names.
     */
    readonly pools: readonly string[];
    readonly choice: { readonly doubts: readonly string[] } | null;
  }[];
};

export type RoutingRecord = {
  readonly version: number;
  readonly shards: readonly (RangeRecord & { readonly writer: string; readonly readers: readonly string[] })[];
};

export type MysqlRecords = {
  readonly "mysql.server": ServerRecord;
  /** Published when a client's write has been appended to the binary log. */
  readonly "mysql.logged": Transaction;
  /** Published when a server replies to the client that its write has succeeded. */
  readonly "mysql.acknowledged": Transaction;
  /** Published by the topology store for each version that it stores. */
  readonly "mysql.stored": TopologyRecord;
  /** Published when a manager reports that it has completed a request. */
  readonly "mysql.reported": {
    readonly request: RequestRecord;
    readonly primary: string | null;
    readonly loss: PoolRecord["loss"];
  };
  /** Published when a manager passes a routing configuration to the application. */
  readonly "mysql.published": RoutingRecord;
};
