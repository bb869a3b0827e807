/** What Seedbed did not give to the programs of a run: add-ons, APIs and names. A failure may be its consequence. */
import { showValue } from "../../nemesis/issue.ts";
import type { Undecided } from "../../runtime/undecided.ts";
import type { Properties } from "../../sim/properties.ts";

/** The property of a run in which a program ended because it cannot be simulated. */
export const UNSUPPORTED_PROPERTY = "unsupported";

/** Begins each line that is added to the reason of a run that did not hold. */
export const NOTE = "note: ";

/** Separates what a guest was refused from the advice, in the message of a GuestError. */
const REFUSAL = /^(.* cannot run in a simulation): (.*)$/s;
const SHOWN_MAX = 3;

/** One sentence for each of the first refusals, and one for all names. */
export function denialNotes({ denials }: Properties): string[] {
  const distinct = (kind: string): string[] => [
    ...new Set([...denials.values()].filter((denial) => denial.kind === kind).map(({ what }) => what)),
  ];
  const [refused, names] = [distinct("refused"), distinct("unresolved")];
  const more = (all: readonly string[]): number => all.length - SHOWN_MAX;
  const list = `${names
    .slice(0, SHOWN_MAX)
    .map((name) => showValue(name))
    .join(", ")}${more(names) > 0 ? ` and ${more(names)} more` : ""}`;
  return [
    ...(names.length === 0 ? [] : [`${list} did not resolve: use the name of a host, or the guest's option dns.`]),
    ...refused.slice(0, SHOWN_MAX),
    ...(more(refused) > 0 ? [`${more(refused)} more add-ons or APIs were refused.`] : []),
  ];
}

/**
 * A guest that does not catch a refusal, or exits in the event in which it caught one, has violated no property. An
 * error of another kind stays a failure: many packages catch the refusal of an add-on, and work without it.
 */
export function endedByRefusal({ denials, uncaught, violations }: Properties): Undecided | undefined {
  const [[crash], [violation]] = [uncaught, violations];
  for (const { kind, what, host, eventIndex } of [...denials.values()].toReversed()) {
    const [, subject, advice] = REFUSAL.exec(what) ?? [];
    if (kind === "unresolved" || subject === undefined) continue;
    const hasCrashed = crash?.host === host && crash.error.includes(what);
    const hasExited =
      violation?.property === "guest-runs" && violation.host === host && violation.eventIndex === eventIndex;
    if (!hasExited && !(hasCrashed && violation === undefined)) continue;
    return {
      property: UNSUPPORTED_PROPERTY,
      cause: `${subject}, and the program on ${host} ended${hasExited ? `: ${String(violation.details)}` : "."}`,
      remedy: advice!.charAt(0).toUpperCase() + advice!.slice(1),
    };
  }
  return undefined;
}
