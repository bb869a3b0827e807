/**
 * Which record of a trace caused which. Within an event its first record causes the others, or what a client asked in
 * it does; the first record is caused by a record of another event: the one that sent the message which arrives, or
 * else that event's first. What a fault made different stands next to its record and causes nothing.
 */
import type { TraceRecord } from "../../sim/trace.ts";
import { isRecord, type Trace, typed } from "../../sim/trace-records.ts";
import { concurrentSendsOf } from "./concurrent-calls.ts";

/** By record: the index of the one that caused it; -1 when the scenario did. */
export function causesOf(trace: readonly TraceRecord[]): Int32Array {
  const causes = new Int32Array(trace.length).fill(-1);
  const heads = headsOf(trace);
  let inEvent = -1;
  trace.forEach((record, i) => {
    // What happens before the first event is the scenario's doing.
    if (record.event === 0) return;
    const head = heads.get(record.event)!; // every event of the trace has one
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

/** By event: the index of its first record, or of the first that is more than the effect of a fault. */
function headsOf(trace: readonly TraceRecord[]): ReadonlyMap<number, number> {
  const heads = new Map<number, number>();
  trace.forEach(({ event, action }, i) => {
    const head = heads.get(event);
    const isOnlyEffect = head !== undefined && trace[head]!.action === "nemesis.effect";
    if (head === undefined || (isOnlyEffect && action !== "nemesis.effect")) heads.set(event, i);
  });
  return heads;
}

/** From what a client asked, or the first cause there is, to the record itself. */
export function chainOf(trace: readonly TraceRecord[], causes: Int32Array, i: number): number[] {
  const chain = [i];
  for (let at = i; trace[at]!.action !== "client.invoke" && causes[at]! >= 0; ) {
    at = causes[at]!;
    chain.unshift(at);
  }
  return chain;
}

/** A trace with its causes, and the hosts that make the calls of the workload. */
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
 * From a record back to its first cause: a client's call, or the last time that a node acted by itself. A client that
 * tries again still does so for its call, whereas the timer of a node may have been set by anything.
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

/** A client only receives a wrong result. These are the records of the nodes that led to it, the latest first. */
export function answersBefore(causal: CausalTrace, end: number): readonly number[] {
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
