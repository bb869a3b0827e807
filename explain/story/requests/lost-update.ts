/** Explains a lost update by listing the statements of its two transactions, in the order in which they were sent. */
import type { StoryLine } from "../../reruns/explain.ts";
import { type LostUpdate, NO_LOST_UPDATE, type Place } from "../../../checkers/lost-updates/lost-updates.ts";
import type { Evidence } from "../../../checkers/verdict.ts";
import { PREPARE } from "../../../servers/postgres/decoder.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { allExchangesOf, type Exchange, exchangeText, withCode } from "./exchanges.ts";

/**
 * A transaction with more statements than this is shown only by its first and last statements, and those on the
 * affected row.
 */
const STATEMENTS_MAX = 8;

/** The label of the write that overwrites the lost update. */
export const OVERWRITES = "overwrites A's update, once that is committed";
/** Matches the transaction name, "A: " or "B: ", that begins each step of a lost update. */
export const TRANSACTION_NAME: RegExp = /^[AB]: /;

const REMEDY =
  "To fix it, lock the row when reading it (SELECT … FOR UPDATE, in the transaction that writes it), or compute the " +
  "value in the UPDATE (SET n = n + 1), or use REPEATABLE READ and retry after error 40001.";

/** Returns the steps of a lost update. Returns null for any other failure, or if the trace lacks the statements. */
export function lostUpdateSteps(trace: readonly TraceRecord[], evidence: Evidence): readonly StoryLine[] | null {
  if (evidence.property !== NO_LOST_UPDATE || evidence.details === undefined) return null;
  const all = allExchangesOf(trace).filter(isExecuted);
  const statementsAt = (places: readonly Place[]): Exchange[] =>
    places.flatMap(
      ({ host, port, timeUs }) =>
        all.find(
          ({ record, respondedUs }) => record.host === host && record.data.port === port && respondedUs >= timeUs,
        ) ?? [],
    );
  const { lost: first, overwriting: second } = evidence.details as LostUpdate;
  const [lost, write] = statementsAt([first.write, second.write]);
  if (lost === undefined || write === undefined) return null;
  const read = nearestInSource(statementsAt(second.reads), write);
  if (read === undefined) return null;
  const lostRead = nearestInSource(
    statementsAt(first.reads).filter((each) => each !== read),
    lost,
  );
  const marks = new Map([
    [read, "B reads the old value"],
    [lost, "this update is lost"],
    [write, OVERWRITES],
  ]);
  const linesOf = (name: string, statements: readonly (Exchange | undefined)[]): [number, StoryLine][] =>
    transactionsOf(statements.filter((each) => each !== undefined)).map((each) => {
      const { event, timeUs } = each.record;
      const text = `${name}: ${exchangeText(withCode(each, all))}`;
      return [
        all.indexOf(each),
        { part: "step", text, step: { event, timeUs, record: each.at, mark: marks.get(each) ?? "" } },
      ];
    });
  const steps = [...linesOf("A", [lostRead, lost]), ...linesOf("B", [read, write])];
  return [...steps.sort(([x], [y]) => x - y).map(([, line]) => line), { part: "note", text: REMEDY, step: null }];
}

/** Returns the read whose source line is closest above the line of `write`. Ties go to the last read. */
function nearestInSource(reads: readonly Exchange[], write: Exchange): Exchange | undefined {
  const placeOf = ({ record }: Exchange): string[] => /^(.+?):(\d+)/.exec(record.data.code ?? "")?.slice(1) ?? [];
  const [file, line] = placeOf(write);
  const distanceOf = (read: Exchange): number => {
    const [ownFile, ownLine] = placeOf(read);
    return ownFile === file && Number(ownLine) <= Number(line) ? Number(line) - Number(ownLine) : Infinity;
  };
  const least = Math.min(...reads.map(distanceOf));
  return reads.findLast((read) => distanceOf(read) === least);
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
