/** Types and constants shared by the transaction checkers: outcomes, edge labels, cycles and findings. */
import type { PlainJson } from "../history.ts";

/** A key, or a value that is written or appended. Scalars are compared with ===. */
export type Scalar = string | number | boolean;

/** The outcomes of a transaction: committed (OK), unknown (INFO) or aborted (FAIL). */
export const OK = 0;
export const INFO = 1;
export const FAIL = 2;

/** The labels of edges between transactions, as bit flags. */
export const WW = 1;
export const WR = 2;
export const RW = 4;
export const PROCESS = 8;
export const REALTIME = 16;
/** An anti-dependency through a predicate read. */
export const RW_PREDICATE = 32;
/** The label of an edge that leaves a helper node. It continues the label of the edge that entered the helper. */
export const ONWARD = 64;

export type EdgeType = "ww" | "wr" | "rw" | "process" | "realtime";

/** Why one transaction precedes the next in a cycle. */
export type Step = {
  readonly type: EdgeType;
  /** True for an anti-dependency through a predicate. */
  readonly predicate?: true;
  readonly key?: Scalar;
  /** The value that the earlier transaction read or wrote. Null means the initial state. */
  readonly value?: PlainJson;
  /** The value that the later transaction wrote. */
  readonly valueNext?: PlainJson;
  /** The position of the micro-operation in the earlier transaction; `to` is the position in the later one. */
  readonly from?: number;
  readonly to?: number;
};

export type Cycle = {
  readonly type: string;
  /** The transactions of the cycle, in order, with the first repeated at the end. */
  readonly transactions: readonly number[];
  readonly steps: readonly Step[];
};

/** An example of an anomaly that is not a cycle, as one sentence and as plain data. */
export type Finding = {
  readonly sentence: string;
  /** The transactions that demonstrate the anomaly. */
  readonly transactions: readonly number[];
  readonly details: { readonly [key: string]: PlainJson };
};

/** The occurrences of one anomaly type: their total count, and the first few as examples. */
export type FindingList = { count: number; readonly cases: Finding[] };

/** Findings by anomaly type. */
export type Findings = Map<string, FindingList>;

/** Maximum number of examples kept for one anomaly type. Further occurrences are only counted. */
export const FINDINGS_MAX = 32;

/**
 * Counts an occurrence of an anomaly, and keeps it as an example if there is room. `describe` is called only in that
 * case.
 */
export function addFinding(findings: Findings, type: string, describe: () => Finding): void {
  let list = findings.get(type);
  if (list === undefined) {
    list = { count: 0, cases: [] };
    findings.set(type, list);
  }
  list.count += 1;
  if (list.cases.length < FINDINGS_MAX) list.cases.push(describe());
}
