/**
 * Attributes messages to calls that a client started in the same event. Such calls share their events, so the causal
 * chain cannot distinguish them.
 */
import type { TraceRecord } from "../../sim/trace.ts";
import { typed } from "../../sim/trace-records.ts";

/**
 * Calls that one client started in one event. `owners` maps each word of their keys and values to the trace index of
 * the only call that has it, or to -1 if several do.
 */
type Group = { readonly event: number; readonly owners: Map<string, number>; size: number };

/**
 * For clients with concurrent calls, maps the trace index of each send to that of its `client.invoke`, or to -1 if
 * unknown. A send is attributed if it precedes the next invocation, or if the message contains the call's key and value
 * and nothing unique to another call.
 */
export function concurrentSendsOf(trace: readonly TraceRecord[]): ReadonlyMap<number, number> {
  const found = new Map<number, number>();
  const groups = new Map<string | null, Group>();
  const argumentsOf = new Map<number, string[]>();
  let latest = -1;
  let sends: number[] = [];
  for (const [at, { action, host, event, data }] of typed(trace).entries()) {
    if (action === "client.invoke") {
      if (groups.get(host)?.event === event) for (const send of sends) found.set(send, latest);
      else groups.set(host, { event, owners: new Map(), size: 0 });
      const group = groups.get(host)!;
      group.size++;
      argumentsOf.set(at, wordsOf([data.key, data.value]));
      for (const word of argumentsOf.get(at)!) group.owners.set(word, group.owners.has(word) ? -1 : at);
      latest = at;
      sends = [];
    } else if (action === "net.send" || action === "net.write") {
      sends.push(at);
      const group = groups.get(host);
      if (group === undefined || group.size === 1) continue;
      const words = wordsOf([data.messages, action === "net.send" ? data.content : data.requests]);
      // Ignore bare numbers, which could also be counters of the protocol.
      const owners = words.filter((word) => /\D/.test(word)).map((word) => group.owners.get(word) ?? -1);
      const [call = -1, other] = new Set(owners.filter((owner) => owner >= 0));
      const isCertain = other === undefined && argumentsOf.get(call)?.every((word) => words.includes(word));
      found.set(at, isCertain ? call : -1);
    }
  }
  return found;
}

function wordsOf(parts: readonly unknown[]): string[] {
  return [...new Set(JSON.stringify(parts).match(/\w+/g))].filter((word) => word !== "null");
}
