/** The package `seedbed`: write a scenario, run it once or in a campaign, and investigate its failures. */
import type { ExplainOptions, ExplainResult } from "./cli/library/explain.ts";
import type { MergeOptions, MergeResult } from "./cli/library/merge.ts";
import type { Notice, ReproOptions } from "./cli/library/options.ts";
import type { ReportOptions, ReportResult } from "./cli/library/report.ts";
import type { ShrinkOptions, ShrinkResult } from "./cli/library/shrink.ts";

export type {
  CampaignTotals,
  FailureReport,
  ScenarioReport,
  SpecificationReport,
} from "./campaign/summary/aggregate.ts";
export { runCampaign } from "./campaign/run-campaign.ts";
export type { CampaignEvent, CampaignOptions } from "./campaign/campaign-options.ts";
export type { CampaignReport } from "./campaign/summary/campaign-report.ts";
export type { GivenRun, PlannedRun } from "./campaign/runs/run-plan.ts";
export { builtIn, type Cataloged, type ScenarioRef, type Selection, selectScenarios } from "./campaign/catalog.ts";
export { UsageError } from "./runtime/command/errors.ts";
export { checkedExecute as execute, learnTiming, run } from "./run/execute.ts";
export { LATENCIES, type LatencyPreset } from "./run/definition/latencies.ts";
export type { RunOptions } from "./run/run-options.ts";
export { resolveInput } from "./run/resolve.ts";
export { makeRepro, readRepro, type Repro } from "./campaign/failures/repro.ts";
export type {
  FaultCounts,
  FaultWindow,
  OperationCounts,
  PropertyResult,
  ResolvedInput,
  RunInput,
  RunOutcome,
  RunResult,
  RunVerdict,
  Thrown,
} from "./run/result.ts";
export type { Explanation } from "./explain/reruns/explain.ts";
export { type RunLine, Store } from "./campaign/store/store.ts";
export type { ValidationMismatch, ValidationMode, ValidationResult } from "./run/specification/validation.ts";
export type { Difference, FieldDifference, Mismatch } from "./checkers/differences.ts";
export { type HistoryEvent, type Operation, type PlainJson, pairOperations } from "./checkers/history.ts";
export type { HostRecords, Listeners, Moment, Monitor, Violation } from "./checkers/monitor.ts";
export type { Evidence, Invalid, Unknown, Valid, Verdict } from "./checkers/verdict.ts";
export type { FaultKind, Plan, Unstruck } from "./nemesis/index.ts";
export { invalidVerdict, type ModelOptions, unknownVerdict, validVerdict } from "./run/checks.ts";
export type { ClientCall, ClusterState, Invariants } from "./run/invariants/definition.ts";
export type { ResourceBounds } from "./run/leaks.ts";
export { linearizable, satisfies } from "./run/named-checks.ts";
export { type Composition, compose } from "./run/compose/compose.ts";
export { type CrashCheck, type CrashCheckOptions, checkEveryCrash } from "./run/crash/check-every-crash.ts";
export type { Crash, CrashCoverage, CrashFailure, CrashOperation, CrashReport } from "./run/crash/report.ts";
export { remembers, type RemembersOptions } from "./run/acknowledged-writes.ts";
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
  type ScenarioDefinition,
  scenario,
  type Specification,
  type RunEnd,
  type Upgrade,
  type Watch,
  type WatchOptions,
} from "./run/scenario.ts";
export type { EventMapping, Observation, ObservedChange, PlainValue, TraceMapping } from "./tla/index.ts";
export type { Sentence, Sentences, Wording } from "./run/definition/sentences.ts";
export {
  type Combination,
  type Setting,
  SettingError,
  type Settings,
  type SettingsSpec,
  type SettingValue,
} from "./run/settings.ts";
export type { Hold, Script, ScriptResponse } from "./run/script/script.ts";
export { type Cluster, cluster, type ScriptOptions, type StartNode, scripted } from "./run/script/scripted.ts";
export type { HeldMessage, NetworkMessage, OfferedMessage } from "./sim/net/held.ts";
export type { Control } from "./sim/control.ts";
export * from "./sim/host.ts";
export type { Random } from "./sim/random.ts";
export type { TraceRecord } from "./sim/trace.ts";
export { jsonCodec } from "./systems/kit/json-codec.ts";
export { type JsonJournal, type JsonJournalOptions, openJournal } from "./systems/kit/json-journal.ts";
export { type Rpc, type RpcClient, RpcError, type RpcHandlers, type RpcOptions, rpc } from "./systems/kit/rpc.ts";
export type {
  ExplainOptions,
  ExplainResult,
  MergeOptions,
  MergeResult,
  Notice,
  ReportOptions,
  ReportResult,
  ReproOptions,
  ShrinkOptions,
  ShrinkResult,
};

// The four functions below load their code on first use, because every scenario file imports this module, even in
// patched builds, which have no cli/.

/**
 * Reduces the failure in a repro file to a small run that fails in the same way, and writes that run as a new repro.
 * After a limit or an abort it returns the smallest run so far.
 *
 * @throws {UsageError} If the file or an option is invalid.
 * @example
 * ```ts
 * import { shrinkRepro } from "seedbed";
 *
 * const result = await shrinkRepro("failure.json", { timeLimitMs: 60_000 });
 * console.log(result.kind === "shrunk" ? result.file : result.reason);
 * ```
 */
export async function shrinkRepro(file: string, options?: ShrinkOptions): Promise<ShrinkResult> {
  return (await import("./cli/library/shrink.ts")).shrinkRepro(file, options);
}

/**
 * Finds which faults the failure in a repro file needs, and which event decided it. It runs the repro a few hundred
 * times, so shrink it first. After an abort, it rejects with the signal's reason.
 *
 * @throws {UsageError} If the file or an option is invalid.
 * @example
 * ```ts
 * import { explainRepro } from "seedbed";
 *
 * const result = await explainRepro("failure.json");
 * console.log(result.kind === "explained" ? result.lines.join("\n") : result.reason);
 * ```
 */
export async function explainRepro(file: string, options?: ExplainOptions): Promise<ExplainResult> {
  return (await import("./cli/library/explain.ts")).explainRepro(file, options);
}

/**
 * Merges the folders that `campaign --shard` wrote into one store with one report. Call it in the working folder of the
 * campaign, with the same sources. Rejects with UsageError for shards that are incomplete or do not belong together.
 */
export async function mergeShards(folders: readonly string[], options?: MergeOptions): Promise<MergeResult> {
  return (await import("./cli/library/merge.ts")).mergeShards(folders, options);
}

/**
 * Writes the self-contained HTML report of a repro file, or of the folder of a finished campaign. After an abort, it
 * rejects with the signal's reason.
 *
 * @throws {UsageError} If the target or an option is invalid.
 * @example
 * ```ts
 * import { writeReport } from "seedbed";
 *
 * const { file, verdict } = await writeReport("failure.json");
 * console.log(`${verdict}: see ${file}`);
 * ```
 */
export async function writeReport(target: string, options?: ReportOptions): Promise<ReportResult> {
  return (await import("./cli/library/report.ts")).writeReport(target, options);
}
