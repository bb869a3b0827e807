/**
 * Two checkers of grow-only sets: `final-set`, with one read at the end, and `set-full`, with reads at any time.
 *
 * final-set: the last read must contain every acknowledged element, and no element that was never added.
 *
 * set-full: an element is known from the time that its add is acknowledged or a read returns it. It is lost if the last
 * read that began after that time misses it, and stale if only an earlier such read does. Stale elements are violations
 * only for linearizable sets.
 */
import type { PlainJson } from "../history.ts";
import { booleanOption, requireKnownOptions, type NamedChecker } from "../named-checker.ts";
import type { Verdict } from "../verdict.ts";
import { type Call, conclude, listRead, nameCall, onCalls, textOf, type Violation } from "./support.ts";

export const finalSet: NamedChecker = {
  name: "final-set",
  summary: "a grow-only set: the final read contains every acknowledged element, and none that was never added",
  options: {},
  check(history, options) {
    requireKnownOptions(options, {});
    return onCalls("final-set", history, checkFinalSet);
  },
};

function checkFinalSet(calls: readonly Call[]): Verdict {
  const adds = calls.filter((call) => call.invoke.f === "add");
  const reads = calls.filter((call) => call.invoke.f === "read" && call.outcome === "ok");
  const last = reads[reads.length - 1];
  const checker = "final-set";
  if (last === undefined) {
    return conclude({ checker, property: checker, calls, violations: [], unknown: "no read completed", details: null });
  }
  const seen = new Set(listRead(last).map(textOf));
  const attempted = new Set(adds.map((call) => textOf(call.invoke.value)));
  const acknowledged = adds.filter((call) => call.outcome === "ok");
  const violations: Violation[] = [];
  const lost: PlainJson[] = [];
  for (const call of acknowledged) {
    if (call.completion!.index > last.invoke.index || seen.has(textOf(call.invoke.value))) continue;
    lost.push(call.invoke.value);
    const sentence = `${textOf(call.invoke.value)} was added and acknowledged at entry ${call.completion!.index}, and is lost.`;
    violations.push({ kind: "lost element", sentence, calls: [call, last], lost: call.invoke.value });
  }
  const unexpected = listRead(last).filter((element) => !attempted.has(textOf(element)));
  for (const element of unexpected) {
    violations.push({
      kind: "an element was never added",
      sentence: `${textOf(element)} was read, though no operation added it.`,
      calls: [last],
    });
  }
  const known = new Set(acknowledged.map((call) => textOf(call.invoke.value)));
  const recovered = [...attempted].filter((element) => seen.has(element) && !known.has(element)).length;
  const details = { attempts: adds.length, acknowledged: acknowledged.length, recovered, lost, unexpected };
  return conclude({ checker, property: "a growing set", calls, violations, details });
}

const SET_FULL_OPTIONS = {
  linearizable: "true: once an element is acknowledged or read, every later read must return it (false)",
};

export const setFull: NamedChecker = {
  name: "set-full",
  summary: "a grow-only set, read at any time: no element is lost once it is acknowledged or read",
  options: SET_FULL_OPTIONS,
  check(history, options) {
    requireKnownOptions(options, SET_FULL_OPTIONS);
    const isLinearizable = booleanOption(options, "linearizable", false);
    return onCalls("set-full", history, (calls) => checkSetFull(calls, isLinearizable));
  },
};

type Element = {
  readonly value: PlainJson;
  readonly add: Call;
  /**
   * The first call whose completion proved that the element is in the set: its acknowledged add, or a read that
   * returned it.
   */
  known: Call | undefined;
  lastPresent: Call | undefined;
  lastAbsent: Call | undefined;
  /** The last read that missed the element although it began after the element was known to be in the set. */
  staleRead: Call | undefined;
};

function checkSetFull(calls: readonly Call[], isLinearizable: boolean): Verdict {
  const elements = new Map<string, Element>();
  const reads: Call[] = [];
  for (const call of calls) {
    if (call.invoke.f === "add" && call.outcome !== "fail") {
      const known = call.outcome === "ok" ? call : undefined;
      const element = {
        value: call.invoke.value,
        add: call,
        known,
        lastPresent: undefined,
        lastAbsent: undefined,
        staleRead: undefined,
      };
      elements.set(textOf(call.invoke.value), element);
    } else if (call.invoke.f === "read" && call.outcome === "ok") reads.push(call);
  }
  const violations: Violation[] = [];
  for (const read of reads) noteKnown(elements, read, violations);
  for (const read of reads) noteSeen(elements, read);
  const lost: PlainJson[] = [];
  const stale: PlainJson[] = [];
  const byStart = reads.toSorted((x, y) => x.invoke.index - y.invoke.index);
  let stable = 0;
  for (const element of elements.values()) {
    if (isLost(element)) {
      lost.push(element.value);
      const miss = firstMissOf(element, byStart);
      const sentence = `lost element: ${describeMiss(element, miss)}, and neither did any later read.`;
      violations.push({
        kind: "lost element",
        sentence,
        calls: [element.add, miss],
        lost: element.add.invoke.value,
      });
    } else if (element.lastPresent !== undefined) {
      stable += 1;
      if (element.staleRead === undefined) continue;
      stale.push(element.value);
      if (!isLinearizable) continue;
      const sentence = `stale read: ${describeMiss(element, element.staleRead)}.`;
      violations.push({ kind: "stale read", sentence, calls: [element.add, element.staleRead] });
    }
  }
  const neverRead = elements.size - stable - lost.length;
  const unknown = stable === 0 ? "no read returned an added element, so there is nothing to check" : undefined;
  const details = { attempts: elements.size, stable, neverRead, lost, stale };
  return conclude({ checker: "set-full", property: "a growing set", calls, violations, unknown, details });
}

/** Returns the first read from which on a lost element is missing. `reads` are in the order of their invocations. */
function firstMissOf(element: Element, reads: readonly Call[]): Call {
  const presentAt = Math.max(knownAt(element), element.lastPresent?.invoke.index ?? -1);
  return reads.find(({ invoke }) => invoke.index > presentAt)!; // `lastAbsent` is such a read.
}

/**
 * Describes why the read should have returned the element. The proof is in parentheses, which failure signatures omit.
 */
function describeMiss(element: Element, read: Call): string {
  const source = element.known === element.add ? "its add was acknowledged" : "a read returned it";
  const fact = `${textOf(element.value)} was in the set (${source} at entry ${knownAt(element)})`;
  return `${fact}, but the read that started at entry ${read.invoke.index} did not return it`;
}

function knownAt(element: Element): number {
  return element.known!.completion!.index;
}

function noteKnown(elements: ReadonlyMap<string, Element>, read: Call, violations: Violation[]): void {
  const seen = new Set<string>();
  for (const value of listRead(read)) {
    const text = textOf(value);
    const element = elements.get(text);
    if (element === undefined || element.add.invoke.index > read.completion!.index) {
      if (!elements.has(text)) continue; // never added here: of another key, or older than the history
      violations.push({
        kind: "an element was read before it was added",
        sentence: `${text} was returned by ${nameCall(read)} before any add of it was invoked.`,
        calls: [read],
      });
      continue;
    }
    if (seen.has(text)) {
      violations.push({
        kind: "an element appears more than once",
        sentence: `${text} was in ${nameCall(read)} more than once.`,
        calls: [read],
      });
    }
    seen.add(text);
    if (element.known === undefined || read.completion!.index < knownAt(element)) element.known = read;
  }
}

function noteSeen(elements: ReadonlyMap<string, Element>, read: Call): void {
  const seen = new Set(listRead(read).map(textOf));
  for (const [text, element] of elements) {
    if (seen.has(text)) {
      if (!isLater(element.lastPresent, read)) element.lastPresent = read;
      continue;
    }
    if (read.completion!.index < element.add.invoke.index) continue;
    if (!isLater(element.lastAbsent, read)) element.lastAbsent = read;
    if (element.known !== undefined && read.invoke.index > knownAt(element)) element.staleRead = read;
  }
}

/** True if `known` is defined and was invoked after `read`. */
function isLater(known: Call | undefined, read: Call): boolean {
  return known !== undefined && known.invoke.index > read.invoke.index;
}

function isLost({ known, lastAbsent, lastPresent }: Element): boolean {
  if (known === undefined || lastAbsent === undefined) return false;
  if (known.completion!.index >= lastAbsent.invoke.index) return false;
  return lastPresent === undefined || lastPresent.invoke.index < lastAbsent.invoke.index;
}
