/**
 * Finds the columns in which the rows of a race differ from those of a serial order, and recognizes anomalies by their
 * values.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { updatesOf } from "../../checkers/states/change.ts";
import type { Difference, Effect, Entry } from "../../checkers/states/effect.ts";
import type { Compared, Execution } from "./execution.ts";

const TOKEN_COLUMN = /token|code|otp|nonce|hash|secret/i;
const TOKEN_LENGTH_MIN = 6;

/**
 * Returns the columns in which a row differs from all rows of its table on the other side of the difference. Noise is
 * ignored.
 */
export function differingIn(entry: Entry, { extra, missing }: Difference): string[] {
  const cellsOf = ({ text }: Entry): [string, PlainJson][] => JSON.parse(text);
  const others = (extra.includes(entry) ? missing : extra)
    .filter(({ collection, isAdded }) => collection.name === entry.collection.name && isAdded === entry.isAdded)
    .flatMap(cellsOf)
    .map((cell) => JSON.stringify(cell));
  return cellsOf(entry).flatMap((cell) =>
    others.length === 0 || others.includes(JSON.stringify(cell)) ? [] : cell[0],
  );
}

/**
 * True if each wrong row of a race shares a column value with another written row, whereas the serial order gives each
 * row its own value.
 */
export function hasDuplicateValue(found: Effect, { effect, difference }: Compared): boolean {
  const isRepeatedIn = (all: Effect, { collection }: Entry, field: string): boolean => {
    const rows = all.filter((each) => each.isAdded && each.collection.name === collection.name);
    return new Set(rows.map(({ row }) => JSON.stringify(row[field]))).size < rows.length;
  };
  const wrong = difference.extra.filter(({ isAdded }) => isAdded);
  const isDuplicate = (entry: Entry): boolean =>
    differingIn(entry, difference).some(
      (field) => isRepeatedIn(found, entry, field) && !isRepeatedIn(effect, entry, field),
    );
  return wrong.length > 0 && wrong.every(isDuplicate);
}

/**
 * True if both requests of a race use up the same stored token: both send it, and the race erases it or only sets flags
 * or timestamps in its row.
 */
export function spendsOneToken({ sent, change }: Execution): boolean {
  const isSentIn = (
    value: PlainJson | undefined,
    part: (request: Execution["sent"][0]["request"]) => unknown,
  ): boolean =>
    typeof value === "string" &&
    value.length >= TOKEN_LENGTH_MIN &&
    sent.every(({ request }) => JSON.stringify(part(request)).includes(value));
  const isMark = (was: PlainJson | undefined, is: PlainJson | undefined): boolean =>
    was === null || [was, is].every((value) => /^(?:[01tf]|true|false)$/.test(String(value)));
  return change.changed.some((changed) =>
    changed.removed.some((was) => {
      const is = updatesOf(changed).find(([row]) => row === was)?.[1] ?? {};
      const fields = Object.keys(was).filter((field) => JSON.stringify(was[field]) !== JSON.stringify(is[field]));
      const isMarked =
        fields.length > 0 && fields.every((field) => isMark(was[field], is[field]) || /_at$|At$/.test(field));
      // A token in a header may just be the login. It counts as used up only if it is erased, not if its row is merely
      // marked.
      return Object.keys(was)
        .filter((field) => TOKEN_COLUMN.test(field))
        .some((field) =>
          fields.includes(field)
            ? isSentIn(was[field], (request) => request)
            : isMarked && isSentIn(was[field], (request) => [request?.path, request?.body]),
        );
    }),
  );
}

export function differsInNumber(difference: Difference): boolean {
  return [...difference.extra, ...difference.missing].some((entry) =>
    differingIn(entry, difference).some((field) => /^-?[\d.]+$/.test(String(entry.row[field]))),
  );
}
