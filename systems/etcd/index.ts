/** `seedbed/etcd`: the etcd store as a Program for any Host, and its client. See systems/etcd/docs/etcd.md. */
export { type Bytes, bytesOfText, endOfPrefix, textOfBytes } from "./bytes.ts";
export { EtcdClient, type EtcdClientOptions, type EtcdClientSettings, type Outcome } from "./client.ts";
export { EtcdError } from "./errors.ts";
export type { Method, RequestOf, ResponseOf } from "./handler.ts";
export { type Message, make } from "./messages.ts";
export { MemberError } from "./open/identity.ts";
export { etcdMember, type MemberOptions } from "./open/member.ts";
export {
  backUpMember,
  compareLogPositions,
  type LogPosition,
  type OfflineBackup,
  readLogPosition,
} from "./open/offline-backup.ts";
export { productionSettings, type Tuning } from "./open/settings.ts";
export type { EtcdServerSettings } from "./server.ts";
