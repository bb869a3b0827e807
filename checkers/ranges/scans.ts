/**
 * Checks linearizability of a key-value history that includes scans. A scan counts as a separate read of every key that
 * it covers.
 */
import type { Budget } from "../budget.ts";
import { type HistoryEvent, type Operation, pairOperations, show } from "../history.ts";
import { checkLinearizability } from "../linearizability/check.ts";
import { kvModel, refineRegister } from "../linearizability/models/register.ts";
import type { Verdict } from "../verdict.ts";

/** The argument of a `scan`, whose result is a list of [key, value]. */
type Scan = { readonly start: string; readonly end: string | null; readonly limit: number };
type Pairs = readonly (readonly [string, string])[];

export function checkScannedKeys(history: readonly HistoryEvent[], budget: Budget): Verdict {
  const operations = pairOperations(history);
  const keys = new Set(operations.flatMap(({ key }) => key ?? []));
  const parts: Operation[] = [];
  for (const operation of operations) {
    if (operation.f !== "scan") parts.push({ ...operation, id: parts.length });
    if (operation.f !== "scan" || operation.isPending) continue;
    const { start, end, limit } = operation.input as Scan;
    const pairs = operation.output as Pairs;
    const isInSpan = (key: string): boolean => key >= start && (end === null || key < end);
    if (pairs.length > limit || !pairs.every(([key], i) => isInSpan(key) && (i === 0 || pairs[i - 1]![0] < key))) {
      const lines = [`a scan returned keys out of order, outside its span or beyond its limit: ${show(pairs)}`];
      const evidence = { property: "scan", lines, proof: [operation] };
      return { kind: "invalid", checker: "scan", operations: operations.length, evidence };
    }
    const values = new Map(pairs);
    for (const key of new Set([...keys, ...values.keys()])) {
      if (!isInSpan(key) || (pairs.length === limit && key > (pairs.at(-1)?.[0] ?? ""))) continue;
      parts.push({ ...operation, id: parts.length, f: "get", key, input: null, output: values.get(key) ?? null });
    }
  }
  return checkLinearizability(parts, refineRegister(kvModel(), parts), { budget });
}
