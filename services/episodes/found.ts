/** The findings of one pass over an episode, and how those of its confirmation match them. */
import { type Finding, merged } from "../../run/episodes/episodes.ts";
import type { Context } from "./episode.ts";

/** By the entry that accepts each: its check, a colon, and its name. */
export type Found = Map<string, Omit<Finding, "operation">>;

export function adding(found: Found): Context["onFinding"] {
  return (finding) => {
    const accept = finding.accept ?? `${finding.check}: ${finding.cause}`;
    if (!found.has(accept)) found.set(accept, { ...finding, accept });
  };
}

/** Adds to the confirmed findings the other requests that show them. */
export function noteRecurrences(findings: Finding[], found: Found): void {
  for (const [i, each] of findings.entries())
    if (found.has(each.accept)) findings[i] = merged(each, found.get(each.accept)!);
}

/** Scenarios may accept these under their earlier name. */
const RENAMED = /^(as-if-serial: )a (?:duplicate value|reused token)/;

export function acceptedIn(found: Found, accept: readonly string[]): string[] {
  return [...found].flatMap(([key, { check, cause }]) =>
    [key, key.replace(RENAMED, "$1a lost update"), `${check}: ${cause}`].some((each) => accept.includes(each))
      ? [key]
      : [],
  );
}

/**
 * The key under which a finding has recurred. A race is named after the nearest serial order, which can vary with
 * generated data, so any new race of the same two requests confirms it.
 */
export function recurrenceOf(key: string, again: Found, isKnown: (key: string) => boolean): string | undefined {
  if (again.has(key)) return key;
  const isRace = (each: string): boolean => each.startsWith("as-if-serial:");
  return isRace(key) ? [...again.keys()].find((other) => isRace(other) && !isKnown(other)) : undefined;
}
