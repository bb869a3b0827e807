/** The steps of a lost update: the statements of its two transactions, in the order in which they were sent. */
import type { StoryLine } from "../../../campaign/explain/explain.ts";
import { type LostUpdate, NO_LOST_UPDATE, type Place } from "../../../checkers/lost-updates/lost-updates.ts";
import type { Evidence } from "../../../checkers/verdict.ts";
import { PREPARE } from "../../../run/traffic/postgres.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { allExchangesOf, type Exchange, exchangeText, withCode } from "./exchanges.ts";

/** A longer transaction is shown only by its ends and its statements on the row. */
const STATEMENTS_MAX = 8;

const REMEDY =
  "To fix it, lock the row when reading it (SELECT … FOR UPDATE, in the transaction that writes it), or compute the " +
  "value in the UPDATE (SET n = n + 1), or use REPEATABLE READ and retry after error 40001.";

/** Null for another failure, or if the trace does not have the statements. */
export function lostUpdateSteps(trace: readonly TraceRecord[], evidence: Evidence): readonly StoryLine[] | null {
  if (evidence.property !== NO_LOST_UPDATE || evidence.details === undefined) return null;
  const all = allExchangesOf(trace).filter(isExecuted);
  const statementAt = (place: Place | null): Exchange | undefined =>
    all.find(
      ({ record: { host, data }, respondedUs }) =>
        host === place?.host && data!["port"] === place.port && respondedUs >= place.timeUs,
    );
  const details = evidence.details as LostUpdate;
  const [read, write, lost] = [details.read, details.write, details.lost].map(statementAt);
  if (read === undefined || write === undefined || lost === undefined) return null;
  const marks = new Map([
    [read, "B reads the old value"],
    [lost, "this update is lost"],
    [write, "overwrites A's update, once that is committed"],
  ]);
  const linesOf = (name: string, statements: readonly (Exchange | undefined)[]): [number, StoryLine][] =>
    transactionsOf(statements.filter((each) => each !== undefined)).map((each) => {
      const { event, timeUs } = each.record;
      const text = `${name}: ${exchangeText(withCode(each, all))}`;
      return [all.indexOf(each), { part: "step", text, step: { event, timeUs, mark: marks.get(each) ?? "" } }];
    });
  const steps = [...linesOf("A", [statementAt(details.lostRead), lost]), ...linesOf("B", [read, write])];
  return [...steps.sort(([x], [y]) => x - y).map(([, line]) => line), { part: "note", text: REMEDY, step: null }];
}

function transactionsOf(statements: readonly Exchange[]): Exchange[] {
  const around = statements.flatMap(({ transaction }) =>
    transaction.length <= STATEMENTS_MAX ? transaction : [transaction[0]!, transaction.at(-1)!],
  );
  return [...new Set([...around, ...statements])].filter(isExecuted);
}

function isExecuted({ request }: Exchange): boolean {
  return request !== PREPARE;
}
