/**
 * Collects one run's contribution to the statistics on what a campaign has tested. campaign/summary/ sums
 * these contributions, and decides what is enough.
 */
import { DISCONNECTING_KINDS } from "../../nemesis/kinds/servers.ts";
import { countsOf } from "../../checkers/values.ts";
import { writesOf, writeTest } from "../../checkers/writes.ts";
import { type FaultKind, familyOf } from "../../nemesis/kinds/registry.ts";
import type { CallRecord } from "../clients/call-records.ts";
import { isGiven } from "../definition/optional-parts.ts";
import type { Findings } from "../extension.ts";
import { LEAK_PROPERTY } from "../leaks.ts";
import type { Counts, FaultCounts, FaultWindow, Happened, OperationRow, RunResult, Tested } from "../result.ts";
import { coveredSettings } from "../settings.ts";
import type { Run } from "../run.ts";
import { readData } from "./read-data.ts";
import { countErrors, errorRows, thrownErrors } from "./error-rows.ts";
import { ERROR_LENGTH_MAX } from "./text-kinds.ts";
import { allKindsOf } from "../../nemesis/reach.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import { unreachedGoals } from "../goals/reached.ts";
import { denialNotes } from "./denials.ts";
import { acceptsGap, readTest } from "../definition/floors.ts";
import type { HistoryEvent } from "../../checkers/history.ts";
import { AGREE } from "../../sim/agreement.ts";
import type { Exit } from "../../sim/control.ts";
import { addedCallRecords } from "../extension.ts";
import type { Decision } from "./decide.ts";

export type Facts = Decision & {
  readonly windows: readonly FaultWindow[];
  readonly findings: Required<Findings>;
  readonly history: readonly HistoryEvent[];
  readonly faults: FaultCounts;
};
type TestedParts = Pick<RunResult, "tested" | "untested" | "happened" | "restarts" | "failedWrites">;

/**
 * The exit reason of a program that ends after a setup step. Such an exit counts neither as a restart nor towards a
 * crash loop.
 */
export const SETUP_DONE = "a setup step has finished";
/** The exit reason of a program that an episode kills on purpose between two synchronous statements. */
export const EPISODE_KILL = "an episode kills it";

/**
 * The channels of observations that a ready workload uses internally. No warning is given if they stay silent, because
 * a user cannot change that.
 */
export const workloadTopics: WeakSet<Run["topics"][number]> = new WeakSet();

const NO_EFFECT = "no fault had an effect";
const DAMAGED = "kept restarting after lasting damage to its disk";
const LOOP_EXITS = 3;
/** An exit within this time after a fault is attributed to the fault, and does not count towards a crash loop. */
const AFTERMATH_US = 2_000_000;
/**
 * Maximum number of operation names with their own row in `Tested`. The limit is needed because a workload may put
 * an id into each name.
 */
const NAMES_MAX = 100;
const OTHER_NAMES = "(other operations)";

export function testedPartsOf(run: Run, facts: Facts): TestedParts {
  const { floors, script } = run.scenario;
  const exits = run.control.exits.filter(({ reason }) => reason !== SETUP_DONE && reason !== EPISODE_KILL);
  const isHeld = facts.verdict === "held" && (run.options.soleProperty ?? null) === null;
  const writes = isHeld ? writesOf(facts.history, floors?.writes) : null;
  const searched = (): Happened =>
    script?.search === false
      ? {}
      : { ...monitorActivity(run, facts), ...faultReach(run), ...unreachedGoals(run, facts) };
  const isRefused = facts.findings.undecided !== undefined && facts.verdict === "unknown";
  const happened: Happened = isRefused ? { wasRefused: true } : withIdle(searched(), facts.findings.idle);
  return {
    ...(writes?.hasSucceeded === false && { failedWrites: writes.invoked }),
    ...(exits.length > 0 && { restarts: Object.fromEntries(countsOf(exits.map(({ host }) => host))) }),
    ...(isHeld && testedLittle(run, facts, crashLoops(run, facts, exits))),
    ...(Object.keys(happened).length > 0 && { happened }),
    tested: countsIn(run, facts),
  };
}

function countsIn(run: Run, facts: Facts): Tested {
  const { verdicts, counts, history, windows, findings } = facts;
  const { scenario, context, control, workload, watch } = run;
  const own = workload.callRecords.filter(({ isOfWorkload }) => isOfWorkload);
  const isWrite = writeTest(
    own.map(({ operation }) => operation),
    scenario.floors?.writes,
  );
  const work = { startUs: own[0]?.startUs ?? 0, endUs: own.reduce((last, { endUs }) => Math.max(last, endUs), -1) };
  const effective = run.nemesis.windows({ isEffective: true }).filter((window) => overlap(window, work));
  const declared = [scenario.checks, watch.monitors ?? [], watch.silently ?? [], watch.eventually ?? []].flat();
  const names = declared.map(({ name }) => name);
  if (isGiven(scenario.livenessOperations)) names.push("liveness");
  if (scenario.checksLeaks) names.push(LEAK_PROPERTY);
  for (const { checker } of findings.verdicts) if (verdicts.some(({ name }) => name === checker)) names.push(checker);
  if (control.world.properties.agreement.firsts.size > 0) names.push(AGREE);
  const hasChecked = (property: string): boolean =>
    verdicts.some(
      ({ name, verdict: { kind, operations } }) =>
        name === property && (kind === "invalid" || (kind === "valid" && (operations > 0 || run.eventually.has(name)))),
    );
  const open = verdicts.filter(({ verdict }) => verdict.kind !== "valid");
  const isThin = open.length > 0 && open.every(({ verdict }) => verdict.kind === "unknown" && verdict.isThin);
  const writes = own.filter(({ isOk, operation }) => isOk && isWrite(operation)).length;
  const outlasted = Object.entries(counts).filter(([name]) => name.startsWith("outlasted "));
  const values = coveredSettings(scenario).map(({ name }) => `${name}=${context.settings[name]}`);
  const { calm, provoked } = thrownErrors(run);
  return {
    operations: operationRows(run, [...own, ...addedCallRecords(run)], windows, writes > 0),
    writes,
    reads: workload.callRecords.filter(({ isOk, hasResult, operation }) => isOk && (hasResult || !isWrite(operation)))
      .length,
    ...readData(history, { isWrite, isRead: readTest(scenario) }, work.endUs),
    nodes: Object.fromEntries(countsOf(run.testedNodes)),
    ...(values.length > 0 && { values: Object.fromEntries(countsOf(values)) }),
    runsWithFaults: Number(windows.length > 0),
    runsWithOverlap: Number(windows.some((window) => overlap(window, work))),
    faults: { nodes: kindsOn(context.nodes, effective), clients: kindsOn(context.clients, effective) },
    disks: Object.fromEntries(
      [...context.nodes, ...context.clients]
        .filter((host) => control.host(host).disk.hasWritten)
        .map((host) => [host, kindsOn([host], windows)["power-loss"] ?? 0]),
    ),
    properties: Object.fromEntries(names.map((name) => [name, Number(hasChecked(name))])),
    ...(outlasted.length > 0 && { outlasted: Object.fromEntries(outlasted) }),
    thinRuns: Number(isThin),
    excused: Object.fromEntries(Object.entries(counts).filter(([name]) => name.startsWith("excused"))),
    ...errorRows(countErrors(calm), countErrors(provoked)),
  };
}

/**
 * True if an operation never succeeded and most of its calls threw. Faults may make the other calls time out instead.
 */
export function alwaysThrows({ invoked, succeeded, threw }: OperationRow): boolean {
  return succeeded === 0 && threw * 2 > invoked;
}

function operationRows(
  run: Run,
  own: readonly CallRecord[],
  windows: readonly FaultWindow[],
  hasWritten: boolean,
): Tested["operations"] {
  const planned = run.input.workload.map(({ f }) => f);
  const named = new Set([...new Set(planned)].slice(0, NAMES_MAX));
  const rowOf = (f: string): string => (named.has(f) ? f : OTHER_NAMES);
  const names = [...planned.map(rowOf), ...own.flatMap(({ called }) => called ?? [])];
  const rows = [...countsOf(names)].map(([f, count]): [string, OperationRow] => {
    const calls = own.filter(({ operation, called }) => rowOf(operation.f) === f || called === f);
    const thrown = calls.filter(({ isThrown }) => isThrown);
    const succeeded = calls.filter(({ isOk }) => isOk).length;
    const duringFaults = calls.filter((call) => windows.some((window) => overlap(window, call))).length;
    const [first] = succeeded > 0 && hasWritten ? [] : countErrors(thrown.length > 0 ? thrown : calls);
    const row = { planned: count, invoked: calls.length, succeeded, duringFaults, threw: thrown.length };
    return [f, first === undefined ? row : { ...row, error: first.error }];
  });
  return Object.fromEntries(rows);
}

/**
 * Counts the faults, by kind, that affected any host in `role`. A network fault always counts, because it affects both
 * ends of a link.
 */
function kindsOn(role: readonly string[], windows: readonly FaultWindow[]): Counts {
  const reaches = ({ kind, hosts = [] }: FaultWindow): boolean =>
    familyOf(kind as FaultKind) === "network" || hosts.some((host) => role.includes(host));
  return Object.fromEntries(countsOf(windows.filter(reaches).map(({ kind }) => kind)));
}

function overlap(fault: FaultWindow, { startUs, endUs }: Pick<CallRecord, "startUs" | "endUs">): boolean {
  return fault.startUs <= endUs && startUs < fault.endUs;
}

/**
 * True if this reason for having tested little is normal in some runs: some seeds draw no fault, and others damage a
 * disk so that its node rightly does not start.
 */
export function isExpectedInSomeRuns(reason: string): boolean {
  return reason === NO_EFFECT || reason.includes(DAMAGED);
}

/**
 * Finds the hosts that exited repeatedly while no fault was active. Maps a description of each such crash loop to its
 * last error.
 */
function crashLoops({ control, isOfEpisodes }: Run, { windows }: Facts, exits: readonly Exit[]): Map<string, string> {
  // Skip runs of episodes. Their faults have no windows, and an episode itself reports an unprovoked exit or a failed
  // restart.
  if (isOfEpisodes) return new Map();
  const unprovoked = exits.filter(
    ({ timeUs }) => !windows.some(({ startUs, endUs }) => timeUs >= startUs && timeUs <= endUs + AFTERMATH_US),
  );
  const loops = new Map<string, string>();
  for (const [host, count] of countsOf(unprovoked.map(({ host }) => host))) {
    if (count < LOOP_EXITS) continue;
    const own = unprovoked.filter((exit) => exit.host === host);
    // Disk damage explains a crash loop only if it occurred before the loop was established.
    const damage = control.host(host).disk.lastingHarm.findLast(({ atUs }) => atUs <= own[LOOP_EXITS - 1]!.timeUs);
    const { error, reason = "exit" } = own.at(-1)!;
    const what = damage === undefined ? "crashed in a loop" : `${DAMAGED} by ${damage.kind}`;
    loops.set(`${host} ${what}`, (error ?? reason).slice(0, ERROR_LENGTH_MAX));
  }
  return loops;
}

function testedLittle({ scenario, context }: Run, facts: Facts, loops: ReadonlyMap<string, string>): TestedParts {
  const { history, faults, windows, verdicts, counts } = facts;
  const { floors, checks, script } = scenario;
  const wantsFaults = allKindsOf(scenario.faults).length > 0 && context.settings.hasFaults && script?.search !== false;
  const blind = verdicts.filter(
    ({ name, verdict }) => verdict.operations === 0 && checks.some((it) => it.name === name),
  );
  const upgradeUs = Math.min(...windows.filter(({ kind }) => kind === "upgrade").map(({ startUs }) => startUs));
  const isEarly = upgradeUs < Infinity && !history.some(({ type, timeUs }) => type === "ok" && timeUs <= upgradeUs);
  const reasons = [
    floors?.gap?.(history, counts),
    isEarly && "no operation completed before the first upgrade",
    ...loops.keys(),
    wantsFaults && Object.values(faults).every(({ effective }) => effective === 0) && NO_EFFECT,
    ...blind.map(({ name }) => `the check ${JSON.stringify(name)} saw no data`),
  ].filter((reason) => typeof reason === "string");
  const errors = loops.size > 0 && { errors: Object.fromEntries(loops) };
  return reasons.length === 0 ? {} : { untested: { reasons, isStrict: floors?.mustTest === true, ...errors } };
}

function monitorActivity({ scenario, control, watch, topics, isOfEpisodes }: Run, { verdicts }: Facts): Happened {
  // Skip a run of episodes, which reports for itself what it left untested.
  if (acceptsGap(scenario, "monitors") || isOfEpisodes) return {};
  const required = (watch.monitors ?? []).flatMap(({ name }) => (acceptsGap(scenario, "monitors", name) ? [] : name));
  // Omit monitors with an unknown verdict, which already reports that they checked too little.
  const judged = verdicts
    .filter(({ name, verdict }) => required.includes(name) && verdict.kind !== "unknown")
    .map(({ name, verdict }) => [name, verdict.kind === "invalid" || verdict.operations > 0] as const);
  const published = topics
    .filter((it) => !workloadTopics.has(it))
    .map(({ kind, hasRecords }) => [kind, hasRecords === true] as const);
  const notes = [...judged, ...published].every(([, did]) => did) ? [] : denialNotes(control.world.properties);
  return {
    ...(judged.length > 0 && { monitors: Object.fromEntries(judged) }),
    ...(published.length > 0 && { channels: Object.fromEntries(published) }),
    ...(notes.length > 0 && { notes }),
  };
}

/**
 * Records in `happened.monitors` whether each property in `idle` has checked anything in this run. For a property that
 * has checked nothing, adds the reason to `happened.notes`.
 */
function withIdle(happened: Happened, idle: Facts["findings"]["idle"]): Happened {
  const entries = Object.entries(idle);
  if (entries.length === 0) return happened;
  const monitors = { ...happened.monitors, ...Object.fromEntries(entries.map(([name, why]) => [name, why === null])) };
  const notes = [...(happened.notes ?? []), ...new Set(entries.flatMap(([, why]) => why ?? []))];
  return { ...happened, monitors, ...(notes.length > 0 && { notes }) };
}

function faultReach({ scenario, control, nemesis, context: { clients } }: Run): Happened {
  const injected = injectedFaults(control);
  const { connectionsOpened, connectionsBroken } = control.network;
  const hasConnections = injected.length > 0 ? connectionsOpened > 0 : connectionsBroken > 0;
  const isDisconnecting = ({ kind }: { readonly kind: string }): boolean =>
    DISCONNECTING_KINDS.some((it) => it === kind);
  const connectionBroke = connectionsBroken > 0 || nemesis.windows({ isEffective: true }).some(isDisconnecting);
  // Skip the clients of a service scenario, which are Seedbed's own and not under test.
  const areSpared = acceptsGap(scenario, "clients") || scenario.service !== undefined;
  const hasClients = clients.length > 0 && !areSpared && injected.length > 0;
  const isHit = injected.some(({ hosts }) => hosts.some((host) => clients.includes(host)));
  return {
    ...(hasConnections && scenario.faults.kinds.length > 0 && { connectionBroke }),
    ...(hasClients && { clientWasHit: isHit }),
  };
}
