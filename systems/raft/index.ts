/** `seedbed/raft`: a replicated state machine on any Host. See docs/libraries/replication.md. */
export type { RaftOptions } from "./options.ts";
export { type Replica, startReplica } from "./replica.ts";
export type { CallOptions, SubmitOptions } from "./replica/call-options.ts";
export type { ReplicaBackup } from "./replica/backup.ts";
export { ReplicaError, type ReplicaErrorCode } from "./replica/calls.ts";
export type { ReplicaMember } from "./replica/group.ts";
export type { MemberHealth, ReplicaHealth } from "./replica/health.ts";
export type { ReplicaStatus } from "./replica/notices.ts";
export { type BackupOptions, backUpFolder } from "./replica/offline-backup.ts";
export { type JoinOptions, REPLICA_DEFAULTS, type ReplicaOptions, type VersionOptions } from "./replica/options.ts";
export type { AppliedEvent } from "./replica/watchers.ts";
export type { ApplyContext } from "./replica/versions.ts";
export type { StateCodec } from "./pieces.ts";
