/**
 * Classifies the errors of a run's operations for its `tested` statistics: those that a fault may have caused,
 * and the others.
 */
import type { CallRecord } from "../clients/call-records.ts";
import { addedCallRecords } from "../extension.ts";
import type { Tested } from "../result.ts";
import type { Run } from "../run.ts";
import { ERROR_LENGTH_MAX, errorKind, isOutage } from "./text-kinds.ts";

/**
 * Maximum number of rows in each list of errors. The limit is needed because a workload may put an id into each error.
 */
export const ERRORS_MAX = 10;

type ThrownErrors = {
  /** The operations that threw although the run had no fault. */
  readonly calm: readonly CallRecord[];
  /** The operations that threw in a run with faults, apart from timeouts and connection errors. */
  readonly provoked: readonly CallRecord[];
};

/**
 * Splits the operations that threw by whether a fault may explain the error. With `isDisturbed`, the run counts as
 * having faults even if its plan injected none.
 */
export function thrownErrors(run: Run, isDisturbed = false): ThrownErrors {
  const { context, workload, nemesis, input } = run;
  const hasFaults = isDisturbed || nemesis.windows().length + input.choices.length > 0;
  // An error counts as fault-free only if no outage can explain it. With `healing: core` and at least three nodes, a
  // minority is taken down at healing even in a run without faults, so later errors do not count.
  const isFaultFree = ({ endUs }: CallRecord): boolean =>
    !hasFaults &&
    (context.settings.healing === "all" || context.nodes.length < 3 || endUs < (run.faultsEndUs ?? Infinity));
  const thrown = [...workload.callRecords, ...addedCallRecords(run)].filter(({ isThrown }) => isThrown);
  return {
    calm: thrown.filter(isFaultFree),
    provoked: thrown.filter((call) => !isFaultFree(call) && !isOutage(call.error ?? "")),
  };
}

/**
 * Returns the error lists of `Tested`: the most frequent ones without faults, and the rarest ones with faults. Both
 * arguments are results of `countErrors`.
 */
export function errorRows(
  calm: Tested["errors"],
  provoked: Tested["errors"],
): Pick<Tested, "errors" | "errorsWithFaults"> {
  return {
    errors: calm.slice(0, ERRORS_MAX),
    ...(provoked.length > 0 && { errorsWithFaults: provoked.toReversed().slice(0, ERRORS_MAX) }),
  };
}

/** Returns the key under which errors are counted: the operation's name and the kind of the error. */
export function errorKey({ f, error }: Tested["errors"][number]): string {
  return `${f} ${errorKind(error, [])}`;
}

/** Counts the errors of these operations by kind, the most frequent first. */
export function countErrors(calls: readonly CallRecord[]): Tested["errors"] {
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
