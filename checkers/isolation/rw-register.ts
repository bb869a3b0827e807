/**
 * The rw-register checker, for transactions that read and write registers. Each value is written at most once to its
 * key.
 *
 * Only wr dependencies are directly visible. The others need version orders, which are inferred from the per-key
 * guarantees that the options state (version-order.ts). With those options, violations are reported as named anomalies.
 * The requested models are also decided without them (register-decision.ts): `valid` means that an order of the
 * transactions was found, and `unknown` that the budget ran out. A predicate read, ["rp", name, [[key, value], …]],
 * enables the predicate anomalies.
 */
import type { Budget } from "../budget.ts";
import { type HistoryEvent, type PlainJson, show } from "../history.ts";
import { booleanOption, type CheckerOptions, choiceOption, OptionError } from "../named-checker.ts";
import { type Analysis, type AnalysisOptions, analyse, withFindings } from "./analysis.ts";
import { EdgeList, type Graph } from "./edges.ts";
import type { TransactionRecords } from "./records.ts";
import { buildRecords } from "./records-builder.ts";
import { findRegisterAnomalies, findSecondInitial, type InitialValues } from "./register-findings.ts";
import { addRegisterEdges, explainRegisterEdge } from "./register-graph.ts";
import { decideRegisters } from "./register-decision.ts";
import { indexRegisters, type RegisterIndex, writerOfVersion } from "./register-index.ts";
import { buildSerialProblem } from "./serial-problem.ts";
import type { Findings } from "./types.ts";
import { orderVersions, type VersionOptions } from "./version-order.ts";

export type RegisterOptions = VersionOptions & { readonly initialValues: InitialValues };

export const REGISTER_OPTIONS: Readonly<Record<string, string>> = {
  "wfr-keys": "true: within a transaction, a write of a key follows the version that the transaction read (false)",
  "sequential-keys": "true: each key is sequentially consistent (false)",
  "linearizable-keys": "true: each key is linearizable (false)",
  "transaction-order": "JSON object from event index to position: the order that the database gave its transactions",
  "initial-values":
    "any: a key may hold one value from before the history; nil: none does; fragment: earlier writes are missing (any, but nil where no transaction depends on another)",
};

const INITIAL_VALUES: readonly InitialValues[] = ["any", "nil", "fragment"];

/** Parses the options of the rw-register checker. Throws OptionError for an invalid value. */
export function readRegisterOptions(options: CheckerOptions): RegisterOptions {
  return {
    wfrKeys: booleanOption(options, "wfr-keys", false),
    sequentialKeys: booleanOption(options, "sequential-keys", false),
    linearizableKeys: booleanOption(options, "linearizable-keys", false),
    transactionOrder: readOrder(options["transaction-order"]),
    initialValues: choiceOption(options, "initial-values", INITIAL_VALUES, "any"),
  };
}

function readOrder(value: PlainJson | undefined): ReadonlyMap<number, number> {
  const order = new Map<number, number>();
  if (value === undefined) return order;
  let parsed = value;
  try {
    if (typeof value === "string") parsed = JSON.parse(value) as PlainJson;
  } catch {
    throw new OptionError(`option transaction-order: expected a JSON object, found ${show(value)}.`);
  }
  if (parsed === null || typeof parsed !== "object" || Array.isArray(parsed)) {
    throw new OptionError(`option transaction-order: expected a JSON object, found ${show(value)}.`);
  }
  for (const [index, place] of Object.entries(parsed)) {
    if (typeof place !== "number" || !/^\d+$/.test(index)) {
      throw new OptionError(`option transaction-order: expected numbers, found ${show(index)}: ${show(place)}.`);
    }
    order.set(Number(index), place);
  }
  return order;
}

/**
 * Finds the anomalies of a register history. Throws HistoryError if it is malformed, BudgetSpent if it is too large.
 */
export function analyseRwRegister(
  history: readonly HistoryEvent[],
  options: AnalysisOptions & RegisterOptions,
  budget: Budget,
): Analysis {
  return analyseRegisterRecords(buildRecords("rw-register", history), options, budget);
}

/** Like analyseRwRegister, for records that are already built. */
export function analyseRegisterRecords(
  records: TransactionRecords,
  options: AnalysisOptions & RegisterOptions,
  budget: Budget,
): Analysis {
  return analyseIndexed(indexRegisters(records), options, budget).analysis;
}

function analyseIndexed(
  index: RegisterIndex,
  options: AnalysisOptions & RegisterOptions,
  budget: Budget,
): { analysis: Analysis; versions: Graph } {
  const { records } = index;
  const findings: Findings = new Map();
  findRegisterAnomalies(index, options.initialValues, findings);
  const versions = orderVersions(index, options, findings);
  const graph = { index, versions };
  const edges = new EdgeList(records.count);
  addRegisterEdges(graph, edges);
  const explain = (from: number, to: number, label: number) => explainRegisterEdge(graph, from, to, label);
  return { analysis: analyse({ records, options, findings, edges, explain, budget }), versions };
}

export type RegisterResult = {
  readonly analysis: Analysis;
  /** The requested consistency models that could be neither proven nor refuted. */
  readonly open: readonly string[];
};

/**
 * Analyses a register history for anomalies and, if none is forbidden, decides each requested model by searching for an
 * order. Throws HistoryError if the history is malformed, and BudgetSpent if its graph exceeds the budget.
 */
export function decideRwRegister(
  history: readonly HistoryEvent[],
  options: AnalysisOptions & RegisterOptions,
  budget: Budget,
): RegisterResult {
  const index = indexRegisters(buildRecords("rw-register", history));
  const { analysis: byCycles, versions } = analyseIndexed(index, options, budget);
  const initial: Findings = new Map();
  if (options.initialValues === "any" && !byCycles.findings.has("garbage-read")) findSecondInitial(index, initial);
  const analysis = initial.size === 0 ? byCycles : withFindings(byCycles, options, initial);
  // Skip the search if the history is already invalid, or if no transaction depends on another, so that any order would
  // do.
  if (analysis.validity === false || analysis.statuses.includes("empty-transaction-graph"))
    return { analysis, open: [] };
  const pairs = promisedPairs(index, versions);
  const problem = buildSerialProblem(index, options.initialValues, pairs);
  const hasPromises =
    options.wfrKeys || options.sequentialKeys || options.linearizableKeys || options.transactionOrder.size > 0;
  const { open, findings } = decideRegisters(options.models ?? [], {
    index,
    problem,
    itemProblem:
      index.predicateVersions.size === 0 ? problem : buildSerialProblem(index, options.initialValues, pairs, false),
    isPlain: !hasPromises && index.predicateVersions.size === 0 && options.initialValues === "any",
    hasInitialValues: options.initialValues !== "fragment",
    budget,
  });
  return { analysis: withFindings(analysis, options, findings), open };
}

/** Returns the pairs of transactions [earlier, later] whose writes the version graph orders. */
function promisedPairs(index: RegisterIndex, versions: Graph): [number, number][] {
  const pairs: [number, number][] = [];
  for (let version = 0; version < versions.nodes; version += 1) {
    const before = writerOfVersion(index, version);
    for (let edge = versions.starts[version]!; before >= 0 && edge < versions.starts[version + 1]!; edge += 1) {
      const after = writerOfVersion(index, versions.targets[edge]!);
      if (after >= 0) pairs.push([before, after]);
    }
  }
  return pairs;
}
