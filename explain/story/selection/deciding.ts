/** The steps that follow from a violation by rule. tests/explanations/rules.fixture.ts checks them against the trace. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { isOfClient, isRecord, recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { type CausalTrace, recordsBefore } from "../../trace/causes.ts";
import type { Call, Focus } from "../focus/focus.ts";
import { type Delivery, hasName, type Line, lineAt } from "../lines/line.ts";
import { ms } from "../lines/words.ts";

const CHAIN_MAX = 3;
const NO_TIMER = /^(net\.(?!send|write)|host\.(boot|resume)|action\.|client\.invoke|nemesis\.)/;

/** The delivery or timer that started the event of a record. Work that waits for the disk belongs to what began it. */
export function startOf(at: number, lines: readonly Line[], causal: CausalTrace): Line[] {
  const { trace } = causal;
  const chain = recordsBefore(causal, at);
  const isStart = (each: number, i: number): boolean => {
    const { action, timeUs } = trace[each]!;
    const cause = trace[chain[i + 1] ?? -1];
    return cause === undefined || NO_TIMER.test(action) || (cause.timeUs < timeUs && !action.startsWith("disk."));
  };
  const start = chain.find(isStart)!; // the chain has an end
  const { action, event, cause, host, data } = trace[start]!;
  const own = lines.filter((line) => line.event === event && line.host === host);
  if (action === "net.deliver" || action === "net.data") {
    const sender = String(data!["from"] ?? data!["peer"]);
    const worded = own.find((line) => line.sentence && hasName(line.sentence.text, sender));
    return worded ? [worded] : delivering(lines, (each) => each.at === start).slice(-1);
  }
  if (NO_TIMER.test(action) || event === 0 || host === null) return own.slice(0, 1);
  const text = `${host} runs a timer ${cause === 0 ? "of its first boot or of the scenario" : `that goes back to #${cause}`}`;
  return [{ ...lineAt(trace, start, "finding", text), at: start - 0.75 }];
}

/** For a check of what clients report, such as that they hold a lock: the calls with which the named ones got there. */
export function reportedCallsIn(lines: readonly Line[], { hosts }: Focus, { reports }: Recording): Call[] {
  return [...hosts].flatMap((host) => {
    const last = lines.findLast((line) => line.host === host && line.sentence);
    const before = last && reports.findLast((each) => each.host === host && each.event < last.event);
    return before ? { host, from: before.at, to: last.at } : [];
  });
}

/** The messages that the clients received during the wrong calls. */
export function repliesIn(lines: readonly Line[], { wrong }: Focus): Line[] {
  return delivering(lines, ({ to, at }) => wrong.some((call) => to === call.host && at > call.from && at < call.to));
}

/** The last messages that caused one another, up to this record. A reply may be meant for an earlier request. */
export function chainTo(end: number, lines: readonly Line[], causal: CausalTrace): Line[] {
  const arrivals = recordsBefore(causal, end).filter((at) => isRecord(causal.trace[at], "net.deliver", "net.data"));
  const latest = arrivals.slice(0, CHAIN_MAX);
  return delivering(lines, ({ at }) => latest.includes(at));
}

export function firstRequestOf({ host, from, to }: Call, lines: readonly Line[]): Line | undefined {
  return lines.find((line) => line.message && line.host === host && line.at >= from && line.at < to);
}

/** The mark of a message that missed the wrong call, or of a file call that outlasted an operation; otherwise "". */
export function latenessOf(
  { at, host, message, doneAt = 0 }: Line,
  { calls, wrong, until }: Focus,
  { trace }: CausalTrace,
): string {
  const misses = (call: Call): boolean => {
    const replies = at > call.from && at < call.to ? message?.deliveries.filter(({ to }) => to === call.host) : [];
    return !!replies?.length && replies.every((each) => each.at > call.to);
  };
  if (wrong.some(misses)) return "arrives after the call returned";
  const [call] = calls;
  if (call === undefined) return "";
  const isCrash = (record: TraceRecord): boolean =>
    record.host === host && isRecord(record, "host.kill", "host.power-loss");
  const isOpenAt = (moment: number): boolean =>
    at < moment && moment < doneAt && !trace.slice(at, moment).some(isCrash);
  if (![call.from, until, ...calls.map(({ to }) => to)].some(isOpenAt)) return "";
  return doneAt <= until ? `pending until ${ms(trace[doneAt - 1]!.timeUs)}` : "pending";
}

function delivering(lines: readonly Line[], isWanted: (delivery: Delivery) => boolean): Line[] {
  return lines.filter(({ message }) => message?.deliveries.some(isWanted));
}

/** Each host that goes down, with the data that it loses and its restart. */
export function outagesIn(lines: readonly Line[], { trace }: CausalTrace): Line[] {
  const stops = new Set(recordsOf(trace, "host.kill", "host.power-loss").map(({ host, event }) => `${host} ${event}`));
  return lines.filter(
    ({ sort, host, event, loses }) =>
      loses === "memory" ||
      loses === "data" ||
      ((sort === "machine" || sort === "observation") && stops.has(`${host} ${event}`)),
  );
}

/** The file calls that the operations of the proof began: at their clients and the servers that those asked, or pending anywhere. */
export function fileWorkIn(lines: readonly Line[], focus: Focus, causal: CausalTrace): Line[] {
  return lines.filter((line) => {
    const { at, event, host, sort, doneAt, file } = line;
    if (sort !== "stored" && sort !== "file") return false;
    const record = [Math.floor(at), Math.ceil(at)].find((each) => causal.trace[each]?.event === event);
    const chain = record === undefined ? [] : recordsBefore(causal, record);
    // The trace does not tell apart the file calls of operations that a client begins in one event.
    const began = causal.trace[chain.at(-1) ?? -1]?.event;
    const isCause = ({ from, host: client }: Call): boolean =>
      from < at && (client === host ? causal.trace[from]!.event === began : from === chain.at(-1));
    const call = focus.calls.find(isCause);
    if (call === undefined) return false;
    if (latenessOf(line, focus, causal) !== "") return true;
    // A call that was done in time has the line of its effect. Of a server's calls, those with data are enough.
    if (sort === "file" && file?.verb !== "write") return host === call.host && doneAt === undefined;
    return chain.every((each) => [host, call.host].includes(causal.trace[each]!.host!));
  });
}

/**
 * For each client that no longer succeeds: its first such call with a message, and the last event of its connections
 * before that. For those and for the clients that the violation names: the last event of their connections to each peer.
 */
export function stuckClientsIn(all: readonly Line[], { hosts, until }: Focus, { trace, clients }: CausalTrace): Line[] {
  const lines = all.filter(({ at }) => at < until);
  return [...clients].flatMap((host) => {
    const entries = trace.flatMap((record, at) => (record.host === host && isOfClient(record) ? at : []));
    const since = entries.slice(entries.findLastIndex((at) => isRecord(trace[at], "client.ok")) + 1);
    const first = since.find((at) => !isRecord(trace[at], "client.invoke")) ?? since[0];
    const events = lines.filter((line) => line.sort === "connection" && line.host === host);
    const latest = [...new Map(events.map((line) => [line.peers[0], line])).values()];
    if (first === undefined) return hosts.has(host!) ? latest : [];
    const call = lines.find(({ at, sort }) => at === first && sort === "operation");
    const request = firstRequestOf({ host: host!, from: since[0]!, to: until }, lines);
    return [events.findLast(({ at }) => at < first), request, call, ...latest].filter((line) => line !== undefined);
  });
}
