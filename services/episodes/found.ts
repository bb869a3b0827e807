/** Collects the findings of one pass over an episode, and matches them with those of the pass that confirms them. */
import { type Finding, merged } from "../../run/episodes/episodes.ts";
import type { Context } from "./episode.ts";

/** Findings, keyed by the `accept` entry that would accept each: its check, a colon, and its name. */
export type Found = Map<string, Omit<Finding, "operation">>;

export function adding(found: Found): Context["onFinding"] {
  return (finding) => {
    const accept = finding.accept ?? `${finding.check}: ${finding.cause}`;
    if (!found.has(accept)) found.set(accept, { ...finding, accept });
  };
}

/**
 * Merges new occurrences into the already confirmed `findings`, so that each lists the other requests that trigger it.
 */
export function noteRecurrences(findings: Finding[], found: Found): void {
  for (const [i, each] of findings.entries())
    if (found.has(each.accept)) findings[i] = merged(each, found.get(each.accept)!);
}

/**
 * Matches anomalies that earlier releases reported as "a lost update". Scenarios may still accept them under that name.
 */
const RENAMED = /^(as-if-serial: )a (?:duplicate value|reused token)/;

export function acceptedIn(found: Found, accept: readonly string[]): string[] {
  return [...found].flatMap(([key, { check, cause }]) =>
    [key, key.replace(RENAMED, "$1a lost update"), `${check}: ${cause}`].some((each) => accept.includes(each))
      ? [key]
      : [],
  );
}

/**
 * Returns the key under which a finding recurred in the confirmation, or undefined if it did not. A race is named after
 * the nearest serial order, which can vary with generated data, so any new race of the same two requests confirms it.
 */
export function recurrenceOf(key: string, again: Found, isKnown: (key: string) => boolean): string | undefined {
  if (again.has(key)) return key;
  const isRace = (each: string): boolean => each.startsWith("as-if-serial:");
  return isRace(key) ? [...again.keys()].find((other) => isRace(other) && !isKnown(other)) : undefined;
}
