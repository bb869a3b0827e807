/** The package `seedbed`: how to write a scenario, and how to run one or many. */
export type { CampaignTotals, FailureReport, ScenarioReport, SpecificationReport } from "./campaign/aggregate.ts";
export { runCampaign } from "./campaign/campaign.ts";
export type { CampaignEvent, CampaignOptions } from "./campaign/campaign-options.ts";
export type { CampaignReport } from "./campaign/campaign-report.ts";
export type { PlannedRun } from "./campaign/run-plan.ts";
export { type Cataloged, type ScenarioRef, type Selection, selectScenarios } from "./campaign/catalog.ts";
export { EXIT, UsageError } from "./runtime/errors.ts";
export { execute, run } from "./run/execute.ts";
export type { RunOptions } from "./run/phases.ts";
export { resolveInput } from "./run/resolve.ts";
export { makeRepro, readRepro, type Repro } from "./campaign/repro.ts";
export type {
  FaultCounts,
  FaultWindow,
  OperationCounts,
  PropertyResult,
  ResolvedInput,
  RunInput,
  PublicRunOutcome as RunOutcome,
  PublicRunResult as RunResult,
  RunVerdict,
  Thrown,
} from "./run/result.ts";
export { type RunLine, Store } from "./campaign/store.ts";
export {
  VALIDATED_ONE_IN,
  type ValidationMismatch,
  type ValidationMode,
  type ValidationResult,
} from "./run/validation.ts";
export { type HistoryEvent, type Operation, type PlainJson, pairOperations } from "./checkers/history.ts";
export type { HostRecords, Listeners, Moment, Monitor, Violation } from "./checkers/monitor.ts";
export type { Evidence, Invalid, Unknown, Valid, Verdict } from "./checkers/verdict.ts";
export type { FaultKind, Plan, Unstruck } from "./nemesis/index.ts";
export {
  invalidVerdict,
  linearizable,
  type ModelOptions,
  satisfies,
  unknownVerdict,
  validVerdict,
} from "./run/checks.ts";
export { remembers, type RemembersOptions } from "./run/remembers.ts";
export { listenTo, type MonitorWatch, watchMonitors } from "./run/monitors.ts";
export {
  type Check,
  type Client,
  type FaultPolicy,
  type Floors,
  type Limits,
  type Outcome,
  type PlannedOperation,
  type RunData,
  type Scenario,
  type ScenarioContext,
  scenario,
  type Specification,
  type RunEnd,
  type Watch,
  type WatchOptions,
} from "./run/scenario.ts";
export { type Setting, SettingError, type Settings, type SettingsSpec, type SettingValue } from "./run/settings.ts";
export type { Control } from "./sim/control.ts";
export * from "./sim/host.ts";
export type { Random } from "./sim/random.ts";
export type { PublicTraceRecord as TraceRecord } from "./sim/trace.ts";
export { jsonCodec } from "./systems/kit/json-codec.ts";
