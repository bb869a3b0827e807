/**
 * Chooses the sentences that explain a failure: those about the objects that the violation names, and of each kind the
 * latest. Objects that these sentences mention count for less, most of all where they are routine.
 */
import type { Sentence } from "../../run/definition/sentences.ts";
import { groupedBy } from "./habits.ts";

export type Candidate = Sentence & {
  readonly host: string;
  /** Sentences with one label are the same thing happening again. */
  readonly label: string;
  /** It belongs to an operation that proves the violation, or to the record that a monitor rejected. */
  readonly isOfProof: boolean;
  /** How directly its event led to the violation, along messages: from 0 to about 1. */
  readonly lead: number;
};

/** Objects with their weights, up to 1. */
export type Weights = ReadonlyMap<string, number>;

/** Only the first objects of a sentence lead to other sentences. */
export const MAIN_MAX = 4;

/** The weights of an object that a chosen sentence mentions, of a sentence without objects, of a proof's sentence, and of a lead. */
const WEIGHT = { mentioned: 0.75, general: 0.45, proof: 0.6, lead: 0.3 } as const;
/** What is left of an object's weight for each later sentence about it: with the same label, and with any. */
const LATER = { same: 0.55, any: 0.9 } as const;
const MENTIONING_MAX = 6;
const SCORE_MIN = 0.12;

/** Whether the text has the name as a whole word, in any case. */
export function isNamedIn(anyText: string, anyName: string): boolean {
  const [text, name] = [anyText.toLowerCase(), anyName.toLowerCase()];
  for (let at = text.indexOf(name); name !== "" && at >= 0; at = text.indexOf(name, at + 1))
    if (!/\w/.test(text[at - 1] ?? "") && !/\w/.test(text[at + name.length] ?? "")) return true;
  return false;
}

/** `candidates` are in the order of the run; the result has the best first. `hosts`: the weight of each host. */
export function ranked<T extends Candidate>(
  candidates: readonly T[],
  named: Weights,
  hosts: (host: string) => number,
): readonly T[] {
  const mentioned = new Map<string, number>();
  const first = scored(candidates, named, mentioned, hosts).filter(({ about }) => about.length > 0);
  // If no sentence is about a named object, the latest ones show what the system was doing.
  const mentioning = first.length > 0 ? first : candidates.filter(({ about }) => about.length > 0).reverse();
  for (const [i, { about }] of mentioning.slice(0, MENTIONING_MAX).entries())
    for (const name of about.slice(0, MAIN_MAX))
      if (!mentioned.has(name)) mentioned.set(name, WEIGHT.mentioned * 0.9 ** i);
  return scored(candidates, named, mentioned, hosts);
}

function scored<T extends Candidate>(
  candidates: readonly T[],
  named: Weights,
  mentioned: Weights,
  hosts: (host: string) => number,
): readonly T[] {
  const labels = groupedBy(candidates, ({ label }) => label);
  const left = new Map<string, number>();
  const spend = (key: string, share: number): number => {
    const before = left.get(key) ?? 1;
    left.set(key, before * share);
    return before;
  };
  const scores = candidates.toReversed().map((candidate) => {
    const { about, host, label, isOfProof, lead } = candidate;
    const rarity = 1 / (1 + 0.4 * Math.log(labels.get(label)!.length));
    const recency = (name: string): number => {
      const novelty = spend(`${name}\n${label}`, LATER.same ** hosts(host));
      // A long run of one label does not push the other labels out.
      return novelty * spend(name, 1 - (1 - LATER.any) * novelty * hosts(host));
    };
    const weightOf = (name: string): number =>
      named.has(name) ? named.get(name)! * (0.6 + 0.4 * rarity) : (mentioned.get(name) ?? 0) * (0.3 + 0.7 * rarity);
    const weights = about.map((name) => weightOf(name) * recency(name)).sort((x, y) => y - x);
    // A sentence that joins two objects counts for more, but one that lists many does not.
    const own =
      about.length === 0 ? WEIGHT.general * rarity * recency(`\n${host}`) : weights[0]! + (weights[1] ?? 0) / 2;
    // The latest sentence of its label that joins the same named objects is likely the one that the violation cites.
    const joined = about.slice(0, MAIN_MAX).filter((name) => named.get(name) === 1);
    const cited = joined.length > 1 ? WEIGHT.proof * spend(`${joined.join()}\n${label}`, 0) : 0;
    return { candidate, score: (own + cited) * hosts(host) + (isOfProof ? WEIGHT.proof : 0) + WEIGHT.lead * lead };
  });
  return scores
    .filter(({ score }) => score >= SCORE_MIN)
    .sort((x, y) => y.score - x.score)
    .map(({ candidate }) => candidate);
}
