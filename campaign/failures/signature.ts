/**
 * The signature of a failure says which property failed, and in which way. It serves as the kind of failure unless the
 * evidence names kinds or errors. Earlier releases stored signatures as kinds, so their wording must not change.
 *
 * A signature has no host names, keys, values, times or counts, so that it stays the same when a run is shrunk.
 * - For an assertion of the system, it is the assertion's name.
 * - For a monitor, it is the name of the violated rule, or else the monitor's message up to the details.
 * - For a check, it is the sentence that states the violation, which names roles such as "the read" and "the write".
 * - For an uncaught error, it includes the place that threw the error.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { SAME_TERM, SAME_TOKEN } from "../../checkers/holders.ts";
import { type Evidence, isDeparture, sentencesOf, type Verdict } from "../../checkers/verdict.ts";
import type { PropertyResult } from "../../run/result.ts";
import { UNCAUGHT_PROPERTY } from "../../run/verdict/claims.ts";
import { errorKind, placeKind, sentenceKind } from "../../run/verdict/text-kinds.ts";

export type Signature = {
  readonly property: string;
  /** The way in which the property was violated. Empty if the property's name is specific enough. */
  readonly anomaly: string;
};

/** The parts of a finished run from which the signatures of its failure are computed. */
export type JudgedRun = {
  readonly result: { readonly properties: readonly PropertyResult[] };
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  readonly history: readonly HistoryEvent[];
};

/**
 * Returns a signature for each violated property, or none if the run did not fail. Monitors come first, because a
 * monitor stops the run, and it is chance whether a client has seen the violation by then. Design rules do not stop a
 * run, so they do not sort first.
 */
export function signaturesOf({ result, verdicts, history }: JudgedRun): readonly Signature[] {
  const keys = new Set(history.flatMap(({ key }) => key ?? []));
  const leads = (i: number): number => Number(result.properties[i]!.monitor && !isDeparture(verdicts[i]?.verdict));
  const ordered = [...result.properties.entries()].sort(([x], [y]) => leads(y) - leads(x));
  return ordered.flatMap(([i, judged]) => {
    if (judged.verdict !== "invalid") return [];
    const found = verdicts[i]!.verdict; // `verdicts` and `properties` are parallel lists
    const anomaly = found.kind === "invalid" ? anomalyOf(found.evidence, judged, keys) : "";
    return [{ property: judged.name, anomaly }];
  });
}

/**
 * Returns a run's kinds of failure: one for each anomaly that the evidence names, or else the signature. Campaigns
 * group and tolerate failures by kind, and shrinking preserves the kind.
 */
export function kindsOf(run: JudgedRun): readonly Signature[] {
  return namedKinds(run).map(({ property, anomaly }) => ({ property, anomaly }));
}

/**
 * Maps each kind of failure to the name that an earlier release gave it, if that differs. Stored corpora and baselines
 * may still use the former name.
 */
export function formerKindsOf(run: JudgedRun): { readonly formerKinds?: { readonly [kind: string]: string } } {
  const pairs = namedKinds(run)
    .filter(({ anomaly, former }) => anomaly !== former)
    .map((each) => [describeSignature(each), describeSignature({ ...each, anomaly: each.former })]);
  return pairs.length === 0 ? {} : { formerKinds: Object.fromEntries(pairs) };
}

function namedKinds(run: JudgedRun): (Signature & { readonly former: string })[] {
  return signaturesOf(run).flatMap(({ property, anomaly: former }) => {
    const { verdict } = run.verdicts.find(({ name, verdict }) => name === property && verdict.kind === "invalid")!;
    const { kinds = [], errors = [], formerKind } = verdict.kind === "invalid" ? verdict.evidence : {};
    if (kinds.length > 0)
      return kinds.map((anomaly) => ({
        property,
        anomaly,
        former: anomaly === SAME_TERM ? SAME_TOKEN : (formerKind ?? anomaly),
      }));
    // Remove a trailing colon, which only introduces further lines, from the kind of failure. Also merge adjacent "…",
    // each of which stands for a masked value.
    const tidied = former.replace(/:$/, "").replace(/…+/g, "…");
    const anomalies = errors.length === 0 ? [tidied] : errors.map((error) => errorKind(error, run.history));
    // The signature describes only the first uncaught error. A known failure of that name must not cover the others.
    const formerOf = (anomaly: string, i: number): string =>
      property === UNCAUGHT_PROPERTY && i > 0 ? anomaly : former;
    return [...new Set(anomalies)].map((anomaly, i) => ({ property, anomaly, former: formerOf(anomaly, i) }));
  });
}

export function describeKinds(run: JudgedRun): string[] {
  return [...new Set(kindsOf(run).map(describeSignature))];
}

export function isSameSignature(left: Signature, right: Signature): boolean {
  return left.property === right.property && left.anomaly === right.anomaly;
}

export function describeSignature({ property, anomaly }: Signature): string {
  return anomaly === "" ? property : `${property}: ${anomaly}`;
}

function anomalyOf(evidence: Evidence, { name, monitor }: PropertyResult, keys: ReadonlySet<string>): string {
  const { property, sentence, signatureLine } = evidence;
  const lines = sentencesOf(evidence);
  const frame = lines.findIndex((line) => /^\s+at /.test(line));
  if (frame > 0) return `${sentenceKind(lines[frame - 1]!, keys)} ${placeKind(lines[frame]!)}`;
  // A monitor may watch several invariants, each with a name of its own.
  if (monitor && property !== name) return property;
  if (monitor) return sentence === undefined ? "" : sentenceKind(sentence.split(": ")[0]!, keys); // never empty
  return sentenceKind(signatureLine ?? lines[0] ?? "", keys);
}
