/** Converts an analysis of transactions to a verdict, with readable messages and the full results as JSON. */
import { BudgetSpent } from "../budget.ts";
import { HistoryError, type PlainJson } from "../history.ts";
import { type Named, namedLoss, thin, type Verdict } from "../verdict.ts";
import type { Analysis } from "./analysis.ts";
import { lostAppendIn } from "./lost-append.ts";
import { type CycleWords, describeCycle, describeCycleBriefly } from "./sentences.ts";
import { eventIndex, operationOf, type TransactionRecords } from "./records.ts";
import type { Cycle, Step } from "./types.ts";

const LINES_MAX = 10;

export function toVerdict(checker: string, analysis: Analysis, words: CycleWords): Verdict {
  const operations = analysis.records.count;
  const details = toDetails(analysis);
  if (analysis.validity === true) return { kind: "valid", checker, operations, details };
  if (analysis.validity === "unknown") {
    const reasons = analysis.statuses.map((status) => REASONS[status] ?? status);
    const verdict = unknownVerdict(checker, reasons.join("; "), analysis.records.okCount, operations);
    return analysis.statuses.join() === "empty-transaction-graph" ? thin(verdict) : verdict;
  }
  const types = analysis.anomalyTypes.filter((type) => !analysis.statuses.includes(type));
  const property = `${types.slice(0, 4).join(", ")}${types.length > 4 ? ", ..." : ""}`;
  const lines = describeAnomalies(analysis, types, words);
  const rows = proofRows(analysis, types);
  const lost = lostAppendIn(analysis.records, rows);
  const proof = [...new Set([...rows, ...(lost?.rows ?? [])])]
    .sort((left, right) => left - right)
    .map((row) => operationOf(analysis.records, row));
  const named = lost?.named ?? namedIn(analysis, types);
  const heading = `${lost?.sentence ?? headingOf(analysis, types, words)} ${lines[0]}`;
  const rest = lines.slice(1).filter((line) => !heading.startsWith(line));
  const described = { lines: [heading, ...rest], signatureLine: lines[0]!, ...(named && { named }) };
  return { kind: "invalid", checker, operations, evidence: { property, ...described, kinds: types, proof, details } };
}

const REASONS: Readonly<Record<string, string>> = {
  "empty-transaction-graph":
    "no transaction depends on another, so there is nothing to check (empty-transaction-graph)",
  "cycle-search-budget": "a cycle search stopped at its budget of steps (cycle-search-budget)",
};

export function unknownVerdict(checker: string, reason: string, passed: number, operations: number): Verdict {
  const progress = { operationsPassed: passed, steps: 0, bytes: 0, widest: 0 };
  return { kind: "unknown", checker, operations, reason, progress };
}

/**
 * Runs a check. If it throws HistoryError or BudgetSpent, returns the verdict `unknown` with the error as its reason.
 */
export function guarded(checker: string, operations: number, run: () => Verdict): Verdict {
  try {
    return run();
  } catch (error) {
    if (error instanceof HistoryError) {
      return unknownVerdict(checker, `the history is malformed: ${error.message}`, 0, operations);
    }
    if (error instanceof BudgetSpent) return unknownVerdict(checker, error.message, 0, operations);
    throw error;
  }
}

/** Returns a one-line description of the first example of the first anomaly type. */
function headingOf(analysis: Analysis, types: readonly string[], words: CycleWords): string {
  const cycle = analysis.cycles.get(types[0]!)?.cases[0];
  const finding = analysis.findings.get(types[0]!)?.cases[0];
  const first = finding
    ? `${types[0]}: ${finding.sentence}`
    : cycle && describeCycleBriefly(analysis.records, cycle, words);
  return first ?? `${types[0]}: a cycle exists in a component of the graph.`;
}

/**
 * Returns the list element, the key and the transactions involved in the anomaly in the report's heading, `types[0]`.
 * Returns undefined unless that anomaly concerns a single element.
 */
function namedIn({ findings, records }: Analysis, types: readonly string[]): Named | undefined {
  const finding = findings.get(types[0]!)?.cases[0];
  if (finding === undefined) return undefined;
  const { key, duplicates, value, element = Object(duplicates)[0]?.[0] ?? value } = finding.details;
  const calls = finding.transactions.map((row) => operationOf(records, row).call);
  return element === undefined || element === null ? undefined : { ...namedLoss(element, key, calls), isLost: false };
}

function describeAnomalies(analysis: Analysis, types: readonly string[], words: CycleWords): readonly string[] {
  const first =
    analysis.not.length > 0 ? `Ruled out: ${analysis.not.join(", ")}, and what is stronger.` : "No model is ruled out.";
  const lines = [first];
  const mainCycle = types.map((type) => analysis.cycles.get(type)?.cases[0]).find((cycle) => cycle !== undefined);
  for (const type of types) {
    const finding = analysis.findings.get(type)?.cases[0];
    if (finding !== undefined) lines.push(`${type}: ${finding.sentence}`);
    else if (analysis.existence.includes(type)) lines.push(`${type}: a cycle exists in a component of the graph.`);
  }
  for (const type of types) {
    const cycle = analysis.cycles.get(type)?.cases[0];
    if (cycle !== undefined && cycle !== mainCycle) lines.push(describeCycleBriefly(analysis.records, cycle, words));
  }
  if (mainCycle === undefined) return lines.slice(0, LINES_MAX);
  const described = describeCycle(analysis.records, mainCycle, words);
  if (lines.length + 1 + described.length > LINES_MAX)
    lines.push(describeCycleBriefly(analysis.records, mainCycle, words));
  else lines.push(`${mainCycle.type}: a cycle of ${mainCycle.steps.length} transactions.`, ...described);
  return lines.slice(0, LINES_MAX);
}

/** Returns up to 32 transactions from the first example of each anomaly type, in order of invocation. */
function proofRows(analysis: Analysis, types: readonly string[]): readonly number[] {
  const rows = new Set<number>();
  for (const type of types) {
    const finding = analysis.findings.get(type)?.cases[0];
    const cycle = analysis.cycles.get(type)?.cases[0];
    for (const row of finding?.transactions ?? cycle?.transactions ?? []) rows.add(row);
  }
  return [...rows].sort((left, right) => left - right).slice(0, 32);
}

/** Converts an analysis to JSON: its validity, the anomalies with their examples, and the models ruled out. */
export function toDetails(analysis: Analysis): { readonly [key: string]: PlainJson } {
  const anomalies: Record<string, PlainJson> = {};
  const counts: Record<string, number> = {};
  const others: string[] = [];
  const record = (type: string, count: number, cases: PlainJson): void => {
    if (!analysis.anomalyTypes.includes(type)) others.push(type);
    anomalies[type] = cases;
    counts[type] = count;
  };
  for (const [type, list] of analysis.findings)
    record(
      type,
      list.count,
      list.cases.map((finding) => finding.details),
    );
  for (const [type, list] of analysis.cycles) {
    record(
      type,
      list.count,
      list.cases.map((cycle) => cycleData(analysis.records, cycle)),
    );
  }
  return {
    "valid?": analysis.validity,
    "anomaly-types": analysis.anomalyTypes,
    "other-anomaly-types": others.sort(),
    anomalies,
    counts,
    not: analysis.not,
    "also-not": analysis.alsoNot,
    components: { count: analysis.components, largest: analysis.largestComponent },
  };
}

/** Maximum number of steps of one cycle in a verdict's details. The cycle's transactions are always listed in full. */
const STEPS_MAX = 256;

function cycleData(records: TransactionRecords, cycle: Cycle): PlainJson {
  return {
    type: cycle.type,
    length: cycle.steps.length,
    cycle: cycle.transactions.map((row) => eventIndex(records, row)),
    steps: cycle.steps.slice(0, STEPS_MAX).map(stepData),
  };
}

function stepData(step: Step): PlainJson {
  const data: Record<string, PlainJson> = { type: step.type };
  if (step.key !== undefined) data["key"] = step.key;
  if (step.value !== undefined) data["value"] = step.value === null ? "init" : step.value;
  if (step.valueNext !== undefined) data["value'"] = step.valueNext;
  if (step.from !== undefined) data["a-mop-index"] = step.from;
  if (step.to !== undefined) data["b-mop-index"] = step.to;
  if (step.predicate === true) data["predicate?"] = true;
  return data;
}
