/** Finds the calls that set the values which a failed check compared. */
import { callsIn, type NamedCall } from "../lines/calls.ts";
import { hasName, type Line } from "../lines/line.ts";
import { operationLines } from "../lines/lines.ts";
import type { Case } from "./rules.ts";

const CALLS_MAX = 4;

/**
 * Returns the call that first wrote each value of the violation, unless a required step of its client has that value.
 * A monitor's violation lists no calls, so it also gets the last call on each object and host that it names.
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
