/**
 * `seedbed/mysql`: a manager for range-sharded MySQL, and a simulated server to test it with. See
 * systems/mysql/docs/mysql.md.
 */
export type {
  Checksum,
  Chunk,
  Driver,
  IdRange,
  Replication,
  ServerErrorCode,
  ServerStatus,
  Snapshot,
  Target,
  TopologyStore,
} from "./driver.ts";
export { ServerError } from "./driver.ts";
export { ManagerError, type ManagerErrorCode } from "./errors.ts";
export type { ManagerHost } from "./job.ts";
export type { Layout } from "./layout.ts";
export { createManager, type Manager, type ManagerOptions, type Report } from "./manager.ts";
export { type ModelClient, modelClient, modelDriver, type WriteOutcome } from "./model/client.ts";
export { mysqlServer, type ServerOptions } from "./model/server.ts";
export { modelStore, storeServer } from "./model/store.ts";
export type { Gtid, Position } from "./position.ts";
export { type Routing, type Shard, shardFor } from "./routing.ts";
export type {
  Child,
  Loss,
  Operation,
  Pool,
  PoolState,
  Replica,
  ReplicaState,
  Request,
  Role,
  Topology,
} from "./topology.ts";
