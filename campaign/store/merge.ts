/**
 * Merges the shards of a campaign into one store and one report, as if it had run unsharded. Each result counts once,
 * and missing results are always reported.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { Aggregate } from "../summary/aggregate.ts";
import { readBaselineFile } from "../costs/baseline-file.ts";
import { TRACES_MAX } from "../failures/traces.ts";
import type { CampaignReport, StopReason } from "../summary/campaign-report.ts";
import type { ChosenRuns } from "../runs/choose.ts";
import { IndexSet } from "./index-set.ts";
import { type RunLine, shownRun } from "./run-line.ts";
import { nameOf, type RunPlan } from "../runs/run-plan.ts";
import { formatShard, isInShard, parseShard, type Shard, shardNumber } from "../runs/shard.ts";
import type { Store } from "./store.ts";
import { FAILURE_FILES } from "./store-files.ts";
import { type CampaignConfig, StoredCampaign, type StoredFlags } from "./stored-campaign.ts";
import { StoredFailure } from "./stored-failure.ts";
import type { Conclusion } from "../summary/conclude.ts";
import type { RunningOptions } from "../campaign-options.ts";

export type Part = { readonly folder: string; readonly campaign: CampaignConfig; readonly shard: Shard };

/**
 * Reads the configuration of the shard in each folder. Throws UsageError if a folder is not a shard, or if shards are
 * duplicated or disagree on their count.
 */
export function partsOf(folders: readonly string[]): readonly [Part, ...Part[]] {
  const parts = folders.map((folder): Part => {
    const campaign = new StoredCampaign(folder).config();
    const text = campaign.flags["shard"];
    const shard = typeof text === "string" ? parseShard(text) : null;
    if (shard === null)
      throw new UsageError(`${folder} is not a shard: merge takes the folders that campaign --shard writes.`);
    return { folder, campaign, shard };
  });
  const seen = new Map<number, Part>();
  for (const part of parts) {
    const { folder, shard } = part;
    const before = seen.get(shard.index);
    if (shard.count !== parts[0]!.shard.count)
      throw new UsageError(
        `${folder} is shard ${formatShard(shard)}, and ${parts[0]!.folder} is one of ${parts[0]!.shard.count}.`,
      );
    if (before !== undefined)
      throw new UsageError(`${before.folder} and ${folder} are both shard ${formatShard(shard)}.`);
    seen.set(shard.index, part);
  }
  return parts as [Part, ...Part[]]; // yargs requires at least one folder
}

export type Merging = {
  readonly parts: readonly Part[];
  /** The runs of the complete, unsharded campaign. */
  readonly whole: ChosenRuns;
  /** True to accept missing or interrupted shards (`--partial`). The report then says what was not run. */
  readonly isPartial: boolean;
  readonly isPlanGiven: boolean;
};

/**
 * Throws UsageError if a result is duplicated or does not belong to its shard. Unless the merge is partial, also throws
 * if a shard is missing or was interrupted.
 */
export function demandWhole({ parts, whole, isPartial }: Merging): void {
  const seen = new IndexSet();
  for (const { folder, shard } of parts) {
    const stored = new StoredCampaign(folder);
    const file = stored.path("results");
    for (const { line, number } of stored.results((message) => refuseTorn(message, isPartial))) {
      if (!isPartial) demandFailure(stored, line);
      if (line.origin === "baseline") continue;
      const index = whole.runs.indexOf(line);
      const why = index < 0 ? "not a run of this campaign" : isInShard(line, shard) ? null : "a run of another shard";
      if (why !== null) throw new UsageError(`${file}: line ${number} (${shownRun(line)}) is ${why}.`);
      if (!seen.add(index)) throw new UsageError(`${file}: line ${number} (${shownRun(line)}) is a second result.`);
    }
  }
  const open = isPartial ? [] : openShards(parts, whole.runs, seen);
  if (open.length === 0) return;
  const problems = open.map((index) => {
    const part = parts.find(({ shard }) => shard.index === index);
    const shard = formatShard({ index, count: parts[0]!.shard.count });
    return part === undefined ? `shard ${shard} is missing` : `shard ${shard} was interrupted (${part.folder})`;
  });
  throw new UsageError(`merge: ${problems.join(", ")}. ${COMPLETE}`);
}

const COMPLETE = "Finish it with campaign --resume, or merge the available results with --partial.";

function refuseTorn(message: string, isPartial: boolean): void {
  if (!isPartial) throw new UsageError(`${message} ${COMPLETE}`);
}

/** Throws UsageError if a shard was copied without the repro of this failure. */
function demandFailure(stored: StoredCampaign, line: RunLine): void {
  if (line.repro === null) return;
  const failure = stored.failure(line);
  if (failure.has("repro")) return;
  throw new UsageError(
    `merge: ${failure.path("repro")} is missing, the repro of ${shownRun(line)}. Copy the whole folder of the shard, or merge without it with --partial.`,
  );
}

/**
 * Returns the indexes of the shards that are missing or unfinished. A shard whose report says that it stopped at one of
 * its own limits counts as finished.
 */
function openShards(parts: readonly Part[], runs: RunPlan, seen: IndexSet): readonly number[] {
  const { count: shards } = parts[0]!.shard;
  const stopped = parts.filter((part) => ["time", "failures", "novelty"].includes(endOf(part).stopped ?? ""));
  const ended = new Set(stopped.map(({ shard }) => shard.index));
  // An interrupted shard is unfinished even if all its runs have results, because its determinism check comes last.
  const interrupted = parts.filter((part) => endOf(part).stopped === "interrupted");
  const open = new Set(interrupted.map(({ shard }) => shard.index));
  for (let index = 0; index < runs.length && open.size + ended.size < shards; index++) {
    const number = seen.has(index) ? null : shardNumber(nameOf(runs.at(index)), shards);
    if (number !== null && !ended.has(number)) open.add(number);
  }
  return [...open].sort((x, y) => x - y);
}

/** Writes the results of all shards into the store, and adds them up. */
export function mergeInto(store: Store, { parts, whole, isPlanGiven }: Merging): Conclusion {
  const aggregate = new Aggregate(whole.selected.map(({ scenario }) => scenario.name));
  const traced: Traced[] = [];
  let hasBug = false;
  for (const { folder } of parts) {
    const stored = new StoredCampaign(folder);
    for (const { name, profile } of stored.has("baseline") ? readBaselineFile(stored.path("baseline")).scenarios : [])
      if (profile !== undefined) store.profiles.set(name, profile);
    for (const { line } of stored.results()) {
      // Skip duplicates: every shard with `--baseline` has run the same seeds of the baseline.
      if (line.origin === "baseline" && aggregate.samples.ofBaseline(line.scenario, line.seed) !== undefined) continue;
      const moved = line.repro === null ? line : moveFailure(line, stored.failure(line), store);
      store.append(moved);
      aggregate.add(moved);
      hasBug ||= line.properties.some(({ name }) => name === "internal-error");
      if (line.verdict === "failed")
        addTraced(traced, { index: whole.runs.indexOf(line), line, failure: stored.failure(line) });
    }
  }
  for (const { line, failure } of traced)
    copy(failure.path("trace"), new StoredFailure(store.failureFolder(line)).path("trace"));
  const ends = parts.map(endOf);
  for (const { determinism } of ends) {
    aggregate.determinism.checked += determinism.checked;
    aggregate.determinism.differed += determinism.differed;
  }
  const lacksShards = parts.length < parts[0]!.shard.count;
  return {
    base: whole.base,
    seedsText: whole.text,
    isExact: whole.isExact,
    isEndless: whole.isEndless,
    leftOut: whole.leftOut,
    plan: whole.runs,
    workers: ends.reduce((sum, { workers }) => sum + workers, 0),
    // Shards run in parallel, so the campaign takes as long as the slowest shard.
    wallMs: Math.max(...ends.map(({ totals }) => totals.wallMs)),
    residentBytesPeak: Math.max(...ends.map(({ residentMbPeak }) => residentMbPeak)) * 1048576,
    stopReason: worstReason(ends) ?? (lacksShards ? "shards" : null),
    lacksShards,
    corpus: whole.corpus,
    ...checksOf(parts[0]!.campaign.flags),
    isPlanGiven,
    aggregate,
    hasBug,
  };
}

/** Returns which checks were enabled in a stored campaign, according to its flags. */
export function checksOf(flags: StoredFlags): Pick<RunningOptions, "hasMonitors" | "hasDesignRules" | "validation"> {
  const { validation } = flags;
  return {
    hasMonitors: flags["monitors"] !== false,
    hasDesignRules: flags["designRules"] as boolean | undefined,
    validation: validation === "all" || validation === "none" ? validation : "sampled",
  };
}

/**
 * Returns the report fields that the shards' result lines cannot provide: the missing shards, and the findings of
 * control runs.
 */
export function remarksOf(parts: readonly Part[]): Pick<CampaignReport, "missingShards" | "controlFindings"> {
  const { count } = parts[0]!.shard;
  const present = new Set(parts.map(({ shard }) => shard.index));
  const missing = Array.from({ length: count }, (_, index) => index).filter((index) => !present.has(index));
  const all = parts.flatMap((part) => endOf(part).controlFindings ?? []);
  const distinct = new Map(all.map((each) => [JSON.stringify([each.scenario, each.disk, each.needsCleanClose]), each]));
  return {
    ...(missing.length > 0 && { missingShards: missing.map((index) => formatShard({ index, count })) }),
    ...(all.length > 0 && { controlFindings: [...distinct.values()] }),
  };
}

/** The fields that a merge takes from a shard's report. Everything else is recomputed from its result lines. */
type End = Pick<CampaignReport, "determinism" | "workers" | "stopped" | "residentMbPeak" | "controlFindings"> & {
  readonly totals: Pick<CampaignReport["totals"], "wallMs">;
};

/**
 * Returns a shard's report, with the stop reason "interrupted" if a signal ended the shard, even after its last run. A
 * shard that was killed has no report, and gets zeros.
 */
function endOf({ folder }: Part): End {
  const stored = new StoredCampaign(folder);
  const none = { determinism: { checked: 0, differed: 0 }, workers: 0, residentMbPeak: 0, totals: { wallMs: 0 } };
  if (!stored.has("report")) return { ...none, stopped: "interrupted" };
  const report = stored.report();
  return report.interrupted === true ? { ...report, stopped: "interrupted" } : report;
}

function worstReason(ends: readonly End[]): StopReason | null {
  const reasons = ends.map(({ stopped }) => stopped);
  return (["interrupted", "failures", "time", "novelty"] as const).find((reason) => reasons.includes(reason)) ?? null;
}

/**
 * Copies the files of a failed or unknown run, except its trace, into the merged store. Returns the line with the new
 * repro path.
 */
function moveFailure(line: RunLine, from: StoredFailure, store: Store): RunLine {
  if (!fs.existsSync(from.folder)) return { ...line, repro: null };
  const to = new StoredFailure(store.failureFolder(line));
  for (const name of fs.readdirSync(from.folder))
    if (name !== FAILURE_FILES.trace) copy(path.join(from.folder, name), path.join(to.folder, name));
  return { ...line, repro: to.path("repro") };
}

function copy(from: string, to: string): void {
  fs.cpSync(from, to, { recursive: true });
}

type Traced = { readonly index: number; readonly line: RunLine; readonly failure: StoredFailure };

/**
 * Adds a failure to those whose traces are copied. Only the first TRACES_MAX of all shards are kept, as in an unsharded
 * campaign.
 */
function addTraced(traced: Traced[], one: Traced): void {
  if (!one.failure.has("trace")) return;
  traced.push(one);
  traced.sort((x, y) => x.index - y.index).splice(TRACES_MAX);
}
