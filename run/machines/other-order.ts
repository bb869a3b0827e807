/**
 * Finds file races between two processes of a machine in which each process sees a change by the other. A single
 * simulation executes each callback atomically, and cannot show them. So a run that passes is repeated with two
 * conflicting file calls in the opposite order (runtime/guests/machines/reordering.ts).
 */
import { machinesOf } from "../../runtime/guests/machines/machines.ts";
import type { Conflict } from "../../runtime/guests/machines/reordering.ts";
import { noteProgress } from "../../runtime/processes/progress.ts";
import { hashText32 } from "../../sim/hash.ts";
import type { Confirm, Simulation } from "../reruns.ts";
import type { SimulationOptions } from "../run-options.ts";

export type OrderOptions = SimulationOptions & {
  /** The two conflicting file calls that this simulation executes in the opposite order. */
  readonly reversed?: Conflict;
  /**
   * Two conflicting file calls that no rerun could execute in the opposite order. The run's verdict is then unknown.
   */
  readonly irreversible?: Conflict;
};

/**
 * The maximum number of kinds of file conflict that one run retries in the opposite order. The seed selects the kinds,
 * so other runs of a campaign try the remaining kinds.
 */
const KINDS_MAX = 2;
/**
 * The maximum number of reruns for one kind of file conflict. Each rerun reverses another conflict of that kind, and is
 * made only if the rerun before it was discarded as an impossible execution.
 */
const ATTEMPTS_MAX = 3;

export const tryOtherOrders: Confirm = async (simulate, scenario, input, options) => {
  const first = await simulate(scenario, input, options);
  const { untilUs, ...whole } = options;
  if (untilUs !== undefined && first.run !== null) {
    // A run that stops at `untilUs` must be a prefix of the complete run. So if the run has ordered any file calls,
    // simulate the complete run first, to learn which calls it reverses.
    if (!machinesOf(first.run.control)?.all.some(({ timeline }) => timeline !== null)) return first;
    const { run } = await tryOtherOrders(simulate, scenario, input, whole);
    const { reversed } = run!.options as OrderOptions; // `run` is set, as it was for `first` with this input.
    return reversed === undefined ? first : simulate(scenario, input, { ...options, reversed });
  }
  const { verdict, happened } = first.outcome.result;
  if (verdict === "failed" || happened?.wasRefused) return first;
  let irreversible: Conflict | undefined;
  for (const conflicts of selectedConflicts(first, input.seed)) {
    let second: Simulation | undefined;
    for (const reversed of conflicts) {
      noteProgress();
      second = await simulate(scenario, input, { ...options, reversed });
      if (!isDiscarded(second)) break;
    }
    // `second` is set, because `conflicts` is never empty and so the loop above has run.
    if (!isDiscarded(second!) && second!.outcome.result.verdict === "failed") return second!;
    // Report the conflict as irreversible only in a run without faults. A fault may have ended a process before its
    // file call, and then the opposite order is impossible in this run anyway.
    if (isDiscarded(second!) && second!.run!.nemesis.windows().length === 0) irreversible ??= conflicts[0];
  }
  return irreversible === undefined ? first : simulate(scenario, input, { ...options, irreversible });
};

function isDiscarded({ run }: Simulation): boolean {
  return machinesOf(run!.control)!.reordering.isDiscarded; // `run` is set, as it was in the first simulation.
}

/**
 * Selects the file conflicts to reverse, grouped by kind. Two conflicts are of the same kind if their descriptions
 * differ only in host names and path components that contain a digit.
 */
function selectedConflicts({ run }: Simulation, seed: string): Conflict[][] {
  const byKind = new Map<string, Conflict[]>();
  for (const conflict of (run && machinesOf(run.control)?.reordering.conflicts) ?? []) {
    const kind = conflict.description.replace(/[^\s/.]*\d[^\s/.]*/g, "#");
    byKind.set(kind, [...(byKind.get(kind) ?? []), conflict]);
  }
  const shuffled = <T>(all: Iterable<T>, keyOf: (each: T) => string): T[] =>
    [...all].sort((x, y) => hashText32(seed + keyOf(x)) - hashText32(seed + keyOf(y)));
  return shuffled(byKind, ([kind]) => kind)
    .slice(0, KINDS_MAX)
    .map(([, conflicts]) => shuffled(conflicts, ({ overtaken }) => overtaken.id).slice(0, ATTEMPTS_MAX));
}
