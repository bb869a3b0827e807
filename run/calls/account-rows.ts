/** The rows of a run's account that the log of calls can fill in better than the history can. */
import type { CallFate } from "../clients/call-fates.ts";
import type { RunOutcome, Tested } from "../result.ts";
import { countErrors, ERRORS_MAX, errorRows, thrownErrors } from "../verdict/error-rows.ts";
import { isOutage } from "../verdict/text-kinds.ts";
import { CALLS_SUCCEED, overdueCallRows } from "./accounting.ts";
import type { CallLog } from "./call-log.ts";
import type { UnexcusedError } from "./excuses.ts";

/** Sorts the errors again, now that the expected and the excused ones are known, and adds the calls that are open. */
export function withCallRows(calls: CallLog, outcome: RunOutcome, unexcused: readonly UnexcusedError[]): Tested {
  const { errorsWithFaults: _, ...tested } = outcome.result.tested!; // every simulated run has an account
  const { calm, provoked } = thrownErrors(calls.run, !calls.isCalm && calls.requires("excusesNeedFacts"));
  // An operation may put the name of its step before the error.
  const countUnexpected = (fates: readonly CallFate[]): Tested["errors"] =>
    countErrors(fates).filter(({ error }) => ![...calls.expected].some((it) => error.endsWith(it)));
  const isOfCall = ({ error = "" }: CallFate): boolean => calls.wasThrownByCall(error);
  const hasKnownCause = ({ error = "" }: CallFate): boolean =>
    isOutage(error) || [...calls.conflicts].some((it) => error.endsWith(it));

  // If the property has failed, its evidence names the errors already.
  const isNamed = outcome.verdicts.some(({ name, verdict }) => name === CALLS_SUCCEED && verdict.kind === "invalid");
  const outsideCalls = countUnexpected(calm.filter((fate) => !isOfCall(fate)));
  // The log also has the calls that belong to no operation, and those before a run's first fault.
  const logged = unexcused.map(({ call: { f }, text, times }) => ({ f, error: text, times }));
  const unprovoked = outsideCalls.length > 0 ? outsideCalls : logged;
  const excused = isNamed ? [] : calm.filter(isOfCall);
  const doubtful = countUnexpected(excused.filter((fate) => !hasKnownCause(fate)));
  const { errors, ...withFaults } = errorRows(isNamed ? [] : unprovoked, countUnexpected(provoked));
  return {
    ...tested,
    ...(excused.length > 0 && { excused: { ...tested.excused, excusedErrors: excused.length } }),
    errors,
    ...(doubtful.length > 0 && { errorsWithExcuse: doubtful.slice(0, ERRORS_MAX) }),
    ...withFaults,
    ...overdueCallRows(calls),
  };
}
