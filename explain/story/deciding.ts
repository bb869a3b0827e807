/** The steps that follow from a violation by rule. tests/explanations/rules.fixture.ts checks them against the trace. */
import { isOfClient, isRecord, recordsOf } from "../../sim/trace-records.ts";
import type { Recording } from "../reruns/recording.ts";
import { type CausalTrace, recordsBefore } from "../trace/causes.ts";
import { fileCallLines } from "./file-steps.ts";
import type { Call, Focus } from "./focus.ts";
import { type Delivery, hasName, type Line, lineAt } from "./line.ts";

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
  // The trace does not tell a timer from the first boot from an act of the scenario.
  if (NO_TIMER.test(action) || cause === 0 || host === null) return own.slice(0, 1);
  const text = `${host} runs a timer that goes back to #${cause}`;
  return [{ ...lineAt(trace, start, "finding", text), at: start - 0.75 }];
}

/** The messages that the client received while a call was open, and those that were still on their way at its end. */
export function repliesTo({ host, from, to }: Call, lines: readonly Line[]): { received: Line[]; late: Line[] } {
  const received = delivering(lines, (each) => each.to === host && each.at > from && each.at < to);
  const isLate = ({ at, message }: Line): boolean => {
    const own = message?.deliveries.filter((each) => each.to === host) ?? [];
    return at > from && own.length > 0 && own.every((each) => each.at > to);
  };
  return { received, late: lines.filter(isLate) };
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

/**
 * The file calls that the operations of the proof began, at their clients and at the servers that those asked. A pending
 * one, on any host, was not done when its operation returned, or when the wrong one began or returned.
 */
export function fileWorkOf(
  { calls, until }: Focus,
  lines: readonly Line[],
  recording: Recording,
  causal: CausalTrace,
): { begun: Line[]; pending: Line[] } {
  const stored = lines.filter(({ sort }) => sort === "stored" || sort === "file");
  const begun: Line[] = [];
  const pending: Line[] = [];
  for (const line of [...stored, ...fileCallLines(recording, stored)].filter(({ at }) => at < until)) {
    const record = [Math.floor(line.at), Math.ceil(line.at)].find((at) => causal.trace[at]?.event === line.event);
    const chain = record === undefined ? [] : recordsBefore(causal, record);
    const call = calls.find(({ from }) => from < line.at && chain.at(-1) === from);
    if (call === undefined) continue;
    const { at, host, sort, doneAt } = line;
    const isDirect = chain.every((each) => [host, call.host].includes(causal.trace[each]!.host!));
    if ([call.to, calls[0]!.from, until].some((moment) => at < moment && moment < (doneAt ?? 0))) pending.push(line);
    // A call that was done in time has the line of its effect. Of a server's calls, those with data are enough.
    else if (sort === "stored" ? isDirect : host === call.host && doneAt === undefined) begun.push(line);
  }
  return { begun, pending };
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
    const request = lines.find((line) => line.at > since[0]! && line.message && line.host === host);
    return [events.findLast(({ at }) => at < first), request, call, ...latest].filter((line) => line !== undefined);
  });
}
