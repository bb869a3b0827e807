/** `seedbed/kv`: the server and the clients of a linearizable key-value store. See docs/libraries/kv.md. */
export { createKvAdmin, type GroupView, type KvAdmin } from "./admin.ts";
export { createKvClient, type KvClient } from "./client.ts";
export type { KvServerState } from "./exposure.ts";
export type { KvOperation, Outcome } from "./operation.ts";
export type { KvOptions } from "./options.ts";
export { backUpKvFolder, kvServer } from "./server.ts";
