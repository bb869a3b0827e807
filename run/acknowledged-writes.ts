/** A durability check: a service must not lose a write that it acknowledged. */
import { refuseUnknown } from "../sim/unknown-options.ts";
import { type Operation, pairOperations, type PlainJson } from "../checkers/history.ts";
import type { Verdict } from "../checkers/verdict.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "./checks.ts";
import type { Check, RunData } from "./scenario.ts";

export type RemembersOptions = {
  /**
   * The function name (`f`) of the write operations. Each write must have a unique value, and be `ok` if the service
   * accepted it.
   */
  readonly write: string;
  /** The function name (`f`) of the read operations. A read's result is the list of values that it saw for its key. */
  readonly read: string;
  /** Whether a read returns only the last value written, or all of them. */
  readonly keeps: "last" | "all";
};

/**
 * Checks that each read contains every write to its key that was acknowledged before it ("all"), or the last such write
 * or a possibly later one ("last"). The verdict is unknown if no read follows a write.
 */
export function remembers(options: RemembersOptions): Check {
  refuseUnknown("remembers", options, { names: "write read keeps" });
  return { name: "remembers", check: (run) => checkReads(run, options) };
}

function checkReads({ history }: RunData, { write, read, keeps }: RemembersOptions): Verdict {
  const operations = pairOperations(history);
  const writes = operations.filter(({ f }) => f === write);
  let judged = 0;
  for (const seen of operations) {
    if (seen.f !== read || seen.isPending) continue;
    const ofKey = writes.filter(({ key }) => key === seen.key);
    const before = ofKey.filter((each) => each.return < seen.call);
    if (before.length === 0) continue;
    judged++;
    const shown = Array.isArray(seen.output) ? (seen.output as readonly PlainJson[]) : [];
    const forgotten =
      keeps === "all" ? before.find(({ input }) => !shown.includes(input)) : lastLost(ofKey, before, seen, shown);
    if (forgotten === undefined) continue;
    const line = `${JSON.stringify(forgotten.input)} was acknowledged by ${write}, but a later ${read} did not return it.`;
    return invalidVerdict("remembers", operations.length, [line], [forgotten, seen]);
  }
  if (judged > 0) return validVerdict("remembers", operations.length);
  return unknownVerdict("remembers", operations.length, `no ${read} came after an acknowledged ${write}`);
}

/**
 * Returns the newest write that was acknowledged before the read, if that write is lost. Returns undefined if the read
 * shows that write, or another write that may have replaced it.
 */
function lastLost(
  writes: readonly Operation[],
  before: readonly Operation[],
  read: Operation,
  shown: readonly PlainJson[],
): Operation | undefined {
  const newest = before.reduce((x, y) => (y.call > x.call ? y : x));
  const mayShow = writes.filter((each) => each.return >= newest.call && each.call < read.return);
  return mayShow.some(({ input }) => shown.includes(input)) ? undefined : newest;
}
