/** Checks that no two acknowledged calls return the same id. */
import { requireKnownOptions, type NamedChecker } from "../named-checker.ts";
import type { Verdict } from "../verdict.ts";
import { type Call, conclude, nameCall, onCalls, textOf, type Violation, valueOfCall } from "./support.ts";

export const uniqueIds: NamedChecker = {
  name: "unique-ids",
  summary: "an id generator: no id is issued twice",
  options: {},
  check(history, options) {
    requireKnownOptions(options, {});
    return onCalls("unique-ids", history, checkIds);
  },
};

function checkIds(calls: readonly Call[]): Verdict {
  const first = new Map<string, Call>();
  const violations: Violation[] = [];
  let duplicated = 0;
  for (const call of calls) {
    if (call.outcome !== "ok") continue;
    const id = valueOfCall(call);
    if (id === null && call.completion?.result === null) continue; // the client reported no id
    const text = textOf(id);
    const before = first.get(text);
    if (before === undefined) {
      first.set(text, call);
      continue;
    }
    duplicated += 1;
    violations.push({
      sentence: `${nameCall(before)} and ${nameCall(call)} both returned ${text}.`,
      calls: [before, call],
    });
  }
  const unknown = first.size === 0 ? "no id was issued" : undefined;
  const details = { attempts: calls.length, acknowledged: first.size + duplicated, duplicated };
  return conclude({ checker: "unique-ids", property: "unique ids", calls, violations, unknown, details });
}
