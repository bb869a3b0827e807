/**
 * Formats one block of output for each kind of failure: its smallest run, how often the kind occurred, and the command
 * that explains it.
 */
import * as path from "node:path";
import type { ChalkInstance } from "chalk";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { loadScenario, type ScenarioRef } from "../../campaign/catalog.ts";
import type { FailureKindReport } from "../../campaign/failures/kinds.ts";
import {
  faultFreeExamples,
  type KindGroup,
  kindGroups,
  numberedRepros,
} from "../../campaign/failures/numbered-failures.ts";
import type { ShrinkRecord } from "../../campaign/failures/repro.ts";
import type { Shrinking, ShrunkFailure } from "../../campaign/shrink/failures.ts";
import { reproduce } from "../../campaign/shrink/recorded.ts";
import { StoredFailure } from "../../campaign/store/stored-failure.ts";
import type { Scenario } from "../../run/scenario.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { clientsIn } from "../../run/clients/client-names.ts";
import { type FailedRun, failureLines } from "./failure.ts";
import { remarksOf, shareText } from "./kinds.ts";
import { leadingWith } from "./leading-kind.ts";
import { counted, grouped } from "./style.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";
import { hasNoFault } from "../../campaign/failures/control-findings.ts";
import { Executor } from "../../campaign/workers/executor.ts";
import { recordedAs } from "../../campaign/workers/job.ts";

/**
 * The smallest run that shows a group of kinds of failure. `run` is null if the campaign stored only that run's result
 * line.
 */
export type Example = {
  readonly kinds: KindGroup;
  readonly run: FailedRun | null;
  readonly record?: ShrinkRecord;
  /** Why the run was not shrunk. It is shown if there is no shrink `record`. */
  readonly unshrunk: string;
};

export type BlockOptions = {
  readonly style: ChalkInstance;
  /** True if failures are printed with numbers, which is only the case if later commands can look them up by number. */
  readonly isNumbered: boolean;
  /** Returns the labelled commands (such as replay and explain) that end the block of a kind of failure. */
  readonly nextOf: (kind: FailureKindReport) => readonly string[];
};

/** Maximum number of failure blocks in the output. It matters for a check whose every failure is a different kind. */
const BLOCKS_MAX = 20;
const KIND_LINES_MAX = 3;
const KIND_WIDTH_MAX = 100;

/**
 * Returns the example run for each group of kinds of failure. `shrinking` is null after a merge; the stored shrunk
 * repros are then rerun to obtain their evidence.
 */
export async function examplesOf(
  report: CampaignReport,
  refs: readonly ScenarioRef[],
  shrinking: Shrinking | null,
): Promise<Example[]> {
  const examples: Example[] = [];
  const groups = kindGroups(report).slice(0, BLOCKS_MAX);
  for (const kinds of groups) {
    const [{ scenario: name, repro, kind }] = kinds;
    const failure = repro === null ? null : new StoredFailure(path.dirname(repro));
    const ref = refs.find((each) => each.name === name)!; // every scenario of the report is in `refs`
    const scenario = await loadScenario(ref);
    const smallest =
      shrinking === null
        ? await rerun(failure, ref, scenario)
        : shrinking.shrunk.find(({ first }) => first.repro === repro);
    const run = smallest?.details ?? storedRun(failure);
    const named = run && { ...leadingWith(run, kind), clients: clientsIn(scenario, run.result) };
    const usual = shrinking === null ? "no shard shrank it" : "a second example";
    const unshrunk = repro === null ? "it has no repro" : (shrinking?.unshrunk.get(repro) ?? usual);
    examples.push({ kinds, run: named, unshrunk, ...(smallest && { record: smallest.record }) });
    for (const calm of run !== null && hasNoFault(run) ? [] : faultFreeExamples(kinds))
      if (groups.length < BLOCKS_MAX && groups.every(([first]) => first.repro !== calm.repro)) groups.push([calm]);
  }
  return examples;
}

async function rerun(
  failure: StoredFailure | null,
  ref: ScenarioRef,
  scenario: Scenario,
): Promise<Pick<ShrunkFailure, "details" | "record"> | undefined> {
  const repro = readable(() => failure?.shrunk());
  if (repro?.shrunk === undefined) return undefined;
  const batchRunner = new Executor().batchRunner({ workers: 1 });
  const as = recordedAs(repro, { ref, scenario });
  const loop = readable(() => knownLoopOf(failure!.verdict()));
  const found = await reproduce(batchRunner, { ...as, ...loop }, repro, true).finally(() => batchRunner.close());
  return found.kind === "failing" ? { details: found.failing.details, record: repro.shrunk } : undefined;
}

function storedRun(failure: StoredFailure | null): FailedRun | null {
  return readable(() => {
    if (failure === null) return null;
    const { scenario, verdict, input } = failure.repro();
    const { properties, verdicts, faultWindows = [] } = failure.verdict();
    return { result: { scenario, seed: input.seed, verdict, properties, input }, verdicts, faultWindows };
  });
}

/**
 * Returns the result of `read`, or null if the stored file is missing or damaged. The caller then falls back to the
 * report's description, so that the campaign still prints its verdict.
 */
function readable<T>(read: () => T | undefined): T | null {
  try {
    return read() ?? null;
  } catch (error) {
    if (error instanceof UsageError) return null;
    throw error;
  }
}

/** Returns the blocks of all example failures, each followed by an empty line. */
export function blockLines(report: CampaignReport, examples: readonly Example[], options: BlockOptions): string[] {
  const more = kindGroups(report).length - examples.length;
  const rest = more <= 0 ? [] : [`and ${counted(more, "more kind")} of failure, in report.json`, ""];
  return [...examples.flatMap((each) => [...block(report, each, options), ""]), ...rest];
}

export function block(report: CampaignReport, example: Example, { style, isNumbered, nextOf }: BlockOptions): string[] {
  const { kinds, run, record } = example;
  const [first] = kinds;
  const counts = kinds.map((each) => {
    const { runs, corpusRuns } = report.scenarios.find(({ name }) => name === each.scenario)!;
    const where = each.scenario === first.scenario ? "" : ` of ${each.scenario}`;
    const kind = each.kind.length > KIND_WIDTH_MAX ? `${each.kind.slice(0, KIND_WIDTH_MAX - 1)}…` : each.kind;
    if (each.repro === each.withoutFaults?.repro) return `  kind: ${kind}, as above, but without any fault`;
    const share = `in ${grouped(each.count)} of ${counted(runs + corpusRuns, "run")}${where} (${shareText(each.share)})`;
    return `  kind: ${[kind, share, ...remarksOf(each)].join(", ")}`;
  });
  if (counts.length > KIND_LINES_MAX)
    counts.splice(
      KIND_LINES_MAX - 1,
      Infinity,
      `  and ${counts.length - KIND_LINES_MAX + 1} more kinds, in report.json`,
    );
  const ending = [...counts, ...nextOf(first).map((line) => `  ${line}`)];
  const origin = { isCorpus: first.isCorpus, origin: first.origin };
  const [head, ...rest] = failureLines({ ...(run ?? describedRun(first)), ...origin }, ending, style);
  const number = isNumbered && first.repro !== null ? `${numberedRepros(report).indexOf(first.repro) + 1}) ` : "";
  const original =
    record?.originalSeed === undefined ? "" : `; repro.json has the larger seed ${JSON.stringify(record.originalSeed)}`;
  const size =
    record === undefined
      ? `not shrunk: ${example.unshrunk}`
      : `${record.isComplete ? "shrunk" : "partly shrunk"}${original}`;
  return [`${number}${head}  (${size})`, ...rest];
}

function describedRun({ scenario, seed, property, reason }: FailureKindReport): FailedRun {
  const properties = [{ name: property, verdict: "invalid", reason, monitor: false } as const];
  return { result: { scenario, seed, verdict: "failed", properties }, verdicts: [], faultWindows: null };
}
