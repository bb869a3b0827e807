/** Describes what the hosts of a failure are waiting for at the end of the run, and what they have not retried. */
import type { Waiting } from "../../../runtime/guest-bridge/library-calls.ts";
import { counted } from "../../../runtime/text/numbers.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { type Message, messagesOf } from "../../trace/messages.ts";
import { groupedBy } from "../state/schemas.ts";
import { cut, listed, ms } from "../lines/words.ts";

const HOSTS_MAX = 2;
const STACKS_MAX = 8;
const REQUEST_MAX = 60;
/**
 * Requests and disconnects in this last share of the run's time are ignored, because they may still be in progress or
 * in back-off.
 */
const RECENT_SHARE = 1 / 3;
/** Matches the states in which a goroutine usually waits for work. Goroutines in other states are listed first. */
const IDLE = /^(?:select|IO wait|sleep|chan receive)$/;

export function stuckLines(
  { outcome: { trace }, waiting = new Map() }: Recording,
  named: ReadonlySet<string>,
): string[] {
  const messages = messagesOf(trace);
  return [
    ...[...named].slice(0, HOSTS_MAX).flatMap((host) => connectionTexts(host, trace, messages)),
    ...goroutineTexts(waiting, named),
  ];
}

function connectionTexts(host: string, trace: readonly TraceRecord[], messages: readonly Message[]): string[] {
  const booted = trace.findLastIndex((record) => record.host === host && record.action === "host.boot");
  const oldUs = trace.at(-1)!.timeUs * (1 - RECENT_SHARE);
  const records = recordsOf(
    trace.slice(Math.max(0, booted)),
    "net.refused",
    "net.open",
    "net.end",
    "net.close",
    "net.segment",
    "net.drop",
  );
  const dialed = records
    .filter((each) => each.action === "net.refused" || each.action === "net.open")
    .filter((each) => each.host === host && !(each.action === "net.open" && each.data.isAccepted));
  // When a host closes a connection itself, the trace shows only the FIN or RST segment that it sends.
  const closings = records.flatMap((record) => {
    const { action, data } = record;
    if (action === "net.end" || action === "net.close") return record.host === host ? { record, port: data.port } : [];
    if (action !== "net.segment" && action !== "net.drop") return [];
    const isOwn = (action === "net.segment" ? data.from : record.host) === host;
    return isOwn && (data.segment === "fin" || data.segment === "rst") ? { record, port: data.fromPort } : [];
  });
  const endOf = (port: unknown, sinceUs: number): TraceRecord | undefined =>
    closings.find((each) => each.port === port && each.record.timeUs >= sinceUs)?.record;
  const lost = [...groupedBy(dialed, ({ data }) => data.peer)].flatMap(([peer, all]) => {
    const ends = all.map((each) => (each.action === "net.refused" ? each : endOf(each.data.port, each.timeUs)));
    const ended = ends.filter((each) => each !== undefined).sort((x, y) => x.timeUs - y.timeUs);
    const last = ended.at(-1);
    if (last === undefined || last.timeUs > oldUs || last.timeUs < all.at(-1)!.timeUs) return [];
    // Recognizes a connection attempt in the trace. An attempt that the host gave up before any response appears there
    // only as a SYN segment.
    const isAttempt = ({ action, host: at, timeUs, data }: (typeof records)[number]): boolean =>
      timeUs > last.timeUs &&
      (action === "net.segment"
        ? data.from === host && at === peer
        : action === "net.drop" && at === host && data.to === peer) &&
      "segment" in data &&
      data.segment === "syn";
    if (records.some(isAttempt)) return [];
    const what =
      last.action === "net.refused" ? `failed to connect to ${peer}` : `lost or closed a connection to ${peer}`;
    const open = ends.length === ended.length ? "" : ` (${counted(ends.length - ended.length, "other")} still open)`;
    return `${host} ${what} at ${ms(last.timeUs)} (#${last.event}), and has not tried to connect again${open}`;
  });
  const unanswered = messages.findLast(({ at, record, from, isRequest, reply }) => {
    if (from !== host || at < booted || !isRequest || (reply?.arrivals.length ?? 0) > 0 || reply?.isBegun) return false;
    return record.timeUs <= oldUs && endOf(record.data.port, record.timeUs) === undefined;
  });
  if (unanswered === undefined) return lost;
  const { record, to, text } = unanswered;
  const since = `${ms(record.timeUs)} (#${record.event})`;
  return [...lost, `${host} has got no reply from ${to} to its request at ${since}: ${cut(text!, REQUEST_MAX)}`];
}

/**
 * Lists where goroutines are waiting. Places at which few hosts wait come first, because healthy hosts wait at the
 * common places too.
 */
function goroutineTexts(waiting: ReadonlyMap<string, readonly Waiting[]>, named: ReadonlySet<string>): string[] {
  const all = [...waiting].flatMap(([host, own]) => own.map((each) => ({ ...each, host })));
  const rankOf = (same: readonly (typeof all)[number][]): number =>
    (IDLE.test(same[0]!.state) ? waiting.size : 0) + same.length - (same.some(({ host }) => named.has(host)) ? 0.5 : 0);
  const places = [...groupedBy(all, ({ state, calls }) => `${state}: ${calls.join(" < ")}`)];
  const texts = places
    .sort(([, x], [, y]) => rankOf(x) - rankOf(y))
    .map(([place, same]) => {
      const who = `${listed(same.map(({ host }) => host))} ${same.length > 1 ? "have" : "has"}`;
      const total = same.reduce((sum, { count }) => sum + count, 0);
      return `${who} ${counted(total, "goroutine")} in ${place}`;
    });
  const rest = texts.splice(STACKS_MAX).length;
  return rest === 0 ? texts : [...texts, `Goroutines wait at ${counted(rest, "more place")}`];
}
