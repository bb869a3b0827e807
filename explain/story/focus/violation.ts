/** Locates the record of a trace at which a failure became visible. */
import { type Evidence, violatingOperation } from "../../../checkers/verdict.ts";
import { callsOf } from "../../../run/place.ts";
import type { RunOutcome } from "../../../run/result.ts";
import { CRASH_LOOP_PROPERTY } from "../../../run/stuck/crash-loops.ts";
import type { FirstWrong } from "../../../run/verdict/first-wrong.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";

/** Returns the first violated property with its evidence. Throws RangeError if the run did not fail. */
export function failedIn({ verdicts }: Pick<RunOutcome, "verdicts">): {
  readonly name: string;
  readonly evidence: Evidence;
} {
  for (const { name, verdict } of verdicts) if (verdict.kind === "invalid") return { name, evidence: verdict.evidence };
  throw new RangeError("only a run that failed can be explained");
}

/** For an uncaught error, returns sentences on its stack in the code under test, and on the promise or event behind it. */
export function errorSentences({ outcome, uncaught }: Recording): string[] {
  const { name, evidence } = failedIn(outcome);
  const [heading, ...origin] = (evidence.origin ?? []).map((line) => line.trim());
  const stack = name === "no-uncaught-error" && uncaught !== undefined ? callsOf({ stack: uncaught } as Error) : [];
  const calls = stack.map((call) => call.replace("(/app/", "("));
  // Omit a stack that lies wholly inside libraries, such as a protocol parser, if the error's origin is known.
  const hasStack = heading === undefined ? calls.length > 0 : calls.some((call) => !call.includes("node_modules/"));
  return [
    ...(hasStack ? [`Its stack: ${calls.join(" < ")}`] : []),
    ...(heading === undefined ? [] : [`${heading} ${origin.join(", ")}`]),
  ];
}

const OPERATIONS_MAX = 3;
const NAMED_MAX = 6;

/**
 * Returns a few operations of the proof, or at most `max`: the violation and those that the evidence names, then the
 * latest others. Operations that share the violation's first argument are preferred.
 */
export function shownProof(evidence: Evidence, max?: number): Evidence["proof"] {
  const { proof, named } = evidence;
  const violation = violatingOperation(evidence);
  const [key = null] = [violation?.input].flat();
  const rankOf = (each: Evidence["proof"][number]): number =>
    each === violation
      ? 3
      : named?.calls.includes(each.call)
        ? 2
        : Number(key !== null && [each.input].flat().includes(key));
  const best = proof
    .toSorted((x, y) => rankOf(x) - rankOf(y))
    .slice(-(max ?? Math.max(OPERATIONS_MAX, Math.min(proof.filter((each) => rankOf(each) > 1).length, NAMED_MAX))));
  return proof.filter((each) => best.includes(each));
}

/**
 * Returns the index of the trace record at which the run became wrong: a reply to a client, a violation, or an uncaught
 * error. Returns null if the failure is that something never happened.
 */
export function wrongRecord(outcome: RunOutcome, wrong: FirstWrong | null): number | null {
  const { evidence } = failedIn(outcome);
  const entry =
    evidence.entry ?? violatingOperation(evidence)?.return ?? (evidence.sort === "liveness" ? undefined : wrong?.entry);
  return entry === undefined ? (violationIn(outcome) ?? null) : recordOf(entry, outcome);
}

function recordOf(index: number, { trace, history }: RunOutcome): number | null {
  const entry = history.find((each) => each.index === index);
  if (entry === undefined) return null;
  // A process may complete several operations at the same time, so match history entries to trace records by their
  // order.
  const { type, process, timeUs } = entry;
  const alike = history.filter((each) => each.type === type && each.process === process && each.timeUs === timeUs);
  const records = recordsOf(trace, `client.${type}`).filter(
    (each) => each.timeUs === timeUs && each.data.process === process,
  );
  return records[alike.indexOf(entry)]?.at ?? null;
}

/**
 * Returns the index of the trace record of the violation or uncaught error. An error that the scenario tolerates counts
 * only if the system did not recover.
 */
function violationIn({ trace, result, verdicts }: RunOutcome): number | undefined {
  // A run continues after it breaks a design rule, so accept only records with the same rule (or none) as the explained
  // failure.
  const [rule] = verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? [verdict.evidence.designRule] : []));
  const failed = result.properties.flatMap(({ name, verdict }) => (verdict === "invalid" ? name : []));
  const records = recordsOf(trace, "host.kill", "property.violated").filter(({ action, data }) =>
    action === "host.kill" ? data.reason.startsWith("uncaught") : data.designRule === rule,
  );
  const found = records.find(
    ({ action, data }) => action !== "host.kill" || (failed[0] === "no-uncaught-error" && !data.isRefusal),
  );
  const isStuck = failed.includes("liveness") || failed.includes(CRASH_LOOP_PROPERTY);
  return (found ?? (isStuck ? records.find(({ action }) => action === "host.kill") : undefined))?.at;
}
