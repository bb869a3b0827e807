/**
 * Finds the statements of a trace that waited for a lock in a real database server, and the transactions that blocked
 * them.
 */
import { LOCK_WAIT } from "../../../runtime/engine/undecided.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import { allExchangesOf, type Exchange, isWrite } from "./exchanges.ts";

/** A wait for a lock. `holder` is the statement of the blocking transaction that most likely took the lock. */
type Wait = { readonly waiter: Exchange; readonly holder: Exchange; readonly sinceUs: number };

/** Matches the Postgres and MySQL errors for a deadlock, a lock timeout or a cancelled statement. */
const LOCK_ERROR = /\bERROR (?:40P01|55P03|57014|1205|1213|1317)/;
const LOCKING = /\bFOR (?:NO KEY |KEY )?(?:UPDATE|SHARE)\b|advisory|SHARE MODE|GET_LOCK/i;
const TABLE = /(?:\b(?:UPDATE|INTO|FROM|TABLE)|^(?:insert|delete|findAndModify)(?= \S+ \{))\s+([\w."`]+)/i;
const CONDITION = /\bWHERE .*?(?= FOR | RETURNING | LIMIT |$)/i;
const WAITS_MAX = 3;

/**
 * Returns labels for the relevant lock waits, by the trace index of each statement. Relevant are the waits of the
 * statements in `shown`, the wait of the last lock error before `end`, and a wait that lasts beyond `end`. Transactions
 * are named T1, T2, ….
 */
export function lockWaitMarks(
  trace: readonly TraceRecord[],
  shown: readonly Exchange[],
  end: number,
): Map<number, string> {
  const all = allExchangesOf(trace);
  const waits = waitsIn(trace.slice(0, end), all);
  const endUs = trace[Math.min(end, trace.length - 1)]?.timeUs ?? 0;
  const failed = all.findLast(({ response, respondedUs }) => respondedUs <= endUs && LOCK_ERROR.test(response ?? ""));
  const isOfFailed = (each: Exchange): boolean => failed !== undefined && firstOf(each) === firstOf(failed);
  const isKilled = (host: string | null, sinceUs: number): boolean =>
    trace.some((each) => each.host === host && each.timeUs > sinceUs && each.action === "host.boot");
  const isStuck = ({ waiter: { record, respondedUs }, sinceUs }: Wait): boolean =>
    respondedUs > endUs && !isKilled(record.host, sinceUs) && !isKilled(record.data.to, sinceUs);
  const relevant = [
    ...waits.filter(({ waiter }) => shown.some(({ at }) => at === waiter.at)).slice(-WAITS_MAX),
    ...waits.filter(({ waiter, holder }) => waiter === failed || isOfFailed(holder)).slice(-1),
    ...waits.filter(isStuck).slice(0, 1),
  ];
  const names = new Map<Exchange, string>();
  const nameOf = (each: Exchange): string => {
    if (!names.has(firstOf(each))) names.set(firstOf(each), `T${names.size + 1}`);
    return names.get(firstOf(each))!;
  };
  const marks = new Map<number, string>();
  for (const { holder } of relevant) marks.set(holder.at, `${nameOf(holder)} takes a lock`);
  for (const { waiter, holder, sinceUs } of relevant) {
    const time = waiter.respondedUs > endUs ? "" : ` ${((waiter.respondedUs - sinceUs) / 1e3).toFixed(3)} ms`;
    marks.set(waiter.at, `${nameOf(waiter)} waits${time} for the lock of ${nameOf(holder)}`);
  }
  if (failed !== undefined && !marks.has(failed.at) && names.has(firstOf(failed)))
    // In MySQL, a lock timeout or a cancelled statement leaves the transaction open. Only a deadlock frees its locks.
    marks.set(
      failed.at,
      `${nameOf(failed)} fails${/ERROR 1(?:205|317)/.test(failed.response!) ? "" : ", which frees its locks"}`,
    );
  return marks;
}

function waitsIn(trace: readonly TraceRecord[], all: readonly Exchange[]): Wait[] {
  const byClient = new Map<string, Exchange[]>();
  for (const each of all) {
    const client = `${each.record.host}:${each.record.data.port}`;
    if (!byClient.has(client)) byClient.set(client, []);
    byClient.get(client)!.push(each);
  }
  return recordsOf(trace, "host.log").flatMap(({ at, data, timeUs }): Wait[] => {
    if (data.message !== LOCK_WAIT) return [];
    const { client, holders } = data as { message: string; client: string; holders: readonly string[] };
    const sentBy = (end: string | undefined): Exchange[] =>
      (byClient.get(end ?? "") ?? []).filter((each) => each.at < at);
    // The waiting statement is the client's oldest without a response, since more may be pipelined behind it.
    const waiter = sentBy(client).find(({ respondedUs }) => respondedUs >= timeUs);
    const earlier = sentBy(holders[0]);
    const last = earlier.at(-1);
    if (waiter === undefined || last === undefined) return [];
    // Prefer the statements of the transaction to those of the connection, because a MongoDB transaction may use
    // several connections.
    const own = last.transaction.length > 0 ? last.transaction.filter((each) => each.at < at) : earlier;
    const locking = own.filter((each) => LOCKING.test(each.request) || (isWrite(each) && TABLE.test(each.request)));
    const done = locking.filter(({ respondedUs }) => respondedUs <= timeUs);
    const table = TABLE.exec(waiter.request)?.[1];
    const ofTable = done.filter(({ request }) => TABLE.exec(request)?.[1] === table);
    const ofRows = ofTable.find(({ request }) => CONDITION.exec(request)?.[0] === CONDITION.exec(waiter.request)?.[0]);
    const holder = ofRows ?? ofTable[0] ?? locking.at(-1) ?? last;
    return [{ waiter, holder, sinceUs: timeUs }];
  });
}

function firstOf(exchange: Exchange): Exchange {
  return exchange.transaction[0] ?? exchange;
}
