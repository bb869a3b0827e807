/**
 * Checks a counter by bounds: each read must lie between the sum that was certainly added before it began and the sum
 * that may have been added before it ended. The check is linear and sound, but weaker than linearizability, because it
 * does not compare reads with each other.
 */
import { requireKnownOptions, integerOption, type NamedChecker } from "../named-checker.ts";
import type { Verdict } from "../verdict.ts";
import { type Call, conclude, exactSum, nameCall, numberIn, onCalls, type Violation, valueOfCall } from "./support.ts";

const OPTIONS = { init: "the value before the first operation (0)" };

export const counterBounds: NamedChecker = {
  name: "counter-bounds",
  summary: "a counter: each read lies between the sum of the completed adds and that of the attempted adds",
  options: OPTIONS,
  check(history, options) {
    requireKnownOptions(options, OPTIONS);
    const init = integerOption(options, "init", 0, Number.MIN_SAFE_INTEGER);
    return onCalls("counter-bounds", history, (calls) => checkBounds(calls, init));
  },
};

function checkBounds(calls: readonly Call[], init: number): Verdict {
  // The invocations and `ok` completions of all calls that did not fail. Replaying them in order gives running sums of
  // the attempted and the completed adds.
  const events: { readonly index: number; readonly call: Call; readonly isStart: boolean }[] = [];
  for (const call of calls) {
    if (call.outcome === "fail") continue;
    events.push({ index: call.invoke.index, call, isStart: true });
    if (call.outcome === "ok") events.push({ index: call.completion!.index, call, isStart: false });
  }
  events.sort((left, right) => left.index - right.index);
  let done = init;
  const tried = { up: 0, down: 0 };
  const ended = { up: 0, down: 0 };
  const lows = new Map<number, { readonly done: number; readonly up: number; readonly down: number }>();
  const violations: Violation[] = [];
  let reads = 0;
  for (const { call, isStart } of events) {
    if (call.invoke.f === "read") {
      if (isStart) lows.set(call.id, { done, ...ended });
      else {
        reads += 1;
        const before = lows.get(call.id)!; // set at the invocation
        const low = exactSum(before.done, tried.down - before.down);
        const high = exactSum(before.done, tried.up - before.up);
        const value = numberIn(call, valueOfCall(call));
        if (value >= low && value <= high) continue;
        const sentence = `${nameCall(call)} returned ${value}, but the completed and attempted adds allow only ${low} to ${high}.`;
        violations.push({ kind: value < low ? "a read is too low" : "a read is too high", sentence, calls: [call] });
      }
    } else if (call.invoke.f === "add" || call.invoke.f === "inc") {
      const delta = numberIn(call, call.invoke.value);
      const sums = isStart ? tried : ended;
      sums.up = exactSum(sums.up, Math.max(0, delta));
      sums.down = exactSum(sums.down, Math.min(0, delta));
      if (!isStart) done = exactSum(done, delta);
    }
  }
  return conclude({ checker: "counter-bounds", property: "a counter", calls, violations, details: { reads } });
}
