/**
 * Two checkers of queues that ignore the order of elements.
 *
 * `unordered-queue` checks that each dequeued element was in the queue. `total-queue` checks that each acknowledged
 * element is eventually dequeued or drained, and that each dequeued element was enqueued. It counts duplicate
 * deliveries, which are violations only with `exactly-once`.
 */
import { booleanOption, requireKnownOptions, type NamedChecker } from "../named-checker.ts";
import type { PlainJson } from "../history.ts";
import type { Verdict } from "../verdict.ts";
import { type Call, conclude, listRead, nameCall, onCalls, textOf, type Violation, valueOfCall } from "./support.ts";

export const ENQUEUES: readonly string[] = ["enqueue", "enq"];
export const DEQUEUES: readonly string[] = ["dequeue", "deq"];

export const unorderedQueue: NamedChecker = {
  name: "unordered-queue",
  summary: "an unordered queue: every dequeue returns an element that was enqueued and not yet dequeued",
  options: {},
  check(history, options) {
    requireKnownOptions(options, {});
    return onCalls("unordered-queue", history, (calls) => checkUnordered(calls));
  },
};

/** Returns the elements that a successful dequeue or drain removed, and an empty list for any other call. */
function takenBy(call: Call): readonly PlainJson[] {
  if (call.outcome !== "ok") return [];
  if (call.invoke.f === "drain") return listRead(call);
  return DEQUEUES.includes(call.invoke.f) && valueOfCall(call) !== null ? [valueOfCall(call)] : [];
}

function checkUnordered(calls: readonly Call[]): Verdict {
  // Replay the calls in history order: an enqueue takes effect at its invocation, and a dequeue at its completion.
  const events: { readonly index: number; readonly call: Call; readonly isPut: boolean }[] = [];
  for (const call of calls) {
    if (ENQUEUES.includes(call.invoke.f) && call.outcome !== "fail") {
      events.push({ index: call.invoke.index, call, isPut: true });
    } else if (call.completion !== undefined) events.push({ index: call.completion.index, call, isPut: false });
  }
  events.sort((left, right) => left.index - right.index);
  const inside = new Map<string, number>();
  const violations: Violation[] = [];
  for (const { call, isPut } of events) {
    const values = isPut ? [call.invoke.value] : takenBy(call);
    for (const value of values) {
      const text = textOf(value);
      const count = inside.get(text) ?? 0;
      if (!isPut && count === 0) {
        violations.push({ sentence: `${nameCall(call)} returned ${text}, which was not in the queue.`, calls: [call] });
      } else inside.set(text, count + (isPut ? 1 : -1));
    }
  }
  return conclude({ checker: "unordered-queue", property: "a queue", calls, violations, details: null });
}

const TOTAL_OPTIONS = { "exactly-once": "true: an element that is dequeued twice is a violation (false)" };

export const totalQueue: NamedChecker = {
  name: "total-queue",
  summary: "a queue drained at the end: every acknowledged element is dequeued, and none that was never enqueued",
  options: TOTAL_OPTIONS,
  check(history, options) {
    requireKnownOptions(options, TOTAL_OPTIONS);
    const isExactlyOnce = booleanOption(options, "exactly-once", false);
    return onCalls("total-queue", history, (calls) => checkTotal(calls, isExactlyOnce));
  },
};

function checkTotal(calls: readonly Call[], isExactlyOnce: boolean): Verdict {
  const enqueues = calls.filter((call) => ENQUEUES.includes(call.invoke.f));
  const attempts = countTexts(enqueues.map((call) => call.invoke.value));
  const taken = new Map<string, Call[]>();
  for (const call of calls) {
    for (const value of takenBy(call)) taken.set(textOf(value), [...(taken.get(textOf(value)) ?? []), call]);
  }
  const violations: Violation[] = [];
  const acknowledged = new Map<string, Call[]>();
  for (const call of enqueues) {
    if (call.outcome !== "ok") continue;
    const text = textOf(call.invoke.value);
    acknowledged.set(text, [...(acknowledged.get(text) ?? []), call]);
  }
  let lost = 0;
  for (const [text, puts] of acknowledged) {
    const missing = puts.length - (taken.get(text)?.length ?? 0);
    if (missing <= 0) continue;
    lost += missing;
    violations.push({
      sentence: `${text} was enqueued and acknowledged, but never dequeued: it is lost.`,
      calls: puts,
      lost: puts[0]!.invoke.value,
    });
  }
  let duplicated = 0;
  let recovered = 0;
  for (const [text, outs] of taken) {
    const tries = attempts.get(text) ?? 0;
    if (tries === 0)
      violations.push({ sentence: `${text} was dequeued, though no operation enqueued it.`, calls: outs });
    else if (outs.length > tries) {
      duplicated += outs.length - tries;
      const sentence = `${text} was dequeued ${outs.length} times, but enqueued ${tries} times.`;
      if (isExactlyOnce) violations.push({ sentence, calls: outs });
    }
    if (tries > 0) recovered += Math.max(0, Math.min(outs.length, tries) - (acknowledged.get(text)?.length ?? 0));
  }
  const details = { attempts: enqueues.length, lost, duplicated, recovered };
  const unknown = enqueues.length === 0 ? "nothing was enqueued" : undefined;
  return conclude({
    checker: "total-queue",
    property: "a queue that loses nothing",
    calls,
    violations,
    unknown,
    details,
  });
}

function countTexts(values: readonly PlainJson[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const value of values) counts.set(textOf(value), (counts.get(textOf(value)) ?? 0) + 1);
  return counts;
}
