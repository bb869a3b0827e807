/** Detects corpus entries whose recorded operations no longer work. Such an entry passes without testing anything. */
import { acceptsGap } from "../../run/definition/floors.ts";
import { resolveParts } from "../../run/resolve.ts";
import type { RunInput, RunOutcome } from "../../run/result.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import { alwaysThrows } from "../../run/verdict/tested.ts";
import { quoted } from "../../runtime/command/errors.ts";
import type { RunSummary } from "../workers/protocol.ts";

/**
 * An operation that never succeeded in a run. `error` is what the client threw. It is set only if every call threw, and
 * enough of the calls were made while no fault was active.
 */
export type FailedOperation = { readonly f: string; readonly error?: string };

/** Minimum number of calls outside faults to conclude that an operation always throws. Fewer can all fail by chance. */
const CALLS_MIN = 5;
/**
 * Number of freshly generated workloads that must all lack an operation before it counts as removed from the scenario.
 */
const WORKLOADS = 50;

/** The operations of the workload that were called, and never succeeded. */
export function failedOperations({ result }: RunOutcome): FailedOperation[] {
  return Object.entries(result.tested?.operations ?? {}).flatMap(([f, row]) => {
    const { error, invoked, duringFaults } = row;
    return error === undefined ? [] : { f, ...(alwaysThrows(row) && invoked - duringFaults >= CALLS_MIN && { error }) };
  });
}

/**
 * Returns why the recorded runs of a corpus entry no longer test anything, or undefined if their operations still work.
 */
export function brokenOperation(
  scenario: Scenario,
  runs: readonly { readonly input: RunInput; readonly isShrunk: boolean; readonly summary: RunSummary }[],
): string | undefined {
  // Prefer the shrunk run: the original run may call actions that its failure does not need.
  const [missing] = (runs.find(({ isShrunk }) => isShrunk) ?? runs[0])?.summary.missingActions ?? [];
  if (missing !== undefined) return `it calls the action ${quoted(missing)}, which no program offers any longer.`;
  for (const { input, isShrunk, summary } of runs)
    for (const { f, error } of summary.failedOperations ?? []) {
      if (!isGenerated(scenario, input, (each) => each.f === f))
        return `no ${quoted(f)} succeeds, and the scenario no longer has that operation.`;
      const shapes = new Set(input.workload?.flatMap((each) => (each.f === f ? shapeOf(each.value) : [])));
      // Do not compare the value types of a shrunk run, because shrinking simplifies values.
      if (!isShrunk && !isGenerated(scenario, input, (each) => each.f === f && shapes.has(shapeOf(each.value))))
        return `no ${quoted(f)} succeeds, and the scenario now gives it another type of value.`;
      if (error !== undefined && !acceptsGap(scenario, "operations", f))
        return `every ${quoted(f)} throws (${error}). If new seeds throw that too, fix the client first.`;
    }
  return runs.flatMap(({ input, isShrunk }) => (isShrunk ? [] : (replacedIn(scenario, input) ?? [])))[0];
}

/**
 * Returns a message if the scenario has replaced an operation of the recorded workload with another. Success does not
 * prove that the old operation works, because a system or a check may ignore operations that it does not know.
 */
function replacedIn(scenario: Scenario, input: RunInput): string | undefined {
  const recorded = new Set(input.workload?.map(formOf));
  const today = recorded.size === 0 ? [] : generated(scenario, { seed: input.seed, settings: input.settings ?? {} });
  const added = today?.map(formOf).find((form) => !recorded.has(form));
  const gone = added && [...recorded].find((form) => !isGenerated(scenario, input, (each) => formOf(each) === form));
  if (!gone) return undefined;
  return `the scenario no longer has the operation ${gone}, and now has ${added}.`;
}

function formOf({ f, key }: PlannedOperation): string {
  return key === undefined ? quoted(f) : `${quoted(f)} with a key`;
}

function shapeOf(value: unknown = null): string {
  if (value === null || typeof value !== "object") return value === null ? "null" : typeof value;
  return Array.isArray(value) ? "array" : `{${Object.keys(value).sort()}}`;
}

function generated(scenario: Scenario, input: RunInput): readonly PlannedOperation[] | undefined {
  const unlearned = { ...scenario, faults: { ...scenario.faults, learnsTiming: false } };
  return resolveParts(unlearned, input).parts.workload;
}

function isGenerated(
  scenario: Scenario,
  { seed, settings = {} }: RunInput,
  matches: (operation: PlannedOperation) => boolean,
): boolean {
  const has = (input: RunInput): boolean => generated(scenario, input)?.some(matches) ?? true;
  return (
    has({ seed, settings }) ||
    Array.from({ length: WORKLOADS }, (_, i) => `${seed}/${i}`).some((each) => has({ seed: each }))
  );
}
