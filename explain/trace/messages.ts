/** Reconstructs the messages of a trace, with their arrivals and their replies. */
import { shownOf } from "../../servers/decoders.ts";
import { PUSHED } from "../../servers/redis/decoder.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { type RecordOf, typed } from "../../sim/trace-records.ts";

export type Message = {
  /** The trace index of the message's `net.send` or `net.write`. */
  readonly at: number;
  readonly record: RecordOf<"net.send" | "net.write">;
  readonly from: string;
  readonly to: string;
  /** The message's decoded text, or null if the trace does not have it. */
  readonly text: string | null;
  /** The trace indexes at which the receiver got the complete message: none, one, or more for a duplicated datagram. */
  readonly arrivals: number[];
  /** True if the message's protocol expects a reply to it. */
  readonly isRequest: boolean;
  reply: Message | null;
  isReply: boolean;
  /** True if the receiver has read some of the message's bytes. Relevant only if the complete message never arrived. */
  isBegun?: boolean;
};

/** Text appended to the status of an HTTP response that its server never finished. */
export const STILL_OPEN = "(the response is still open)";

/** One direction of a connection. */
type Direction = {
  /** The messages that the receiver has not fully read, each with its start and end offsets in the stream. */
  readonly unread: { readonly message: Message; readonly start: number; readonly end: number }[];
  /** The partial writes of a response in progress. The complete response supersedes them. */
  readonly parts: Message[];
  /** The requests sent in this direction that await a reply, by stream id. */
  readonly unanswered: Map<number, Message[]>;
  /** The stream offset at which the last complete message ends. */
  endOfLast: number;
  readTo: number;
};

export function messagesOf(trace: readonly TraceRecord[]): readonly Message[] {
  const all: Message[] = [];
  const datagrams = new Map<string, Message>();
  const directions = new Map<string, Direction>();
  const directionOf = (key: string): Direction => {
    if (!directions.has(key))
      directions.set(key, { unread: [], parts: [], unanswered: new Map(), endOfLast: 0, readTo: 0 });
    return directions.get(key)!;
  };
  for (const [at, record] of typed(trace).entries()) {
    const { action, host, data } = record;
    if (action === "net.send") {
      all.push(messageOf(at, record, data.messages?.[0] ?? null));
      datagrams.set(`${host} ${data.to} ${data.ordinal}`, all.at(-1)!);
    } else if (action === "net.deliver") datagrams.get(`${data.from} ${host} ${data.ordinal}`)?.arrivals.push(at);
    // A new connection may reuse the ports of an earlier one, so discard the old state. Nothing is written before
    // `net.open`.
    else if (action === "net.open") directions.delete(`${host}:${data.port} ${data.peer}:${data.peerPort}`);
    else if (action === "net.data")
      read(directionOf(`${data.peer}:${data.peerPort} ${host}:${data.port}`), at, data.position);
    else if (action === "net.write") {
      const ends = [`${host}:${data.port}`, `${data.to}:${data.peerPort}`];
      all.push(...written(at, record, directionOf(ends.join(" ")), directionOf(ends.toReversed().join(" "))));
    }
  }
  return all;
}

function messageOf(at: number, record: Message["record"], text: string | null, isRequest = false): Message {
  return {
    at,
    record,
    from: record.host,
    to: record.data.to,
    text,
    arrivals: [],
    isRequest,
    reply: null,
    isReply: false,
  };
}

function written(at: number, record: RecordOf<"net.write">, own: Direction, other: Direction): Message[] {
  const { requests = [], responses = [], messages = [], streams, status, part, position, length } = record.data;
  const added: Message[] = [];
  const add = (text: string | null, isRequest = false): Message => {
    added.push(messageOf(at, record, text, isRequest));
    return added.at(-1)!;
  };
  const ask = (request: Message, stream: number): void => {
    if (!own.unanswered.has(stream)) own.unanswered.set(stream, []);
    own.unanswered.get(stream)!.push(request);
  };
  const answer = (reply: Message, stream: number): void => {
    const request = other.unanswered.get(stream)?.shift();
    for (const each of own.parts.splice(0)) each.isReply = true;
    if (request === undefined) return;
    request.reply = reply;
    reply.isReply = true;
  };
  for (const text of requests)
    if (shownOf(record.data.protocol ?? "").oneWay?.test(text)) add(text);
    else ask(add(text, true), 0);
  for (const text of responses)
    if (text.startsWith(PUSHED)) add(text);
    else answer(add(text), 0);
  for (const [i, text] of messages.entries()) {
    const stream = streams?.[i] ?? 0;
    if (stream === 0) add(text);
    else if (/^\S* reply /.test(text)) answer(add(text), stream);
    else ask(add(text, !text.endsWith(" cancelled")), stream);
  }
  // A message may have begun in earlier writes, which the receiver may have read by now.
  const start = added.length > 0 ? own.endOfLast : position - length;
  if (added.length > 0) own.endOfLast = position;
  const open = status === undefined ? undefined : other.unanswered.get(0)?.[0];
  if (open !== undefined) open.reply = Object.assign(add(`${status} ${STILL_OPEN}`), { isReply: true });
  if (part !== undefined) own.parts.push(add(part));
  if (added.length === 0) add(null);
  own.unread.push(...added.map((message) => ({ message, start, end: position })));
  added[0]!.isBegun = own.readTo > start;
  return added;
}

function read(direction: Direction, at: number, position: number): void {
  const { unread } = direction;
  direction.readTo = position;
  while (unread.length > 0 && unread[0]!.end <= position) unread.shift()!.message.arrivals.push(at);
  for (const { message, start } of unread) message.isBegun ||= start < position;
}
