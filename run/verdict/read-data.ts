/**
 * Determines whether a run's reads showed any write. Reads of a store that looks empty satisfy every model, and so test
 * nothing.
 */
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { isSameValue } from "../../checkers/values.ts";
import type { Tested } from "../result.ts";

/**
 * Returns whether any response showed written data, and otherwise the number of empty reads. Any non-empty read counts
 * as data, even a constant such as a bank's total, which still reflects the writes.
 */
export function readData(
  history: readonly HistoryEvent[],
  { isWrite, isRead }: { readonly isWrite: (call: HistoryEvent) => boolean; readonly isRead: (f: string) => boolean },
  workloadEndUs: number,
): Pick<Tested, "runsWithData" | "emptyReads"> {
  const writes = history.filter((event) => event.type === "invoke" && isWrite(event));
  const isData = (answer: PlainJson): boolean =>
    !isEmpty(answer) ||
    (answer !== null && writes.length > 0 && writes.every(({ value }) => isSameValue(value, answer)));
  const firstAnswers = new Map<string, PlainJson>();
  const given = new Map<number, PlainJson>();
  let emptyReads = 0;
  for (const event of history) {
    const { type, process, f, value, result, timeUs } = event;
    if (type === "invoke") given.set(process, value);
    if (type !== "ok") continue;
    const answer = result ?? (isRead(f) || !isSameValue(value, given.get(process) ?? null) ? value : null);
    if (!firstAnswers.has(f)) firstAnswers.set(f, answer);
    // A write's constant response, such as "OK", shows no data, so a write counts only if its response varies.
    if (!isSameValue(answer, firstAnswers.get(f)!) || (!isWrite(event) && isData(answer)))
      return { runsWithData: 1, emptyReads: 0 };
    // Count only reads during the workload. Afterwards a queue may rightly be drained, a lock free and a counter back
    // at 0.
    if (isRead(f) && timeUs <= workloadEndUs) emptyReads++;
  }
  return { runsWithData: 0, emptyReads };
}

function isEmpty(value: PlainJson): boolean {
  if (Array.isArray(value)) return value.every((each) => each === null);
  return typeof value === "object" && value !== null ? Object.values(value).every(isEmpty) : !value;
}
