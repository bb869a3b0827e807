/**
 * The signature of a failure: which property failed, and in which way. It is the failure's kind unless the evidence
 * names kinds or errors. Earlier releases have stored signatures as kinds, so their words must not change.
 *
 * It has no names of hosts, no keys, values, times or counts, so that it stays what it is when a run is made smaller. A
 * claim of the system is an invariant, and its name says all; a monitor has the name of its rule, or else what its
 * sentence says before the details; a check has the sentence of its proof, which names the roles (the read, the write);
 * an error that nobody caught has the place that it came from.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { SAME_TERM, SAME_TOKEN } from "../../checkers/holders.ts";
import { type Evidence, isDeparture, sentencesOf, type Verdict } from "../../checkers/verdict.ts";
import type { PropertyResult } from "../../run/result.ts";
import { errorKind, placeKind, sentenceKind } from "../../run/verdict/text-kinds.ts";

export type Signature = {
  readonly property: string;
  /** The kind of the anomaly; empty where the property itself says it. */
  readonly anomaly: string;
};

/** What signatures are made of: a run with its evidence. */
export type JudgedRun = {
  readonly result: { readonly properties: readonly PropertyResult[] };
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  readonly history: readonly HistoryEvent[];
};

/**
 * One for each property that failed; empty for a run that did not fail. Monitors come first: one of them has stopped
 * the run, and whether a client had seen something by then is chance. A design rule stops nothing, and comes last.
 */
export function signaturesOf({ result, verdicts, history }: JudgedRun): readonly Signature[] {
  const keys = new Set(history.flatMap(({ key }) => key ?? []));
  const leads = (i: number): number => Number(result.properties[i]!.monitor && !isDeparture(verdicts[i]?.verdict));
  const ordered = [...result.properties.entries()].sort(([x], [y]) => leads(y) - leads(x));
  return ordered.flatMap(([i, judged]) => {
    if (judged.verdict !== "invalid") return [];
    const found = verdicts[i]!.verdict; // the two lists are made together
    const anomaly = found.kind === "invalid" ? anomalyOf(found.evidence, judged, keys) : "";
    return [{ property: judged.name, anomaly }];
  });
}

/**
 * The kinds of a failure: one for each anomaly that the evidence names, and the signature where it names none. Campaigns
 * group and excuse failures by kind, and the shrinker keeps it.
 */
export function kindsOf(run: JudgedRun): readonly Signature[] {
  return namedKinds(run).map(({ property, anomaly }) => ({ property, anomaly }));
}

/** Maps each kind to the name that an earlier release gave it, if that differs. Corpora and baselines may have it. */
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
    const anomalies = errors.length === 0 ? [former] : errors.map((error) => errorKind(error, run.history));
    return [...new Set(anomalies)].map((anomaly) => ({ property, anomaly, former }));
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
  if (monitor) return sentence === undefined ? "" : sentenceKind(sentence.split(": ")[0]!, keys); // there is a first part
  return sentenceKind(signatureLine ?? lines[0] ?? "", keys);
}
