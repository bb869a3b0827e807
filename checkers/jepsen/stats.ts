/**
 * Counts the outcomes (ok, fail, info) of each function. A function that never succeeded is a violation, because the
 * test then did not exercise it.
 */
import { requireKnownOptions, type NamedChecker } from "../named-checker.ts";
import type { Verdict } from "../verdict.ts";
import { type Call, conclude, onCalls, type Outcome, type Violation } from "./support.ts";

export const stats: NamedChecker = {
  name: "stats",
  judgesFailures: true,
  summary: "counts of ok, fail and info by function: every function succeeded at least once",
  options: {},
  check(history, options) {
    requireKnownOptions(options, {});
    return onCalls("stats", history, checkStats);
  },
};

function checkStats(calls: readonly Call[]): Verdict {
  const counts: Record<string, Record<Outcome, number>> = {};
  for (const call of calls) {
    counts[call.invoke.f] ??= { ok: 0, fail: 0, info: 0 };
    counts[call.invoke.f]![call.outcome] += 1;
  }
  const violations: Violation[] = [];
  for (const [f, { ok, fail, info }] of Object.entries(counts)) {
    if (ok > 0) continue;
    const tried = calls.filter((call) => call.invoke.f === f).slice(0, 3);
    violations.push({
      sentence: `${f} never succeeded: ${fail} failed, ${info} have an unknown outcome.`,
      calls: tried,
    });
  }
  return conclude({ checker: "stats", property: "each function succeeds", calls, violations, details: counts });
}
