/** Finds the calls and the changes of state that set the values which a failed check compared. */
import { invariantIn, isWithin } from "../focus/compared.ts";
import { callsIn, type NamedCall } from "../lines/calls.ts";
import { hasName, type Line } from "../lines/line.ts";
import { operationLines } from "../lines/lines.ts";
import { startOf } from "./deciding.ts";
import type { Case } from "./rules.ts";

const CALLS_MAX = 4;

/**
 * Returns the lines behind a violated invariant: the last call of a client that it inspected, and the last change of
 * each value that it read. The deliveries and timers that started those changes follow, latest first.
 */
export function settingChangesOf({ evidence, recording, before, traffic, causal, focus }: Case): (Line | undefined)[] {
  const changes = focus.compared!.map(({ host, path, isPrevious }) => {
    const own = before.filter((line) => line.host === host && line.leaves?.some((leaf) => isWithin(leaf, path)));
    // If the invariant read the value from its `previous` states, skip the changes made in the violating event.
    return own.findLast(({ event }) => !isPrevious || event < causal.trace[focus.until]!.event);
  });
  const lines = [...new Set(changes)].filter((line) => line !== undefined).sort((x, y) => y.at - x.at);
  const call = callsIn(recording.outcome)[invariantIn(evidence)!.call ?? -1];
  const operation = before.findLast(({ at, sort }) => sort === "operation" && (at === call?.to || at === call?.from));
  return [operation, ...lines, ...lines.flatMap(({ at, record }) => startOf(record ?? at, traffic, causal))];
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
