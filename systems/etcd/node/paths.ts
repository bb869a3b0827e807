/** The gRPC paths of etcd's v3 API (rpc.proto, v3lock.proto, v3election.proto), and the handler's method for each. */
import type { Method } from "../handler.ts";
import type { StreamMethod } from "../streams.ts";

export const UNARY_PATHS: { readonly [path: string]: Method } = {
  "/etcdserverpb.KV/Range": "kv/range",
  "/etcdserverpb.KV/Put": "kv/put",
  "/etcdserverpb.KV/DeleteRange": "kv/deleterange",
  "/etcdserverpb.KV/Txn": "kv/txn",
  "/etcdserverpb.KV/Compact": "kv/compaction",
  "/etcdserverpb.Lease/LeaseGrant": "lease/grant",
  "/etcdserverpb.Lease/LeaseRevoke": "lease/revoke",
  "/etcdserverpb.Lease/LeaseTimeToLive": "lease/timetolive",
  "/etcdserverpb.Lease/LeaseLeases": "lease/leases",
  "/etcdserverpb.Cluster/MemberAdd": "cluster/member/add",
  "/etcdserverpb.Cluster/MemberRemove": "cluster/member/remove",
  "/etcdserverpb.Cluster/MemberUpdate": "cluster/member/update",
  "/etcdserverpb.Cluster/MemberList": "cluster/member/list",
  "/etcdserverpb.Cluster/MemberPromote": "cluster/member/promote",
  "/etcdserverpb.Maintenance/Alarm": "maintenance/alarm",
  "/etcdserverpb.Maintenance/Status": "maintenance/status",
  "/etcdserverpb.Maintenance/Defragment": "maintenance/defragment",
  "/etcdserverpb.Maintenance/Hash": "maintenance/hash",
  "/etcdserverpb.Maintenance/HashKV": "maintenance/hashkv",
  "/etcdserverpb.Maintenance/MoveLeader": "maintenance/transfer-leadership",
  "/v3lockpb.Lock/Lock": "lock/lock",
  "/v3lockpb.Lock/Unlock": "lock/unlock",
  "/v3electionpb.Election/Campaign": "election/campaign",
  "/v3electionpb.Election/Proclaim": "election/proclaim",
  "/v3electionpb.Election/Leader": "election/leader",
  "/v3electionpb.Election/Resign": "election/resign",
};

export const STREAM_PATHS: { readonly [path: string]: StreamMethod } = {
  "/etcdserverpb.Maintenance/Snapshot": "maintenance/snapshot",
  "/v3electionpb.Election/Observe": "election/observe",
};

export const WATCH_PATH = "/etcdserverpb.Watch/Watch" as const;
export const KEEP_ALIVE_PATH = "/etcdserverpb.Lease/LeaseKeepAlive" as const;
export const AUTH_STATUS_PATH = "/etcdserverpb.Auth/AuthStatus" as const;
export const HEALTH_CHECK_PATH = "/grpc.health.v1.Health/Check" as const;
export const HEALTH_WATCH_PATH = "/grpc.health.v1.Health/Watch" as const;

export const AUTH_PATHS: readonly string[] = [
  ...["AuthEnable", "AuthDisable", "Authenticate"],
  ...["Add", "Get", "List", "Delete", "ChangePassword", "GrantRole", "RevokeRole"].map((verb) => `User${verb}`),
  ...["Add", "Get", "List", "Delete", "GrantPermission", "RevokePermission"].map((verb) => `Role${verb}`),
].map((method) => `/etcdserverpb.Auth/${method}`);
