/** Identifies the records that a service's HTML page initially hides: idle polling requests, and TCP's own packets. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { type Exchange, isWrite } from "../../../explain/story/requests/exchanges.ts";
import type { PageNoise } from "./page-data.ts";

/**
 * Minimum number of repeats for a request to count as polling. Fewer repeats may be retries or a race, which the user
 * needs to see.
 */
const REPEATS_MIN = 5;
const NOTHING = /^(?:nil|null|0|no rows|(?:UPDATE|DELETE) 0|\[[0, ]*\]|204|200 (?:\[\]|\{\}|null))$/;
/**
 * Matches timestamps, which are ignored when requests are compared, because polling requests often contain the current
 * time.
 */
const TIME = /\d{4}-\d\d-\d\d[T ][\d:.]+|\d{10,}/g;

/**
 * Returns the idle polling requests: those that a program repeated often, each time getting the same response and
 * changing nothing.
 */
export function pollingIn(exchanges: readonly Exchange[], clients: ReadonlySet<string | null>): Set<Exchange> {
  const series = new Map<string, { response: string | null; readonly repeats: Exchange[] }>();
  for (const exchange of exchanges) {
    const { record, request, response } = exchange;
    if (clients.has(record.host)) continue;
    const key = `${record.host} ${record.data!["to"]} ${request.replace(TIME, "")}`;
    const earlier = series.get(key) ?? { response: null, repeats: [] };
    const isIdle = response !== null && (!isWrite(exchange) || NOTHING.test(response));
    if (isIdle && response === earlier.response) earlier.repeats.push(exchange);
    series.set(key, { response, repeats: earlier.repeats });
  }
  return new Set([...series.values()].flatMap(({ repeats }) => (repeats.length < REPEATS_MIN ? [] : repeats)));
}

/**
 * Returns, for each trace record, why it is initially hidden, if it is. A response or a COMMIT is classified like the
 * last request on its connection.
 */
export function noiseOf(
  trace: readonly TraceRecord[],
  exchanges: readonly Exchange[],
  polling: ReadonlySet<Exchange>,
): PageNoise[] {
  const requests = new Map<number, boolean>();
  for (const each of exchanges) requests.set(each.at, polling.has(each) && requests.get(each.at) !== false);
  const connections = new Map<unknown, boolean>();
  /** For each event that wrote to a connection, the classification of the TCP data segments that it causes. */
  const sent = new Map<number, PageNoise>();
  return trace.map(({ action, data = {}, event, cause }, at): PageNoise => {
    if (action === "net.segment") return data["length"] === 0 ? "packet" : (sent.get(cause) ?? "");
    if (action !== "net.write") return /^net\.(?:data|open|end|close|drain)$/.test(action) ? "packet" : "";
    if (requests.has(at)) connections.set(data["connection"], requests.get(at)!);
    const noise = connections.get(data["connection"]) === true ? "polling" : "";
    if (sent.get(event) !== "") sent.set(event, noise);
    return noise;
  });
}
