import type { Recording } from "../reruns/recording.ts";
import { shownOf } from "../../servers/decoders.ts";
import { mayWrite } from "../../servers/kit/statement.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { lossReasons } from "../trace/breaks.ts";
import { type Message, messagesOf } from "../trace/messages.ts";
import { RPC_HELLO, withRpcCalls } from "../trace/rpc-calls.ts";
import { brief } from "./brief.ts";
import { groupedBy } from "./habits.ts";
import { listed, ms } from "./words.ts";
import type { Line } from "./traffic-lines.ts";

const REQUEST_MAX = 200;
const HEAD_MAX = 60;
const REPLY_MAX = 110;
/** A message is late if it took this much longer than is usual between its hosts. */
const LATE_US = 100_000;

/** A request shares its line with its reply, and a message with its copies for other hosts. */
export function messageLines({ outcome: { trace }, contents }: Recording, values: readonly string[]): Line[] {
  const sent = messagesOf(trace).flatMap((message) => {
    // A `Host` program's datagram is an object, of which a long run has only the type.
    const { content, type } = trace[message.at]!.data!;
    const text = message.text ?? contents?.get(message.at) ?? content ?? type;
    return typeof text === "string" ? { ...message, text } : [];
  });
  const tookUs = ({ at, arrivals }: Message): number => trace[arrivals[0] ?? at]!.timeUs - trace[at]!.timeUs;
  const usualUs = new Map(
    [...groupedBy(sent, ({ from, to }) => `${from} ${to}`)].map(([link, own]) => [link, medianOf(own.map(tookUs))]),
  );
  const lateUsOf = (from: string, to: string): number => LATE_US + 2 * usualUs.get(`${from} ${to}`)!;
  const fateOf = (message: Message): "lost" | "late" | null => {
    const { at, arrivals, from, to } = message;
    const lateUs = lateUsOf(from, to);
    // At the end of the run, it may only be on its way.
    if (arrivals.length === 0) return trace.at(-1)!.timeUs - trace[at]!.timeUs > lateUs ? "lost" : null;
    return arrivals.length > 1 || tookUs(message) > lateUs ? "late" : null;
  };
  const whyLost = lossReasons(trace);
  const fateText = (message: Message, subject = ""): string => {
    if (fateOf(message) === null) return "";
    const times = listed(message.arrivals.map((each) => ms(trace[each]!.timeUs)));
    return ` (${subject}${times === "" ? whyLost(message) : `arrives at ${times}`})`;
  };
  const shown = withRpcCalls(sent).filter(
    (message) => !message.isReply && !isCeremony(trace, message, fateOf(message) === null),
  );
  let requests = 0;
  const copies = groupedBy(withTransactions(trace, shown), ({ at, from, text, isRequest }) =>
    isRequest ? `${requests++}` : `${trace[at]!.timeUs} ${from} ${text}`,
  );
  const latest = new Map<string, string>();
  const briefly = (text: string, length: number, kind: string): string => {
    const short = brief(text, length, values, latest.get(kind));
    latest.set(kind, text);
    return short;
  };
  // A late datagram acts long after the line of its sending.
  const receipts = shown.flatMap(({ at: sentAt, from, to, text, arrivals }) =>
    arrivals.flatMap((at, i): Line[] => {
      const [{ event, timeUs, action }, sentUs] = [trace[at]!, trace[sentAt]!.timeUs];
      if (action !== "net.deliver" || (i === 0 && timeUs - sentUs <= lateUsOf(from, to))) return [];
      const words = `${to} receives ${brief(text!, REQUEST_MAX, values)}${i > 0 ? " again" : ""}, which ${from} sent at ${ms(sentUs)}`;
      const facts = { data: text!, shape: `late ${shapeOf(text!)}`, isTrouble: true };
      return [{ at, event, timeUs, hosts: [to, from], sort: "receipt", text: words, ...facts }];
    }),
  );
  const sendings = [...copies.values()].map((group): Line => {
    const { at, from, text, isRequest, reply } = group[0]!;
    const { event, timeUs, data } = trace[at]!;
    const callers = data!["content"] === undefined ? undefined : (data!["code"] as string | undefined)?.split(" < ");
    const sender = data!["code"] === undefined || callers ? from : `${from} (${data!["code"]})`;
    const fates = [...group, ...(reply === null ? [] : [reply])].flatMap((each) => fateOf(each) ?? []);
    const receivers = listed(group.map((each) => `${each.to}${group.length > 1 ? fateText(each) : ""}`));
    const kind = shapeOf(text!.slice(0, HEAD_MAX / 2));
    const said = briefly(text!, REQUEST_MAX, kind);
    const answer = reply?.text?.replace(/^\S+ reply /, "");
    const waitedUs = reply === null ? 0 : trace[reply.at]!.timeUs - trace[group[0]!.arrivals[0] ?? at]!.timeUs;
    const replied =
      reply === null
        ? `${fates.length === 0 && trace.at(-1)!.timeUs - timeUs > LATE_US ? " -> no reply" : ""}`
        : ` -> ${briefly(answer!, REPLY_MAX, `${kind} ->`)}${waitedUs > (data!["type"] === RPC_HELLO ? LATE_US / 10 : LATE_US) ? ` (the reply is sent at ${ms(trace[reply.at]!.timeUs)})` : ""}${fateText(reply, "the reply ")}`;
    const words = isRequest
      ? `${sender} to ${receivers}: ${said}${fateText(group[0]!)}${replied}`
      : `${sender} sends ${said} to ${receivers}${group.length > 1 ? "" : fateText(group[0]!)}`;
    const arrivals = [...group, reply].flatMap((each) => each?.arrivals ?? []);
    // Scripts and commands report success and failure as 1 and 0.
    const outcome = isRequest ? ` -> ${answer === "0" || answer === undefined ? answer : shapeOf(answer)}` : "";
    // For bytes that are sent as a list of numbers, only the size distinguishes an empty message from a full one.
    const sizes = text!.match(/\[(?:\d+,)+/g)?.map((list) => Math.round(Math.log2(list.split(",").length))) ?? "";
    const exchange = `${shapeOf(text!)}${sizes}${outcome}`;
    const isTrouble =
      (fates.length > 0 && group.every(({ arrivals }) => arrivals.length < 2)) ||
      (isRequest ? isError(answer ?? "") : /\berror\b/i.test(text!));
    return {
      at,
      event,
      timeUs,
      hosts: [from, ...group.map(({ to }) => to)],
      sort: "message",
      text: words,
      data: `${text} ${answer ?? ""}`,
      // A decoded request names its sender's line if that is known. Other lines of its event sent other things.
      ...((callers || (!isRequest && sender === from)) && { origin: { callers } }),
      shape: `${exchange} ${[...new Set(fates)]}`,
      exchange,
      isChange:
        isRequest && typeof data!["protocol"] === "string" && mayWrite(shownOf(data!["protocol"]).statement(text!)),
      reply: answer,
      request: {
        head: brief(text!, HEAD_MAX, []),
        shape: shapeOf(text!),
        events: arrivals.map((each) => trace[each]!.event),
      },
      isTrouble,
      fates,
    };
  });
  return [...sendings, ...receipts];
}

/** The commands that Redis queues from MULTI to EXEC are one request, with the reply to EXEC. */
function withTransactions(trace: readonly TraceRecord[], messages: readonly Message[]): Message[] {
  const joined: Message[] = [];
  let open: Message | null = null;
  for (const message of messages) {
    const { event, data } = trace[message.at]!;
    const first = open === null ? undefined : trace[open.at]!;
    if (first?.event === event && first.data!["connection"] === data!["connection"])
      Object.assign(open!, message, { at: open!.at, text: `${open!.text}; ${message.text}` });
    else {
      joined.push({ ...message });
      open = data!["protocol"] === "redis" && message.text === "MULTI" ? joined.at(-1)! : null;
    }
    if (message.text === "EXEC" || message.text === "DISCARD") open = null;
  }
  return joined;
}

/** An HTTP status, or an error's code with its sentence. The tag of an SQL command, such as "DELETE 0", is neither. */
function isError(reply: string): boolean {
  return /^(?:[45]\d\d\b|ERROR\b|[A-Z]{3,}:? [A-Za-z].*[a-z])|\b[Ee]rror\b/.test(reply);
}

/** What a driver sends on each new connection, if it was answered. */
function isCeremony(
  trace: readonly TraceRecord[],
  { at, text, isRequest, reply }: Message,
  isOnTime: boolean,
): boolean {
  const { protocol } = trace[at]!.data!;
  if (/^\(pushed\) \[\w*subscribe,/.test(text!)) return true;
  if (!isRequest || typeof protocol !== "string" || !isOnTime) return false;
  if (reply?.text === "101") return true;
  return shownOf(protocol).statement(text!).role === "housekeeping" && reply !== null;
}

export function shapeOf(text: string): string {
  const words = text.replace(/(?<=id\\?":)\\?"[^"]*"/gi, "").match(/[\w-]+/g);
  return [...new Set(words?.filter((word) => !isId(word)))].slice(0, 24).join(" ");
}

/** A word with a digit, or with capitals where no name in camel case has them. */
export function isId(word: string): boolean {
  return /\d|[a-z][A-Z]{2,}[a-z].*[A-Z]|[A-Z][a-z][A-Z].*[A-Z]|^[a-z][A-Z].*[A-Z]/.test(word);
}

export function medianOf(numbers: readonly number[]): number {
  return numbers.toSorted((x, y) => x - y)[numbers.length >> 1] ?? 0;
}
