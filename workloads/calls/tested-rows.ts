/**
 * Completes a run's `tested` statistics with the rows for errors and open calls, which the call log knows better
 * than the history does.
 */
import type { CallRecord } from "../../run/clients/call-records.ts";
import type { RunOutcome, Tested } from "../../run/result.ts";
import { UNSUPPORTED_PROPERTY } from "../../run/verdict/denials.ts";
import { countErrors, ERRORS_MAX, errorRows, thrownErrors } from "../../run/verdict/error-rows.ts";
import { isOutage } from "../../run/verdict/text-kinds.ts";
import { overdueCallRows } from "./accounting.ts";
import type { CallLog } from "./call-log.ts";
import type { UnexcusedError } from "./excuses.ts";
import { CALLS_SUCCEED } from "../../run/workload-names.ts";

/**
 * Returns the run's `tested` statistics, with errors reclassified now that the expected and excused ones are
 * known, and with rows for the overdue calls.
 */
export function withCallRows(calls: CallLog, outcome: RunOutcome, unexcused: readonly UnexcusedError[]): Tested {
  const { errorsWithFaults: _, ...tested } = outcome.result.tested!; // every simulated run has `tested`
  const { calm, provoked } = thrownErrors(calls.run, !calls.isFaultFree && calls.hasRunningCallers);
  // Match only the end of the text, because an operation may prefix an error with the name of its step.
  const countUnexpected = (records: readonly CallRecord[]): Tested["errors"] =>
    countErrors(records).filter(({ error }) => ![...calls.expected].some((it) => error.endsWith(it)));
  const isOfCall = ({ error = "" }: CallRecord): boolean => calls.wasThrownByCall(error);
  const hasKnownCause = ({ error = "" }: CallRecord): boolean =>
    isOutage(error) || [...calls.conflicts].some((it) => error.endsWith(it));

  // If `calls-succeed` has failed, its evidence already names the errors.
  const isNamed = outcome.verdicts.some(({ name, verdict }) => name === CALLS_SUCCEED && verdict.kind === "invalid");
  const outsideCalls = countUnexpected(calm.filter((record) => !isOfCall(record)));
  // Unlike the history, the call log also has errors of calls that belong to no operation. It also reports errors from
  // before the first fault in a run that has faults.
  const logged = unexcused.map(({ call: { f }, text, times }) => ({ f, error: text, times }));
  const unprovoked = outsideCalls.length > 0 ? outsideCalls : logged;
  // List no errors if the run has used an unsupported feature, because the verdict on that feature explains them.
  const isRefused = outcome.verdicts.some(({ name }) => name === UNSUPPORTED_PROPERTY);
  const excused = isNamed || isRefused ? [] : calm.filter(isOfCall);
  const doubtful = countUnexpected(excused.filter((record) => !hasKnownCause(record)));
  const { errors, ...withFaults } = isRefused
    ? errorRows([], [])
    : errorRows(isNamed ? [] : unprovoked, countUnexpected(provoked));
  return {
    ...tested,
    ...(excused.length > 0 && { excused: { ...tested.excused, excusedErrors: excused.length } }),
    errors,
    ...(doubtful.length > 0 && { errorsWithExcuse: doubtful.slice(0, ERRORS_MAX) }),
    ...withFaults,
    ...overdueCallRows(calls),
  };
}
