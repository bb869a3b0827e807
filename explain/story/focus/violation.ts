/** Locates the record of a trace at which a failure became visible. */
import type { Evidence } from "../../../checkers/verdict.ts";
import { callsOf } from "../../../run/place.ts";
import type { RunOutcome } from "../../../run/result.ts";
import { CRASH_LOOP_PROPERTY } from "../../../run/stuck/crash-loops.ts";
import { endOfProof, type FirstWrong } from "../../../run/verdict/first-wrong.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { describeRecord } from "../../trace/describe.ts";
import { ms } from "../lines/words.ts";

/** Returns the first violated property with its evidence. Throws RangeError if the run did not fail. */
export function failedIn({ verdicts }: RunOutcome): { readonly name: string; readonly evidence: Evidence } {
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

/**
 * Returns the operations to print below the violation's heading: those that the evidence names or the model rejects,
 * then the latest others. Operations that share the rejected call's first argument are preferred.
 */
export function shownProof({ proof, details, named }: Evidence): Evidence["proof"] {
  const { failing } = Object(details) as { readonly failing?: number };
  const [key = null] = [proof.find(({ id }) => id === failing)?.input].flat();
  const rankOf = ({ id, call, input }: Evidence["proof"][number]): number =>
    id === failing || named?.calls.includes(call) ? 2 : Number(key !== null && [input].flat().includes(key));
  const best = proof.toSorted((x, y) => rankOf(x) - rankOf(y)).slice(-OPERATIONS_MAX);
  return proof.filter((each) => best.includes(each));
}

/**
 * Returns the index of the trace record at which the run became wrong: a reply to a client, a violation, or an uncaught
 * error. Returns null if the failure is that something never happened.
 */
export function wrongRecord(outcome: RunOutcome, wrong: FirstWrong | null): number | null {
  const { evidence } = failedIn(outcome);
  const named = evidence.entry ?? (wrong && evidence.sort !== "liveness" ? blamedIn(wrong) : undefined);
  const reported = named === undefined ? violationIn(outcome) : undefined;
  if (reported !== undefined) return reported;
  const isOfProof = named === undefined && evidence.sort === "safety" && evidence.timeUs === undefined;
  return recordOf(isOfProof ? endOfProof(outcome.history, evidence)?.entry : named, outcome);
}

/**
 * If the marked result became wrong only when a later call completed, returns a sentence about that completion.
 * Otherwise returns null.
 */
export function refutationIn(outcome: RunOutcome, wrong: FirstWrong | null): string | null {
  const record = wrong && blamedIn(wrong) < wrong.entry && outcome.trace[recordOf(wrong.entry, outcome) ?? -1];
  if (!record) return null;
  const step = `${record.host} ${describeRecord(record)} at ${ms(record.timeUs)} (#${record.event})`;
  return `Later, ${step}. Until then, that call could have explained the marked result.`;
}

function recordOf(index: number | undefined, { trace, history }: RunOutcome): number | null {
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
 * Returns the history index of the completion with the wrong result. It can precede `entry`, because a result may be
 * refuted only when another call ends that could have explained it.
 */
function blamedIn({ entry, evidence: { proof, details } }: FirstWrong): number {
  return Math.min(entry, proof.find(({ id }) => id === Object(details).failing)?.return ?? entry);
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
    ({ action, data }) => action !== "host.kill" || (failed.includes("no-uncaught-error") && !data.isRefusal),
  );
  const isStuck = failed.includes("liveness") || failed.includes(CRASH_LOOP_PROPERTY);
  return (found ?? (isStuck ? records.find(({ action }) => action === "host.kill") : undefined))?.at;
}
