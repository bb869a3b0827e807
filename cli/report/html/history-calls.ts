/** Pairs the entries of a recorded history in any format, and assigns its processes to the lanes of the diagram. */
import type { RecordedHistory } from "../../../checkers/formats/read-history.ts";
import type { HistoryEvent } from "../../../checkers/history.ts";

/** An operation of the history. If the file records only its completion, `invocation` is that same entry. */
export type Call = { readonly invocation: HistoryEvent; completion?: HistoryEvent };

/** With this many lanes, a new process continues in the lane of one that has ended, as it does in a Jepsen worker. */
const OWN_LANES_MAX = 10;

/** Returns the clients' entries in order. */
export function entriesOf({ events, operations }: RecordedHistory): readonly HistoryEvent[] {
  if (operations === undefined) return events;
  const entries = operations.flatMap(({ process, f, key, input, output, call, return: end, isPending }) => {
    // The times of a format that records finished operations have no unit.
    const common = { timeUs: -1, process, f, ...(key !== undefined && { key }) };
    const invocation: HistoryEvent = { ...common, index: call, type: "invoke", value: input };
    const result = input === null ? { value: output } : { value: input, ...(output !== null && { result: output }) };
    return isPending ? [invocation] : [invocation, { ...common, index: end, type: "ok" as const, ...result }];
  });
  return entries.sort((x, y) => x.index - y.index);
}

/** Pairs entries without refusing any: some checkers accept lone completions, or entries that name no process. */
export function callsOf(entries: readonly HistoryEvent[]): Call[] {
  const calls: Call[] = [];
  const open = new Map<string, Call[]>();
  for (const entry of entries) {
    const caller = `${entry.process} ${entry.f}`;
    const waiting = open.get(caller) ?? open.set(caller, []).get(caller)!;
    const call = entry.type === "invoke" ? undefined : entry.process < 0 ? waiting.shift() : waiting.pop();
    if (call !== undefined) call.completion = entry;
    else if (entry.type !== "invoke") calls.push({ invocation: entry, completion: entry });
    else waiting.push(calls[calls.push({ invocation: entry }) - 1]!);
  }
  return calls;
}

/** Returns the processes of each lane. */
export function lanesOf(calls: readonly Call[]): number[][] {
  const ends = new Map(
    calls.map(({ invocation, completion }) => [invocation.process, (completion ?? invocation).index]),
  );
  const lanes: number[][] = [];
  const placed = new Set<number>();
  for (const { process, index } of calls.map(({ invocation }) => invocation)) {
    if (placed.has(process)) continue;
    placed.add(process);
    const free = lanes.length < OWN_LANES_MAX ? undefined : lanes.find((lane) => ends.get(lane.at(-1)!)! < index);
    if (free === undefined) lanes.push([process]);
    else free.push(process);
  }
  return lanes.sort((x, y) => x[0]! - y[0]!);
}
