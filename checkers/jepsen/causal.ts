/**
 * Three checkers of causal order:
 * - `causal`: one process increments a register and reads it back.
 * - `comments`: a read that sees a write also sees all writes that completed before that write began.
 * - `sequential`: writes that one client made in order are not seen out of order.
 */
import { HistoryError, type HistoryEvent, type PlainJson, show } from "../history.ts";
import { requireKnownOptions, type NamedChecker } from "../named-checker.ts";
import type { Verdict } from "../verdict.ts";
import { type Call, conclude, listRead, nameCall, onCalls, textOf, type Violation, valueOfCall } from "./support.ts";

/**
 * Checks the causal register of jepsen.tests.causal. The operations on a key are a read-init (which returns 0 or
 * nothing), and then writes of 1, 2, ... with reads between them. Each read must return the latest write. If operations
 * have the form {value, position, link}, each link must equal the previous operation's position.
 */
export const causal: NamedChecker = {
  name: "causal",
  summary: "a register incremented by causally ordered operations: each read returns the preceding write",
  options: {},
  check(history, options) {
    requireKnownOptions(options, {});
    return onCalls("causal", history, checkCausal);
  },
};

type CausalOp = {
  readonly value: PlainJson;
  readonly position: PlainJson | undefined;
  readonly link: PlainJson | undefined;
};

function causalOp(call: Call): CausalOp {
  const value = valueOfCall(call);
  if (value === null || typeof value !== "object" || Array.isArray(value))
    return { value, position: undefined, link: undefined };
  const { value: inner, position, link } = value as { readonly [key: string]: PlainJson };
  return { value: inner ?? null, position, link };
}

function checkCausal(calls: readonly Call[]): Verdict {
  const done = calls.filter((call) => call.outcome === "ok");
  done.sort((left, right) => left.completion!.index - right.completion!.index);
  let counter = 0;
  let lastPosition: PlainJson | undefined;
  let last: Call | undefined;
  for (const call of done) {
    const { value, position, link } = causalOp(call);
    const broken = (why: string): Verdict => {
      const violations = [{ sentence: `${nameCall(call)} ${why}.`, calls: last === undefined ? [call] : [last, call] }];
      return conclude({ checker: "causal", property: "a causal register", calls, violations, details: { counter } });
    };
    if (
      link !== undefined &&
      link !== "init" &&
      !(lastPosition !== undefined && textOf(link) === textOf(lastPosition))
    ) {
      return broken(`links to ${show(link)}, but the operation before it has position ${show(lastPosition ?? null)}`);
    }
    if (call.invoke.f === "write") {
      if (value !== counter + 1) return broken(`wrote ${show(value)}, though the next value is ${counter + 1}`);
      counter += 1;
    } else if (call.invoke.f === "read" || call.invoke.f === "read-init") {
      if (value !== null && value !== counter)
        return broken(`read ${show(value)}, though ${counter} was written before it`);
    } else {
      throw new HistoryError(0, `read-init, read or write (entry ${call.invoke.index})`, show(call.invoke.f));
    }
    lastPosition = position;
    last = call;
  }
  const unknown = done.some((call) => call.invoke.f !== "write") ? undefined : "no read completed";
  return conclude({
    checker: "causal",
    property: "a causal register",
    calls,
    violations: [],
    unknown,
    details: { counter },
  });
}

export const comments: NamedChecker = {
  name: "comments",
  summary: "inserts and full reads: a read that sees a write also sees all that completed before that write began",
  options: {},
  check(history, options) {
    requireKnownOptions(options, {});
    return onCalls("comments", history, (calls) => checkComments(history, calls));
  },
};

const INSERTS: readonly string[] = ["write", "insert", "add"];

function checkComments(history: readonly HistoryEvent[], calls: readonly Call[]): Verdict {
  // `completed` lists the writes in order of completion. `before` maps each value to the number of writes that had
  // completed when its write began.
  const completed: Call[] = [];
  const before = new Map<string, number>();
  const byCompletion = new Map(calls.map((call) => [call.completion?.index, call]));
  for (const event of history) {
    if (!INSERTS.includes(event.f)) continue;
    const text = textOf(event.value);
    if (event.type === "invoke") {
      if (before.has(text))
        throw new HistoryError(0, "each value written once", `${text} twice (entry ${event.index})`);
      before.set(text, completed.length);
    } else if (event.type === "ok") completed.push(byCompletion.get(event.index)!);
  }
  const reads = calls.filter((call) => call.invoke.f === "read" && call.outcome === "ok");
  const violations: Violation[] = [];
  for (const read of reads) {
    const seen = new Set(listRead(read).map(textOf));
    let cause = "";
    let demanded = 0;
    for (const text of seen) {
      if ((before.get(text) ?? 0) <= demanded) continue;
      demanded = before.get(text)!;
      cause = text;
    }
    const missing = completed.slice(0, demanded).find((write) => !seen.has(textOf(write.invoke.value)));
    if (missing === undefined) continue;
    const sentence = `${nameCall(read)} saw ${cause} but not ${textOf(missing.invoke.value)}, whose write had completed before that of ${cause} began.`;
    violations.push({ sentence, calls: [missing, read] });
  }
  const unknown = reads.length === 0 ? "no read completed" : undefined;
  const details = { reads: reads.length, writes: before.size };
  return conclude({ checker: "comments", property: "effects with their causes", calls, violations, unknown, details });
}

export const sequential: NamedChecker = {
  name: "sequential",
  summary: "a client writes several keys in order: no read sees a later one without the earlier ones",
  options: {},
  check(history, options) {
    requireKnownOptions(options, {});
    return onCalls("sequential", history, checkSequential);
  },
};

/**
 * Checks that no read sees a later write of a client without its earlier ones. A read returns [key, parts], with the
 * last-written part first and null for a missing part.
 */
function checkSequential(calls: readonly Call[]): Verdict {
  const reads = calls.filter((call) => call.invoke.f === "read" && call.outcome === "ok");
  const violations: Violation[] = [];
  const counts = { all: 0, some: 0, none: 0 };
  for (const read of reads) {
    const value = valueOfCall(read);
    const parts = Array.isArray(value) ? (value[1] as PlainJson | undefined) : undefined;
    if (!Array.isArray(parts))
      throw new HistoryError(0, `[key, parts] read (entry ${read.completion!.index})`, show(value));
    const list = parts as readonly PlainJson[];
    const found = list.filter((part) => part !== null).length;
    if (found === 0) counts.none += 1;
    else if (found === list.length) counts.all += 1;
    else counts.some += 1;
    const first = list.findIndex((part) => part !== null);
    const hole = first < 0 ? -1 : list.indexOf(null, first);
    if (hole < 0) continue;
    const sentence = `${nameCall(read)} saw ${show(list[first])}, but not the key that was written ${hole - first} steps earlier.`;
    violations.push({ sentence, calls: [read] });
  }
  const unknown = reads.length === 0 ? "no read completed" : undefined;
  return conclude({ checker: "sequential", property: "a client's order", calls, violations, unknown, details: counts });
}
