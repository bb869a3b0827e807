/**
 * Analyses the dependency graph of a history: finds its anomalies, and the consistency models that they rule out.
 *
 * An anomaly makes the history invalid if a requested model forbids it, or if the options name it. The models that are
 * ruled out are computed from all anomalies found, whether forbidden or not.
 */
import { BudgetSpent, type Budget } from "../budget.ts";
import { type CheckerOptions, choiceOption, listOption, OptionError } from "../named-checker.ts";
import { cyclicComponents, findComponents } from "./components.ts";
import { findCycles } from "./cycles.ts";
import { type EdgeList, subgraph } from "./edges.ts";
import {
  ANOMALIES,
  anomaliesForbiddenBy,
  anomaliesImplying,
  boundaryOf,
  impossibleModels,
  MODELS,
  modelName,
  STATUS_TYPES,
} from "./lattice.ts";
import { addProcessEdges, addRealtimeEdges } from "./orders.ts";
import type { Hop } from "./path-search.ts";
import type { TransactionRecords } from "./records.ts";
import { type Cycle, FINDINGS_MAX, type Findings, PROCESS, REALTIME, RW_PREDICATE, type Step } from "./types.ts";

export type Orders = "auto" | "none" | "process" | "realtime" | "both";

export type AnalysisOptions = {
  /** Anomalies that make the history invalid. */
  readonly forbidden: ReadonlySet<string>;
  readonly orders: Exclude<Orders, "auto">;
  /** The consistency models that must hold, as lattice.ts names them. Empty if the options name only anomalies. */
  readonly models: readonly string[];
};

export const ANALYSIS_OPTIONS: Readonly<Record<string, string>> = {
  "consistency-models": "comma-separated consistency models that must hold (strict-serializable)",
  anomalies: "additional anomalies to forbid; without consistency-models, only these are checked",
  orders: "auto, none, process, realtime or both: which orders may take part in cycles (auto: what the models need)",
};

const ORDERS: readonly Orders[] = ["auto", "none", "process", "realtime", "both"];

/** Parses the options of an analysis. Throws OptionError for an unknown consistency model or anomaly. */
export function readAnalysisOptions(options: CheckerOptions): AnalysisOptions {
  const anomalies = listOption(options, "anomalies") ?? [];
  for (const anomaly of anomalies) {
    if (!ANOMALIES.includes(anomaly)) {
      throw new OptionError(`option anomalies: no anomaly "${anomaly}" (anomalies are ${ANOMALIES.join(", ")}).`);
    }
  }
  const fallback = anomalies.length > 0 ? [] : ["strict-serializable"];
  const models = (listOption(options, "consistency-models") ?? fallback).map((name) => {
    const model = modelName(name);
    if (model !== undefined) return model;
    throw new OptionError(`option consistency-models: no model "${name}" (models are ${MODELS.join(", ")}).`);
  });
  const forbidden = new Set([...anomaliesForbiddenBy(models), ...anomaliesImplying(anomalies)]);
  const orders = choiceOption(options, "orders", ORDERS, "auto");
  if (orders !== "auto") return { forbidden, models, orders };
  // Real-time order includes process order, because a client waits for each response. "auto" therefore never needs
  // both.
  const isForbidden = (suffix: string): boolean => [...forbidden].some((type) => type.endsWith(suffix));
  return {
    forbidden,
    models,
    orders: isForbidden("-realtime") ? "realtime" : isForbidden("-process") ? "process" : "none",
  };
}

/**
 * Returns the reason for the dependency edge with this label between two transactions, or undefined if none is found.
 */
export type Explain = (from: number, to: number, label: number) => Step | undefined;

export type CycleCases = { count: number; readonly cases: Cycle[] };

export type Analysis = {
  readonly records: TransactionRecords;
  readonly validity: boolean | "unknown";
  /**
   * The names of the forbidden anomalies that were found, and of any reasons why the analysis was inconclusive, sorted.
   */
  readonly anomalyTypes: readonly string[];
  /** All cycles found, by anomaly type, whether the type is forbidden or not. */
  readonly cycles: ReadonlyMap<string, CycleCases>;
  readonly findings: Findings;
  readonly statuses: readonly string[];
  /**
   * Anomalies named "<model>-cycle-exists": a cycle that violates the model is proven to exist, but no example was
   * found.
   */
  readonly existence: readonly string[];
  readonly not: readonly string[];
  readonly alsoNot: readonly string[];
  /** The number of strongly connected components that contain a cycle. */
  readonly components: number;
  readonly largestComponent: number;
};

export type AnalysisInput = {
  readonly records: TransactionRecords;
  readonly options: AnalysisOptions;
  readonly findings: Findings;
  readonly edges: EdgeList;
  readonly explain: Explain;
  readonly budget: Budget;
};

/**
 * Adds the requested process and real-time edges to the dependency graph, and searches it for cycles. Throws
 * BudgetSpent if the graph exceeds the memory budget.
 */
export function analyse({ records, options, findings, edges, explain, budget }: AnalysisInput): Analysis {
  let isEmpty = edges.count === 0;
  if (options.orders === "realtime" || options.orders === "both") {
    if (addRealtimeEdges(records, edges)) isEmpty = false;
  }
  if (options.orders === "process" || options.orders === "both") {
    if (addProcessEdges(records, edges)) isEmpty = false;
  }
  const bytes = edges.count * 5 + edges.nodes * 40;
  if (bytes > budget.bytesMax) throw new BudgetSpent(`the graph needs ${bytes} bytes, ${budget.bytesMax} are allowed`);
  const graph = edges.pack();
  const members = cyclicComponents(graph, findComponents(graph, 0xff));
  const cycles = new Map<string, CycleCases>();
  const existence = new Set<string>();
  let isComplete = true;
  let largest = 0;
  for (const component of members) {
    const local = subgraph(graph, component);
    largest = Math.max(largest, local.transactions);
    const report = findCycles(local, { stepsMax: budget.stepsMax });
    for (const { type, hops } of report.cycles) addCycle(cycles, type, hops, component, explain);
    for (const type of report.existence) existence.add(type);
    if (!report.isComplete) isComplete = false;
  }
  const statuses = [...(isEmpty ? ["empty-transaction-graph"] : []), ...(isComplete ? [] : ["cycle-search-budget"])];
  const counts = { components: members.length, largestComponent: largest };
  return {
    ...conclude(options, findings, cycles, existence, statuses),
    ...counts,
    records,
    findings,
    cycles,
    statuses,
  };
}

/** Returns a copy of the analysis with additional non-cycle anomalies, and with its conclusions recomputed. */
export function withFindings(analysis: Analysis, options: AnalysisOptions, more: Findings): Analysis {
  const findings: Findings = new Map([...analysis.findings, ...more]);
  const { cycles, existence, statuses } = analysis;
  return { ...analysis, ...conclude(options, findings, cycles, new Set(existence), statuses), findings };
}

function conclude(
  options: AnalysisOptions,
  findings: Findings,
  cycles: ReadonlyMap<string, CycleCases>,
  existence: Set<string>,
  statuses: readonly string[],
): Pick<Analysis, "validity" | "anomalyTypes" | "existence" | "not" | "alsoNot"> {
  const shown = [...findings.keys(), ...cycles.keys()];
  // Drop each "<model>-cycle-exists" whose model is already ruled out by an anomaly that has an example.
  const ruledOut = impossibleModels(shown);
  for (const type of existence) if (ruledOut.has(type.replace(/-cycle-exists$/, ""))) existence.delete(type);
  const found = [...shown, ...existence];
  const bad = found.filter((type) => options.forbidden.has(type));
  const anomalyTypes = [...bad, ...statuses].sort();
  const validity = bad.length > 0 ? false : statuses.length > 0 ? "unknown" : true;
  return {
    validity,
    anomalyTypes,
    existence: [...existence],
    ...boundaryOf(found.filter((type) => !STATUS_TYPES.has(type))),
  };
}

function addCycle(
  cycles: Map<string, CycleCases>,
  type: string,
  hops: readonly Hop[],
  members: Int32Array,
  explain: Explain,
): void {
  let list = cycles.get(type);
  if (list === undefined) {
    list = { count: 0, cases: [] };
    cycles.set(type, list);
  }
  list.count += 1;
  if (list.cases.length >= FINDINGS_MAX) return;
  const rows = hops.map((hop) => members[hop.from]!);
  const steps = hops.map((hop) => stepOf(members[hop.from]!, members[hop.to]!, hop.label, explain));
  list.cases.push({ type, transactions: [...rows, rows[0]!], steps });
}

function stepOf(from: number, to: number, label: number, explain: Explain): Step {
  if (label === REALTIME) return { type: "realtime" };
  if (label === PROCESS) return { type: "process" };
  const step = explain(from, to, label);
  if (step === undefined) throw new Error(`no reason for edge ${from} to ${to}, label ${label}: a bug of this checker`);
  return label === RW_PREDICATE ? { ...step, predicate: true } : step;
}
