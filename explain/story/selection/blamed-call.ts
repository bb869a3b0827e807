/** Finds the steps of the call that `calls-succeed` or `calls-return` blames, and of its client's connections. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import type { BlamedCall, Moment } from "../../../run/result.ts";
import type { Recording } from "../../reruns/recording.ts";
import type { Line } from "../lines/line.ts";
import { cut, ms, TEXT_MAX } from "../lines/words.ts";
import { groupedBy } from "../state/schemas.ts";

const UNANSWERED_MAX = 3;
const CONNECTIONS_MAX = 4;
const LAST_REQUEST = "last request on its connection";

/**
 * Returns the line in which a participant's call throws the error that violates `calls-succeed`. Returns undefined if
 * the failure has no such call.
 */
export function throwLine({ blamed, outcome }: Recording): Line | undefined {
  if (blamed?.end === undefined) return undefined;
  const { host, text, end } = blamed;
  return lineOf(outcome.trace, host, end, `${host} gets an error from ${text}: ${cut(end.error, TEXT_MAX)}`, 0.25);
}

/**
 * Returns the lines that explain a participant's failed or hanging call, each with its label. The first is the start of
 * the call. If the call hangs or times out, the client's unanswered requests follow, with the connection events around
 * them. For a timeout, the last request on each connection is added.
 */
export function blamedLines({ blamed, outcome: { trace } }: Recording, before: readonly Line[]): [Line, string][] {
  if (blamed === undefined) return [];
  const { host, text, start, end } = blamed;
  const call = lineOf(trace, host, start, `${host} calls ${text}`, -0.25);
  if (end?.isTimeout === false) return [[call, ""]];
  const requests = before.filter((line) => line.host === host && line.message?.isRequest);
  const isUnanswered = ({ event, message }: Line): boolean =>
    event >= start.event && !message!.deliveries.some(({ to }) => to === host);
  const portOf = ({ at }: Line): string => `${trace[at]!.data?.["port"]}`;
  const firsts = [...groupedBy(requests.filter(isUnanswered), portOf).values()].map(([first]) => first!);
  const broken = firsts.slice(0, UNANSWERED_MAX).flatMap((request) => {
    const events = before.filter(
      (line) => line.sort === "connection" && line.host === host && line.peers[0] === request.peers[0],
    );
    const later = events.filter(({ at }) => at > request.at);
    const opened = later.find(({ at }) => trace[at]!.action === "net.open");
    return [events.findLast(({ at }) => at < request.at), request, later[0], opened].flatMap((line) => line ?? []);
  });
  const lasts = end === undefined ? [] : [...groupedBy(requests, portOf).values()].map((own) => own.at(-1)!);
  return [
    ...[call, ...broken].map((line): [Line, string] => [line, ""]),
    ...lasts.slice(-CONNECTIONS_MAX).map((line): [Line, string] => [line, end === undefined ? "" : LAST_REQUEST]),
  ];
}

/** For a call that timed out after its client had been silent for most of the wait, returns a note on that silence. */
export function silenceNote({ blamed, outcome }: Recording): string[] {
  if (blamed?.end?.isTimeout !== true) return [];
  const { host, start, end } = blamed;
  const sends = recordsOf(outcome.trace, "net.send", "net.write");
  const lastUs = sends.findLast((each) => each.host === host && each.timeUs < end.timeUs)?.timeUs ?? 0;
  const fromUs = Math.max(lastUs, start.timeUs);
  const isLong = 2 * fromUs < start.timeUs + end.timeUs;
  return isLong ? [`${host} sends nothing between ${ms(fromUs)} and the error at ${ms(end.timeUs)}.`] : [];
}

/**
 * Creates a line at a moment that may have no trace record. The line is placed before the records of its event if
 * `offset` is negative, and after them otherwise.
 */
function lineOf(
  trace: readonly TraceRecord[],
  host: BlamedCall["host"],
  moment: Moment,
  text: string,
  offset: number,
): Line {
  const { event, timeUs } = moment;
  const next = trace.findIndex((record) => (offset < 0 ? record.event >= event : record.event > event));
  const at = (next < 0 ? trace.length : next) - 0.5 - offset;
  return { at, event, timeUs, host, peers: [], sort: "finding", words: () => text, data: "", shape: "call" };
}
