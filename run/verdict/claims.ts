/** Builds the verdicts on the system's own assertions (`always` and `agree`) and on its uncaught errors. */
import type { Mismatch } from "../../checkers/differences.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { bootKey, uncaughtOrigins } from "../../runtime/engine/event-hooks.ts";
import { AGREE } from "../../sim/agreement.ts";
import type { Properties, Uncaught } from "../../sim/properties.ts";
import { invalidVerdict, validVerdict } from "../checks.ts";
import type { Scenario } from "../scenario.ts";
import { summarizeStack, withErrors } from "./errors.ts";
import { errorKind } from "./text-kinds.ts";

export const UNCAUGHT_PROPERTY = "no-uncaught-error";
const OTHER_ERRORS_SHOWN = 3;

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
  if (properties.uncaught.length > 0 && scenario.uncaughtIsFailure !== false)
    named.push({ name: UNCAUGHT_PROPERTY, verdict: uncaughtVerdict(properties.uncaught), monitor: true });
  return named;
}

/** Returns the verdict on a run's uncaught errors. It describes the first. Each distinct one is a kind of failure. */
function uncaughtVerdict(all: readonly Uncaught[]): Verdict {
  const summaries = all.map(({ error }) => summarizeStack(error));
  const kinds = summaries.map((summary) => errorKind(summary, []));
  const [first, ...others] = all.filter((_, i) => kinds.indexOf(kinds[i]!) === i);
  const { host, incarnation, timeUs, error } = first!; // `all` is not empty
  const where = (it: Uncaught): string => `${it.host} at ${(it.timeUs / 1000).toFixed(3)} ms (event ${it.eventIndex})`;
  const origin = uncaughtOrigins.get(bootKey(host, incarnation)) ?? [];
  const later = others
    .slice(0, OTHER_ERRORS_SHOWN)
    .map((each) => `Later, ${where(each)} did not catch ${summarizeStack(each.error).replace(/\s*\n\s*/, " ")}`);
  const lines = [`${where(first!)} did not catch an error.`, ...error.split("\n").slice(0, 3), ...origin, ...later];
  const evidence = { property: UNCAUGHT_PROPERTY, lines, proof: [], timeUs, ...(origin.length > 0 && { origin }) };
  return withErrors({ kind: "invalid", checker: UNCAUGHT_PROPERTY, operations: 0, evidence }, [...new Set(summaries)]);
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
