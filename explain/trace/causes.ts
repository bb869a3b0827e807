/**
 * Computes which record of a trace caused which.
 * - Within an event, a record is caused by the latest client invocation in that event, or else by the event's first
 *   record.
 * - An event's first record is caused by the send of the arriving message, or else by the first record of the causing
 *   event.
 * - A `nemesis.effect` record only annotates its neighbour, and causes nothing.
 */
import type { TraceRecord } from "../../sim/trace.ts";
import { isRecord, type Trace, typed } from "../../sim/trace-records.ts";
import { concurrentSendsOf } from "./concurrent-calls.ts";

/** Returns, for each record, the index of the record that caused it, or -1 if the scenario itself did. */
export function causesOf(trace: readonly TraceRecord[]): Int32Array {
  const causes = new Int32Array(trace.length).fill(-1);
  const heads = headsOf(trace);
  let inEvent = -1;
  trace.forEach((record, i) => {
    // Records before the first event are caused by the scenario's setup.
    if (record.event === 0) return;
    const head = heads.get(record.event)!; // Every event of the trace has a first record.
    if (i > head) {
      causes[i] = inEvent;
      if (record.action === "client.invoke") inEvent = i;
      return;
    }
    if (record.cause > 0) causes[i] = senderOf(typed(trace), heads.get(record.cause) ?? -1, trace[head]);
    inEvent = head;
  });
  for (const [send, call] of concurrentSendsOf(trace))
    if (call >= 0 && trace[causes[send]!]?.action === "client.invoke") causes[send] = call;
  return causes;
}

/**
 * Maps each event to the index of its first record, skipping leading `nemesis.effect` records if the event has others.
 */
function headsOf(trace: readonly TraceRecord[]): ReadonlyMap<number, number> {
  const heads = new Map<number, number>();
  trace.forEach(({ event, action }, i) => {
    const head = heads.get(event);
    const isOnlyEffect = head !== undefined && trace[head]!.action === "nemesis.effect";
    if (head === undefined || (isOnlyEffect && action !== "nemesis.effect")) heads.set(event, i);
  });
  return heads;
}

/**
 * Returns the causal chain of record `i` as trace indexes, from the client invocation (or the earliest cause) to the
 * record itself.
 */
export function chainOf(trace: readonly TraceRecord[], causes: Int32Array, i: number): number[] {
  const chain = [i];
  for (let at = i; trace[at]!.action !== "client.invoke" && causes[at]! >= 0; ) {
    at = causes[at]!;
    chain.unshift(at);
  }
  return chain;
}

/** A trace with the cause of each record, and the names of the client hosts. */
export type CausalTrace = {
  readonly trace: readonly TraceRecord[];
  readonly causes: Int32Array;
  readonly clients: ReadonlySet<string | null>;
};

export function causalTrace(trace: readonly TraceRecord[]): CausalTrace {
  const clients = new Set(trace.filter(({ action }) => action === "client.invoke").map(({ host }) => host));
  return { trace, causes: causesOf(trace), clients };
}

/**
 * Returns the causal chain from record `last` backwards, as trace indexes. It ends at a client invocation or at a
 * node's timer, which anything may have set. A client's timer does not end it, because a retry still belongs to the
 * call.
 */
export function recordsBefore({ trace, causes, clients }: CausalTrace, last: number): readonly number[] {
  const chain = [last];
  for (let at = last; trace[at]!.action !== "client.invoke" && causes[at]! >= 0; ) {
    const { action, host, timeUs } = trace[at]!;
    const isArrival = /^(net|disk)\./.test(action) && action !== "net.send" && action !== "net.write";
    at = causes[at]!;
    if (trace[at]!.timeUs < timeUs && !isArrival && !clients.has(host)) break;
    chain.push(at);
  }
  return chain;
}

/**
 * Returns the indexes of the nodes' records that led to the wrong result at client record `end`, latest first. Empty if
 * `end` is not a client's record.
 */
export function nodeRecordsBefore(causal: CausalTrace, end: number): readonly number[] {
  const { trace, clients } = causal;
  if (!clients.has(trace[end]!.host)) return [];
  return recordsBefore(causal, end).filter((at) => {
    const { host, action } = trace[at]!;
    return host !== null && !clients.has(host) && action !== "net.segment";
  });
}

function senderOf(trace: Trace, first: number, arrival: TraceRecord | undefined): number {
  if (first < 0 || !isRecord(arrival, "net.deliver", "net.drop", "net.late", "net.hold")) return first;
  for (let at = first; trace[at]?.event === trace[first]!.event; at++) {
    const { action, data } = trace[at]!;
    if (action === "net.send" && data.to === arrival.host && data.ordinal === arrival.data.ordinal) return at;
  }
  return first;
}
