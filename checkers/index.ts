/** The entry point `seedbed/checkers`: history readers, consistency checkers, and the monitors of CRDT replicas. */
export type { Budget } from "./budget.ts";
export { checkHistory, type CheckRequest } from "./check.ts";
export { type CheckOptions, CheckUsageError } from "./checker.ts";
export * from "./crdt/index.ts";
export type { Difference, FieldDifference, Mismatch } from "./differences.ts";
export { readHistoryJsonl, writeHistoryJsonl } from "./formats/history-jsonl.ts";
export { FORMATS, type FormatName, readHistory, type RecordedHistory } from "./formats/read-history.ts";
export {
  type EventType,
  type HistoryEvent,
  HistoryError,
  type Operation,
  pairOperations,
  type PlainJson,
} from "./history.ts";
export { checkLinearizability, type LinearizabilityOptions } from "./linearizability/check.ts";
export type { Model } from "./linearizability/model.ts";
export { dequeModel, priorityQueueModel, queueModel, stackModel } from "./linearizability/models/containers.ts";
export { counterModel } from "./linearizability/models/counter.ts";
export { monotonicIdsModel, uniqueIdsModel } from "./linearizability/models/ids.ts";
export { kvAppendModel } from "./linearizability/models/kv-append.ts";
export { mutexModel, semaphoreModel } from "./linearizability/models/locks.ts";
export { logModel } from "./linearizability/models/log.ts";
export { multiRegisterModel } from "./linearizability/models/multi-register.ts";
export { casRegisterModel, kvModel, registerModel } from "./linearizability/models/register.ts";
export { setModel } from "./linearizability/models/set.ts";
export type { HostRecords, Listeners, Moment, Monitor, Violation } from "./monitor.ts";
export { type CheckerOptions, OptionError } from "./named-checker.ts";
export type { Evidence, Invalid, Progress, Unknown, Valid, Verdict } from "./verdict.ts";
