/**
 * Builds the lines of an explanation that show messages. A request shares a line with its reply, and a broadcast has
 * one line for all receivers.
 */
import { shownOf } from "../../../servers/decoders.ts";
import { mayWrite } from "../../../servers/kit/statement.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { isRecord, recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { lossReasons, overtakenAmong } from "../../trace/breaks.ts";
import { type Message, messagesOf } from "../../trace/messages.ts";
import { RPC_HELLO, UNNAMED_CALL, withRpcCalls } from "../../trace/rpc-calls.ts";
import { brief } from "./brief.ts";
import { changesNothing } from "../requests/exchanges.ts";
import type { Focus } from "../focus/focus.ts";
import { groupedBy } from "../state/schemas.ts";
import { hasName, type Line, lineAt, MESSAGE_ID, shapeOf } from "./line.ts";
import { listed, ms, TEXT_MAX, WHOLE_MAX } from "./words.ts";

/** Reports whether each message of a run was on time, late or lost. */
type Fates = {
  readonly of: (message: Message) => "lost" | "late" | null;
  /**
   * Returns a remark such as " (never arrives: partition)". It is normally empty for a punctual message, unless
   * `length` is WHOLE_MAX.
   */
  readonly text: (message: Message, length: number, subject?: string) => string;
  readonly isLate: (message: Message, arrival: number) => boolean;
};

/**
 * Returns a function that shortens `text` by eliding the parts that it shares with the previous text of the same
 * `kind`.
 */
type Abbreviate = (text: string, kind: string) => (length: number) => string;

const HEAD_MAX = 60;
const REPLY_MAX = 110;
/** A message is late if its latency exceeds twice the lowest latency between its two hosts by more than this. */
const LATE_US = 100_000;

export function messageLines(
  { outcome: { trace }, contents }: Recording,
  { values, orderedAt, isWhole = false }: Pick<Focus, "values"> & Partial<Focus> & { readonly isWhole?: boolean },
): Line[] {
  const sent = messagesOf(trace).flatMap((message) => {
    // A `Host` program sends datagrams as objects. The trace holds at most a prefix, so prefer the recorded contents.
    const { action, data } = message.record;
    const text =
      message.text ?? (action === "net.send" ? (contents?.get(message.at) ?? data.content ?? data.type) : null);
    return typeof text === "string" ? { ...message, text } : [];
  });
  const fates = fatesOf(trace, sent);
  const shown = withRpcCalls(sent).filter(
    (message) => !message.isReply && (isWhole || !isRoutineSetup(message, fates.of(message) === null)),
  );
  let requests = 0;
  // Group messages that differ only in their ids as one broadcast. Messages to clients are not grouped in that way,
  // because different ids there mean replies to different calls.
  const clients = new Set(recordsOf(trace, "client.invoke").map(({ host }) => host));
  const copies = groupedBy(withTransactions(shown), ({ record, from, to, text, isRequest }) => {
    if (isRequest) return `${requests++}`;
    return `${record.timeUs} ${from} ${isWhole || clients.has(to) ? text : text!.replace(MESSAGE_ID, "")}`;
  });
  // Messages whose ids differ are one broadcast only if one event sent them to different receivers, the network treated
  // them alike, and their ids differ only in a trailing number.
  const kindOf = (message: Message): string =>
    `${message.record.event} ${fates.of(message)} ${message.text!.match(MESSAGE_ID)?.map((id) => id.replace(/\d+$/, ""))}`;
  const isBroadcast = (group: readonly Message[]): boolean =>
    new Set(group.map(({ to }) => to)).size === group.length && new Set(group.map(kindOf)).size === 1;
  const groups = [...copies.values()].flatMap((group) =>
    isBroadcast(group) ? [group] : [...groupedBy(group, ({ text }) => text!).values()],
  );
  const latest = new Map<string, string>();
  const abbreviate: Abbreviate = (text, kind) => {
    const earlier = latest.get(kind);
    latest.set(kind, text);
    return (length) => brief(text, length, values, earlier);
  };
  // Give a late or duplicated datagram a line at its arrival, since it takes effect long after it was sent. If the
  // violation is about order, every arrival gets a line.
  const receipts = shown.flatMap((message) =>
    message.arrivals.flatMap((at, i): Line | [] => {
      const { from, to, text, record } = message;
      const isTrouble = record.action === "net.send" && (i > 0 || fates.isLate(message, at));
      if (!isTrouble && !orderedAt?.has(to)) return [];
      const words = (length = TEXT_MAX): string =>
        `${to} receives ${brief(text!, length, values)}${i > 0 ? " again" : ""}, which ${from} sent at ${ms(record.timeUs)}`;
      const facts = {
        peers: [from],
        data: text!,
        shape: `late ${shapeOf(text!)}`,
        changes: orderedAt?.has(to) ? to : undefined,
      };
      return { ...lineAt(trace, at, "receipt", ""), ...facts, words, isTrouble };
    }),
  );
  return [...groups.map((group) => sendingLine(trace, group, fates, abbreviate, values)), ...receipts];
}

function fatesOf(trace: readonly TraceRecord[], sent: readonly Message[]): Fates {
  const linkOf = ({ from, to }: Message): string => [from, to].sort().join();
  // Compare with each link's lowest latency. The median would hide a fault that delays most messages in one direction.
  const fastestUs = new Map<string, number>();
  for (const [link, own] of groupedBy(sent, linkOf)) {
    const timesUs = own.flatMap(({ arrivals, record }) => arrivals.map((at) => trace[at]!.timeUs - record.timeUs));
    fastestUs.set(link, timesUs.sort((x, y) => x - y)[0] ?? 0);
  }
  const isLate = (message: Message, arrival: number): boolean =>
    trace[arrival]!.timeUs - message.record.timeUs > LATE_US + 2 * fastestUs.get(linkOf(message))!;
  const of: Fates["of"] = (message) => {
    const [first, second] = message.arrivals;
    // A message that has not arrived may still be in flight when the run ends. It counts as lost only if it is overdue.
    if (first === undefined) return isLate(message, trace.length - 1) ? "lost" : null;
    return second !== undefined || isLate(message, first) ? "late" : null;
  };
  const reasonOf = lossReasons(trace);
  // A call with the text `UNNAMED_CALL` has sent only its handshake. The receiver may have read that handshake, so do
  // not claim that the message "is never read".
  const whyLost = (message: Message): string =>
    message.text === UNNAMED_CALL
      ? reasonOf(message).replace(/^is never read.*/, "its handshake does not complete")
      : reasonOf(message);
  const overtaken = overtakenAmong(sent);
  const text: Fates["text"] = (message, length, subject = "") => {
    const times = listed(message.arrivals.map((each) => ms(trace[each]!.timeUs)));
    if (of(message) !== null) return ` (${subject}${times === "" ? whyLost(message) : `arrives at ${times}`})`;
    if (length === WHOLE_MAX && times !== "") return ` (${subject}arrives at ${times})`;
    // Mention chunking and reordering only for raw messages. For requests and replies, a library's protocol handles
    // them.
    if (message.isRequest || message.isReply || times === "") return "";
    return message.isBegun
      ? ` (${subject}arrives in parts)`
      : overtaken.has(message.at)
        ? ` (${subject}is overtaken, and arrives at ${times})`
        : "";
  };
  return { of, text, isLate };
}

/** Builds the line for `group`: one message and its copies to other hosts. */
function sendingLine(
  trace: readonly TraceRecord[],
  group: readonly Message[],
  fatesOfRun: Fates,
  abbreviate: Abbreviate,
  values: readonly string[],
): Line {
  const first = group[0]!;
  const { at, from, to, isRequest, reply, record } = first;
  const text = withAllIds(group);
  const type = typeOf(text, isRequest);
  const { code } = record.data;
  const all = reply === null ? group : [...group, reply];
  const fates = all.flatMap((each) => fatesOfRun.of(each) ?? []);
  const kind = shapeOf(text.slice(0, HEAD_MAX / 2));
  const said = abbreviate(text, kind);
  const answer = reply?.text?.replace(/^\S+ reply /, "");
  const answered = abbreviate(answer ?? "", `${kind} ->`);
  const replyText = (length: number): string => {
    if (reply === null)
      return fates.length === 0 && trace.at(-1)!.timeUs - record.timeUs > LATE_US ? " -> no reply" : "";
    const waitedUs = reply.record.timeUs - trace[first.arrivals[0] ?? at]!.timeUs;
    const isSlow = waitedUs > (record.action === "net.send" && record.data.type === RPC_HELLO ? LATE_US / 10 : LATE_US);
    const sent = isSlow ? ` (the reply is sent at ${ms(reply.record.timeUs)})` : "";
    // A reply with a value of the violation also gets the room that its request leaves.
    const room = values.some((value) => hasName(answer ?? "", value))
      ? length + REPLY_MAX - said(length).length
      : REPLY_MAX;
    return ` -> ${answered(length === WHOLE_MAX ? length : room)}${sent}${fatesOfRun.text(reply, length, "the reply ")}`;
  };
  const words = (length = TEXT_MAX): string => {
    if (isRequest) return `${from} to ${to}: ${said(length)}${fatesOfRun.text(first, length)}${replyText(length)}`;
    // If only some receivers get a remark, such as that the message was lost, each remark must name its copy.
    const isMixed = group.some((each) => fatesOfRun.text(each, length) === "");
    const receivers = group.map(
      (each) => each.to + fatesOfRun.text(each, length, isMixed ? `the copy to ${each.to} ` : ""),
    );
    return `${from} sends ${said(length)} to ${listed(receivers, length === WHOLE_MAX ? Infinity : undefined)}`;
  };
  const shape = shapeOf(text);
  // Keep a reply of "0" in the line's shape, because scripts and commands report failure as 0 and success as 1.
  const outcome = isRequest ? ` -> ${answer === "0" || answer === undefined ? answer : shapeOf(answer)}` : "";
  // For bytes that are sent as a list of numbers, only the size distinguishes an empty message from a full one.
  const sizes = text.match(/\[(?:\d+,)+/g)?.map((list) => Math.round(Math.log2(list.split(",").length))) ?? "";
  const protocol = protocolOf(first);
  const isWrite = isRequest && protocol !== undefined && mayWrite(shownOf(protocol).statement(text));
  const deliveries = all.flatMap((each) => {
    const arrivals = each.arrivals.length === 0 && fatesOfRun.of(each) === null ? [Infinity] : each.arrivals;
    return arrivals.map((at) => ({ from: each.from, to: each.to, text: each.text ?? "", sentAt: each.at, at }));
  });
  return {
    // A decoded request shows only its own source line, if known. The other call sites of its event sent other
    // messages.
    ...lineAt(
      trace,
      at,
      "message",
      "",
      code === undefined ? (isRequest ? undefined : {}) : { sent: { at, type, code } },
    ),
    peers: group.map((each) => each.to),
    words,
    data: `${text} ${answer ?? ""}`,
    shape: `${shape}${sizes}${outcome} ${[...new Set(fates)]}`,
    changes: isWrite && first.arrivals.length > 0 && !changesNothing(protocol, answer ?? "") ? to : undefined,
    isTrouble:
      (fates.length > 0 && group.every((each) => each.arrivals.length < 2)) ||
      (isRequest ? isError(answer ?? "") : /\berror\b/i.test(text)),
    message: { head: () => brief(text, HEAD_MAX, []), shape, type, deliveries, fates, isRequest, repliedAt: reply?.at },
  };
}

/** Returns one text for all copies of a broadcast. Where their ids differ, it lists them all, separated by "|". */
function withAllIds(group: readonly Message[]): string {
  const ids = group.map(({ text }) => text!.match(MESSAGE_ID) ?? []);
  let i = -1;
  return group[0]!.text!.replace(MESSAGE_ID, (first) => {
    i++;
    return ids.every((own) => own[i] === first) ? first : ids.map((own) => own[i]).join("|");
  });
}

/**
 * Returns the type of a message: a request's function, command or route, and the value of a field such as `type` or
 * `op`. If the text has neither, it returns the words at the start of the text.
 */
function typeOf(text: string, isRequest: boolean): string {
  const ofRequest = isRequest ? /^\w+(?: \/[a-z_-]*)?/i.exec(text)?.[0] : undefined;
  const field = /\b(?:type|kind|op|cmd|method|action|name|t)\\?"?: ?\\?"?([a-z][\w.-]*)/i.exec(text)?.[1];
  return [ofRequest, field].filter(Boolean).join(" ") || shapeOf(text.slice(0, HEAD_MAX / 2));
}

function protocolOf({ record }: Message): string | undefined {
  return isRecord(record, "net.write") ? record.data.protocol : undefined;
}

/** Joins the Redis commands from MULTI to EXEC into one request, whose reply is the reply to EXEC. */
function withTransactions(messages: readonly Message[]): Message[] {
  const joined: Message[] = [];
  let open: Message | null = null;
  const writeOf = ({ from, record }: Message): string => `${record.event} ${from}:${record.data.port}`;
  for (const message of messages) {
    if (open !== null && writeOf(open) === writeOf(message))
      Object.assign(open, message, { at: open.at, text: `${open.text}; ${message.text}` });
    else {
      joined.push({ ...message });
      open = protocolOf(message) === "redis" && message.text === "MULTI" ? joined.at(-1)! : null;
    }
    if (message.text === "EXEC" || message.text === "DISCARD") open = null;
  }
  return joined;
}

/**
 * True if `reply` is an HTTP error status, or an error code with a message. An SQL command tag such as "DELETE 0" is
 * not an error.
 */
function isError(reply: string): boolean {
  return /^(?:[45]\d\d\b|ERROR\b|[A-Z]{3,}:? [A-Za-z].*[a-z])|\b[Ee]rror\b/.test(reply);
}

/** True for routine connection setup that is not worth a line, such as a driver's handshake that got a reply. */
function isRoutineSetup(message: Message, isOnTime: boolean): boolean {
  const { text, isRequest, reply } = message;
  const protocol = protocolOf(message);
  if (/^\(pushed\) \[\w*subscribe,/.test(text!) || (text === UNNAMED_CALL && isOnTime)) return true;
  if (protocol === undefined || !isOnTime) return false;
  if (reply?.text === "101") return true;
  const { statement, oneWay } = shownOf(protocol);
  return (isRequest ? reply !== null : oneWay?.test(text!) === true) && statement(text!).role === "housekeeping";
}
