/**
 * Builds the outcome of a simulated run. This file gathers the evidence from the parts of the run, gets the verdict from
 * decide.ts, and adds the digest, the statistics and the input that repeats the run.
 */
import type { Undecided } from "../../runtime/engine/undecided.ts";
import { invalidVerdict } from "../checks.ts";
import { insightOf } from "../clients/call-order.ts";
import { hasFinalOperations } from "../clients/completion.ts";
import { costsOf, inputHashOf } from "../costs/costs.ts";
import { around, type Findings, findingsOf } from "../extension.ts";
import { LEAK_PROPERTY } from "../leaks.ts";
import type { NodeState, ResolvedInput, RunOutcome, RunResult } from "../result.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";
import type { Stuck } from "../stuck/stuck.ts";
import { withUnplanned } from "../unplanned-faults.ts";
import { distinctWarnings } from "../warnings.ts";
import type { Checkable } from "./check-history.ts";
import { halfOpenNotes, unansweredNotes } from "./connections.ts";
import { withErrors } from "./errors.ts";
import { type Decision, decideVerdict } from "./decide.ts";
import type { RunError } from "./run-error.ts";
import { testedPartsOf } from "./tested.ts";

/** A snapshot of a run at its end. It is taken once, because reading the history may copy it. */
type Ending = {
  /** The findings about programs that cannot restart, and about loops that never wait. */
  readonly stuck: readonly Stuck[];
  readonly findings: Required<Findings>;
  readonly history: RunOutcome["history"];
  /** When each fault was active. */
  readonly windows: ReturnType<Run["nemesis"]["windows"]>;
};

/** Decides the verdict of the run in its present state, and returns its outcome. */
export function takeOutcome(run: Run): RunOutcome {
  return around(run, (extension) => extension.outcome, outcomeOf.bind(null, run));
}

function outcomeOf(run: Run): RunOutcome {
  const { control, workload, nemesis, untilUs } = run;
  const stuck = run.stuck.check(run.isOverdue);
  const ending = { stuck, findings: findingsOf(run), history: workload.history, windows: nemesis.windows() };
  const decision = decideRun(run, ending);
  const hasFailed = decision.verdict === "failed";
  const keptDown = run.keptDown && hasFailed ? [{ endUs: control.nowUs, ...run.keptDown }] : [];
  return {
    result: resultOf(run, decision, ending),
    history: ending.history,
    prints: control.world.prints,
    trace: workload.late.amendedTrace(control.world.traceRecords),
    verdicts: decision.verdicts,
    faultWindows: [...nemesis.windows({ hasActions: true, marksIdle: hasFailed }), ...run.unplanned, ...keptDown],
    fates: control.world.fates.complete(),
    inputHash: inputHashOf(run.drawn),
    ...(untilUs === Number.POSITIVE_INFINITY ? {} : { nodes: nodeStates(run) }),
  };
}

/** Returns the inputs that the scenario's checks need for this history. */
function checkableOf(run: Run, history: Ending["history"]): Checkable {
  const { scenario, context, options, limits, lastWrites } = run;
  const startsUs = run.nemesis.windows({ hasActions: true }).map(({ startUs }) => startUs);
  // An entry of `input.choices` can lose or delay a message at any time, so it counts as a fault from the start.
  const firstFaultUs = run.input.choices.length > 0 ? 0 : Math.min(...startsUs);
  const earlier = lastWrites && history.filter(({ timeUs }) => timeUs <= lastWrites.startUs);
  return {
    scenario,
    context,
    // If the run has ended before its last writes were read, only the history before those writes is complete.
    history: lastWrites?.isRead ? history : (earlier ?? history),
    earlier,
    watch: run.watch,
    insight: run.order && insightOf(scenario, context, run.input.plan, { hints: run.order.hints(), firstFaultUs }),
    limits: { checkerStepsMax: Math.ceil(limits.checkerStepsMax * (options.stepsShare ?? 1)) },
    isBrief: options.isCheckedBriefly === true,
    isTraced: options.isTracing === true,
    soughtProperty: options.soughtProperty ?? null,
    lacksFinal: lastWrites === null && !run.hasReadFinally && !run.isStopped && hasFinalOperations(scenario, context),
  };
}

function decideRun(run: Run, { stuck, history, windows, findings }: Ending): Decision {
  const { options, limits, control, workload } = run;
  const reason = `stopped after ${limits.eventsMax} events, the scenario's limit (eventsMax)`;
  const bounded: Undecided = { property: "bounded", cause: reason, remedy: "Look for a loop of timers or messages." };
  return decideVerdict({
    ...checkableOf(run, history),
    properties: control.world.properties,
    hasOutlivedError: run.uncaught.hasContinued,
    liveness: run.liveness,
    eventually: [...findings.verdicts, ...run.eventually.values()],
    bounds: run.isOutOfEvents ? [{ name: bounded.property, reason }] : [],
    windows,
    validation: run.validation,
    isSpecificationAlone: options.isSpecificationAlone ?? false,
    runError: run.error,
    idlePlan: idlePlan(run),
    untested: findings.untested,
    soleProperty: options.soleProperty ?? null,
    thrown: workload.thrown.list(),
    notes: [
      ...(workload.counts.ok === 0 && history.length > 0 ? unansweredNotes(control) : []),
      ...run.stuck.startNotes(),
      ...findings.notes,
      ...halfOpenNotes(control),
    ],
    stuck,
    activity: {
      calls: workload.callRecords,
      exits: control.exits,
      conditions: [...run.eventually.keys()].filter((name) => name !== LEAK_PROPERTY),
      refusalsInBlamed: findings.refusalsInBlamed,
    },
    undecided: findings.undecided ?? (run.isOutOfEvents && limits.isEventsMaxUnknown === true ? bounded : undefined),
  });
}

function resultOf(run: Run, decision: Decision, { stuck, history, windows, findings }: Ending): RunResult {
  const { scenario, input, control, workload, nemesis, states, aiming, validation } = run;
  const { world } = control;
  const { verdict } = decision;
  const plan = nemesis.resolved();
  const faults = withUnplanned(nemesis.stats(), run.unplanned);
  const notes = verdict === "held" ? stuck.flatMap((each) => each.notes) : [];
  const doubts = decision.verdicts.flatMap((each) => (each.verdict.kind === "valid" && each.verdict.warnings) || []);
  const warnings = distinctWarnings([...run.warnings, ...doubts]);
  const failed = decision.properties.flatMap((each) => (each.verdict === "invalid" ? each.name : []));
  const remarks = run.extensions.flatMap((extension) => extension.remarks?.(run, failed) ?? []);
  return {
    scenario: scenario.name,
    seed: input.seed,
    verdict,
    digest: run.error?.isOfSeed === false ? null : world.digest.hex(),
    events: world.eventCount,
    virtualUs: world.nowUs,
    properties: decision.properties,
    operations: { ...workload.counts },
    faults,
    planned: plan.faults.length,
    unstruck: nemesis.notInjected(),
    thrown: workload.thrown.list(),
    ...unusedIn(run),
    ...(notes.length === 0 ? {} : { notes }),
    ...(warnings.length === 0 ? {} : { warnings }),
    ...(remarks.length === 0 ? {} : { remarks }),
    ...testedPartsOf(run, { ...decision, history, windows, faults, findings }),
    marks: Object.fromEntries(world.properties.marks),
    sometimes: decision.sometimes,
    ...(world.properties.distances.size === 0 ? {} : { distances: Object.fromEntries(world.properties.distances) }),
    ...(states === null ? {} : { states }),
    ...(aiming === null ? {} : { aimed: aiming.coverage() }),
    counts: { ...decision.counts, messages: control.network.datagramsSent },
    costs: costsOf(run, history, windows),
    ...(validation === null ? {} : { specification: validation.result() }),
    ...(world.programs.size === 0 ? {} : { programs: Object.fromEntries(world.programs) }),
    input: { ...input, plan, ...(world.tape && { tape: world.tape.resolved }) },
  };
}

/**
 * With the option `mustStrike`, returns why no fault of the given plan was injected. Returns null if one was, or
 * without that option.
 */
function idlePlan({ nemesis, input, options }: Run): string | null {
  const unstruck = nemesis.notInjected();
  const { length } = input.plan.faults;
  if (options.mustStrike !== true || length === 0 || unstruck.length < length) return null;
  const why = unstruck.slice(0, 3).map(({ index, kind, reason }) => `faults[${index}] (${kind}): ${reason}`);
  const none =
    length === 1 ? "the plan's only fault was never injected" : `none of the plan's ${length} faults was injected`;
  return `${none}: ${why.join("; ")}`;
}

/**
 * Lists the choices, reseeds and tape entries of the input that the run never applied. They suggest that the input was
 * recorded with different code.
 */
function unusedIn({ control }: Run): Pick<RunResult, "unused"> {
  const { choices, reseeds } = control.world.unused();
  const unused = [
    ...choices.map((at) => `choices: the run made no random choice at ${JSON.stringify(at)}`),
    ...reseeds.map((atEvent) => `reseeds: the run ended before event ${atEvent}`),
    ...(control.world.tape?.unused ?? []),
  ];
  return unused.length === 0 ? {} : { unused };
}

function nodeStates({ context, control }: Run): readonly NodeState[] {
  return context.nodes.map((name) => {
    const { state, incarnationNumber, disk } = control.host(name);
    return { name, state, incarnation: incarnationNumber, files: disk.fileSizes() };
  });
}

/** Returns the outcome of a run that could not begin, because a function of its scenario failed. */
export function outcomeWithout(scenario: Scenario, input: ResolvedInput, { property, lines }: RunError): RunOutcome {
  const verdict = withErrors(invalidVerdict(property, 0, lines), lines.slice(0, 1));
  const result: RunResult = {
    scenario: scenario.name,
    seed: input.seed,
    verdict: "failed",
    digest: null,
    events: 0,
    virtualUs: 0,
    properties: [{ name: property, verdict: "invalid", reason: lines.join("\n"), monitor: false }],
    operations: { ok: 0, fail: 0, info: 0 },
    faults: {},
    planned: input.plan?.faults.length ?? 0,
    unstruck: (input.plan?.faults ?? []).map(({ kind }, index) => ({
      index,
      kind,
      code: "after-end" as const,
      reason: "the run could not begin",
    })),
    thrown: [],
    marks: {},
    sometimes: {},
    counts: {},
    input,
  };
  const verdicts = [{ name: property, verdict }];
  return { result, history: [], prints: [], trace: [], verdicts, faultWindows: [] };
}
