/** Where the state of a host came from, by what it observes of itself. */
import type { TraceRecord } from "../../sim/trace.ts";
import { type CausalTrace, type ChainLine, chainTo, inWords, recordsTo } from "./chain.ts";

type Fields = { readonly [name: string]: unknown };

/**
 * How a host came to the state that it had before a record: the message with which it last learned something, what led
 * to that, and the same for its sender, unless it was a client, over this many `hops`. Empty when the host observes
 * nothing of itself, or changed by itself.
 */
export function learnedBefore(causal: CausalTrace, host: string, before: number, hops: number): readonly ChainLine[] {
  const { trace } = causal;
  const { event } = trace[before]!;
  const change = trace.findLastIndex((record) => record.event < event && record.host === host && isChange(record));
  const message = change < 0 ? null : broughtBy(causal, change);
  if (message === null) return [];
  const chain = chainTo(causal, message);
  const [first] = chain;
  const isAsked = trace[first!.at]!.action === "client.invoke"; // the chain has the message at least
  return isAsked || hops === 1
    ? chain
    : [...learnedBefore(causal, trace[first!.at]!.host!, first!.at, hops - 1), ...chain];
}

/** The name of a step is in every record of one: it changes nothing. */
function isChange({ action, data }: TraceRecord): boolean {
  return action === "host.observe" && Object.keys(data!).some((field) => field !== "observed" && field !== "name");
}

/** What the host acted on in this record: the message that was sent to it, or the data that it read. */
function broughtBy(causal: CausalTrace, at: number): number | null {
  const { trace } = causal;
  const { host } = trace[at]!;
  const isBringing = ({ action, host: on, data }: TraceRecord): boolean =>
    (action === "net.send" && data!["to"] === host) || (action === "net.data" && on === host);
  return recordsTo(causal, at).findLast((i) => isBringing(trace[i]!)) ?? null;
}

/**
 * What a violation contradicts: the host's last observation of the same kind about the same thing, which is whatever
 * the violation names. Returns the message that led to it, and its chain. Where there is none, the last observation of
 * another kind about that thing; empty when there is none either.
 */
export function contradictedBy(causal: CausalTrace, violation: number): readonly ChainLine[] {
  const { trace } = causal;
  const { event, data } = trace[violation]!;
  const observed = trace.findLastIndex(
    (record, i) => i < violation && record.event === event && record.action === "host.observe",
  );
  if (observed < 0) return [];
  const things = thingsIn(trace, observed, String(data!["details"]));
  const thing = things.get(observed);
  if (thing === undefined) return [];
  const earlier = [...things].findLast(([i, other]) => i < observed && isSame(other, thing));
  if (earlier === undefined) return lastAbout(trace, violation, Object.values(thing));
  const message = broughtBy(causal, earlier[0]);
  return message === null ? [] : chainTo(causal, message);
}

/** By observation of the same kind and host, up to this one: which of the things it is about that the text names. */
function thingsIn(trace: readonly TraceRecord[], observed: number, text: string): ReadonlyMap<number, Fields> {
  const { host, data } = trace[observed]!;
  const things = new Map<number, Fields>();
  let fields: Fields = {};
  for (const [i, record] of trace.slice(0, observed + 1).entries()) {
    if (record.host !== host) continue;
    if (record.action === "host.boot") fields = {};
    if (record.action !== "host.observe" || record.data!["observed"] !== data!["observed"]) continue;
    fields = { ...fields, ...record.data };
    const named = Object.entries(fields).filter(([, value]) => value !== host && isNamedIn(text, value));
    if (named.length > 0) things.set(i, Object.fromEntries(named));
  }
  return things;
}

function isSame(left: Fields, right: Fields): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}

function lastAbout(trace: readonly TraceRecord[], violation: number, values: readonly unknown[]): readonly ChainLine[] {
  const { host, event } = trace[violation]!;
  const isAbout = ({ action, data }: TraceRecord): boolean =>
    action === "host.observe" && Object.values(data!).some((value) => values.includes(value));
  const at = trace.findLastIndex((record) => record.event < event && record.host === host && isAbout(record));
  return at < 0 ? [] : [{ at, text: inWords(trace[at]!) }];
}

/** It stands there as a word, not as a part of one. */
function isNamedIn(text: string, value: unknown): boolean {
  if (typeof value !== "string" || value.length < 2) return false;
  const at = text.indexOf(value);
  return at >= 0 && !/\w/.test(text[at - 1] ?? "") && !/\w/.test(text[at + value.length] ?? "");
}
