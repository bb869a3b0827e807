/** A run's part of its scenario's account: what became of each operation, fault kind and property that was declared. */
import { countsOf } from "../../checkers/values.ts";
import { writeTest } from "../../checkers/writes.ts";
import { type FaultKind, familyOf } from "../../nemesis/kinds/registry.ts";
import type { CallFate } from "../clients/call-fates.ts";
import { isGiven } from "../definition/optional-parts.ts";
import { LEAK_PROPERTY } from "../leaks.ts";
import type { Counts, FaultWindow, OperationRow, Tested } from "../result.ts";
import type { Run } from "../run.ts";
import type { Judgement } from "./judge.ts";
import { readData } from "./read-data.ts";
import { errorKind } from "./text-kinds.ts";

/** A workload may put an id into each name, or into each error. */
const NAMES_MAX = 100;
const OTHER_NAMES = "(other operations)";
const ERRORS_MAX = 5;
const ERROR_LENGTH_MAX = 160;

export function testedIn(run: Run, { verdicts, counts }: Judgement, windows: readonly FaultWindow[]): Tested {
  const { scenario, context, control, workload, watch } = run;
  const own = workload.fates.filter(({ isOfWorkload }) => isOfWorkload);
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
  const hasChecked = (property: string): boolean =>
    verdicts.some(
      ({ name, verdict: { kind, operations } }) =>
        name === property && (kind === "invalid" || (kind === "valid" && (operations > 0 || run.eventually.has(name)))),
    );
  const open = verdicts.filter(({ verdict }) => verdict.kind !== "valid");
  const isThin = open.length > 0 && open.every(({ verdict }) => verdict.kind === "unknown" && verdict.isThin);
  // With `healing: core`, nodes go down after the chaos phase even in a run without faults.
  const isCalm = ({ endUs }: CallFate): boolean =>
    context.settings.healing === "all" || context.nodes.length < 3 || endUs < (run.faultsEndUs ?? Infinity);
  const calm = windows.length + run.input.choices.length === 0 ? workload.fates.filter(isCalm) : [];
  const writes = own.filter(({ isOk, operation }) => isOk && isWrite(operation)).length;
  return {
    operations: operationRows(run, own, windows, writes > 0),
    writes,
    reads: workload.fates.filter(({ isOk, hasResult, operation }) => isOk && (hasResult || !isWrite(operation))).length,
    ...readData(workload.history, isWrite, work.endUs),
    nodes: Object.fromEntries(countsOf(run.testedNodes)),
    runsWithFaults: Number(windows.length > 0),
    runsWithOverlap: Number(windows.some((window) => overlap(window, work))),
    faults: { nodes: kindsOn(context.nodes, effective), clients: kindsOn(context.clients, effective) },
    disks: Object.fromEntries(
      [...context.nodes, ...context.clients]
        .filter((host) => control.host(host).disk.hasWritten)
        .map((host) => [host, kindsOn([host], windows)["power-loss"] ?? 0]),
    ),
    properties: Object.fromEntries(names.map((name) => [name, Number(hasChecked(name))])),
    excused: Object.fromEntries(Object.entries(counts).filter(([name]) => name.startsWith("excused"))),
    thinRuns: Number(isThin),
    errors: errorsOf(calm.filter(({ isThrown }) => isThrown)).slice(0, ERRORS_MAX),
  };
}

/** Errors of one operation are counted by their kind. */
export function errorKey({ f, error }: Tested["errors"][number]): string {
  return `${f} ${errorKind(error, [])}`;
}

/** Whether an operation throws in place of succeeding. Faults may make some of its calls time out instead. */
export function alwaysThrows({ invoked, succeeded, threw }: OperationRow): boolean {
  return succeeded === 0 && threw * 2 > invoked;
}

function operationRows(
  run: Run,
  own: readonly CallFate[],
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
    const [first] = succeeded > 0 && hasWritten ? [] : errorsOf(thrown.length > 0 ? thrown : calls);
    const row = { planned: count, invoked: calls.length, succeeded, duringFaults, threw: thrown.length };
    return [f, first === undefined ? row : { ...row, error: first.error }];
  });
  return Object.fromEntries(rows);
}

/** The most frequent first. */
function errorsOf(calls: readonly CallFate[]): Tested["errors"] {
  const found = new Map<string, { f: string; error: string; times: number }>();
  for (const { operation, error } of calls) {
    if (error === undefined) continue;
    const first = { f: operation.f, error: error.split("\n")[0]!.slice(0, ERROR_LENGTH_MAX), times: 0 };
    const key = errorKey(first);
    const entry = found.get(key) ?? first;
    found.set(key, { ...entry, times: entry.times + 1 });
  }
  return [...found.values()].sort((x, y) => y.times - x.times);
}

/** A fault of the network reaches both ends of a link, whichever of them it names. */
function kindsOn(role: readonly string[], windows: readonly FaultWindow[]): Counts {
  const reaches = ({ kind, hosts = [] }: FaultWindow): boolean =>
    familyOf(kind as FaultKind) === "network" || hosts.some((host) => role.includes(host));
  return Object.fromEntries(countsOf(windows.filter(reaches).map(({ kind }) => kind)));
}

function overlap(fault: FaultWindow, { startUs, endUs }: Pick<CallFate, "startUs" | "endUs">): boolean {
  return fault.startUs <= endUs && startUs < fault.endUs;
}
