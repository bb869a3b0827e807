/**
 * The rules that find what a scenario's runs left untested (docs/simulation/scenarios.md#what-was-left-untested). Each
 * rule finds one kind of gap. A gap makes the campaign unknown if it leaves a pass without meaning, and chance cannot
 * explain it. Any other gap is a remark.
 */
import { writeTest } from "../../checkers/writes.ts";
import { CLIENTS } from "../../nemesis/draw/fitted/profile.ts";
import { type FaultKind, familyOf, isLasting } from "../../nemesis/kinds/registry.ts";
import { allKindsOf, isSpared, sparedHostsOf } from "../../nemesis/reach.ts";
import { acceptsGap, type GapKind, readTest } from "../../run/definition/floors.ts";
import { isGiven, readyOperations } from "../../run/definition/optional-parts.ts";
import type { OperationRow } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { errorKey } from "../../run/verdict/error-rows.ts";
import { alwaysThrows } from "../../run/verdict/tested.ts";
import { isMistake } from "../../run/verdict/text-kinds.ts";
import { quoted } from "../../runtime/command/errors.ts";
import { UNCONFIRMED_PROPERTY } from "../corpus/known-failures.ts";
import { isKnown } from "../failures/kinds.ts";
import { ADDED_SEEDS_MAX } from "../runs/added-seeds.ts";
import type { Gap, ScenarioReport } from "./aggregate.ts";
import type { TestedReport } from "./tested.ts";
import { idleMonitors, missedFaults, undrawnValues } from "./never.ts";
import { runLabel, type RunOrigin } from "../runs/run-name.ts";
import { isWarnedOf, kindWarnings } from "../../run/untestable-faults.ts";
import type { Conclusion } from "./conclude.ts";
import { forPlans } from "../runs/chosen-kinds.ts";
import { ACTION_ROW } from "../../run/workload-names.ts";

type Account = ScenarioReport & {
  readonly tested: TestedReport;
  readonly scenario: Scenario;
  readonly isPlanGiven: boolean;
  /** Returns false if the scenario lists this kind of gap in `acceptedGaps`, so that it is not reported. */
  readonly isReported: (kind: GapKind, subject?: string) => boolean;
};

/**
 * Minimum number of runs, and of calls outside faults, to conclude that something is untested. Fewer can miss it by
 * chance.
 */
const RUNS_MIN = 8;
const CALLS_MIN = 10;
/**
 * Minimum number of runs with faults to conclude that the workload does not overlap them. A short workload may miss the
 * faults in every second run.
 */
const RUNS_FOR_OVERLAP_MIN = 12;
/** Minimum number of runs to conclude that a fault kind has no effect, since each run draws only some of the kinds. */
const RUNS_FOR_KINDS_MIN = 20;
/** An error is rare if it is thrown at most once in this many runs with faults. */
const RUNS_PER_RARE_ERROR = 4;
/** A campaign in which most runs end in a known failure can still pass if at least this many other runs passed. */
const HELD_MIN = 100;

/**
 * The rules that find what was left untested, grouped by when they apply. Their findings are printed in this order,
 * after those that make the campaign unknown.
 */
const RULES = {
  /** Rules that always apply, even to a service, and to stored results that have no counts. */
  always: [missedFaults, idleFaults, belowFloors, idleMonitors, knownFailures, undrawnValues, undecidedCrashes],
  counts: [errors, excusedErrors, openCalls, rareError],
  /**
   * Rules that apply only if the runs were complete. A run that fails or reaches a limit ends early, and so skips
   * things.
   */
  wholeRuns: [workload, operations, thinRuns],
  ownFaults: [untouchedNodes, disks, faultKinds],
};

export function gapsOf(report: ScenarioReport, conclusion: Conclusion): Gap[] {
  const entry = conclusion.plan.entries?.find((each) => each.scenario.name === report.name);
  const [scenario, ref] = [entry && forPlans(entry), entry?.ref];
  const gaps = RULES.always.flatMap((rule) => rule(report, conclusion, scenario));
  const { tested, failed, unknownRuns } = report;
  // The remaining rules do not apply to a service, which has its route report instead.
  if (tested === undefined || scenario === undefined || scenario.service !== undefined) return gaps;
  const isReported: Account["isReported"] = (...gap) => !acceptsGap(scenario, ...gap);
  const account: Account = { ...report, tested, scenario, isReported, isPlanGiven: conclusion.isPlanGiven === true };
  const isCut = failed > 0 || unknownRuns.filter(({ isCorpus }) => !isCorpus).length > tested.thinRuns;
  const rules = isCut ? [] : [...RULES.wholeRuns, ...(conclusion.isPlanGiven ? [] : RULES.ownFaults)];
  // For a built-in scenario, drop the mere remarks. They are advice that only the scenario's author can follow.
  const own = rules.flatMap((rule) => rule(account)).filter(({ isUnknown }) => isUnknown || ref?.file !== null);
  gaps.push(...RULES.counts.flatMap((rule) => rule(account)), ...own);
  return gaps.sort((x, y) => Number(y.isUnknown) - Number(x.isUnknown));
}

const remark = (text: string): Gap => ({ text, isUnknown: false });
const note = (text: string): Gap => ({ text, isUnknown: false, isNote: true });
const grave = (text: string): Gap => ({ text, isUnknown: true });

function gap(what: string, remedy: string, accept: string | null, isUnknown = false): Gap {
  const next = accept === null ? remedy : `${remedy}, or add ${JSON.stringify(accept)} to acceptedGaps`;
  return { text: isUnknown ? `${what}. ${next[0]!.toUpperCase()}${next.slice(1)}` : `${what} (${next})`, isUnknown };
}

/**
 * Returns `remedy`, or generic advice for a ready workload, which lacks the scenario fields that the remedy mentions.
 */
function remedyFor(scenario: Scenario, remedy: string): string {
  return readyOperations(scenario) === undefined ? remedy : "check what the participant's functions do and return";
}

function workload({ name, runs, tested, scenario, isReported, failedWrites }: Account): Gap[] {
  if (!isGiven(scenario.operations)) return [];
  const { writes, reads, runsWithData, emptyReads = 0, runsWithFaults: all, runsWithOverlap: some } = tested;
  const rows = Object.entries(tested.operations).flatMap(([f, row]) => (f.startsWith(ACTION_ROW) ? [] : row));
  // If over a tenth of the runs had too little to check, they stay unknown, so `acceptedGaps` cannot help.
  const isAcceptable = tested.thinRuns * 10 <= runs;
  const lack = (kind: GapKind, what: string, remedy: string, isUnknown = false): Gap[] =>
    isReported(kind) || (kind === "workload" && !isAcceptable)
      ? [gap(`the workload of ${name} ${what}`, remedyFor(scenario, remedy), isAcceptable ? kind : null, isUnknown)]
      : [];
  if (rows.length === 0) return lack("workload", "is empty", "check what operations() returns", true);
  const pauses = "spread its pauses (afterUs, in microseconds) over chaosUs";
  if (rows.every(({ invoked }) => invoked === 0)) return lack("workload", "never began", pauses, runs >= RUNS_MIN);
  const missed = `ran only before or after the faults in ${all - some} of ${all} runs with faults`;
  const hasChecks = scenario.checks.length > 0;
  const lacksWrites = hasChecks && writes === 0 && failedWrites === undefined;
  const toWrite = "check operations(), name its writes in floors.writes";
  const isBlind = hasChecks && writes > 0 && runsWithData === 0 && emptyReads >= CALLS_MIN;
  const blind = `had no read that saw a write (all ${emptyReads} returned an empty value)`;
  return [
    ...(lacksWrites ? lack("writes", "had no successful write", toWrite, runs >= RUNS_MIN) : []),
    ...(isBlind ? lack("reads", blind, "check the keys, values and order in operations()", runs >= RUNS_MIN) : []),
    ...(some * 4 < all ? lack("overlap", missed, pauses, some * 20 < all && all >= RUNS_FOR_OVERLAP_MIN) : []),
    ...(hasChecks && reads === 0 && writes > 0 ? lack("reads", "had no successful read", "check operations()") : []),
  ];
}

function operations({ name, runs, tested, scenario, isReported, isPlanGiven }: Account): Gap[] {
  // Ignore a ready workload's declared writes. It declares every write that its options allow, even as part of a
  // composition.
  const declared = readyOperations(scenario) ? undefined : scenario.floors?.writes;
  const isRead = (f: string): boolean => !f.startsWith(ACTION_ROW) && readTest(scenario)(f);
  const isOfPart = (f: string): boolean => scenario.floors?.byPrefix?.[`${f.split("/")[0]}/`] !== undefined;
  const absent = (declared ?? []).filter((f) => !Object.hasOwn(tested.operations, f) && !isOfPart(f));
  const unused = { planned: 0, invoked: 0, succeeded: 0, duringFaults: 0, threw: 0 };
  const rows = Object.entries({ ...Object.fromEntries(absent.map((f) => [f, unused])), ...tested.operations });
  const needsRead =
    scenario.checks.length > 0 && isReported("reads") && !rows.some(([f, row]) => isRead(f) && row.succeeded > 0);
  return rows.flatMap(([f, row]: [string, OperationRow]) => {
    const { invoked, succeeded, duringFaults } = row;
    const isMeantToFail = declared?.length === 0 && writeTest([])({ f, value: null });
    if (isMeantToFail || !isReported("operations", f)) return [];
    const never = (what: string, remedy: string, isUnknown = false): Gap =>
      gap(`no ${quoted(f)} of ${name} ${what}`, remedy, `operations: ${f}`, isUnknown);
    const isSure = invoked - duringFaults >= CALLS_MIN || (runs >= RUNS_MIN && invoked >= RUNS_MIN);
    const isGrave = alwaysThrows(row) || (needsRead && isRead(f) && invoked - duringFaults >= CALLS_MIN);
    if (succeeded === 0 && (isSure || row.threw > 0))
      return never(`succeeded (${invoked} invoked${causeOf(row)})`, "fix that operation", isSure && isGrave);
    if (tested.runsWithOverlap < RUNS_MIN || f.startsWith(ACTION_ROW)) return [];
    // For a ready workload, suggest more seeds, because the user does not schedule its operations.
    const ready = readyOperations(scenario) && "run more seeds";
    if (invoked === 0) return never("was invoked by the workload", ready ?? "check operations()");
    // A pause also stops the calling host, so a call that does not wait can never overlap a pause, however many seeds
    // run.
    const hasOnlyPauses = Object.keys({ ...tested.faults.nodes, ...tested.faults.clients }).join() === "pause";
    if (duringFaults > 0 || invoked < 2 * runs || (ready && hasOnlyPauses)) return [];
    return never("overlapped a fault", isPlanGiven ? "change the plan's times" : (ready ?? "spread it over chaosUs"));
  });
}

function errors({ name, tested, isReported }: Account): Gap[] {
  return tested.errors.flatMap((each) =>
    isReported("errors", each.f) ? note(thrownText(name, each, "without any fault")) : [],
  );
}

/**
 * Returns notes on errors that were excused because the participant was starting or busy. They may still be bugs: a run
 * cannot distinguish a slow start from a race between participants, nor a conflict from a timer that did nothing.
 */
function excusedErrors({ name, failed, tested: { errorsWithExcuse = [] }, isReported }: Account): Gap[] {
  const when = "while it was starting or had other work, which excuses it";
  return errorsWithExcuse.flatMap((it) =>
    failed === 0 && isReported("errors", it.f) ? note(thrownText(name, it, when)) : [],
  );
}

function openCalls({ name, failed, tested, isReported }: Account): Gap[] {
  const lists = Object.entries({ without: tested.openCalls ?? [], with: tested.openCallsWithFaults ?? [] });
  return lists.flatMap(([faults, all]) => {
    const reported = all.filter(({ f }) => isReported("errors", f));
    if (reported[0] === undefined || failed > 0) return [];
    const counts = reported.map(({ f, times }) => `${times} ${times === 1 ? "call" : "calls"} of ${f}()`).join(", ");
    const example = `${runLabel(reported[0], quoted)}: ${reported[0].error}`;
    return note(`${counts} had not returned at the end of runs of ${name} ${faults} faults (${example})`);
  });
}

/**
 * Returns a note on a rare error in runs with faults. Faults also make a correct system throw, but those errors are
 * frequent.
 */
function rareError({ name, failed, tested, isReported }: Account): Gap[] {
  const named = tested.errors.map(errorKey);
  const all = (tested.errorsWithFaults ?? []).filter(
    (it) => isReported("errors", it.f) && !named.includes(errorKey(it)),
  );
  const more = all.length > 1 ? ", and report.json has other errors" : "";
  const timesMax = Math.max(1, tested.runsWithFaults / RUNS_PER_RARE_ERROR);
  const rare = all.find(({ error, times }) => times <= timesMax || isMistake(error));
  return rare === undefined || failed > 0 ? [] : [note(thrownText(name, rare, "in runs with faults") + more)];
}

function thrownText(name: string, { f, error, times, ...run }: TestedReport["errors"][number], when: string): string {
  const often = times === 1 ? "once" : `${times} times`;
  return `${quoted(f)} of ${name} threw this error ${often} ${when} (${runLabel(run, quoted)}: ${error})`;
}

/**
 * Returns a remark if over a tenth of the runs had too little to check. Fewer such runs were already counted as passed.
 */
function thinRuns({ name, runs, scenario, tested: { thinRuns: count } }: Account): Gap[] {
  const last = count * 2 > runs && runs >= RUNS_MIN ? remedyFor(scenario, "check operations()") : "run more seeds";
  const remedy = readyOperations(scenario)
    ? last
    : `add a read to finalOperations, set floors.catchUpUsMax, or ${last}`;
  const text = `${count} of ${runs} runs of ${name} had too little to check, and a pass allows one in ten (${remedy})`;
  return count * 10 <= runs ? [] : [remark(text)];
}

/**
 * Reports a scenario whose faults all hit clients, because it has no fault kinds for nodes. `faultKinds` covers the
 * case that it has some.
 */
function untouchedNodes({ name, tested, scenario: { faults }, isReported }: Account): Gap[] {
  const { nodes, clients } = tested.faults;
  if (faults.kinds.length + Object.keys(nodes).length > 0 || Object.keys(clients).length === 0) return [];
  const spared = sparedHostsOf(faults.spared);
  const hosts = Object.keys(tested.nodes ?? {}).filter((host) => isReported("crashes", host) && !spared.includes(host));
  const what = `all faults of ${name} hit clients, and none hit ${hosts.join(", ")}`;
  return hosts.length === 0 ? [] : [gap(what, 'give these hosts a fault, such as "kill"', "crashes")];
}

/**
 * Reports hosts that wrote to a disk but never lost power. A kill keeps the page cache, so only a power loss tests a
 * sync.
 */
function disks({ name, tested, scenario: { faults, nodesAreClients }, isReported }: Account): Gap[] {
  const mayLosePower = (host: string): boolean => {
    const isOnlyNode = !nodesAreClients && Object.hasOwn(tested.nodes ?? {}, host);
    return (isOnlyNode ? faults.kinds : allKindsOf(faults)).includes("power-loss");
  };
  const hosts = Object.keys(tested.disks).filter((host) => {
    // A ready workload itself reports the hosts to which its trials give no power losses (run/fitted/keeping.ts).
    if (faults.addedKinds?.[Object.hasOwn(tested.nodes ?? {}, host) ? host : CLIENTS]?.["power-loss"]) return false;
    if (tested.runsWithFaults < (mayLosePower(host) ? RUNS_FOR_KINDS_MIN : 1)) return false;
    return tested.disks[host] === 0 && isReported("crashes", host) && !isSpared(faults.spared, "power-loss", host);
  });
  const hasFault = (host: string): boolean =>
    (Object.hasOwn(tested.nodes ?? {}, host) ? faults.kinds : (faults.clientKinds ?? [])).includes("power-loss");
  const what = `${hosts.join(", ")} of ${name} wrote to a disk, and never crashed with a power loss`;
  const remedy = hosts.every(hasFault)
    ? "run more seeds, without a --set that narrows the faults"
    : 'give these hosts the fault "power-loss"';
  return hosts.length === 0 ? [] : [gap(what, remedy, "crashes")];
}

/** Reports programs that may have to keep data, but got no crashes because their trial did not show that they do. */
function undecidedCrashes({ name, failed, remarks = [] }: ScenarioReport, { isPlanGiven }: Conclusion): Gap[] {
  const open = failed > 0 || isPlanGiven ? undefined : remarks.find(({ kind }) => kind === "undecided-crashes");
  return open === undefined ? [] : [grave(`in ${name}, ${open.subject}. ${open.remedy}`)];
}

function faultKinds({ name, tested, faults: injected, scenario, isReported, warnings = [] }: Account): Gap[] {
  const { faults, plan } = scenario;
  if (tested.runsWithOverlap < RUNS_FOR_KINDS_MIN || plan !== undefined) return [];
  // Skip kinds that were injected without effect, which the summary already lists, and kinds that learned timing may
  // omit as pointless.
  const isNews = (kind: FaultKind): boolean =>
    injected[kind]?.effective !== 0 &&
    !(faults.learnsTiming && !isLasting(kind) && ["network", "disk"].includes(familyOf(kind)));
  // Skip the fault kinds that already have a warning, because more seeds cannot help them.
  const warned = [...warnings, ...kindWarnings(scenario, {})];
  return (["nodes", "clients"] as const).flatMap((role) => {
    const declared = role === "nodes" ? faults.kinds : (faults.clientKinds ?? []);
    const idle = declared.filter(
      (kind) =>
        !tested.faults[role][kind] && isNews(kind) && isReported("faults", kind) && !isWarnedOf(warned, kind, role),
    );
    const what = `${idle.join(", ")} had no effect on the ${role} of ${name} during the workload`;
    return idle.length === 0 ? [] : gap(what, "run more seeds", "faults");
  });
}

export function belowFloors({ name, runs, tested, untested, failedWrites }: ScenarioReport): Gap[] {
  const reasons = Object.keys(untested?.reasons ?? {}).join("; ");
  if (untested?.isStrict === true && untested.runs * 2 > runs)
    return [grave(`${untested.runs} of ${runs} runs of ${name} tested too little: ${reasons}`)];
  if (failedWrites === undefined) return [];
  const [worst] = Object.values(tested?.operations ?? {}).sort((x, y) => y.threw - x.threw);
  // Name the error only if the operation sometimes succeeded. One that never did is reported separately, with its
  // error.
  const cause = worst?.threw && worst.succeeded > 0 ? causeOf(worst) : "";
  return [grave(`no write succeeded in any run of ${name} (${failedWrites} invoked${cause})`)];
}

function causeOf({ error, seed, origin }: OperationRow & RunOrigin): string {
  return error === undefined ? "" : `; ${runLabel({ seed: seed!, origin }, quoted)}: ${error}`;
}

function idleFaults(report: ScenarioReport, { plan, aggregate, isPlanGiven }: Conclusion): Gap[] {
  const { name, runs, addedRuns = 0 } = report;
  if (isPlanGiven) return [];
  // Report nothing if `belowFloors` already explains that the runs tested too little, as with `floors.mustTest`.
  if (!aggregate.withoutFault().includes(name) || belowFloors(report).length > 0) return [];
  if ((plan.addable?.(name) ?? []).length === 0) return [];
  const which = runs === 1 ? "the one run" : `any of the ${runs} runs`;
  const advice = "check its faults, or test without them with --set hasFaults=false";
  const next = addedRuns < ADDED_SEEDS_MAX ? "the campaign ended too early" : advice;
  return [grave(`no fault had an effect in ${which} of ${name}: ${next}`)];
}

/**
 * Reports a scenario in which most runs ended in a known failure. Such a failure ends its run or hides other bugs in
 * it, so only the other runs are evidence.
 */
function knownFailures(report: ScenarioReport, { aggregate }: Conclusion, scenario?: Scenario): Gap[] {
  const { name, runs, known = 0, held, failed, unknowns } = report;
  const late = `a known entry of ${name} did not reproduce in time, so runs of its kind are unknown: raise --time-limit`;
  if (unknowns.some(({ property }) => property === UNCONFIRMED_PROPERTY)) return [grave(late)];
  const entries = aggregate.corpusLines.filter(({ scenario }) => scenario === name);
  const knownRuns = known - entries.filter(isKnown).length;
  const heldRuns = held - entries.filter(({ verdict }) => verdict === "held").length;
  if (failed > 0 || knownRuns <= heldRuns) return [];
  const what = `${knownRuns} of ${runs} runs of ${name} ended in a known failure`;
  // A script without search is meant to show its bug in every run, and more seeds would not change that.
  if (scenario?.script?.search === false) return [remark(`${what}, which may hide a bug in the rest of the script`)];
  if (heldRuns >= HELD_MIN) return [remark(`${what}, which may hide a second bug of its kind`)];
  const remedy =
    "Fix the failure. If it used to be rarer, look for a second bug of its kind, which more seeds would hide";
  return [grave(`${what}, and ${heldRuns} held. A pass needs as many that hold, or ${HELD_MIN}. ${remedy}`)];
}
