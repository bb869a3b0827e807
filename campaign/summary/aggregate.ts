/** Adds up the result lines of a campaign's runs into the report that `--json` prints. */
import { Samples } from "../costs/samples.ts";
import { distinctWarnings } from "../../run/warnings.ts";
import type { FaultCounts, RunResult } from "../../run/result.ts";
import { quoted } from "../../runtime/command/errors.ts";
import { FaultEvidence } from "../runs/added-seeds.ts";
import { type AimedReport, PairCoverage } from "../search/aimed.ts";
import type { Account } from "../../run/service.ts";
import { episodesOf, type EpisodesReport } from "./episodes.ts";
import {
  type FailureKindReport,
  FailureKinds,
  isKindOf,
  isKnown,
  kindsOfLine,
  knownReason,
} from "../failures/kinds.ts";
import { MissedFaults } from "./missed-faults.ts";
import { Novelty, type NoveltyReport, perRun } from "./novelty.ts";
import { Reachability } from "./reachability.ts";
import type { RunLine } from "../store/run-line.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import { Tally } from "./tally.ts";
import { type RemarkReport, RemarkSum } from "./remarks.ts";
import { type NeverReport, type TestedReport, TestedSum, type UntestedReport } from "./tested.ts";
import { RepeatedError } from "../failures/repeated-error.ts";
import { type Origin, referenceTo, runLabel } from "../runs/run-name.ts";
import { NOTE } from "../../run/verdict/denials.ts";

export type FailureReport = {
  readonly seed: string;
  readonly property: string;
  /**
   * The first violated property with its anomaly. `kinds` has all kinds of the failure (docs/guide/read-a-failure.md).
   * Both are absent if no evidence was kept.
   */
  readonly signature?: string;
  readonly kinds?: readonly string[];
  /** A description of the failure, at most 2,000 characters. */
  readonly reason: string;
  readonly digest: string | null;
  readonly wallMs: number;
  readonly repro: string | null;
  /** Set if the run is a corpus entry. */
  readonly isCorpus?: true;
  /** Why the run was part of the campaign. Absent for an ordinary seed and for a corpus entry. */
  readonly origin?: Origin;
};

/** A group of runs whose verdict is unknown for the same reason. Numbers in the reason's text may differ. */
export type UnknownReport = {
  readonly property: string;
  /** Why the verdict is unknown, as reported by the group's first run. */
  readonly reason: string;
  /**
   * Set if Seedbed or a simulated server ended the runs because it does not support a request. The lines of `reason`
   * after the first then say what to change.
   */
  readonly wasRefused?: true;
  readonly runs: number;
  /** The total wall-clock time of the runs in this group. */
  readonly wallMs: number;
  /** The seed of the group's first run, which serves as its example. */
  readonly seed: string;
  /** Set if the example run is a corpus entry. */
  readonly isCorpus?: true;
  /** Why the example run was part of the campaign. Absent for an ordinary seed and for a corpus entry. */
  readonly origin?: Origin;
  readonly repro: string | null;
};

/** How many faults were planned for a scenario, and how many were never injected, by reason. */
export type PlansReport = {
  readonly faults: number;
  readonly unstruck: { readonly [code: string]: number };
  /**
   * The faults that no run injected, if the plan comes from `--plan` or from the scenario's own `plan`. An empty list
   * is omitted.
   */
  readonly missed?: RunResult["unstruck"];
};

/**
 * Something that a scenario declares, but that its runs left untested. If `isUnknown` is true, it makes the campaign's
 * verdict unknown. Otherwise it is only a remark.
 */
export type Gap = {
  readonly text: string;
  readonly isUnknown: boolean;
  /** Set if this is a note about something that did happen, such as an error, rather than about something untested. */
  readonly isNote?: true;
};

export type ScenarioReport = {
  readonly name: string;
  /** The scenario's `title`. Absent in reports of earlier releases. */
  readonly description?: string;
  /** The fault kinds that the scenario allows, for nodes or for clients. Absent in reports of earlier releases. */
  readonly allowedKinds?: readonly string[];
  readonly runs: number;
  /** How many of `runs` were added because no fault had an effect in the requested seeds. Absent if zero. */
  readonly addedRuns?: number;
  /** How many of `runs` were added for settings that the first seeds lacked; absent if none. */
  readonly coveringRuns?: number;
  /** How many of `runs` were added for the comparison with a baseline; absent if none. */
  readonly baselineRuns?: number;
  readonly corpusRuns: number;
  readonly held: number;
  /**
   * The number of failed runs, excluding those tolerated as known failures. `known` counts those, and is absent if
   * zero.
   */
  readonly failed: number;
  readonly known?: number;
  readonly unknown: number;
  /** The total wall-clock time of the scenario's runs. */
  readonly wallMs: number;
  /** Planned runs that were not executed, because the campaign stopped early. */
  readonly notRun: number;
  readonly events: number;
  readonly virtualUs: number;
  readonly operations: { readonly ok: number; readonly fail: number; readonly info: number };
  readonly faults: FaultCounts;
  readonly plans: PlansReport;
  /** The failed runs that are not known failures, sorted by seed. At most the first 10,000 are listed. */
  readonly failures: readonly FailureReport[];
  /** Why runs are unknown, the most frequent reason first. */
  readonly unknowns: readonly UnknownReport[];
  /** The runs whose verdict is unknown, sorted by seed. At most the first 10,000 are listed. */
  readonly unknownRuns: readonly FailureReport[];
  readonly floors: Floors;
  /** How often each mark (a named place in the code) was reached, summed over all runs. */
  readonly marks: { readonly [name: string]: number };
  /** An estimate of the coverage that more runs would add. */
  readonly novelty: NoveltyReport;
  /** The points and fault kinds that aimed runs covered. Absent if the scenario had no aimed runs. */
  readonly aimed?: AimedReport;
  /**
   * The summary of what was tested. `gaps` lists what was left untested, the most serious first. Both are absent in
   * reports of earlier releases.
   */
  readonly tested?: TestedReport;
  readonly gaps?: readonly Gap[];
  /** The runs that passed although they tested too little. Absent if there are none. */
  readonly untested?: UntestedReport;
  /**
   * Things that could have happened but did in no run, such as a monitor checking something. Absent if there are none.
   */
  readonly never?: NeverReport;
  /** The fault kinds that the user has explicitly listed in the workload's `faults`. Absent if there are none. */
  readonly requestedKinds?: readonly string[];
  /** Advisory remarks from the scenario's runs, the most frequent first. Absent if there are none. */
  readonly remarks?: readonly RemarkReport[];
  /**
   * Set if the scenario's remaining runs were skipped, because most runs had the same `scenario-error`, no operation
   * ever succeeded, or a server refused its first runs.
   */
  readonly hasRepeatedError?: true;
  /** Set if each of the scenario's first runs ended with a request that a simulated server does not support. */
  readonly wasRefused?: true;
  /**
   * Warnings from the runs, such as a fraction passed to a random stream, or a message that its codec cannot encode.
   */
  readonly warnings?: readonly string[];
  /** The number of writes invoked. Present only if every run passed although none of its writes succeeded. */
  readonly failedWrites?: number;
  /** How often each host exited or crashed by itself; absent if none did. */
  readonly restarts?: { readonly [host: string]: number };
  /** The results of the service's episodes. Absent if the scenario had no runs of episodes. */
  readonly episodes?: EpisodesReport;
  /** The route report: which routes of a service were tested. Present only for an application with routes. */
  readonly account?: Account;
  /** The results of validating runs against the scenario's specification. Absent if no run was validated. */
  readonly specification?: SpecificationReport;
};

/** How the runs of one scenario compare with its specification. */
export type SpecificationReport = {
  /** The name of the specification's root module. */
  readonly module: string;
  /** How many runs were validated. `mismatches` of them violated the specification. */
  readonly runs: number;
  readonly mismatches: number;
  /** How many protocol steps matched an action. `matched` has the count for each action. */
  readonly steps: number;
  readonly matched: { readonly [action: string]: number };
  /** Actions that no step matched, and that are therefore untested. */
  readonly neverMatched: readonly string[];
  /** Caveats, such as an outdated PlusCal translation; absent if there are none. */
  readonly warnings?: readonly string[];
};

/** How much work the runs of one scenario did, as medians and percentages. */
export type Floors = {
  readonly completedMedian: number;
  readonly wallMsMedian: number;
  readonly invokedInFaultWindowPerCent: number;
  readonly infoPerCent: number;
  readonly effectiveFaultsMedian: number;
  readonly hottestKeyConcurrencyMedian: number;
  /** For each counter of the scenario: its median, and the percentage of runs in which it was above zero. */
  readonly counts: { readonly [name: string]: { readonly median: number; readonly runsPerCent: number } };
};

export type CampaignTotals = {
  readonly runs: number;
  readonly failed: number;
  readonly unknown: number;
  readonly notRun: number;
  readonly events: number;
  readonly wallMs: number;
  readonly eventsPerSecond: number;
  readonly virtualSecondsPerSecond: number;
};

type Sum = {
  warnings?: readonly string[];
  lines: number;
  coveringRuns: number;
  baselineRuns: number;
  corpusRuns: number;
  held: number;
  failed: number;
  known: number;
  unknown: number;
  events: number;
  virtualUs: number;
  operations: { ok: number; fail: number; info: number };
  faults: Map<string, { injected: number; effective: number }>;
  marks: Map<string, number>;
  specification: {
    module: string;
    runs: number;
    mismatches: number;
    steps: number;
    matched: Map<string, number>;
    warnings?: readonly string[];
  } | null;
  counts: Map<string, Tally>;
  effective: Tally;
  /** The wall-clock times of the runs, rounded to whole milliseconds. `wallMsSum` is their exact total. */
  wallMs: Tally;
  wallMsSum: number;
  failures: FailureReport[];
  planned: number;
  unstruck: Map<string, number>;
  unknowns: Map<string, UnknownReport>;
  unknownRuns: FailureReport[];
  readonly missed: MissedFaults;
  readonly novelty: Novelty;
  readonly pairs: PairCoverage;
  readonly tested: TestedSum;
  readonly remarks: RemarkSum;
  readonly faultEvidence: FaultEvidence;
  readonly repeatedError: RepeatedError;
  readonly ofEpisodes: RunLine[];
};

const REASON_MAX = 2000;
const FAILURES_MAX = 10_000;
/** Maximum number of distinct reasons for unknown verdicts per scenario. Further reasons are grouped together. */
const UNKNOWNS_MAX = 1_000;

const MEASURED = new Set(["completed", "invoked", "invokedInFaultWindow", "hottestKeyConcurrency", "messages"]);

export class Aggregate {
  readonly #sums: Map<string, Sum> = new Map();
  readonly kinds: FailureKinds = new FailureKinds();
  readonly corpusLines: RunLine[] = [];
  readonly samples: Samples = new Samples();
  readonly reachability: Reachability = new Reachability();
  readonly determinism: { checked: number; differed: number } = { checked: 0, differed: 0 };

  constructor(names: readonly string[]) {
    for (const name of names) this.#sums.set(name, emptySum());
  }

  add(line: RunLine): void {
    const sum = this.#sums.get(line.scenario) ?? emptySum();
    this.#sums.set(line.scenario, sum);
    if (line.isCorpus) sum.corpusRuns++;
    else sum.lines++;
    if (line.origin === "covering") sum.coveringRuns++;
    if (line.origin === "baseline") sum.baselineRuns++;
    sum[isKnown(line) ? "known" : line.verdict]++;
    this.kinds.add(line);
    this.samples.add(line);
    if (line.warnings !== undefined) sum.warnings = distinctWarnings([...(sum.warnings ?? []), ...line.warnings]);
    if (line.isCorpus) this.corpusLines.push(line);
    sum.events += line.events;
    sum.virtualUs += line.virtualUs;
    for (const type of ["ok", "fail", "info"] as const) sum.operations[type] += line.operations[type];
    this.#addFaults(sum, line);
    sum.planned += line.planned ?? 0;
    for (const [code, count] of Object.entries(line.unstruck ?? {}))
      sum.unstruck.set(code, (sum.unstruck.get(code) ?? 0) + count);
    if (line.verdict === "unknown") addUnknown(sum.unknowns, line);
    addSpecification(sum, line);
    for (const [name, count] of Object.entries(line.marks)) sum.marks.set(name, (sum.marks.get(name) ?? 0) + count);
    for (const [name, value] of Object.entries(line.counts)) {
      const values = sum.counts.get(name) ?? new Tally();
      values.add(value);
      sum.counts.set(name, values);
    }
    sum.wallMs.add(Math.round(line.wallMs));
    sum.wallMsSum += line.wallMs;
    this.reachability.add(line);
    sum.missed.add(line);
    sum.novelty.add(line);
    sum.pairs.add(line);
    sum.tested.add(line);
    sum.remarks.add(line);
    sum.faultEvidence.add(line);
    sum.repeatedError.add(line);
    if (line.episodes !== undefined || line.origin === "episodes") sum.ofEpisodes.push(line);
    if (line.verdict !== "held" && !isKnown(line)) addFailure(sum, line);
  }

  /** Returns a run with the error that the scenario keeps failing with, or null if it has no such error. */
  repeatedError(name: string): RunLine | null {
    return this.#sums.get(name)?.repeatedError.example ?? null;
  }

  /** The scenarios that would pass, although no fault had an effect in their seeds. */
  withoutFault(): string[] {
    const mayPass = (sum: Sum): boolean => sum.failed === 0 && (sum.unknown === 0 || hasFewUnknownRuns(sum));
    return [...this.#sums].flatMap(([name, sum]) => (sum.faultEvidence.isMissing && mayPass(sum) ? name : []));
  }

  /** Returns true if a fault of this kind has had an effect in a run of this scenario. */
  hasEffect(scenario: string, kind: string): boolean {
    return (this.#sums.get(scenario)?.faults.get(kind)?.effective ?? 0) > 0;
  }

  /** Returns the number of a scenario's runs that were added beyond the run plan: added seeds and baseline runs. */
  addedRuns(name: string): number {
    const sum = this.#sums.get(name);
    return sum === undefined ? 0 : sum.faultEvidence.addedRuns + sum.baselineRuns;
  }

  /** How many runs of a scenario have a result. */
  done(name: string): number {
    const sum = this.#sums.get(name);
    return sum === undefined ? 0 : sum.lines + sum.corpusRuns;
  }

  /**
   * Returns a report for each scenario, in the order given to the constructor. `notRun` has each scenario's number of
   * planned runs that were not executed.
   */
  scenarios(
    notRun: ReadonlyMap<string, number> = new Map(),
    episodesPlanned: (name: string) => number = () => 0,
    isEndless = false,
  ): ScenarioReport[] {
    return [...this.#sums].map(([name, sum]) => ({
      name,
      runs: sum.lines,
      ...(sum.faultEvidence.addedRuns === 0 ? {} : { addedRuns: sum.faultEvidence.addedRuns }),
      ...(sum.coveringRuns > 0 && { coveringRuns: sum.coveringRuns }),
      ...(sum.baselineRuns > 0 && { baselineRuns: sum.baselineRuns }),
      corpusRuns: sum.corpusRuns,
      held: sum.held,
      failed: sum.failed,
      ...(sum.known === 0 ? {} : { known: sum.known }),
      unknown: sum.unknown,
      wallMs: Math.round(sum.wallMsSum),
      notRun: notRun.get(name) ?? 0,
      events: sum.events,
      virtualUs: sum.virtualUs,
      operations: sum.operations,
      faults: sorted(sum.faults),
      plans: { faults: sum.planned, unstruck: sorted(sum.unstruck), ...sum.missed.report() },
      unknowns: [...sum.unknowns.values()].sort((x, y) => y.runs - x.runs || compareSeeds(x.seed, y.seed)),
      unknownRuns: firstFailures(sum.unknownRuns),
      failures: firstFailures(sum.failures),
      floors: floorsOf(sum),
      marks: sorted(sum.marks),
      novelty: sum.novelty.report(),
      ...(sum.pairs.runs === 0 ? {} : { aimed: sum.pairs.report() }),
      ...sum.tested.report(),
      ...sum.remarks.report(),
      ...(hasFewUnknownRuns(sum) && withUnknownRunsHeld(sum)),
      ...(sum.repeatedError.example !== null &&
        (isEndless || (notRun.get(name) ?? 0) > 0) && { hasRepeatedError: true as const }),
      ...(sum.repeatedError.example?.happened?.wasRefused && { wasRefused: true as const }),
      ...(sum.warnings?.length && { warnings: sum.warnings }),
      ...(sum.ofEpisodes.length === 0 ? {} : { episodes: episodesOf(sum.ofEpisodes, episodesPlanned(name)) }),
      ...(sum.specification === null ? {} : { specification: specificationOf(sum.specification) }),
    }));
  }

  failureKinds(): FailureKindReport[] {
    const all = this.kinds.list();
    return all.map(({ kind, formerKinds, first, runs, corpusRuns, known }) => {
      const { scenario, repro, properties, signature } = first;
      const found = properties.find(({ name, verdict }) => verdict === "invalid" && isKindOf(kind, name));
      const { property, reason } = failureOf(found === undefined ? first : { ...first, properties: [found] });
      const counts = { count: runs, corpusCount: corpusRuns, share: runs / this.done(scenario) };
      const isAlsoKnown = all.some((each) => each.known && each.kind === kind && each.first.scenario === scenario);
      const knownWithFaults = knownReason({ known: first.knownWithFaults ?? {} }, kind);
      const open = {
        ...(knownWithFaults && { knownWithFaults }),
        ...(isAlsoKnown && corpusRuns > 0 && { isRegression: true as const }),
      };
      const state = known === undefined ? open : { known, ...(signature !== undefined && { signature }) };
      return {
        scenario,
        kind,
        ...(formerKinds && { formerKinds }),
        property,
        ...counts,
        ...referenceTo(first),
        reason,
        repro,
        ...state,
      };
    });
  }

  /** Returns the expected number of new coverage items in the next run, averaged over all scenarios. */
  newPerRun(): number {
    const all = [...this.#sums.values()].map(({ novelty }) => novelty);
    const sum = (pick: (novelty: Novelty) => number): number => all.reduce((total, each) => total + pick(each), 0);
    return perRun(
      sum(({ once }) => once),
      sum(({ runs }) => runs),
    );
  }

  totals(wallMs: number, notRun: number = 0): CampaignTotals {
    const sums = [...this.#sums.values()];
    const total = (pick: (sum: Sum) => number): number => sums.reduce((all, sum) => all + pick(sum), 0);
    const seconds = Math.max(wallMs, 1) / 1000;
    return {
      runs: total((sum) => sum.lines),
      failed: total((sum) => sum.failed),
      unknown: total((sum) => (hasFewUnknownRuns(sum) ? 0 : sum.unknown)),
      notRun,
      events: total((sum) => sum.events),
      wallMs: Math.round(wallMs),
      eventsPerSecond: Math.round(total((sum) => sum.events) / seconds),
      virtualSecondsPerSecond: Math.round(total((sum) => sum.virtualUs) / 1e6 / seconds),
    };
  }

  #addFaults(sum: Sum, line: RunLine): void {
    let effective = 0;
    for (const [kind, counts] of Object.entries(line.faults)) {
      const all = sum.faults.get(kind) ?? { injected: 0, effective: 0 };
      all.injected += counts.injected;
      all.effective += counts.effective;
      effective += counts.effective;
      sum.faults.set(kind, all);
    }
    sum.effective.add(effective);
  }
}

/**
 * Returns true if a scenario's unknown runs are few enough to be only a remark. Faults can leave a correct system's run
 * with too little to check, or with too many orders to search. One run in ten may have too little to check, and one in
 * ten may be undecided if its follow-up runs passed.
 */
function hasFewUnknownRuns({ unknown, tested: { thinRuns, searchedRuns }, lines }: Sum): boolean {
  return unknown > 0 && unknown === thinRuns + searchedRuns && thinRuns * 10 <= lines && searchedRuns * 10 <= lines;
}

function withUnknownRunsHeld({ held, unknown, unknowns, tested }: Sum): Partial<ScenarioReport> {
  const before = tested.report().untested ?? { runs: 0, reasons: {}, isStrict: false };
  // Keep two lines of the reason, because for an undecided run the second line names the call.
  const summaryOf = (reason: string): string =>
    reason
      .split("\n", 2)
      .filter((line) => !line.startsWith(NOTE))
      .join(" ");
  const thin = [...unknowns.values()].map(
    ({ property, reason, runs, ...run }) =>
      [`${property}: ${summaryOf(reason)} (${runLabel(run, quoted)})`, runs] as const,
  );
  const little = { ...before, runs: before.runs + unknown, reasons: { ...before.reasons, ...sorted(new Map(thin)) } };
  return { held: held + unknown, unknown: 0, unknowns: [], unknownRuns: [], untested: little };
}

/**
 * Lists a failed or unknown run. Results arrive in any order, so trimming keeps the lowest seeds, whatever the number
 * of workers.
 */
function addFailure(sum: Sum, line: RunLine): void {
  const list = line.verdict === "failed" ? "failures" : "unknownRuns";
  sum[list].push(failureOf(line));
  if (sum[list].length >= 2 * FAILURES_MAX) sum[list] = firstFailures(sum[list]);
}

function firstFailures(failures: readonly FailureReport[]): FailureReport[] {
  // Break ties, because corpus entries may share a seed with each other and with an ordinary run.
  const tie = ({ isCorpus, digest }: FailureReport): string => `${isCorpus === true ? "corpus" : "own"} ${digest}`;
  return [...failures]
    .sort((x, y) => compareSeeds(x.seed, y.seed) || compareSeeds(tie(x), tie(y)))
    .slice(0, FAILURES_MAX);
}

function addUnknown(unknowns: Map<string, UnknownReport>, line: RunLine): void {
  const found = line.properties.find(({ verdict }) => verdict === "unknown");
  const property = found?.name ?? "unknown";
  const reason = found?.reason ?? line.reason ?? "no reason was recorded";
  const pattern = `${property} ${(line.cause ?? reason).replace(/\d+/g, "#")}`;
  const key = unknowns.has(pattern) || unknowns.size < UNKNOWNS_MAX ? pattern : "others";
  const before = unknowns.get(key);
  // Use the lowest seed as the example. Results arrive in any order, and the report must not depend on the workers.
  const isFirst = before === undefined || (compareSeeds(line.seed, before.seed) || (line.isCorpus ? 1 : -1)) < 0;
  const first = isFirst ? line : before;
  const wallMs = (before?.wallMs ?? 0) + line.wallMs;
  unknowns.set(key, {
    property,
    reason: isFirst ? reason : before.reason,
    ...((before?.wasRefused ?? line.happened?.wasRefused) && { wasRefused: true as const }),
    runs: (before?.runs ?? 0) + 1,
    wallMs,
    ...referenceTo(first),
    repro: first.repro,
  });
}

/**
 * Describes a failed or unknown run: the property that decided its verdict, and the reasons of all its non-valid
 * properties.
 */
function failureOf(line: RunLine): FailureReport {
  const deciding = line.verdict === "failed" ? "invalid" : "unknown";
  const decided = line.properties.filter(({ verdict }) => verdict === deciding).map(({ name }) => name);
  const open = kindsOfLine(line).filter((kind) => knownReason(line, kind) === undefined);
  const property = decided.find((name) => open.some((kind) => isKindOf(kind, name))) ?? decided[0] ?? "unknown";
  const reason = line.properties.map(({ name, reason: why }) => `${name}: ${why}`).join("\n") || (line.reason ?? "");
  return {
    ...referenceTo(line),
    property,
    ...(line.signature === undefined ? {} : { signature: line.signature }),
    ...(line.kinds === undefined ? {} : { kinds: line.kinds }),
    reason: reason.length > REASON_MAX ? `${reason.slice(0, REASON_MAX - 1)}…` : reason,
    digest: line.digest,
    wallMs: line.wallMs,
    repro: line.repro,
  };
}

function addSpecification(sum: Sum, line: RunLine): void {
  const found = line.specification;
  if (found === undefined) return;
  sum.specification ??= { module: found.module, runs: 0, mismatches: 0, steps: 0, matched: new Map() };
  const all = sum.specification;
  all.runs++;
  if (found.warnings !== undefined) all.warnings = [...new Set([...(all.warnings ?? []), ...found.warnings])].sort();
  if (found.verdict === "invalid") all.mismatches++;
  all.steps += found.steps;
  for (const [action, count] of Object.entries(found.matched))
    all.matched.set(action, (all.matched.get(action) ?? 0) + count);
}

function specificationOf(sum: NonNullable<Sum["specification"]>): SpecificationReport {
  const neverMatched = [...sum.matched].filter(([, count]) => count === 0).map(([action]) => action);
  return { ...sum, matched: Object.fromEntries(sum.matched), neverMatched };
}

function emptySum(): Sum {
  return {
    lines: 0,
    coveringRuns: 0,
    baselineRuns: 0,
    corpusRuns: 0,
    held: 0,
    failed: 0,
    known: 0,
    unknown: 0,
    events: 0,
    virtualUs: 0,
    operations: { ok: 0, fail: 0, info: 0 },
    faults: new Map(),
    marks: new Map(),
    specification: null,
    counts: new Map(),
    effective: new Tally(),
    wallMs: new Tally(),
    wallMsSum: 0,
    failures: [],
    planned: 0,
    unstruck: new Map(),
    unknowns: new Map(),
    unknownRuns: [],
    missed: new MissedFaults(),
    novelty: new Novelty(),
    pairs: new PairCoverage(),
    tested: new TestedSum(),
    remarks: new RemarkSum(),
    faultEvidence: new FaultEvidence(),
    repeatedError: new RepeatedError(),
    ofEpisodes: [],
  };
}

function floorsOf(sum: Sum): Floors {
  const of = (name: string): Tally => sum.counts.get(name) ?? new Tally();
  const { ok, fail, info } = sum.operations;
  const counts: Record<string, { median: number; runsPerCent: number }> = {};
  for (const name of [...sum.counts.keys()].sort()) {
    if (MEASURED.has(name)) continue;
    const values = of(name);
    counts[name] = { median: values.median(), runsPerCent: perCent(values.positive, values.length) };
  }
  return {
    completedMedian: of("completed").median(),
    wallMsMedian: sum.wallMs.median(),
    invokedInFaultWindowPerCent: perCent(of("invokedInFaultWindow").sum, of("invoked").sum),
    infoPerCent: perCent(info, ok + fail + info),
    effectiveFaultsMedian: sum.effective.median(),
    hottestKeyConcurrencyMedian: of("hottestKeyConcurrency").median(),
    counts,
  };
}

function sorted<T>(map: ReadonlyMap<string, T>): { [name: string]: T } {
  return Object.fromEntries([...map].sort(([x], [y]) => (x < y ? -1 : 1)));
}

function perCent(part: number, whole: number): number {
  return whole === 0 ? 0 : Math.round((part / whole) * 1000) / 10;
}
