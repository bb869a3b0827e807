/**
 * The shrinker's view of a failing run: its complete input, and the times at which its operations were actually called.
 */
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
  /**
   * Set if the failure is not fully verified: the checker had few steps, or only a short run was made (candidates.ts).
   */
  readonly isUnproved?: true;
};

/**
 * Returns a failed run in the shrinker's form. Returns null if the scenario failed to generate its plan or workload,
 * because then there is nothing to shrink.
 */
export function failingOf(details: FailureDetails): Failing | null {
  const { input } = details.result;
  if (input.plan === undefined || input.workload === undefined) return null;
  return { input: { ...input, plan: keepingAnchors(input.plan), workload: input.workload } as WholeInput, details };
}

/**
 * Hides a script's own faults and operations from the shrinking passes. The script repeats them in every attempt, so
 * they cannot be removed.
 */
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

/** A planned operation that its client actually invoked during the run. */
export type CalledOperation = {
  readonly planned: PlannedOperation;
  /** The index of the operation's invocation in the history. */
  readonly entry: number;
  readonly calledUs: number;
  /** The time at which the client process became free for its next operation, or infinity if it never did. */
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
    // The previous operation has no completion in the history, because its client host crashed. Infer when the client
    // became free.
    if (before?.freeUs === Number.POSITIVE_INFINITY) before.freeUs = timeUs - planned.afterUs;
    // Assign a shared operation to the client that actually invoked it.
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
 * Returns a workload of the `kept` operations in which each is called at its original time. A client's pauses are
 * lengthened to replace the removed operations. `processOf` may reassign operations to other processes, and `earlierUs`
 * moves all of them earlier by that much.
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
 * Returns the virtual time of the failure: the last response in a check's proof, else the time that a monitor reports,
 * else the end of the run, which a monitor stopped.
 */
export function failedUs({ details }: Failing): number {
  const times = proofOf(details).map(({ isPending, callUs, returnUs }) => (isPending ? callUs : returnUs));
  if (times.length === 0) return violationUs(details) ?? details.result.virtualUs;
  return times.reduce((latest, timeUs) => Math.max(latest, timeUs));
}
