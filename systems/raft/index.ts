/** `seedbed/raft`: a replicated state machine on any Host. See docs/simulation/replication.md. */
export type { RaftOptions } from "./options.ts";
export {
  REPLICA_DEFAULTS,
  type Replica,
  ReplicaError,
  type ReplicaErrorCode,
  type ReplicaOptions,
  startReplica,
} from "./replica.ts";
export type { StateCodec } from "./replica-json.ts";
