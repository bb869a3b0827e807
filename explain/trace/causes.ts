/**
 * Which record of a trace caused which. Within an event its first record causes the others, or what a client asked in
 * it does; the first record is caused by a record of another event: the one that sent the message which arrives, or
 * else that event's first. What a fault made different stands next to its record and causes nothing.
 */
import type { TraceRecord } from "../../sim/trace.ts";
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
    if (record.cause > 0) causes[i] = senderOf(trace, heads.get(record.cause) ?? -1, trace[head]!);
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

function senderOf(trace: readonly TraceRecord[], first: number, { action, host, data }: TraceRecord): number {
  if (first < 0 || !action.startsWith("net.")) return first;
  for (let at = first; trace[at]?.event === trace[first]!.event; at++) {
    const sent = trace[at]!;
    if (sent.action === "net.send" && sent.data?.["to"] === host && sent.data?.["ordinal"] === data?.["ordinal"])
      return at;
  }
  return first;
}
