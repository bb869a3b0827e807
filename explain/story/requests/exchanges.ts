/** Extracts the decoded requests of a trace, and pairs each with its response. */
import { mayWrite, type Statement } from "../../../servers/kit/statement.ts";
import { CONNECT } from "../../../servers/postgres/decoder.ts";
import { PUSHED } from "../../../servers/redis/decoder.ts";
import { SQLITE } from "../../../runtime/engine/undecided.ts";
import { shownOf } from "../../../servers/decoders.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { type Decoded, typed } from "../../../sim/trace-records.ts";
import { STILL_OPEN } from "../../trace/messages.ts";
import { cutAround } from "../lines/words.ts";

export type Exchange = {
  /** The trace record that sent the request, normally a `net.write`. `at` is its index in the trace. */
  readonly record: Pick<TraceRecord, "event" | "timeUs"> & { readonly host: string; readonly data: Decoded };
  readonly at: number;
  readonly protocol: string;
  readonly request: string;
  readonly statement: Statement;
  /** The text of the response, or null if the server never sent one. */
  response: string | null;
  /** The time of the response, or infinity if the server never responded. */
  respondedUs: number;
  /** The requests of this request's transaction, from BEGIN to COMMIT or ROLLBACK. Empty outside a transaction. */
  readonly transaction: readonly Exchange[];
  /** True if the request belongs to a transaction for which no COMMIT was sent. */
  isUncommitted: boolean;
};

/**
 * Returns the requests of a trace with their responses, omitting those that only set up a connection or a transaction.
 */
export function exchangesOf(trace: readonly TraceRecord[]): Exchange[] {
  return allExchangesOf(trace).filter(({ request, response, statement: { role, reads, writes } }) => {
    const isRoutineSetup = role !== "data" && role !== "rollback" && reads.length + writes.length === 0;
    const isFailed = /^ERROR|^ROLLBACK/.test(response ?? "");
    return request !== CONNECT && response !== "101" && (isFailed || !isRoutineSetup);
  });
}

export function allExchangesOf(trace: readonly TraceRecord[]): Exchange[] {
  const exchanges: Exchange[] = [];
  const waiting = new Map<unknown, Exchange[]>();
  const transactions = new Map<unknown, Exchange[]>();
  for (const [at, each] of typed(trace).entries()) {
    const isTraffic = each.action === "net.write" || (each.action === "host.log" && each.data["protocol"] === SQLITE);
    if (!isTraffic) continue;
    const record = each as Exchange["record"];
    const { protocol, connection, requests = [], responses = [], status } = record.data;
    if (protocol === undefined) continue;
    const queue = waiting.get(connection) ?? [];
    waiting.set(connection, queue);
    for (const request of requests) {
      const statement = shownOf(protocol).statement(request);
      const own = shownOf(protocol).session?.(request);
      const key = own?.id ?? connection;
      const open = transactions.get(key);
      const isBegin = own?.step === "starts" || statement.role === "begin";
      const transaction = isBegin ? [] : open;
      const exchange = {
        ...{ record, at, protocol, request, statement, response: null, respondedUs: Number.POSITIVE_INFINITY },
        ...{ transaction: transaction ?? [], isUncommitted: open !== undefined || own !== undefined },
      };
      for (const list of [exchanges, transaction]) list?.push(exchange);
      if (shownOf(protocol).oneWay?.test(request))
        Object.assign(exchange, { response: "sent", respondedUs: record.timeUs });
      else queue.push(exchange);
      const isCommit = statement.role === "commit";
      if (isCommit) for (const each of transaction ?? []) each.isUncommitted = false;
      if (isCommit || statement.role === "rollback") transactions.delete(key);
      else if (isBegin) transactions.set(key, exchange.transaction);
    }
    if (status !== undefined && queue.length > 0) queue[0]!.response = `${status} ${STILL_OPEN}`;
    for (const response of responses)
      if (!response.startsWith(PUSHED) && queue.length > 0)
        Object.assign(queue.shift()!, { response, respondedUs: record.timeUs });
  }
  return exchanges;
}

export function isWrite({ statement }: Exchange): boolean {
  return mayWrite(statement);
}

/** True if the request changed data, or may have. */
export function hasEffect(exchange: Exchange): boolean {
  return isWrite(exchange) && !exchange.isUncommitted && !changesNothing(exchange.protocol, exchange.response ?? "");
}

export function changesNothing(protocol: string, response: string): boolean {
  const isIdle = /^(?:ERR|ROLLBACK|(?:UPDATE|DELETE|INSERT(?: 0)?) 0$|nil$)/.test(response);
  return isIdle || shownOf(protocol).unchanged?.test(response) === true;
}

/** Returns the id, such as w12w, that the default client puts in each request. Undefined if the request has none. */
export function idOf({ request }: Exchange): string | undefined {
  return /\bw\d+w\b/.exec(request)?.[0];
}

/** Formats a request and its response. A long text is shortened so that the `values` in it stay visible. */
export function exchangeText({ record, request, response }: Exchange, values: readonly string[] = []): string {
  const { to, code } = record.data;
  const reply = response === null ? "no response" : cutAround(response, 90, values);
  return `${record.host} to ${to}: ${cutAround(request, 190, values)} -> ${reply}${code === undefined ? "" : `  at ${code}`}`;
}

/** Returns a key for grouping similar requests: the client, the server, and the request without its values. */
export function shapeOf({ record, protocol, request }: Exchange): string {
  const { values } = shownOf(protocol);
  const text = values === undefined ? request.split(" ", 2).join(" ") : request.replace(values, "");
  return `${record.host} ${record.data.to} ${text.replace(/\w*\d\w*/g, "")}`;
}

/**
 * Fills in a request's missing source position from similar requests, if they all have the same position. The position
 * is missing if a driver has queued or resent the request. If the position lies in a helper function with several
 * callers, the caller's position is used instead.
 */
export function withCode(exchange: Exchange, all: readonly Exchange[]): Exchange {
  const { record, request } = exchange;
  const codesOf = (isWanted: (each: Exchange) => boolean): string[] => [
    ...new Set(all.flatMap((each) => (isWanted(each) ? (each.record.data.code ?? []) : []))),
  ];
  const isKnown = record.data.code !== undefined || /^EVAL/.test(request);
  const shape = shapeOf(exchange);
  const [stack, other] = isKnown ? [record.data.code] : codesOf((each) => shapeOf(each) === shape);
  if (stack === undefined || other !== undefined) return exchange;
  const [inner, caller = stack] = stack.split(" < ");
  const isHelper = codesOf(({ record }) => record.data.code?.startsWith(`${inner} < `) === true).length > 1;
  return { ...exchange, record: { ...record, data: { ...record.data, code: isHelper ? caller : stack } } };
}
