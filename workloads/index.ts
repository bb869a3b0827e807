/** Ready workloads: the user supplies what the system does, and gets a scenario (docs/simulation/workloads.md). */
export type { Definition, GuestFile, Neighbors, Refused, Server, Startable, Survived } from "./definition.ts";
export type { Deadline, ModelContext, PlainModel } from "../checkers/linearizability/plain/model.ts";
export type { GeneratorContext, Generators, RecordedCall, WorkloadDefinition } from "./general/definition.ts";
export { workload } from "./general/workload.ts";
export type { HolderGuarantee } from "./holder-watch.ts";
export {
  type LockDefinition,
  type LockFunctions,
  lock,
} from "./lock.ts";
export { type ElectionDefinition, type ElectionFunctions, election } from "./election.ts";
export { type MembershipDefinition, type MembershipFunctions, membership } from "./membership.ts";
export {
  type CounterFunctions,
  counter,
  type IdFunctions,
  type KeyValueDefinition,
  type KeyValueFunctions,
  keyValue,
  type SetFunctions,
  set,
  type UniqueIdsDefinition,
  uniqueIds,
} from "./models.ts";
export {
  type TransactionFunctions,
  type TransactionStep,
  type TransactionsDefinition,
  transactions,
} from "./transactions.ts";
export { type PubSubDefinition, type PubSubFunctions, pubSub } from "./pub-sub.ts";
export { type QueueDefinition, type QueueFunctions, queue } from "./queue.ts";
export { type RateLimitDefinition, type RateLimitFunctions, rateLimit } from "./rate-limit.ts";
export { type ReplicaFunctions, type ReplicasDefinition, replicas } from "./replicas.ts";
