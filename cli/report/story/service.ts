/**
 * The steps that led to the failure of a service, in its own terms. The values in the violation are followed back to the
 * requests and writes that carry them, and from each write to what its host had asked just before.
 */
import type { StoryLine } from "../../../campaign/explain/explain.ts";
import type { Evidence } from "../../../checkers/verdict.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { describeRecord } from "../trace/describe.ts";
import { type Exchange, exchangesOf, exchangeText, isWrite } from "./exchanges.ts";
import { lostDataLines } from "./lost-data.ts";
import { cut } from "./words.ts";

export type ServiceFailure = {
  readonly trace: readonly TraceRecord[];
  readonly evidence: Evidence;
  /** The record with which the run became wrong; null if something failed to happen. */
  readonly end: number | null;
  readonly clients: readonly string[];
  /** The `nemesis.strike` records of the faults that the failure needs. */
  readonly strikes: readonly TraceRecord[];
};

type Line = { readonly at: number; readonly text: string; readonly mark: string };

/** The mark of the last write that carries a value of the violation. */
export const WRONG_WRITE = "wrong value written";

const CARRIERS_MAX = 6;
const EXCHANGES_MAX = 10;
/** How many earlier requests of its host may have led to a write. */
const LEAD_UP = 3;
const LOG_LINES_MAX = 3;

/** Null if the run has no decoded traffic. */
export function serviceSteps(failure: ServiceFailure): readonly StoryLine[] | null {
  const { trace, evidence, end, clients } = failure;
  const all = exchangesOf(trace).filter(({ at }) => at <= (end ?? trace.length));
  if (all.length === 0) return null;
  const isOfClient = ({ record }: Exchange): boolean => clients.includes(record.host!);
  // An invariant's own query repeats the wrong value, and the violation's line shows it.
  const exchanges = all.filter((each) => !isOfClient(each) || each.protocol === "http");
  const weights = weightsOf(valuesIn(evidence), exchanges);
  const carriers = carriersOf(exchanges, weights);
  const chosen = new Set(carriers.length > 0 ? carriers : exchanges.slice(-LEAD_UP));
  const writes = carriers.filter((each) => isWrite(each) && !isOfClient(each));
  // Nothing before the request that brought the value can belong to it.
  const first = carriers[0] !== undefined && isOfClient(carriers[0]) ? carriers[0].at : -1;
  for (let back = 1; back <= LEAD_UP; back++)
    for (const write of writes) {
      const own = exchanges.filter(
        ({ record, at }) => record.host === write.record.host && at > first && at < write.at,
      );
      const earlier = own.at(-back);
      if (earlier !== undefined && chosen.size < EXCHANGES_MAX && !isOfOtherRequest(earlier, write))
        chosen.add(earlier);
    }
  const wrong = writes.findLast((each) => scoreOf(each, weights) >= bestOf(writes, weights));
  const lines: Line[] = [
    ...[...chosen].map((each) => ({ at: each.at, text: exchangeText(each), mark: each === wrong ? WRONG_WRITE : "" })),
    ...faultLines(failure),
    ...logLines(failure, weights, [...chosen]),
    ...(end === null ? [] : [{ at: end, text: cut(told(trace[end]!), 200), mark: "violation" }]),
  ];
  return lines
    .sort((x, y) => x.at - y.at)
    .map(({ at, text, mark }) => ({
      part: "step",
      text,
      step: { event: trace[at]!.event, timeUs: trace[at]!.timeUs, mark },
    }));
}

function wordsIn(text: string): Set<string> {
  return new Set(text.match(/[\p{L}\d]+(?:[-_.@][\p{L}\d]+)*/gu));
}

/** Names of fields are left out: they stand in every query. In a list of otherwise unique values, the repeated ones count. */
function valuesIn({ lines, proof }: Evidence): Set<string> {
  const repeated = proof.flatMap(({ output }) => repeatedIn(output));
  if (repeated.length > 0) return wordsIn(repeated.join(" "));
  const shown = lines.flatMap((line) => line.replace(/"[^"]*":/g, "").match(/"[^"]*"|[\w-]*\d[\w-]*/g) ?? []);
  return wordsIn([...shown, ...proof.map(({ input }) => JSON.stringify(input ?? ""))].join(" "));
}

function repeatedIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  if (!Array.isArray(value)) return Object.values(value).flatMap(repeatedIn);
  const texts = value.filter((item) => typeof item === "string");
  const repeated = texts.filter((text, i) => texts.indexOf(text) !== i);
  return repeated.length * 2 <= texts.length ? repeated : [];
}

/** A value tells more the fewer exchanges carry it. A small number may be anything. */
function weightsOf(values: ReadonlySet<string>, exchanges: readonly Exchange[]): Map<string, number> {
  const words = exchanges.map(({ request, response }) => wordsIn(`${request} ${response}`));
  const weights = [...values].map((value) => {
    const count = words.filter((each) => each.has(value)).length;
    return [value, count === 0 ? 0 : (/^\d{1,3}$/.test(value) ? 0.05 : 1) / Math.sqrt(count)] as const;
  });
  return new Map(weights.filter(([, weight]) => weight > 0));
}

function scoreOf({ request, response }: Exchange, weights: ReadonlyMap<string, number>): number {
  const [sent, received] = [wordsIn(request), wordsIn(response ?? "")];
  let score = 0;
  for (const [value, weight] of weights) score += sent.has(value) ? weight : received.has(value) ? weight / 2 : 0;
  return score;
}

function bestOf(exchanges: readonly Exchange[], weights: ReadonlyMap<string, number>): number {
  return 0.8 * Math.max(0, ...exchanges.map((each) => scoreOf(each, weights)));
}

function carriersOf(exchanges: readonly Exchange[], weights: ReadonlyMap<string, number>): Exchange[] {
  const least = bestOf(exchanges, weights) / 2;
  return exchanges
    .map((exchange) => ({ exchange, score: scoreOf(exchange, weights) }))
    .filter(({ score }) => score > 0 && score >= least)
    .sort((x, y) => y.score - x.score || x.exchange.at - y.exchange.at)
    .slice(0, CARRIERS_MAX)
    .map(({ exchange }) => exchange)
    .sort((x, y) => x.at - y.at);
}

/** Schema changes belong to the startup, and the default client gives each request a word such as w12w. */
function isOfOtherRequest(earlier: Exchange, write: Exchange): boolean {
  const idOf = ({ request }: Exchange): string | undefined => /\bw\d+w\b/.exec(request)?.[0];
  const isOther = idOf(earlier) !== undefined && idOf(write) !== undefined && idOf(earlier) !== idOf(write);
  return isOther || /^(?:CREATE|ALTER|DROP)\b/i.test(earlier.request);
}

function faultLines({ trace, strikes, end }: ServiceFailure): Line[] {
  const needed = new Set(strikes.map(({ data }) => data!["fault"]));
  const struck = new Set(strikes.flatMap(({ data }) => data!["hosts"] ?? []));
  return trace.slice(0, end ?? trace.length).flatMap((record, at): Line[] => {
    const { action, host, data = {}, timeUs } = record;
    if (action === "disk.power-loss" && struck.has(host)) return lostDataLines(trace, at);
    if (action !== "nemesis.strike" || !needed.has(data["fault"])) return [];
    const heal = trace.find((other) => other.action === "nemesis.heal" && other.data!["fault"] === data["fault"]);
    const where = [data["hosts"], data["links"]].flat().join(", ");
    const text = `${data["kind"]}${where === "" ? "" : ` of ${where}`}${heal === undefined || heal.timeUs - timeUs < 1000 ? "" : ` for ${((heal.timeUs - timeUs) / 1e6).toFixed(3)} s`}`;
    return [{ at, text, mark: "fault" }];
  });
}

/** Log lines with a value of the violation, keys of the chosen requests that expired, and the last error messages. */
function logLines(
  { trace, end }: ServiceFailure,
  weights: ReadonlyMap<string, number>,
  chosen: readonly Exchange[],
): Line[] {
  const from = Math.min(...chosen.map(({ at }) => at));
  const until = weights.size === 0 ? (end ?? trace.length) : Math.max(...chosen.map(({ at }) => at));
  const keys = new Set(chosen.flatMap(({ request }) => request.split(" ")));
  const telling = [...weights].filter(([value]) => !/^\d{1,3}$/.test(value)).map(([value]) => value);
  const lines = trace.slice(0, end ?? trace.length).flatMap((record, at): Line[] => {
    if (record.action !== "host.print" || at < from) return [];
    const text = String(record.data!["text"]);
    const words = wordsIn(text);
    const isExpiry = at <= until && keys.has(/^Key (.+) has expired\.$/.exec(text)?.[1] ?? "");
    const isError = at <= until && record.data!["stream"] === "stderr" && !/^\s/.test(text);
    return isExpiry || isError || telling.some((value) => words.has(value))
      ? [{ at, text: cut(told(record), 160), mark: "" }]
      : [];
  });
  return lines.slice(-LOG_LINES_MAX);
}

function told(record: TraceRecord): string {
  return `${record.host} ${describeRecord(record)}`;
}
