/**
 * Finds the client operations of a run, and links each line of the explanation to the operation and the earlier step
 * that caused it.
 */
import type { RunOutcome } from "../../../run/result.ts";
import { isOfClient, typed } from "../../../sim/trace-records.ts";
import { causesOf } from "../../trace/causes.ts";
import type { Call } from "../focus/focus.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Line } from "./line.ts";

export type NamedCall = Call & {
  /** The operation's name in the explanation: "op7" is the seventh invocation of the run. */
  readonly name: string;
  /** The history indexes of the operation's invocation and completion. */
  readonly entries: readonly number[];
  /** The operation's key and argument. */
  readonly input: readonly unknown[];
};

export type Links = {
  readonly calls: readonly NamedCall[];
  readonly callOf: (line: Line) => NamedCall | undefined;
  /** Returns the nearest event in the line's chain of causes that has a line of its own. */
  readonly parentOf: (line: Line) => number | undefined;
  readonly eventAt: (at: number) => number | undefined;
};

/** Returns the client operations of a run. An operation that never completed has `to` equal to `from`. */
export function callsIn({ trace, history }: Pick<RunOutcome, "trace" | "history">): NamedCall[] {
  const unmatched = groupedBy(history, ({ type, process, timeUs }) => `client.${type} ${process} ${timeUs}`);
  const open = new Map<number, NamedCall & { to: number; entries: number[] }>();
  const calls: NamedCall[] = [];
  for (const [at, record] of trace.entries()) {
    if (!isOfClient(record)) continue;
    const { action, host, timeUs, data } = record;
    if (action === "client.invoke") {
      const call = {
        name: `op${calls.length + 1}`,
        host,
        from: at,
        to: at,
        entries: [],
        input: [data.key, data.value],
      };
      open.set(data.process, call);
      calls.push(call);
    }
    const call = open.get(data.process);
    const alike = unmatched.get(`${action} ${data.process} ${timeUs}`) as RunOutcome["history"][number][] | undefined;
    const entry = alike?.shift();
    if (call !== undefined) call.to = at;
    if (entry !== undefined) call?.entries.push(entry.index);
  }
  return calls;
}

export function linksOf(outcome: RunOutcome, lines: readonly Line[]): Links {
  const trace = typed(outcome.trace);
  const calls = callsIn(outcome);
  const causes = causesOf(trace);
  const heads = new Map(trace.map(({ event }, at) => [event, at] as const).reverse());
  // Attribute each delivery to the send of its message. A reply then belongs to its own request, even if the server
  // sends several replies after one sync.
  for (const { at, message } of lines)
    for (const delivery of message?.deliveries ?? []) {
      const head = heads.get(trace[delivery.at]?.event ?? -1) ?? -1;
      for (let i = Math.max(head, at + 1); head >= 0 && i <= delivery.at; i++) causes[i] = at;
    }
  const own = new Map(calls.flatMap((call) => [call.from, call.to].map((at) => [at, call] as const)));
  const roots: (NamedCall | undefined)[] = [];
  for (const [at, { action, timeUs }] of trace.entries()) {
    const root = roots[causes[at]!];
    const isArrival = /^(net\.(?!send|write)|disk\.)/.test(action);
    // Do not attribute a timer that fires after the operation ended: a periodic timer may have been set during any
    // operation.
    const isLaterTimer = root !== undefined && root.to < at && !isArrival && trace[causes[at]!]!.timeUs < timeUs;
    roots.push(own.get(at) ?? (isLaterTimer || action === "host.boot" ? undefined : root));
  }
  const recordOf = ({ at, event }: Line): number =>
    [Math.floor(at), Math.ceil(at)].find((each) => trace[each]?.event === event) ?? -1;
  const events = new Set(lines.map(({ event }) => event));
  // File calls that several processes of a machine make at the same time take effect in one event. That event's cause
  // belongs to only one of the calls, so find the events that have calls of several hosts.
  const ofFiles = lines.filter(({ file }) => file !== undefined);
  const lastHosts = new Map(ofFiles.map(({ event, host }) => [event, host]));
  const sharedEvents = new Set(ofFiles.flatMap(({ event, host }) => (host === lastHosts.get(event) ? [] : event)));
  const isShared = ({ file, event }: Line): boolean => file !== undefined && sharedEvents.has(event);
  const onlyOpenCall = ({ host, at }: Line): NamedCall | undefined => {
    const open = calls.filter((call) => call.host === host && call.from <= at && at <= call.to);
    return open.length === 1 ? open[0] : undefined;
  };
  const parentOf = (line: Line): number | undefined => {
    if (isShared(line)) return undefined;
    let at = recordOf(line);
    if (trace[roots[at]?.from ?? -1]?.event === line.event) return undefined;
    while (at >= 0 && (trace[at]!.event === line.event || !events.has(trace[at]!.event))) at = causes[at]!;
    return trace[at]?.event;
  };
  const callOf = (line: Line): NamedCall | undefined => (isShared(line) ? onlyOpenCall(line) : roots[recordOf(line)]);
  return { calls, callOf, parentOf, eventAt: (at) => trace[at]?.event };
}
