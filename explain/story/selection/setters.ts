/** Finds the calls and the changes of state that set the values which a failed check compared. */
import { partsOf } from "../../reruns/fields.ts";
import type { CausalTrace } from "../../trace/causes.ts";
import { invariantIn, isWithin } from "../focus/compared.ts";
import type { Focus } from "../focus/focus.ts";
import { callsIn, type NamedCall } from "../lines/calls.ts";
import { hasName, type Line } from "../lines/line.ts";
import { operationLines } from "../lines/lines.ts";
import { startOf } from "./deciding.ts";
import type { Case } from "./rules.ts";

const CALLS_MAX = 4;
/** Number of the latest changes of other elements whose causes are looked up, to bound the running time. */
const OTHERS_MAX = 60;

/**
 * Returns the lines behind a violated invariant: the last call of a client that it inspected, and the last change of
 * each value that it read. A value that the last step changed also has its previous change, which that step may have
 * repeated or undone. The causes of those changes follow, in the same order.
 */
export function settingChangesOf({ evidence, recording, before, traffic, causal, focus }: Case): (Line | undefined)[] {
  const histories = focus.compared!.map(({ host, path, isPrevious }) => {
    const own = before.filter((line) => line.host === host && line.leaves?.some((leaf) => isWithin(leaf, path)));
    // If the invariant read the value from its `previous` states, skip the changes made in the violating event.
    return own.filter(({ event }) => !isPrevious || event < causal.trace[focus.until]!.event);
  });
  const [last, ...others] = histories.flatMap((own) => own.slice(-1)).sort((x, y) => y.at - x.at);
  const earlier = histories.flatMap((own) => (own.at(-1) === last ? own.slice(-2, -1) : []));
  const call = callsIn(recording.outcome)[invariantIn(evidence)!.call ?? -1];
  const operation = before.findLast(({ at, sort }) => sort === "operation" && (at === call?.to || at === call?.from));
  const stepsOf = (lines: Line[]): Line[] => [...lines, ...lines.flatMap((line) => causesOf(line, traffic, causal))];
  return [operation, ...stepsOf(last ? [last, ...earlier] : []), ...stepsOf([...new Set(others)])];
}

/** Returns the delivery or timer that started a change, and what hosts stored on receiving that message or its reply. */
function causesOf({ at, record = at }: Line, lines: readonly Line[], causal: CausalTrace): Line[] {
  // An initial state has no cause worth a step.
  const start = startOf(record, lines, causal).filter(({ at }) => causal.trace[Math.ceil(at)]?.cause !== 0);
  const events = start.flatMap(({ message }) => message?.deliveries.map(({ at }) => causal.trace[at]?.event) ?? []);
  return [...start, ...lines.filter(({ sort, event }) => sort === "stored" && events.includes(event))];
}

/**
 * If all values that an invariant compared belong to one element, such as `shards[0]`, returns the changes of other
 * elements with their causes.
 */
export function otherElementsIn(lines: readonly Line[], { compared = [] }: Focus, causal: CausalTrace): Set<Line> {
  const elementOf = (path: string): string | undefined => partsOf(path).find((part) => part.startsWith("["));
  const [element, ...more] = new Set(compared.map(({ path }) => elementOf(path)));
  if (element === undefined || more.length > 0) return new Set();
  const others = lines.filter(({ leaves }) => leaves?.every((leaf) => (elementOf(leaf) ?? element) !== element));
  return new Set([...others, ...others.slice(-OTHERS_MAX).flatMap((line) => causesOf(line, lines, causal))]);
}

/**
 * Returns the call that first wrote each value that the violation names, unless a `required` line of the same client
 * already shows that value. If the violation lists no calls, as with a monitor, the result also has the last write that
 * mentions each object and host that the violation names.
 */
export function settingCallsOf(failed: Case, required: readonly Line[]): (Line | undefined)[] {
  const { recording, evidence, trace, before, focus } = failed;
  const calls = callsIn(recording.outcome).filter(({ from, to }) => from < focus.until && to !== failed.end);
  const writers = focus.values.flatMap((value) => {
    const call = calls.find(({ from }) => from === focus.written.get(value)?.call);
    return call && !required.some(({ host, data }) => host === call.host && hasName(data, value)) ? call : [];
  });
  const hasEffect = ({ from, to }: NamedCall): boolean =>
    trace[to]!.action !== "client.fail" && !/^(read|get|list)/.test(Object(trace[from]!.data).f);
  const names = evidence.proof.length > 0 || evidence.about === undefined ? [] : [...focus.values, ...focus.hosts];
  const lasts = names.flatMap(
    (name) => calls.findLast((call) => hasEffect(call) && hasName(JSON.stringify(call.input), name)) ?? [],
  );
  const chosen = [...new Set([...writers, ...lasts])].slice(0, CALLS_MAX);
  const lines = chosen.length === 0 ? [] : [...before, ...operationLines(trace, focus.values)];
  return chosen.map(({ from, to }) => {
    const shown = to < focus.until ? to : from;
    return lines.find(({ at, sort }) => at === shown && sort === "operation");
  });
}
