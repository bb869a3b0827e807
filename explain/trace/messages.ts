/** The messages of a trace: where each arrived, what it replied to, and the operation that caused it. */
import { PUSHED } from "../../servers/redis/decoder.ts";
import { UNACKNOWLEDGED } from "../../servers/mongodb/decoder.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { causesOf } from "./causes.ts";
import { concurrentSendsOf } from "./concurrent-calls.ts";

export type Message = {
  /** The index of its `net.send` or `net.write`. */
  readonly at: number;
  readonly from: string;
  readonly to: string;
  /** Null if the trace does not have it as text. */
  readonly text: string | null;
  /** The indexes of the records in which the receiver got all of it: none, one, or more for a duplicated datagram. */
  readonly arrivals: number[];
  /** Its protocol has a reply for it. */
  readonly isRequest: boolean;
  reply: Message | null;
  isReply: boolean;
};

/** Follows the status of an HTTP response that its server never ended. */
export const STILL_OPEN = "(the response is still open)";

type Texts = readonly string[] | undefined;

export function messagesOf(trace: readonly TraceRecord[]): readonly Message[] {
  const all: Message[] = [];
  const datagrams = new Map<string, Message>();
  /** By direction of a connection. */
  const unread = new Map<string, Message[]>();
  const parts = new Map<string, Message[]>();
  /** By direction and stream. */
  const unanswered = new Map<string, Message[]>();
  const listIn = (map: Map<string, Message[]>, key: string): Message[] => map.get(key) ?? map.set(key, []).get(key)!;
  for (const [at, { action, host, data }] of trace.entries()) {
    if (!action.startsWith("net.") || data === undefined) continue;
    const { to, from, peer, port, peerPort, ordinal, position } = data;
    const [own, other] = [`${host}:${port}`, `${to ?? peer}:${peerPort}`];
    const add = (text: string | null, isRequest = false): Message => {
      all.push({ at, from: host!, to: String(to), text, arrivals: [], isRequest, reply: null, isReply: false });
      return all.at(-1)!;
    };
    if (action === "net.send") datagrams.set(`${host} ${to} ${ordinal}`, add((data["messages"] as Texts)?.[0] ?? null));
    else if (action === "net.deliver") datagrams.get(`${from} ${host} ${ordinal}`)?.arrivals.push(at);
    else if (action === "net.open") {
      // The ports may be those of an earlier connection. An end writes nothing before it is open.
      unread.delete(`${own} ${other}`);
      for (const key of unanswered.keys()) if (key.startsWith(`${own} ${other} `)) unanswered.delete(key);
    } else if (action === "net.data") {
      const queue = listIn(unread, `${other} ${own}`);
      while (queue.length > 0 && Number(trace[queue[0]!.at]!.data!["position"]) <= Number(position))
        queue.shift()!.arrivals.push(at);
    } else if (action === "net.write") {
      const first = all.length;
      const answer = (reply: Message, stream: number): boolean => {
        const request = listIn(unanswered, `${other} ${own} ${stream}`).shift();
        // The whole response replaces its parts.
        for (const part of listIn(parts, `${own} ${other}`).splice(0)) part.isReply = true;
        if (request !== undefined) [request.reply, reply.isReply] = [reply, true];
        return reply.isReply;
      };
      for (const text of (data["requests"] as Texts) ?? [])
        if (text.endsWith(UNACKNOWLEDGED)) add(text);
        else listIn(unanswered, `${own} ${other} 0`).push(add(text, true));
      for (const text of (data["responses"] as Texts) ?? [])
        if (text.startsWith(PUSHED)) add(text);
        else answer(add(text), 0);
      for (const [i, text] of ((data["messages"] as Texts) ?? []).entries()) {
        const stream = (data["streams"] as readonly number[] | undefined)?.[i] ?? 0;
        if (stream === 0) add(text);
        else if (/^\S* reply /.test(text)) answer(add(text), stream);
        else listIn(unanswered, `${own} ${other} ${stream}`).push(add(text, !text.endsWith(" cancelled")));
      }
      const open = data["status"] === undefined ? undefined : unanswered.get(`${other} ${own} 0`)?.[0];
      if (open !== undefined) open.reply = Object.assign(add(`${data["status"]} ${STILL_OPEN}`), { isReply: true });
      if (typeof data["part"] === "string") listIn(parts, `${own} ${other}`).push(add(data["part"]));
      if (all.length === first) add(null);
      listIn(unread, `${own} ${other}`).push(...all.slice(first));
    }
  }
  return all;
}

/**
 * By the index of a `net.deliver` or `net.data`, the `client.invoke` of the sender's pending operation, if that caused
 * the message. A retry after a timeout counts for a datagram, but not on a connection: the timers of a guest share events.
 */
export function operationsOf(
  trace: readonly TraceRecord[],
  messages: readonly Message[],
): ReadonlyMap<number, TraceRecord> {
  const causes = causesOf(trace);
  const sent = new Map(messages.flatMap(({ at, arrivals }) => arrivals.map((arrival) => [arrival, at] as const)));
  const concurrent = concurrentSendsOf(trace);
  /** By process, its invocation. */
  const pending = new Map<unknown, number>();
  const isPending = (call: number): boolean => call >= 0 && pending.get(trace[call]!.data!["process"]) === call;
  /** By record: the invocation that it descends from, and whether a timer lies between them. */
  const origins: ({ readonly at: number; readonly isTimed: boolean } | undefined)[] = [];
  const found = new Map<number, TraceRecord>();
  for (const [at, { action, host, timeUs, data }] of trace.entries()) {
    const cause = sent.get(at) ?? causes[at]!;
    const origin = origins[cause];
    const isSending = action === "net.send" || action === "net.write";
    const isOfProgram = isSending || !/^(net|disk|nemesis)\./.test(action);
    if (action === "client.invoke") {
      pending.set(data!["process"], at);
      origins[at] = { at, isTimed: false };
    } else if (action.startsWith("client.")) pending.delete(data!["process"]);
    else if (concurrent.has(at) && isPending(concurrent.get(at)!))
      origins[at] = { at: concurrent.get(at)!, isTimed: false };
    else if (concurrent.has(at)) continue;
    // What a client sends after its operation has ended is its own business.
    else if (origin !== undefined && !(isSending && host === trace[origin.at]!.host && !isPending(origin.at)))
      origins[at] = isOfProgram && trace[cause]!.timeUs < timeUs ? { ...origin, isTimed: true } : origin;
    const isRead = action === "net.data" && sent.has(at) && origin?.isTimed === false;
    if (origin === undefined || !(isRead || action === "net.deliver")) continue;
    if (trace[origin.at]!.host === (data!["from"] ?? data!["peer"])) found.set(at, trace[origin.at]!);
  }
  return found;
}
