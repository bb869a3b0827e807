/**
 * The checker `lossy-lock`, for a lock, lease or leadership that can be lost. A holder must notice the loss within a
 * tolerated overlap.
 */
import { type HistoryEvent, HistoryError, show } from "../history.ts";
import { firstBadToken, firstOverlap, type Interval, type HoldPeriod } from "../holders.ts";
import { requireKnownOptions, integerOption, type NamedChecker } from "../named-checker.ts";
import { type Call, conclude, onCalls, valueOfCall } from "./support.ts";

const OPTIONS = {
  "overlap-us": "how long a running holder may need to notice that it has lost the lock, in microseconds (0)",
  permits: "how many may hold at once (1)",
};

const GRANTS = ["acquire", "holds"];
const ENDS = ["release", "released", "lost"];

export const lossyLock: NamedChecker = {
  name: "lossy-lock",
  summary:
    "a lock, lease or leadership that can be lost: one holder, within a tolerated overlap; rising fencing tokens",
  options: OPTIONS,
  check(history, options) {
    requireKnownOptions(options, OPTIONS);
    const overlapUs = integerOption(options, "overlap-us", 0, 0);
    const permits = integerOption(options, "permits", 1, 1);
    return onCalls("lossy-lock", history, (calls) => {
      const { periods, pauses } = holdPeriodsOf(calls, history);
      const sorted = [...periods.keys()].sort((x, y) => x.startUs - y.startUs);
      const rules = { overlapUs, permits, unresponsiveTimesOf: (holder: string) => pauses.get(holder) ?? [] };
      const violations = [firstOverlap(sorted, rules), firstBadToken(sorted)].flatMap((found) =>
        found === null ? [] : { sentence: found.sentence, calls: found.periods.map((each) => periods.get(each)!) },
      );
      const unknown = periods.size === 0 ? "no process held the lock" : undefined;
      const details = { grants: periods.size };
      return conclude({ checker: "lossy-lock", property: "one holder", calls, violations, unknown, details });
    });
  },
};

type HoldPeriods = { readonly periods: Map<HoldPeriod, Call>; readonly pauses: Map<string, Interval[]> };

/**
 * Returns the periods in which each process held the lock, and the intervals in which it was paused. A holder that
 * never releases may have crashed, so its period ends at its last operation.
 */
function holdPeriodsOf(calls: readonly Call[], history: readonly HistoryEvent[]): HoldPeriods {
  if (history.some(({ timeUs }) => timeUs < 0)) throw new HistoryError(0, "a time in every entry", "one without");
  const periods = new Map<HoldPeriod, Call>();
  const pauses = new Map<string, Interval[]>();
  const open = new Map<string, { -readonly [Field in keyof HoldPeriod]: HoldPeriod[Field] }>();
  for (const call of calls) {
    const { f, process, timeUs } = call.invoke;
    const holder = `process ${process}`;
    const endUs = call.completion?.timeUs ?? timeUs;
    const period = open.get(holder);
    if (period !== undefined) period.endUs = timeUs;
    if (ENDS.includes(f)) open.delete(holder);
    else if (f === "paused") pauses.set(holder, [...(pauses.get(holder) ?? []), { startUs: timeUs, endUs }]);
    else if (!GRANTS.includes(f)) throw new HistoryError(0, [...GRANTS, ...ENDS, "paused"].join(", "), show(f));
    else if (call.outcome === "ok" && period === undefined) {
      const value = call.completion!.result ?? valueOfCall(call);
      const token = Number.isInteger(value) ? BigInt(value as number) : undefined;
      const granted = { holder, startUs: endUs, endUs, askedUs: f === "acquire" ? timeUs : undefined, token };
      open.set(holder, granted);
      periods.set(granted, call);
    }
  }
  return { periods, pauses };
}
