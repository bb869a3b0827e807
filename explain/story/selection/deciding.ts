/**
 * Finds the steps that an explanation must show for a violation, by fixed rules. tests/explanations/rules.fixture.ts
 * checks them against the trace.
 */
import type { TraceRecord } from "../../../sim/trace.ts";
import { isOfClient, isRecord, recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { type CausalTrace, recordsBefore } from "../../trace/causes.ts";
import type { Call, Focus } from "../focus/focus.ts";
import { type Delivery, hasName, type Line, lineAt } from "../lines/line.ts";
import { ms } from "../lines/words.ts";

const CHAIN_MAX = 3;
const NO_TIMER = /^(net\.(?!send|write)|host\.(boot|resume)|action\.|client\.invoke|nemesis\.)/;

/**
 * Returns the line of the delivery or timer that started the event of record `at`. Work that resumes after a disk wait
 * is attributed to its original trigger.
 */
export function startOf(at: number, lines: readonly Line[], causal: CausalTrace): Line[] {
  const { trace } = causal;
  const chain = recordsBefore(causal, at);
  const isStart = (each: number, i: number): boolean => {
    const { action, timeUs } = trace[each]!;
    const cause = trace[chain[i + 1] ?? -1];
    return cause === undefined || NO_TIMER.test(action) || (cause.timeUs < timeUs && !action.startsWith("disk."));
  };
  const start = chain.find(isStart)!; // The last record of the chain always matches.
  const { action, event, cause, host, data } = trace[start]!;
  const own = lines.filter((line) => line.event === event && line.host === host);
  if (action === "net.deliver" || action === "net.data") {
    const sender = String(data!["from"] ?? data!["peer"]);
    const worded = own.find((line) => line.sentence && hasName(line.sentence.text, sender));
    return worded ? [worded] : delivering(lines, (each) => each.at === start).slice(-1);
  }
  if (NO_TIMER.test(action) || event === 0 || host === null) return own.slice(0, 1);
  // Identify the event that set the timer by its time, because it may have no line of its own. Say "at or after",
  // because a later event that left no trace record may have set the timer.
  const causeUs = trace.find((record) => record.event === cause)?.timeUs;
  const origin = causeUs === undefined ? "" : ` that was set at or after ${ms(causeUs)}`;
  const text = `${host} runs a timer${cause === 0 ? " of its first boot or of the scenario" : origin}`;
  return [{ ...lineAt(trace, start, "finding", text), at: start - 0.75 }];
}

/**
 * For a check of what clients report, such as holding a lock: returns, for each host of the violation, the span between
 * its last two reports as a call.
 */
export function reportedCallsIn(lines: readonly Line[], { hosts }: Focus, { reports }: Recording): Call[] {
  return [...hosts].flatMap((host) => {
    const last = lines.findLast((line) => line.host === host && line.sentence);
    const before = last && reports.findLast((each) => each.host === host && each.event < last.event);
    return before ? { host, from: before.at, to: last.at } : [];
  });
}

/** Returns the messages that clients received during their calls with wrong results. */
export function repliesIn(lines: readonly Line[], { wrong }: Focus): Line[] {
  return delivering(lines, ({ to, at }) => wrong.some((call) => to === call.host && at > call.from && at < call.to));
}

/**
 * Returns the last few messages in the causal chain that leads to record `end`. They can reveal that a reply was meant
 * for an earlier request.
 */
export function chainTo(end: number, lines: readonly Line[], causal: CausalTrace): Line[] {
  const arrivals = recordsBefore(causal, end).filter((at) => isRecord(causal.trace[at], "net.deliver", "net.data"));
  const latest = arrivals.slice(0, CHAIN_MAX);
  return delivering(lines, ({ at }) => latest.includes(at));
}

function firstRequestOf({ host, from, to }: Call, lines: readonly Line[]): Line | undefined {
  return lines.find((line) => line.message && line.host === host && line.at >= from && line.at < to);
}

/** Returns a label for a message that arrived only after the call with the wrong result had returned, or else "". */
export function latenessOf({ at, message }: Line, { wrong }: Focus): string {
  const misses = (call: Call): boolean => {
    const replies = at > call.from && at < call.to ? message?.deliveries.filter(({ to }) => to === call.host) : [];
    return !!replies?.length && replies.every((each) => each.at > call.to);
  };
  return wrong.some(misses) ? "arrives after the call returned" : "";
}

/**
 * Returns a remark with the time at which a request's reply arrives, if the caller does or receives something else among
 * the `shown` steps before then. The reply shares the request's line, so it would otherwise seem to come first.
 */
export function replyArrivalText(line: Line, shown: readonly Line[], trace: readonly TraceRecord[]): string {
  const { host, event, message, repeats = [] } = line;
  const arrival = message?.isRequest ? message.deliveries.find(({ to }) => to === host)?.at : undefined;
  if (arrival === undefined || arrival === Infinity || repeats.length > 0 || message!.fates.length > 0) return "";
  const isMeanwhile = (at: number): boolean => at > line.at && at < arrival;
  const isOvertaking = (other: Line): boolean =>
    (other.host === host && other.event > event && isMeanwhile(other.at)) ||
    (other.message?.deliveries ?? []).some(({ from, to, sentAt, at }) =>
      other.at > line.at ? to === host && isMeanwhile(at) : from === host && isMeanwhile(sentAt),
    );
  const isOvertaken = shown.some((other) => other !== line && isOvertaking(other));
  return isOvertaken ? ` (the reply arrives at ${ms(trace[arrival]!.timeUs)})` : "";
}

function delivering(lines: readonly Line[], isWanted: (delivery: Delivery) => boolean): Line[] {
  return lines.filter(({ message }) => message?.deliveries.some(isWanted));
}

/** Returns the lines that show each crash of a host, the data that it lost, and its restart. */
export function outagesIn(lines: readonly Line[], { trace, clients }: CausalTrace, focus: Focus): Line[] {
  const stops = new Set(recordsOf(trace, "host.kill", "host.power-loss").map(({ host, event }) => `${host} ${event}`));
  const involved = lines.filter(({ host }) => !focus.compared || !clients.has(host) || focus.hosts.has(host));
  return involved.filter(
    ({ sort, host, event, loses }) =>
      loses === "memory" ||
      loses === "data" ||
      ((sort === "machine" || sort === "observation") && stops.has(`${host} ${event}`)),
  );
}

/**
 * Returns the file calls caused by the operations that demonstrate the violation: the writes at their clients and at
 * the servers that they contacted, and the calls on any host that were still pending when such an operation returned.
 */
export function fileWorkIn(lines: readonly Line[], { calls }: Focus, causal: CausalTrace): Line[] {
  return lines.filter(({ at, event, host, sort, doneAt, file }) => {
    if (sort !== "stored" && sort !== "file") return false;
    const record = [Math.floor(at), Math.ceil(at)].find((each) => causal.trace[each]?.event === event);
    const chain = record === undefined ? [] : recordsBefore(causal, record);
    // Match by event, because the trace does not distinguish the file calls of operations that a client starts in one
    // event.
    const began = causal.trace[chain.at(-1) ?? -1]?.event;
    const isCause = ({ from, host: client }: Call): boolean =>
      from < at && (client === host ? causal.trace[from]!.event === began : from === chain.at(-1));
    const call = calls.find(isCause);
    if (call === undefined) return false;
    if (at < call.to && call.to < (doneAt ?? 0)) return true;
    // Skip the start of a call that completed in time, since its effect has a line. For a server, show only calls with
    // data.
    if (sort === "file" && file?.verb !== "write") return host === call.host && doneAt === undefined;
    return chain.every((each) => [host, call.host].includes(causal.trace[each]!.host!));
  });
}

/**
 * Returns the lines that show how clients got stuck. For each client that no longer succeeds, these are its first
 * unsuccessful call, that call's first message, and the preceding connection event. These clients, and those that the
 * violation names, also get their last connection event with each peer.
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
