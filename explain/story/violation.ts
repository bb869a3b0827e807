/** Where a failure showed in a trace. */
import type { Evidence } from "../../checkers/verdict.ts";
import type { RunOutcome } from "../../run/result.ts";
import { CRASH_LOOP_PROPERTY } from "../../run/stuck/crash-loops.ts";
import { endOfProof } from "../../run/verdict/first-wrong.ts";
import { recordsOf } from "../../sim/trace-records.ts";
import type { Explanation } from "../reruns/explain.ts";

/** The first property that failed. */
export function failedIn({ verdicts }: RunOutcome): { readonly name: string; readonly evidence: Evidence } {
  for (const { name, verdict } of verdicts) if (verdict.kind === "invalid") return { name, evidence: verdict.evidence };
  throw new RangeError("only a run that failed can be explained");
}

/**
 * The record with which the run became wrong: an answer to a client, a violation, or an uncaught error. Null
 * where something should have happened and did not.
 */
export function wrongRecord(outcome: RunOutcome, wrong: Explanation["wrong"]): number | null {
  const { trace, history } = outcome;
  const { evidence } = failedIn(outcome);
  const named = evidence.entry ?? (evidence.sort === "liveness" ? undefined : wrong?.entry);
  const reported = named === undefined ? violationIn(outcome) : undefined;
  if (reported !== undefined) return reported;
  const isOfProof = named === undefined && evidence.sort === "safety" && evidence.timeUs === undefined;
  const index = isOfProof ? endOfProof(history, evidence)?.entry : named;
  const entry = history.find((each) => each.index === index);
  if (entry === undefined) return null;
  // A process may complete several operations at one moment.
  const { type, process, timeUs } = entry;
  const alike = history.filter((each) => each.type === type && each.process === process && each.timeUs === timeUs);
  const records = recordsOf(trace, `client.${type}`).filter(
    (each) => each.timeUs === timeUs && each.data.process === process,
  );
  return records[alike.indexOf(entry)]?.at ?? null;
}

/** An error that the scenario tolerates counts only where the system did not recover. */
function violationIn({ trace, result, verdicts }: RunOutcome): number | undefined {
  // A run goes on after a departure from the design, which may or may not be the failure that is explained.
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
