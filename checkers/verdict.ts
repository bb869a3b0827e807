/**
 * Verdicts: valid, invalid with the evidence, or unknown with the reason and how far the check got.
 *
 * Every checker returns one of these; a verdict is never a guess. Evidence is told in sentences for people and
 * repeated as plain data for `--json`.
 */
import { type Comparison, compare, type FieldDifference, type Mismatch } from "./differences.ts";
import type { Operation, PlainJson } from "./history.ts";

/** The result of a check: valid, invalid with evidence, or unknown with a reason. */
export type Verdict = Valid | Invalid | Unknown;

export type Valid = {
  /** No violation was found. */
  readonly kind: "valid";
  /** The algorithm that decided: "frontier", "zones", "list-append", … */
  readonly checker: string;
  /** The number of operations checked. */
  readonly operations: number;
  /**
   * Linearizability: ids of operations in the order of a legal sequential execution, key by key; pending ones only if
   * used. Keys are independent, so any merge of their orders that respects real time is an order of the whole.
   */
  readonly linearization?: readonly number[];
  /** Further results of the checker, as structured data. */
  readonly details?: PlainJson;
  /** Reasons to suspect that the check accepts too much, such as a likely mistake in a model. */
  readonly warnings?: readonly string[];
};

export type Invalid = {
  readonly kind: "invalid";
  readonly checker: string;
  readonly operations: number;
  readonly evidence: Evidence;
};

export type Evidence = {
  /** What was violated, in a few words: "linearizability", "lost update". */
  readonly property: string;
  /**
   * "safety": something wrong happened. "liveness": something never did. A run fills it in: "liveness" for a deadline,
   * and for a monitor's verdict that names no moment; otherwise "safety".
   */
  readonly sort?: "safety" | "liveness";
  /** The index of the history's entry that shows the violation. By default, the first with which the check fails. */
  readonly entry?: number;
  /** The explanation in at most ten lines. Failure signatures derive from the first, so keep its wording stable. */
  readonly lines: readonly string[];
  /** The line from which a check's signature derives instead, so that the first of `lines` can be more specific. */
  readonly signatureLine?: string;
  /**
   * Each distinct anomaly, in a few fixed words without hosts, values, times or counts. Campaigns group failures by
   * them. Without it, the signature is the only kind.
   */
  readonly kinds?: readonly string[];
  /** The name that an earlier release gave these kinds, under which a corpus or a baseline may have them. */
  readonly formerKind?: string;
  /** Errors of the system, each with at most one frame. Without `kinds`, the stable words of each are a kind. */
  readonly errors?: readonly string[];
  /** For a monitor: the message of its first violation, without the time or other prefix that `lines` adds. */
  readonly sentence?: string;
  /** The operations that prove it, in order of invocation. */
  readonly proof: readonly Operation[];
  /** If a model's `keyOf` splits the history: when each operation on the key of the proof was invoked. */
  readonly keyCallsUs?: readonly number[];
  /** When the violation happened, for a monitor that checks only at the end of the run. No later fault can be its cause. */
  readonly timeUs?: number;
  /** The file and line of a design rule. The run went on after the code had departed from it. */
  readonly designRule?: string;
  /** The objects that the violation is about. */
  readonly about?: readonly string[];
  /** What the first of `lines` names, as data. An explanation shows these calls, and follows a lost value. */
  readonly named?: Named;
  /** The fields of those objects that differ from what was expected. Their texts follow the first of `lines`. */
  readonly differences?: readonly FieldDifference[];
  /** The line of a script that failed, or the function of a loop that never ends. */
  readonly place?: string;
  /** For an uncaught error: a heading, and the calls that it came from. They also end `lines`. */
  readonly origin?: readonly string[];
  /** The evidence as structured data. */
  readonly details?: PlainJson;
};

/** The values, keys and calls of a violation. */
export type Named = {
  /** Each as it appears in messages and files: a text without its quotes, and any other value as JSON. */
  readonly values: readonly string[];
  /** Their keys, in the same form. */
  readonly keys: readonly string[];
  /** The indexes of the invocations in the history. */
  readonly calls: readonly number[];
  /** The first of the calls wrote the values, and the others should have found them. */
  readonly isLost?: boolean;
};

/** `calls` begins with the one that wrote the value. */
export function namedLoss(value: unknown, key: unknown, calls: readonly number[]): Named {
  const textOf = (each: unknown): string => (typeof each === "string" ? each : JSON.stringify(each));
  return { values: [textOf(value)], keys: key === undefined ? [] : [textOf(key)], calls, isLost: true };
}

/**
 * With `isThin`, there was too little to check. A campaign tolerates one such run in ten. `unexplained` has the call
 * that no likely order explains, and the evidence that a proof would probably have.
 */
export type Unknown = {
  readonly kind: "unknown";
  readonly checker: string;
  readonly operations: number;
  readonly reason: string;
  readonly progress: Progress;
  readonly isThin?: true;
  readonly unexplained?: { readonly call: Operation; readonly evidence: Evidence };
};

export type Progress = {
  /** Operations whose completion the search has passed. */
  readonly operationsPassed: number;
  /** Steps of the budget that were spent. */
  readonly steps: number;
  /** Bytes held at the end. */
  readonly bytes: number;
  /** Most configurations alive at one point of the history, where the search counts them. */
  readonly widest: number;
};

/** Adds the objects, differences and kinds of a violation to its evidence. */
export function withMismatch(evidence: Evidence, mismatch: Mismatch): Evidence {
  return withComparison(evidence, compare(mismatch));
}

export function withComparison(given: Evidence, { about, differences, kinds }: Comparison): Evidence {
  const evidence = kinds === undefined ? given : { ...given, kinds };
  if (about.length === 0) return evidence;
  const [first = evidence.property, ...rest] = evidence.lines;
  return { ...evidence, lines: [first, ...differences.map(({ text }) => text), ...rest], about, differences };
}

/** Gives an invalid verdict these fields, unless it has them. */
export function withDefaults(verdict: Verdict, defaults: Partial<Evidence>): Verdict {
  return verdict.kind === "invalid" ? { ...verdict, evidence: { ...defaults, ...verdict.evidence } } : verdict;
}

/** The lines of the evidence other than those of its differences. */
export function sentencesOf({ lines, differences = [] }: Evidence): readonly string[] {
  return lines.filter((line) => !differences.some(({ text }) => text === line));
}

/** Marks an unknown verdict as one that had too little to check. */
export function thin(verdict: Verdict): Verdict {
  return verdict.kind === "unknown" ? { ...verdict, isThin: true } : verdict;
}

/** The worst of several verdicts: invalid before unknown before valid; the first among equals. */
export function worstVerdict(verdicts: readonly Verdict[]): Verdict | undefined {
  return (
    verdicts.find((verdict) => verdict.kind === "invalid") ??
    verdicts.find((verdict) => verdict.kind === "unknown" && !verdict.isThin) ??
    verdicts.find((verdict) => verdict.kind === "unknown") ??
    verdicts[0]
  );
}

/** Whether the verdict only says that the code differs from a rule of its design. */
export function isDeparture(verdict: Verdict | undefined): boolean {
  return verdict?.kind === "invalid" && verdict.evidence.designRule !== undefined;
}
