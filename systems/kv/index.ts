/** `seedbed/kv`: the server and the clients of a linearizable key-value store. See docs/systems/kv.md. */
export type { ChangeRefusal, MembershipChange } from "../raft/changes.ts";
export type { GroupView } from "./admin.ts";
export { createKvAdmin, type KvAdmin } from "./library/admin.ts";
export { createKvClient, type KvClient } from "./library/client.ts";
export type { KvOptions } from "./library/options.ts";
export { kvServer } from "./library/server.ts";
export type { KvOperation, Outcome } from "./operation.ts";
