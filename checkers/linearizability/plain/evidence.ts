/** Describes the call that a plain model cannot explain, with the calls that may have caused its result. */
import { Meter } from "../../budget.ts";
import { type Operation, show } from "../../history.ts";
import { canonicalText } from "../../values.ts";
import { type Evidence, withMismatch } from "../../verdict.ts";
import type { DeadEnd } from "../hinted.ts";
import type { State } from "./data.ts";
import { describeCall, type ModelError } from "./model.ts";
import type { Steps } from "./steps.ts";

/** The kind of failure that release 0.7.0 reported for every mismatch. Users store kinds, so do not reword it. */
const FORMER_KIND = "a result differs from the model";
/**
 * Limits on the calls in a failure report, besides the failing one: the total `shown`, the `open`,
 * `concurrent` and `overlapping` calls among them, and the state changes `searched` for causes.
 */
const CALLS = { shown: 6, open: 4, concurrent: 2, overlapping: 2, searched: 200 };
/** Limits on the search for the calls that made a wrong result: where it starts, what it tries, and how long. */
const SOURCES = { states: 12, calls: 16, length: 3, runs: 2000 };

/** A state of the model, with the last calls that led to it. */
type Reached = { readonly state: State; readonly calls: readonly Operation[] };

/**
 * Builds the evidence for a call whose result the model cannot explain. If the model threw for that call, returns its
 * error instead.
 */
export function evidenceOf(
  { path, failing }: DeadEnd<State>,
  part: readonly Operation[],
  steps: Steps,
): Evidence | ModelError {
  const meter = new Meter({ stepsMax: Infinity, bytesMax: Infinity });
  const stateAt = (i: number): State => path[i]?.state ?? steps.model.init;
  const { expected, thrown } = steps.firstBranch(stateAt(path.length - 1), failing, meter);
  if (thrown !== undefined) return thrown;
  // To find the causes, examine the latest steps that changed the state. Those that changed the failing call's expected
  // result are relevant.
  const changes = [...path.keys()].filter((i) => stateAt(i) !== stateAt(i - 1)).slice(-CALLS.searched);
  const outcomeAfter = (state: State): string => {
    const { next, expected: result = next !== undefined } = steps.firstBranch(state, failing, meter);
    return canonicalText(result);
  };
  const outcomeAt = (i: number): string => outcomeAfter(stateAt(i));
  const relevant = changes.filter((i) => outcomeAt(i) !== outcomeAt(i - 1));
  const causes = (relevant.length > 0 ? relevant : changes).map((i) => path[i]!.operation).reverse();
  // Also list concurrent calls: the failing call may be legal by itself, and only contradict one of them.
  const rivals = path.flatMap(({ operation: it }) => (!it.isPending && it.return > failing.call ? [it] : []));
  const earlierReads = new Set(path.flatMap(({ operation }, i) => (stateAt(i) === stateAt(i - 1) ? operation : [])));
  const earlier = part.filter((each) => each !== failing && each.call < failing.return);
  const starts = [...changes, -1].toSorted((x, y) => y - x).slice(0, SOURCES.states);
  // The search may have put off open calls that would change the expected result. That result is then only one of several.
  const placed = new Set(path.map(({ operation }) => operation));
  const open = earlier.filter((each) => {
    const next = placed.has(each) ? undefined : steps.effectOf(stateAt(path.length - 1), each, meter);
    return next && outcomeAfter(next) !== outcomeAt(path.length - 1);
  });
  const found = sourcesOf(
    failing,
    starts.map((i) => ({ state: stateAt(i), calls: i < 0 ? [] : [path[i]!.operation] })),
    earlier.filter((each) => !earlierReads.has(each)).slice(-SOURCES.calls),
    steps,
  );
  const sources = found.length > 0 ? found : open.slice(-CALLS.open);
  const nearest = [...sources, ...causes.slice(0, 1), ...rivals.slice(-CALLS.concurrent), ...causes.slice(1, 2)];
  const suspects = overlapping(earlier, [...nearest, failing]).slice(0, CALLS.overlapping);
  const listed = earlier.length <= CALLS.shown ? earlier : [...new Set([...nearest, ...suspects, ...causes])];
  const { f, output: actual, key } = failing;
  const call = `${describeCall(failing)}${key === undefined ? "" : ` on ${show(key)}`}`;
  const instead = expected === undefined ? "which the model rejects" : `but the model returns ${show(expected)}`;
  const unplaced = open.length > 0 ? " before the concurrent calls, and no order of those fits all results" : "";
  const evidence = {
    property: "linearizability",
    lines: [`${call} returned ${show(actual)}, ${instead}${unplaced}`],
    signatureLine: FORMER_KIND,
    formerKind: FORMER_KIND,
    proof: [...listed.slice(0, CALLS.shown), failing].sort((x, y) => x.call - y.call),
    ...(sources.length > 0 && {
      named: { values: [], keys: [], calls: [...new Set([...sources, ...causes.slice(0, 1)])].map(({ call }) => call) },
    }),
    details: { failing: failing.id, actual, ...(expected !== undefined && { expected }) },
  };
  const isCut = expected !== undefined && [actual, expected].some((each) => show(each).endsWith("..."));
  const kinds = [`a result of ${f} differs from the model`];
  return withMismatch(evidence, { kinds, differences: isCut ? [{ about: call, actual, expected }] : [] });
}

/**
 * Returns the fewest calls after which the model gives the result of `failing`, whatever their own results and times.
 * They are likely to have made that result in the system. Returns none if the search finds no such calls.
 */
function sourcesOf(
  failing: Operation,
  starts: readonly Reached[],
  calls: readonly Operation[],
  steps: Steps,
): readonly Operation[] {
  const meter = new Meter({ stepsMax: Infinity, bytesMax: Infinity });
  const queue = [...starts];
  const seen = new Set(starts.map(({ state }) => state.fingerprint));
  let runs = 0;
  for (const { state, calls: made } of queue) {
    if (steps.firstBranch(state, failing, meter).next !== undefined) return made;
    for (const call of made.length < SOURCES.length ? calls.toReversed() : []) {
      if (made.includes(call) || runs++ > SOURCES.runs) continue;
      const next = steps.effectOf(state, call, meter);
      if (next === undefined || seen.has(next.fingerprint)) continue;
      seen.add(next.fingerprint);
      queue.push({ state: next, calls: [...made, call] });
    }
  }
  return [];
}

/**
 * Returns the unlisted calls that overlap a listed one in time. The faulty call is often one that should have changed
 * nothing, so calls of functions that are not yet listed come first, preferably with the same first argument as the
 * listed call.
 */
function overlapping(calls: readonly Operation[], listed: readonly Operation[]): Operation[] {
  const firstArgumentOf = ({ input }: Operation): string => canonicalText([input].flat()[0] ?? null);
  const found = listed.flatMap((it) => {
    const others = calls.filter((each) => !listed.includes(each) && each.call < it.return && it.call < each.return);
    const isAlike = (each: Operation): number => Number(firstArgumentOf(each) === firstArgumentOf(it));
    // Sort pending calls last: they overlap every later call, so their overlap means little.
    return others.reverse().sort((x, y) => Number(x.isPending) - Number(y.isPending) || isAlike(y) - isAlike(x));
  });
  const names = new Set(listed.map(({ f }) => f));
  return [...new Set([...found.filter(({ f }) => !names.has(f) && names.add(f)), ...found])];
}
