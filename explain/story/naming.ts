/** Which objects and hosts a violation names. */
import { type Evidence, sentencesOf } from "../../checkers/verdict.ts";
import { isNamedIn } from "./objects.ts";

export type Naming = {
  /** From 0, for an object that is not named, to 1. */
  readonly weightOf: (object: string) => number;
  readonly hasHost: (host: string) => boolean;
};

/** How the evidence of a failed `host.always` begins. */
export const OF_ASSERTION: RegExp = /^.+ at [\d.]+ ms \(event \d+\): /;
/** The weight of an object that is only the context of a violation, or that its record or its proof has. */
export const IMPLIED: number = 0.7;

export function namingOf(evidence: Evidence): Naming {
  const { about, differences = [] } = evidence;
  const message = sentencesOf(evidence)
    .slice(0, about === undefined ? 2 : 1)
    .join(" ")
    .replace(OF_ASSERTION, "")
    .replace(/[\d.]+ ms\b/g, "");
  const differing = differences.map(({ text }) => text).join(" ");
  // A violation that lists its objects is not about a host that is only part of a name, as in "n2/web:80".
  const words = [message, ...differences.flatMap(({ sides = [] }) => sides)].join(" ").split(/[\s,;()]+|[.:](?: |$)/);
  return {
    weightOf: (object) => {
      if (about?.includes(object) === true || isNamedIn(differing, object)) return 1;
      return !isNamedIn(message, object) ? 0 : differences.length > 0 ? IMPLIED : 1;
    },
    hasHost: (host) => (about === undefined ? isNamedIn(message, host) : [...about, ...words].includes(host)),
  };
}
