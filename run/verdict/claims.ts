/** Builds the verdicts on the system's own assertions (`always` and `agree`) and on its uncaught errors. */
import type { Mismatch } from "../../checkers/differences.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { bootKey, uncaughtOrigins } from "../../runtime/engine/event-hooks.ts";
import { AGREE } from "../../sim/agreement.ts";
import type { Properties } from "../../sim/properties.ts";
import { invalidVerdict, validVerdict } from "../checks.ts";
import type { Scenario } from "../scenario.ts";
import { summarizeStack, withErrors } from "./errors.ts";

/**
 * A value for `unless` in a scenario's `leftOut`. The entry counts as tested in a run that calls `always` or `agree`.
 */
export const ASSERTIONS = "own-assertions";

export type NamedVerdict = { readonly name: string; readonly verdict: Verdict; readonly monitor: boolean };

export function claims(properties: Properties, scenario: Scenario): NamedVerdict[] {
  const named: NamedVerdict[] = [];
  const seen = new Set<string>();
  for (const violation of properties.violations) {
    if (seen.has(violation.property)) continue;
    seen.add(violation.property);
    const where = `${violation.host ?? "the run"} at ${(violation.timeUs / 1000).toFixed(3)} ms (event ${violation.eventIndex})`;
    const details = violation.details === null ? [] : [JSON.stringify(violation.details)];
    const conflict = violation.property === AGREE && Object(violation.details).conflict;
    const lines = conflict ? [conflict] : [`${where}: ${violation.property} is violated.`, ...details];
    named.push({
      name: violation.property,
      verdict: invalidVerdict(violation.property, 0, lines, [], mismatchIn(violation.details)),
      monitor: true,
    });
  }
  const { compared } = properties.agreement;
  if (compared > 0 && !seen.has(AGREE))
    named.push({ name: AGREE, verdict: validVerdict(AGREE, compared), monitor: true });
  const uncaught = properties.uncaught[0];
  if (uncaught !== undefined && scenario.uncaughtIsFailure !== false) {
    const where = `${uncaught.host} at ${(uncaught.timeUs / 1000).toFixed(3)} ms (event ${uncaught.eventIndex})`;
    const origin = uncaughtOrigins.get(bootKey(uncaught.host, uncaught.incarnation)) ?? [];
    const lines = [`${where} did not catch an error.`, ...uncaught.error.split("\n").slice(0, 3), ...origin];
    const evidence = { property: "no-uncaught-error", lines, proof: [], ...(origin.length > 0 && { origin }) };
    const invalid = { kind: "invalid", checker: evidence.property, operations: 0, evidence } as const;
    const verdict = withErrors(invalid, [summarizeStack(uncaught.error)]);
    named.push({ name: "no-uncaught-error", verdict, monitor: true });
  }
  return named;
}

/**
 * Extracts a mismatch from the details of a failed assertion, which may have `about`, `expected`, and either `actual`
 * or `found`.
 */
function mismatchIn(details: unknown): Mismatch {
  const { about, expected, found, actual = found } = Object(details) as { readonly [name: string]: unknown };
  const names = [about].flat().filter((name) => typeof name === "string");
  if (actual === undefined || expected === undefined) return { about: names };
  return { about: names, differences: [{ about: names[0] ?? "the value", actual, expected }] };
}
