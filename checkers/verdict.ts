/**
 * Defines verdicts: valid, invalid with evidence, or unknown with the reason and the check's progress.
 *
 * Every checker returns one of these, and never guesses. Evidence has readable sentences, and the same facts as plain
 * data for `--json`.
 */
import { type Comparison, compare, type FieldDifference, type Mismatch } from "./differences.ts";
import type { Operation, PlainJson } from "./history.ts";

/** The result of a check: valid, invalid with evidence, or unknown with a reason. */
export type Verdict = Valid | Invalid | Unknown;

export type Valid = {
  /** No violation was found. */
  readonly kind: "valid";
  /** The name of the algorithm that reached the verdict, such as "frontier", "zones" or "list-append". */
  readonly checker: string;
  /** The number of operations checked. */
  readonly operations: number;
  /**
   * For linearizability: the ids of the operations in a legal sequential order, one key after another. Pending
   * operations appear only if they took effect. Keys are independent, so any merge of their orders that respects real
   * time is a linearization of the whole history.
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
   * "safety" if something wrong happened, and "liveness" if something required never did. If absent, the run sets
   * "liveness" for a missed deadline or a monitor's verdict without a time, and otherwise "safety".
   */
  readonly sort?: "safety" | "liveness";
  /**
   * The index of the history entry that shows the violation. By default, it is the completion of the last operation in
   * `proof`, or without a proof, the first entry with which the check fails.
   */
  readonly entry?: number;
  /**
   * The explanation, in at most ten lines. The failure's signature is derived from the first line, so keep its wording
   * stable.
   */
  readonly lines: readonly string[];
  /**
   * If set, the failure's signature is derived from this line instead of `lines[0]`, which can then be more specific.
   */
  readonly signatureLine?: string;
  /**
   * A short, fixed description of each distinct anomaly, without hosts, values, times or counts. Campaigns group
   * failures by these. If absent, the failure's signature is its only kind.
   */
  readonly kinds?: readonly string[];
  /**
   * The name that an earlier release used for these kinds of failure, under which a corpus or baseline may have stored
   * them.
   */
  readonly formerKind?: string;
  /**
   * Errors that the system threw, each with at most one stack frame. If `kinds` is absent, the stable words of each
   * error serve as a kind of failure.
   */
  readonly errors?: readonly string[];
  /** For a monitor: the message of its first violation, without the time or other prefix that `lines` adds. */
  readonly sentence?: string;
  /** The operations that demonstrate the violation, in order of invocation. */
  readonly proof: readonly Operation[];
  /**
   * The invocation time of each operation on the violating key, if a model's `keyOf` splits the history into several
   * keys.
   */
  readonly keyCallsUs?: readonly number[];
  /**
   * The time of the violation, for a monitor that checks only at the end of the run. No later fault can be its cause.
   */
  readonly timeUs?: number;
  /**
   * The file and line of the broken rule, if it only describes the current design. The run continued after such a
   * violation.
   */
  readonly designRule?: string;
  /** The names of the objects that the violation concerns, such as a key or a log entry. */
  readonly about?: readonly string[];
  /**
   * The values, keys and calls that the first of `lines` mentions, as data. The explanation of the failure shows these
   * calls, and traces a lost value.
   */
  readonly named?: Named;
  /**
   * The fields of the objects in `about` that differ from their expected values. Their texts are also inserted after
   * the first of `lines`.
   */
  readonly differences?: readonly FieldDifference[];
  /**
   * The source location of the failure: the line of a script that failed, or the function with a loop that never ends.
   */
  readonly place?: string;
  /**
   * For an uncaught error: a heading, and the calls that led to the error. These lines are also at the end of `lines`.
   */
  readonly origin?: readonly string[];
  /** The evidence as structured data. */
  readonly details?: PlainJson;
};

/** The values, keys and calls of a violation. */
export type Named = {
  /**
   * The values involved, as they appear in messages and files: a string without its quotes, and any other value as
   * JSON.
   */
  readonly values: readonly string[];
  /** The keys involved: a string without its quotes, and any other key as JSON. */
  readonly keys: readonly string[];
  /** The history indexes of the invocations involved. */
  readonly calls: readonly number[];
  /** True if the values were lost: the first of `calls` wrote them, and the other calls should have found them. */
  readonly isLost?: boolean;
};

/**
 * Returns the operation of the proof that is the violation: the one that the evidence blames, or else the last to
 * complete of those that its first line mentions. Every report marks this operation. Undefined if the violation is no
 * completed operation, as in a failure of liveness.
 */
export function violatingOperation({ proof, entry, details, named, sort, timeUs }: Evidence): Operation | undefined {
  const completed = proof.filter(({ isPending }) => !isPending);
  if (entry !== undefined) return completed.find((each) => each.return === entry);
  if (sort === "liveness" || timeUs !== undefined) return undefined;
  // The write of a lost value was correct, so only a call that missed the value can be the violation.
  const calls = named?.isLost ? named.calls.slice(1) : named?.calls.length ? named.calls : undefined;
  const mentioned = completed.filter(({ call }) => calls?.includes(call) ?? true);
  const blamed = completed.find(({ id }) => id === Object(details).failing);
  return blamed ?? mentioned.sort((x, y) => x.return - y.return).at(-1);
}

/** Describes a lost value for the evidence of a violation. The first of `calls` must be the call that wrote it. */
export function namedLoss(value: unknown, key: unknown, calls: readonly number[]): Named {
  const textOf = (each: unknown): string => (typeof each === "string" ? each : JSON.stringify(each));
  return { values: [textOf(value)], keys: key === undefined ? [] : [textOf(key)], calls, isLost: true };
}

/**
 * The verdict of a check that could not decide. `isThin` means that there was too little to check; a campaign tolerates
 * that in one run in ten. `unexplained` has a call that none of the orders tried explains, with the evidence of the
 * suspected violation.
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
  /** The number of operations that the search had accounted for when it stopped. */
  readonly operationsPassed: number;
  /** The number of budget steps that were spent. */
  readonly steps: number;
  /** The memory charged to the budget when the check stopped, in bytes. */
  readonly bytes: number;
  /**
   * The largest number of search configurations at one point of the history, or 0 if the search does not count them.
   */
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

/**
 * Adds `defaults` to the evidence of an invalid verdict, without replacing existing fields. Other verdicts are returned
 * unchanged.
 */
export function withDefaults(verdict: Verdict, defaults: Partial<Evidence>): Verdict {
  return verdict.kind === "invalid" ? { ...verdict, evidence: { ...defaults, ...verdict.evidence } } : verdict;
}

/** Returns the lines of the evidence, without those that were inserted for its `differences`. */
export function sentencesOf({ lines, differences = [] }: Evidence): readonly string[] {
  return lines.filter((line) => !differences.some(({ text }) => text === line));
}

/** Marks an unknown verdict as one that had too little to check. */
export function thin(verdict: Verdict): Verdict {
  return verdict.kind === "unknown" ? { ...verdict, isThin: true } : verdict;
}

/**
 * Returns the worst verdict: invalid, then unknown, then unknown for too little to check, then valid. The first wins a
 * tie. Undefined for an empty list.
 */
export function worstVerdict(verdicts: readonly Verdict[]): Verdict | undefined {
  return (
    verdicts.find((verdict) => verdict.kind === "invalid") ??
    verdicts.find((verdict) => verdict.kind === "unknown" && !verdict.isThin) ??
    verdicts.find((verdict) => verdict.kind === "unknown") ??
    verdicts[0]
  );
}

/** True if the verdict reports only a broken design rule, which a correct change may cause. */
export function isDeparture(verdict: Verdict | undefined): boolean {
  return verdict?.kind === "invalid" && verdict.evidence.designRule !== undefined;
}
