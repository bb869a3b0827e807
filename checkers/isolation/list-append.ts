/**
 * The list-append checker, for transactions that append to lists and read whole lists.
 *
 * Lists start empty, and each element is appended at most once to its key. Reads therefore reveal the version order,
 * and with it the dependencies (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental
 * Observations", VLDB 2020).
 */
import type { Budget } from "../budget.ts";
import type { HistoryEvent } from "../history.ts";
import { type Analysis, type AnalysisOptions, analyse } from "./analysis.ts";
import { EdgeList } from "./edges.ts";
import { findListAnomalies } from "./list-findings.ts";
import { addListEdges, explainListEdge } from "./list-graph.ts";
import { indexLists } from "./list-index.ts";
import { findInternalListAnomalies } from "./list-internal.ts";
import type { TransactionRecords } from "./records.ts";
import { buildRecords } from "./records-builder.ts";
import type { Findings } from "./types.ts";

/**
 * Finds the anomalies of a list-append history. Throws HistoryError if it is malformed, BudgetSpent if it is too large.
 */
export function analyseListAppend(
  history: readonly HistoryEvent[],
  options: AnalysisOptions,
  budget: Budget,
): Analysis {
  return analyseListRecords(buildRecords("list-append", history), options, budget);
}

/** Like analyseListAppend, for records that are already built. */
export function analyseListRecords(records: TransactionRecords, options: AnalysisOptions, budget: Budget): Analysis {
  const index = indexLists(records);
  const findings: Findings = new Map();
  findListAnomalies(index, findings);
  findInternalListAnomalies(records, findings);
  const edges = new EdgeList(records.count);
  const graph = addListEdges(index, edges);
  const explain = (from: number, to: number, label: number) => explainListEdge(graph, from, to, label);
  return analyse({ records, options, findings, edges, explain, budget });
}
