/** A failing run, as the shrinker sees it: its whole input, and when its operations really were called. */
import type { Operation } from "../../checkers/history.ts";
import { chaosEndUs, scriptUs, WORKLOAD_START_US } from "../../run/timeline.ts";
import type { WholeInput } from "../../run/resolve.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import type { SettingValue } from "../../run/settings.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import { isFate } from "../../sim/fates.ts";
import type { FailureDetails } from "../workers/protocol.ts";
import type { InputSize } from "../failures/repro.ts";
import { keepingAnchors } from "./plans.ts";
import { SCRIPT_PROPERTY } from "../../run/script/records.ts";

export type Failing = {
  readonly input: WholeInput;
  readonly details: FailureDetails;
  /** Its evidence is only that no likely order explains a call, or that of a hasty attempt (candidates.ts). */
  readonly isUnproved?: true;
};

/** Null where a function of the scenario could not give a part of the input: then there is nothing to take from. */
export function failingOf(details: FailureDetails): Failing | null {
  const { input } = details.result;
  if (input.plan === undefined || input.workload === undefined) return null;
  return { input: { ...input, plan: keepingAnchors(input.plan), workload: input.workload } as WholeInput, details };
}

/** A script repeats its faults and operations in every attempt, so the passes must not see them. */
export function withoutScript(failing: Failing): Failing {
  const { input, details } = failing;
  const script = details.result.properties.find(({ name }) => name === SCRIPT_PROPERTY);
  if (script === undefined || !("scriptUs" in input.settings)) return failing;
  const endUs = script.verdict === "valid" ? WORKLOAD_START_US + scriptUs(input.settings) : Infinity;
  const faults = input.plan.faults.filter(({ step }) => step === undefined);
  const history = details.history.filter(({ timeUs }) => timeUs >= endUs);
  return { ...failing, input: withFaults(input, faults), details: { ...details, history } };
}

const READABLE = { operations: 10, faults: 3 };

export function isReadable({ input: { plan, workload } }: Failing): boolean {
  return workload.length <= READABLE.operations && plan.faults.length <= READABLE.faults;
}

export function partsOf({ plan, workload }: WholeInput): number {
  return plan.faults.length + workload.length;
}

export function sizeOf({ plan, workload, settings, choices }: WholeInput): InputSize {
  const messages = choices.filter(isFate).length;
  return {
    faults: plan.faults.length,
    ...(messages === 0 ? {} : { messages }),
    operations: workload.length,
    clients: Number(settings["clients"]),
    nodes: Number(settings["nodes"]),
    chaosUs: Number(settings["chaosUs"]),
  };
}

/** An operation that a process came to. */
export type CalledOperation = {
  readonly planned: PlannedOperation;
  /** The position of its invocation in the history. */
  readonly entry: number;
  readonly calledUs: number;
  /** When its process was free for the next one; infinite when it never was. */
  freeUs: number;
};

/** The operations that were called in the chaos phase, in the order of their calls. */
export function calledIn({ input, details }: Failing): readonly CalledOperation[] {
  const { settings, workload } = input;
  const clients = Number(settings["clients"]);
  const endUs = chaosEndUs(settings);
  const queues: PlannedOperation[][] = Array.from({ length: clients }, () => []);
  const shared: PlannedOperation[] = [];
  for (const { isShared, ...planned } of workload)
    (isShared ? shared : queues[planned.process % clients]!).push(planned);
  const latest: (CalledOperation | undefined)[] = [];
  const called: CalledOperation[] = [];
  for (const [entry, { type, process, timeUs, arrival }] of details.history.entries()) {
    if (arrival === "forwarded" || (arrival === "open-loop" && type !== "invoke")) continue;
    const client = process % clients;
    const before = latest[client];
    if (type !== "invoke") {
      if (before !== undefined) before.freeUs = timeUs;
      continue;
    }
    const planned = timeUs > endUs ? undefined : (queues[client]!.shift() ?? shared.shift());
    if (planned === undefined) continue;
    // Its client host crashed while the one before was outstanding: no answer was written down.
    if (before?.freeUs === Number.POSITIVE_INFINITY) before.freeUs = timeUs - planned.afterUs;
    // A shared operation stays with the client that took it.
    const now = {
      planned: { ...planned, process: client },
      entry,
      calledUs: timeUs,
      freeUs: arrival ? timeUs : Infinity,
    };
    latest[client] = now;
    called.push(now);
  }
  return called;
}

/**
 * A workload of these operations, each called when it was called before, whatever was taken away in front of it: its
 * process waits for as long as that thought and took. `processOf` may give an operation to another process; `earlierUs`
 * takes this much from the time before all of them.
 */
export function workloadOf(
  called: readonly CalledOperation[],
  kept: readonly CalledOperation[],
  processOf: (process: number) => number = (process) => process,
  earlierUs = 0,
): readonly PlannedOperation[] {
  const startUs = Math.min(...called.map(({ calledUs, planned }) => calledUs - planned.afterUs)) + earlierUs;
  const latest = new Map<number, CalledOperation>();
  return kept.map((each) => {
    const { isConcurrent, ...own } = each.planned;
    const planned = own.atUs === undefined ? own : { ...own, atUs: Math.max(0, own.atUs - earlierUs) };
    const process = processOf(planned.process);
    const before = latest.get(process);
    latest.set(process, each);
    if (isConcurrent && before?.calledUs === each.calledUs) return { ...planned, process, afterUs: 0, isConcurrent };
    return { ...planned, process, afterUs: Math.max(0, each.calledUs - (before?.freeUs ?? startUs)) };
  });
}

export function withSettings(input: WholeInput, settings: { readonly [name: string]: SettingValue }): WholeInput {
  return { ...input, settings: { ...input.settings, ...settings } };
}

export function withFaults(input: WholeInput, kept: WholeInput["plan"]["faults"]): WholeInput {
  return { ...input, plan: { ...input.plan, faults: kept } };
}

export function proofOf({ verdicts }: FailureDetails): Operation[] {
  return verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? verdict.evidence.proof : []));
}

/**
 * When it went wrong: at the last answer of a check's proof, at the time that a monitor gives, or else at the end of
 * the run, which a monitor has stopped.
 */
export function failedUs({ details }: Failing): number {
  const times = proofOf(details).map(({ isPending, callUs, returnUs }) => (isPending ? callUs : returnUs));
  if (times.length === 0) return violationUs(details) ?? details.result.virtualUs;
  return times.reduce((latest, timeUs) => Math.max(latest, timeUs));
}
