/**
 * Checks linearizability (Herlihy and Wing, 1990) for any model, one key at a time.
 *
 * Linearizability is local: a history is linearizable if its partition for each key is. Partitions are checked in key
 * order, so that the report is deterministic. An invalid partition ends the check, but an unknown one does not. The
 * problem is NP-complete even for registers (Gibbons and Korach, 1997), so the check has a budget and may return
 * `unknown`.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { type Budget, BudgetSpent, DEFAULT_BUDGET, Meter } from "../budget.ts";
import type { Operation } from "../history.ts";
import { explainImpossible } from "./explain.ts";
import { prepareProblem } from "./problem.ts";
import { type SearchResult, searchLinearization } from "./search.ts";
import { buildLinearization } from "./witness.ts";
import type { Model } from "./model.ts";
import { findMisplaced, type Special, type SpecialResult, unsuited } from "./special/special.ts";
import { compareText } from "../values.ts";
import { type Evidence, type Unknown, type Verdict, withMismatch } from "../verdict.ts";

export type LinearizabilityOptions = {
  readonly budget?: Budget;
  /** Whether to minimize the evidence of an invalid verdict. Default: true. */
  readonly isShrinking?: boolean;
  /**
   * A faster algorithm that is specific to this model. The general search runs if that algorithm does not apply to the
   * history.
   */
  readonly special?: Special;
};

/** Checks completed and pending operations against a model. The operations must come from one history. */
export function checkLinearizability<S>(
  operations: readonly Operation[],
  model: Model<S>,
  options: LinearizabilityOptions = {},
): Verdict {
  refuseUnknown("checkLinearizability", options, { names: "budget isShrinking special" });
  return checkByKey(operations, model, options.budget ?? DEFAULT_BUDGET, (part, meter) => {
    const decide = (some: readonly Operation[]): Verdict =>
      checkPartition(some, model, meter, options.isShrinking ?? true);
    const verdict = checkSpecially(part, options.special, decide) ?? decide(part);
    return verdict.kind === "invalid"
      ? { ...verdict, evidence: withNamedAnomaly(verdict.evidence, part, model) }
      : verdict;
  });
}

/** Runs `check` on each key's operations, with one shared budget, and combines the verdicts. */
export function checkByKey(
  operations: readonly Operation[],
  model: Pick<Model<never>, "keyOf">,
  budget: Budget,
  check: (part: readonly Operation[], meter: Meter) => Verdict,
): Verdict {
  const meter = new Meter(budget);
  const parts = partition(operations, model);
  const linearization: number[] = [];
  const checkers = new Set<string>();
  let unknown: Unknown | undefined;
  for (const part of parts) {
    const verdict = check(part, meter);
    checkers.add(verdict.checker);
    if (verdict.kind === "invalid") return { ...verdict, operations: operations.length };
    if (verdict.kind === "unknown") unknown ??= { ...verdict, operations: operations.length };
    else for (const id of verdict.linearization ?? []) linearization.push(id);
    if (unknown !== undefined && meter.steps >= meter.budget.stepsMax) break;
  }
  if (unknown !== undefined) return unknown;
  const checker = checkers.size === 0 ? "frontier" : [...checkers].join(", ");
  return { kind: "valid", checker, operations: operations.length, linearization };
}

/**
 * Rewrites the evidence to describe a named anomaly, such as a stale read, if the model recognizes one. The failure's
 * signature does not change.
 */
function withNamedAnomaly<S>(evidence: Evidence, operations: readonly Operation[], model: Model<S>): Evidence {
  const anomaly = model.anomalyIn?.(operations, evidence.proof);
  const { key } = operations[0]!; // an invalid history is never empty
  const about = key === undefined || model.keyOf === undefined ? [] : [`key ${JSON.stringify(key)}`];
  if (anomaly === undefined) return withMismatch(evidence, { about });
  const proof = [...new Map([...evidence.proof, ...anomaly.operations].map((each) => [each.id, each])).values()];
  const differences = anomaly.values === undefined ? [] : [{ about: about[0] ?? "the value", ...anomaly.values }];
  const plain = {
    ...evidence,
    lines: [`${anomaly.name}: ${anomaly.text}`],
    signatureLine: evidence.lines[0] ?? "",
    ...(anomaly.operations[0]?.isPending === false && { entry: anomaly.operations[0].return }),
    proof: proof.sort((left, right) => left.call - right.call),
  };
  return withMismatch(plain, { about, differences, kinds: [anomaly.name] });
}

/**
 * Runs the model-specific algorithm, and returns undefined if there is none or it does not apply. Throws if the order
 * that it finds is not a linearization.
 */
function checkSpecially(
  operations: readonly Operation[],
  special: Special | undefined,
  decide: (operations: readonly Operation[]) => Verdict,
): Verdict | undefined {
  const result = special?.check(operations, (rest) => searchRest(rest, decide));
  if (special === undefined || result === undefined || result.kind === "unsuited") return undefined;
  const count = operations.length;
  if (result.kind === "invalid") {
    return { kind: "invalid", checker: special.name, operations: count, evidence: result.evidence };
  }
  const fault = findMisplaced(result.order, operations) ?? special.replay(result.order);
  if (fault !== undefined) throw new Error(`${special.name} returned an order that is not a linearization: ${fault}`);
  const linearization = result.order.map((operation) => operation.id);
  return { kind: "valid", checker: special.name, operations: count, linearization };
}

function searchRest(
  operations: readonly Operation[],
  decide: (operations: readonly Operation[]) => Verdict,
): SpecialResult {
  const verdict = decide(operations);
  if (verdict.kind === "invalid") return { kind: "invalid", evidence: verdict.evidence };
  if (verdict.kind === "unknown") return unsuited(verdict.reason);
  const byId = new Map<number, Operation>();
  for (const operation of operations) byId.set(operation.id, operation);
  return { kind: "valid", order: (verdict.linearization ?? []).map((id) => byId.get(id)!) };
}

/**
 * Groups operations by the model's key, and sorts the groups by key. Without `keyOf`, all operations form one group.
 */
export function partition(
  operations: readonly Operation[],
  model: { keyOf?(operation: Operation): string },
): readonly (readonly Operation[])[] {
  const { keyOf } = model;
  if (keyOf === undefined) return [operations];
  const parts = new Map<string, Operation[]>();
  for (const operation of operations) {
    const key = keyOf(operation);
    const part = parts.get(key);
    if (part === undefined) parts.set(key, [operation]);
    else part.push(operation);
  }
  return [...parts.entries()].sort((left, right) => compareText(left[0], right[0])).map((entry) => entry[1]);
}

/** Checks the operations of one key with the general search for a linearization. */
export function checkPartition<S>(
  operations: readonly Operation[],
  model: Model<S>,
  meter: Meter,
  isShrinking: boolean,
): Verdict {
  const bytesBefore = meter.bytes;
  const count = operations.length;
  try {
    const problem = prepareProblem(operations, model, meter);
    const result = searchLinearization(problem, model, meter);
    if (result.kind === "spent") return unknownVerdict(result, count, meter);
    if (result.kind === "impossible") {
      const evidence = explainImpossible(problem, result, model, { isShrinking });
      return { kind: "invalid", checker: "frontier", operations: count, evidence };
    }
    // Building the linearization gets a fresh budget, so that a successful search does not end as `unknown`.
    const linearization = buildLinearization(problem, result, model, new Meter(meter.budget));
    return { kind: "valid", checker: "frontier", operations: count, linearization };
  } catch (error) {
    if (!(error instanceof BudgetSpent)) throw error;
    const progress = { operationsPassed: 0, steps: meter.steps, bytes: meter.bytes, widest: 0 };
    return { kind: "unknown", checker: "frontier", operations: count, reason: error.message, progress };
  } finally {
    meter.hold(bytesBefore - meter.bytes);
  }
}

function unknownVerdict<S>(result: SearchResult<S>, operations: number, meter: Meter): Unknown {
  const { furthest, widest, reason } = result;
  return {
    kind: "unknown",
    checker: "frontier",
    operations,
    reason,
    progress: { operationsPassed: furthest, steps: meter.steps, bytes: meter.bytes, widest },
  };
}
