/** What the simulated MySQL servers and their managers publish to monitors. */

export type Transaction = {
  readonly gtid: { readonly domain: number; readonly server: number; readonly sequence: number };
  /** Row ids with their new values. Null deletes the row. */
  readonly writes: readonly (readonly [id: number, value: string | null])[];
};

/** A server after each change. The log and the rows are its own, so they go on changing. */
export type ServerRecord = {
  readonly isReadOnly: boolean;
  /** The sequence number at which the log starts. */
  readonly start: number;
  readonly log: readonly Transaction[];
  /** The sequence number of the last transaction that `rows` shows. Later ones wait for an acknowledgement. */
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
    /** The pools that it holds. An unfinished cutover or split may have released the one that its request names. */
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
  /** A client's write is in the binary log. */
  readonly "mysql.logged": Transaction;
  /** The server tells the client that its write has succeeded. */
  readonly "mysql.acknowledged": Transaction;
  /** Each version of the topology, from its store. */
  readonly "mysql.stored": TopologyRecord;
  /** A manager has completed a request. */
  readonly "mysql.reported": {
    readonly request: RequestRecord;
    readonly primary: string | null;
    readonly loss: PoolRecord["loss"];
  };
  /** A manager hands a configuration to the application. */
  readonly "mysql.published": RoutingRecord;
};
