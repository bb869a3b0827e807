/**
 * The entry point `seedbed/checkers`: history readers, consistency checkers and monitors.
 */
export * from "./balancer/index.ts";
export { isLinearizable } from "./linearizability/brute-force.ts";
export { type Budget, BudgetSpent, DEFAULT_BUDGET, Meter } from "./budget.ts";
export { operationsOf } from "./checker.ts";
export { CHECKERS, checkHistory, checkerFor, type CheckRequest } from "./check.ts";
export { type CheckOptions, CheckUsageError, type HistoryChecker } from "./checker.ts";
export * from "./crdt/index.ts";
export type { Difference, FieldDifference, Mismatch } from "./differences.ts";
export { checkDurability, type FinalContents } from "./durability.ts";
export { readHistoryJsonl, writeHistoryEvent, writeHistoryJsonl } from "./formats/history-jsonl.ts";
export {
  detectFormat,
  FORMATS,
  type FormatName,
  readHistory,
  type RecordedHistory,
} from "./formats/read-history.ts";
export {
  type EventType,
  type HistoryEvent,
  HistoryError,
  type Operation,
  pairOperations,
  type PlainJson,
} from "./history.ts";
export { jepsenCheckers } from "./jepsen/index.ts";
export { checkLinearizability, type LinearizabilityOptions } from "./linearizability/check.ts";
export * from "./membership/index.ts";
export type { Model } from "./linearizability/model.ts";
export { dequeModel, priorityQueueModel, queueModel, stackModel } from "./linearizability/models/containers.ts";
export { counterModel } from "./linearizability/models/counter.ts";
export { monotonicIdsModel, uniqueIdsModel } from "./linearizability/models/ids.ts";
export { kvAppendModel, kvAppendModelFor } from "./linearizability/models/kv-append.ts";
export { mutexModel, semaphoreModel } from "./linearizability/models/locks.ts";
export { logModel } from "./linearizability/models/log.ts";
export { multiRegisterModel } from "./linearizability/models/multi-register.ts";
export { casRegisterModel, kvModel, refineRegister, registerModel } from "./linearizability/models/register.ts";
export { setModel } from "./linearizability/models/set.ts";
export { type CheckerOptions, type NamedChecker, OptionError } from "./named-checker.ts";
export type { HostRecords, Listeners, Moment, Monitor, Violation } from "./monitor.ts";
export { RaftMonitor } from "./raft/monitor.ts";
export type { RaftStateRecord } from "./raft/record.ts";
export * from "./isolation/index.ts";
export {
  type Evidence,
  type Invalid,
  type Progress,
  type Unknown,
  type Valid,
  type Verdict,
  withMismatch,
  worstVerdict,
} from "./verdict.ts";
