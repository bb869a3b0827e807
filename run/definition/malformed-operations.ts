/**
 * Validates what `livenessOperations` and `finalOperations` return before a run starts, since the run would call them
 * only at its end.
 *
 * These functions may read what `watch` learns during the run. So an error that they throw, or a field without a value
 * yet, is left to the real call. They get their own context and random streams, so that the run is not affected.
 */
import { requireOperations } from "./return-checks.ts";
import { contextOf } from "../resolve.ts";
import type { ResolvedInput } from "../result.ts";
import type { Scenario } from "../scenario.ts";
import type { Settings } from "../settings.ts";
import { type RunError, runErrorOf } from "../verdict/run-error.ts";
import { underGuards } from "./under-guards.ts";

const PLACEHOLDERS = { process: 0, afterUs: 0, f: "f", key: "", value: null };

/**
 * Returns an error if the liveness or final operations are malformed, or else null. The caller must have called
 * `installGuards`.
 */
export function malformedOperations(given: Scenario, { seed, settings }: ResolvedInput): RunError | null {
  const scenario = underGuards(given, seed);
  const context = contextOf(settings as Settings, scenario);
  const inspect = (part: string, signature: string, call: () => unknown): RunError | null => {
    const value = returnedBy(call);
    if (value === undefined) return null;
    try {
      requireOperations(Array.isArray(value) ? value.map(completed) : value, part, context.clients.length);
      return null;
    } catch (error) {
      const runError = runErrorOf(error);
      return runError && { ...runError, lines: [...runError.lines, `It is called as ${signature}.`] };
    }
  };
  for (const process of context.clients.keys()) {
    const runError = inspect(`livenessOperations(${process})`, "livenessOperations(process, context)", () =>
      scenario.livenessOperations?.(process, context),
    );
    if (runError !== null) return runError;
  }
  return inspect("finalOperations()", "finalOperations(context)", () => scenario.finalOperations?.(context));
}

function returnedBy(call: () => unknown): unknown {
  try {
    return call() ?? undefined;
  } catch {
    return undefined;
  }
}

/** Returns the operation with placeholders in the fields that may get their values only during the run. */
function completed(operation: unknown): unknown {
  if (typeof operation !== "object" || operation === null || Array.isArray(operation)) return operation;
  const isOpen = (value: unknown): boolean => [undefined, null, Number.NaN, -1].includes(value as null);
  const open = Object.entries(PLACEHOLDERS).filter(
    ([field]) => field in operation && (field === "value" || isOpen(Reflect.get(operation, field))),
  );
  return { ...operation, ...Object.fromEntries(open) };
}
