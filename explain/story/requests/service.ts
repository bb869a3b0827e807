/**
 * Finds the requests that explain the failure of a service; the explanation always shows them. The values in the
 * violation are traced back to the requests and writes that contain them, and from each write to its host's preceding
 * requests. If no write contains the values, it reports writes that a fault left unfinished.
 */
import type { Evidence } from "../../../checkers/verdict.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { type RecordOf, recordsOf } from "../../../sim/trace-records.ts";
import { describeRecord } from "../../trace/describe.ts";
import {
  bestOf,
  carriersOf,
  isDistinctive,
  scoreOf,
  staleIn,
  valuesIn,
  type Weights,
  weightsOf,
  wordsIn,
} from "../focus/carriers.ts";
import { type Exchange, exchangesOf, exchangeText, idOf, isWrite, withCode } from "./exchanges.ts";
import { type Unfinished, unfinishedIn } from "./unfinished.ts";
import { faultWindowsOf, lastCrash, nearestFault } from "./near-faults.ts";
import { lockWaitMarks } from "./lock-waits.ts";
import { type Finding, lastLossIn, lossText, mayLoseData, NOT_SYNCED } from "../selection/lost-data.ts";
import { cut } from "../lines/words.ts";

export type ServiceFailure = {
  readonly trace: readonly TraceRecord[];
  readonly evidence: Evidence;
  /**
   * The index of the trace record at which the run became wrong. Null if the failure is that something never happened.
   */
  readonly end: number | null;
  readonly clients: readonly string[];
  /** The `nemesis.strike` records of the faults that the failure needs. */
  readonly strikes: readonly RecordOf<"nemesis.strike">[];
};

export type Findings = {
  /** The steps that the explanation must show. */
  readonly steps: readonly Finding[];
  /** The plan indexes of the faults that may have interrupted the shown requests. */
  readonly faults: readonly number[];
  readonly values: readonly string[];
  /** The trace indexes of the requests that are never shown, such as the setup and the queries of invariants. */
  readonly hidden: ReadonlySet<number>;
};

/** The label of the last write that contains a value of the violation. */
export const LAST_WRITE = "last write of the value";
/** The label of the last write that contains a value of the violation, if its server never replied. */
export const UNANSWERED = "last write of the value, possibly lost";
/** The start of the label of a write that was not followed by the second write that usually follows it. */
export const UNFINISHED = "not followed by the usual";

const EXCHANGES_MAX = 10;
/** Number of a host's preceding requests that are shown as possible causes of a write. */
const LEAD_UP = 3;
const UNFINISHED_MAX = 2;
const LOG_LINES_MAX = 3;

/**
 * Returns the requests, faults and values that explain a service's failure. Returns null if the run has no decoded
 * traffic to show.
 */
export function serviceFindings(failure: ServiceFailure): Findings | null {
  const { trace, evidence, end, clients } = failure;
  const isOfClient = ({ record }: Exchange): boolean => clients.includes(record.host);
  const isInTime = ({ at }: Exchange): boolean => at <= (end ?? trace.length);
  const all = exchangesOf(trace);
  if (!all.some(isInTime)) return null;
  // Omit the clients' direct queries: an invariant's query only repeats the wrong value, which the violation's line
  // shows.
  const relevant = all.filter((each) => !isOfClient(each) || each.protocol === "http");
  // If no program sits between the clients and their servers, the caller shows the clients' own traffic instead.
  if (relevant.length === 0) return null;
  // Traffic before the first client request is setup. That request may also be a direct write to a server, such as a
  // job for a queue.
  const firstRequest = relevant.find(isOfClient);
  const opening = firstRequest && all.find((each) => each === firstRequest || (isOfClient(each) && isWrite(each)));
  const served = relevant.filter(({ at }) => at >= (opening?.at ?? 0));
  const exchanges = (served.some(isInTime) ? served : relevant).filter(isInTime);
  const weights = weightsOf(valuesIn(evidence), exchanges);
  const carriers = carriersOf(exchanges, weights);
  const writes = carriers.filter((each) => isWrite(each) && !isOfClient(each));
  const isTraced = writes.some((each) => scoreOf(each, distinctiveOf(weights)) > 0);
  const windows = faultWindowsOf(trace);
  const faultNear = (each: Exchange): ReturnType<typeof nearestFault> => nearestFault(windows, each);
  // Include the requests after the failure, because they also show which writes usually belong together.
  const unfinished = unfinishedIn(
    served.filter((each) => !isOfClient(each)),
    (each) => faultNear(each) !== undefined,
  ).filter(({ first }) => isInTime(first) && (!isTraced || writes.includes(first)));
  const rankOf = ({ first }: Unfinished): number =>
    first.response !== null ? 0 : faultNear(first)!.timeUs >= first.record.timeUs ? 1 : 2;
  const best = Math.min(...unfinished.map(rankOf));
  const broken = unfinished.filter((each) => rankOf(each) === best).slice(0, UNFINISHED_MAX);
  const stale = staleIn(evidence);
  const carries = (text: string | null): boolean => stale.some((value) => wordsIn(text ?? "").has(value));
  // Find the write that restored a stale value, and the earlier read from which its host got that value.
  const revival = exchanges.findLast((each) => isWrite(each) && !isOfClient(each) && carries(each.request));
  const source = exchanges.findLast(
    ({ at, record, response }) => record.host === revival?.record.host && at < revival.at && carries(response),
  );
  const revived = source === undefined ? [] : [source, revival!];
  const wrong = revived[1] ?? writes.findLast((each) => scoreOf(each, weights) >= bestOf(writes, weights));
  const marks = new Map(broken.map((each) => [each.first, unfinishedMark(each)]));
  const isByValue = isTraced || broken.length === 0;
  if (wrong !== undefined && isByValue && !marks.has(wrong))
    marks.set(wrong, wrong.response === null ? UNANSWERED : LAST_WRITE);
  const chosen = isByValue
    ? [...new Set([...withLeadUp(exchanges, carriers, writes, isOfClient), ...revived])]
    : [...new Set(broken.flatMap(({ first }) => [...requestOf(first, exchanges.filter(isOfClient)), first]))];
  const unanswered = chosen.filter((each) => each.response === null && !isOfClient(each));
  // Include duplicates of the wrong write, because a fault just after the first is the usual reason for the second.
  const repeated = chosen.filter((each) => each.request === wrong?.request && !isOfClient(each));
  const suspects = [...marks.keys(), ...unanswered, ...repeated];
  const near = suspects.flatMap((each) => faultNear(each) ?? (each.response === null ? lastCrash(windows, each) : []));
  const values = [...distinctiveOf(weights).keys()];
  const waits = lockWaitMarks(trace, chosen, end ?? trace.length);
  const requests = [...new Set([...chosen, ...all.filter(({ at }) => waits.has(at))])].map((each) => ({
    at: each.at,
    text: exchangeText(withCode(each, all), values),
    mark: [marks.get(each), waits.get(each.at)].filter(Boolean).join("; "),
  }));
  const eligible = new Set(exchanges);
  const losses = lastLossIn(trace.slice(0, end ?? trace.length));
  return {
    steps: [...requests, ...lossLines(failure, losses), ...logLines(failure, weights, chosen)].sort(
      (x, y) => x.at - y.at,
    ),
    faults: [...new Set([...losses, ...near].map(({ data }) => data.fault))],
    values,
    hidden: new Set(all.flatMap((each) => (eligible.has(each) ? [] : each.at))),
  };
}

function distinctiveOf(weights: Weights): Weights {
  return new Map([...weights].filter(([value]) => isDistinctive(value)));
}

function unfinishedMark({ usual }: Unfinished): string {
  const { code } = usual.record.data;
  return `${UNFINISHED} ${usual.request.split(" ")[0]!.toUpperCase()}${code === undefined ? "" : ` (${code})`}`;
}

/**
 * Returns the last unsuccessful client request that changes data and was sent to the host of `write` before it, if any.
 */
function requestOf(write: Exchange, requests: readonly Exchange[]): Exchange[] {
  const isOpen = (each: Exchange): boolean => isWrite(each) && !/^[23]/.test(each.response ?? "");
  const earlier = requests.filter(({ at, record }) => at < write.at && record.data.to === write.record.host);
  return earlier.filter((each) => isOpen(each) && !isOfOtherRequest(each, write)).slice(-1);
}

/**
 * Returns the requests that contain the violation's values (`carriers`), any deletion that a Redis SET undid, and the
 * requests that each write's host sent just before.
 */
function withLeadUp(
  exchanges: readonly Exchange[],
  carriers: readonly Exchange[],
  writes: readonly Exchange[],
  isOfClient: (each: Exchange) => boolean,
): Exchange[] {
  if (carriers.length === 0) return exchanges.slice(-LEAD_UP);
  const chosen = new Set(carriers);
  // If a client request introduced the value, nothing before that request is related to it.
  const first = isOfClient(carriers[0]!) ? carriers[0]!.at : -1;
  for (const write of writes) {
    const key = /^SET\w* (\S+)/.exec(write.protocol === "redis" ? write.request : "")?.[1];
    const isRemoval = ({ request }: Exchange): boolean =>
      /^(?:DEL|UNLINK) /.test(request) && request.split(" ").includes(key!);
    const removal = exchanges.findLast((each) => each.at > first && each.at < write.at && isRemoval(each));
    if (removal !== undefined) chosen.add(removal);
  }
  for (let back = 1; back <= LEAD_UP; back++)
    for (const write of writes) {
      const own = exchanges.filter(
        ({ record, at }) => record.host === write.record.host && at > first && at < write.at,
      );
      const earlier = own.at(-back);
      if (earlier !== undefined && chosen.size < EXCHANGES_MAX && !isOfOtherRequest(earlier, write))
        chosen.add(earlier);
    }
  return [...chosen];
}

/**
 * True if `earlier` is unrelated to `write`: it has another request id, is a schema change at startup, or is a poll
 * that updated no rows.
 */
function isOfOtherRequest(earlier: Exchange, write: Exchange): boolean {
  const isOther = idOf(earlier) !== undefined && idOf(write) !== undefined && idOf(earlier) !== idOf(write);
  return (
    isOther ||
    /^(?:CREATE|createIndexes|ALTER|DROP)\b/i.test(earlier.request) ||
    /^(?:UPDATE|DELETE) 0$/.test(earlier.response ?? "")
  );
}

/**
 * Returns the steps that show which data a power loss may have destroyed on the hosts of the needed faults and of
 * `losses`.
 */
function lossLines({ trace, strikes, end }: ServiceFailure, losses: ServiceFailure["strikes"]): Finding[] {
  const faulted = new Set([...strikes, ...losses].flatMap(({ data }) => data.hosts ?? []));
  return recordsOf(trace.slice(0, end ?? trace.length), "disk.power-loss", "disk.interrupted").flatMap((record) => {
    const { at, action, host, data } = record;
    if (!faulted.has(host)) return [];
    if (action === "disk.power-loss") {
      const lost = data.lost.filter(mayLoseData);
      return lost.length === 0 ? [] : { at, text: `${host} ${lossText(lost)}`, mark: "" };
    }
    const isCut = /^(?:write|append|sync)$/.test(data.operation);
    return isCut && mayLoseData(data) ? [{ at, text: `${host} ${describeRecord(record)}`, mark: NOT_SYNCED }] : [];
  });
}

/**
 * Returns the last few relevant log lines: error messages, lines with a value of the violation, and Redis's lines with
 * a key of the chosen requests.
 */
function logLines({ trace, end }: ServiceFailure, weights: Weights, chosen: readonly Exchange[]): Finding[] {
  if (chosen.length === 0) return [];
  const from = Math.min(...chosen.map(({ at }) => at));
  const last = chosen.reduce((x, y) => (y.at > x.at ? y : x), chosen[0]!);
  const until = weights.size === 0 ? (end ?? trace.length) : last.at;
  const prints = recordsOf(trace.slice(0, end ?? trace.length), "host.print").filter(({ at }) => at >= from);
  // If the last request got no response, find the next log line of its sender, which shows how the program reacted.
  const reaction = last.response === null && prints.find(({ at, host }) => at > last.at && host === last.record.host);
  const keys = chosen.flatMap(({ protocol, record, request }) =>
    protocol === "redis" ? `${record.data.to} ${request.split(" ")[1]}` : [],
  );
  const distinctive = [...distinctiveOf(weights).keys()];
  const lines = prints.flatMap((record): Finding[] => {
    const { at, host } = record;
    const { text, stream } = record.data;
    const words = wordsIn(text);
    const isOfKey = at <= until && text.split(" ").some((word) => keys.includes(`${host} ${word}`));
    const isError = (at <= until || record === reaction) && stream === "stderr" && !/^\s|\] LOG: /.test(text);
    return isOfKey || isError || distinctive.some((value) => words.has(value))
      ? [{ at, text: cut(`${record.host} ${describeRecord(record)}`, 160), mark: "", origin: {} }]
      : [];
  });
  return lines.slice(-LOG_LINES_MAX);
}
