/**
 * The signature of a failure: which property failed, and in which way. It is the failure's kind unless the evidence
 * names kinds of its own.
 *
 * It has no names of hosts, no keys, values, times or counts, so that it stays what it is when a run is made smaller. A
 * claim of the system is an invariant, and its name says all; a monitor has the name of its rule, or else what its
 * sentence says before the details; a check has the sentence of its proof, which names the roles (the read, the write);
 * an error that nobody caught has the place that it came from.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { type Evidence, sentencesOf, type Verdict } from "../../checkers/verdict.ts";
import type { PropertyResult } from "../../run/result.ts";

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
 * the run, and whether a client had seen something by then is chance.
 */
export function signaturesOf({ result, verdicts, history }: JudgedRun): readonly Signature[] {
  const keys = new Set(history.flatMap(({ key }) => (key === undefined ? [] : [key])));
  const ordered = [...result.properties.entries()].sort(([, x], [, y]) => Number(y.monitor) - Number(x.monitor));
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
  return signaturesOf(run).flatMap((signature) => {
    const { verdict } = run.verdicts.find(
      ({ name, verdict }) => name === signature.property && verdict.kind === "invalid",
    )!;
    const { kinds = [] } = verdict.kind === "invalid" ? verdict.evidence : {};
    return kinds.length === 0 ? signature : kinds.map((anomaly) => ({ property: signature.property, anomaly }));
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

/**
 * "at Node.step (file:///project/systems/raft/node.ts:12:9)" is "at Node.step (node.ts)": lines move, and so do
 * folders.
 */
function placeKind(frame: string): string {
  return frame
    .trim()
    .replace(/(\(|at )[^()]*[\\/]/, "$1")
    .replace(/(:\d+){1,2}(?=\)?$)/, "");
}

const ANY = "…";

/**
 * A sentence without what is peculiar to one run: quoted texts, numbers, hosts, keys, and remarks in parentheses about
 * them. A list counts as one of its members.
 */
function sentenceKind(sentence: string, keys: ReadonlySet<string>): string {
  const bare = sentence
    // A value that was cut short has no closing bracket or quote.
    .replace(/(?<=^|\s)(?=[[{"])(?:"(?:[^"\\]|\\.)*"|[^\s"])*?(?:"[^"]*?)?\.\.\./g, ANY)
    .replace(/"(?:[^"\\]|\\.)*"/g, ANY)
    .replace(/\b(?:null|true|false)\b/g, ANY)
    .replace(/[\w.:-]*\d[\w.:-]*/g, ANY)
    .replace(/[\p{L}\p{N}_-]+/gu, (word) => (keys.has(word) ? ANY : word));
  return withoutBrackets(bare)
    .replace(/ \([^()]*…[^()]*\)/g, "")
    .replace(/…(?:(?:,| and| or|\s)+…)+(?: more\b)?/g, ANY)
    .replace(/(… \p{L}+ )\1+/gu, "$1")
    .replace(/…\.$/, ANY)
    .trim();
}

function withoutBrackets(text: string): string {
  const flatter = text.replace(/\[[^[\]]*\]|\{[^{}]*\}/g, ANY);
  return flatter === text ? text : withoutBrackets(flatter);
}
