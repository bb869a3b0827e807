/** Gives each step of a story the line of the code under test that observed, sent or logged it. */
import type { StoryLine } from "../../reruns/explain.ts";
import type { Recording, Report, Site } from "../../reruns/recording.ts";
import type { LibraryCall } from "../../../runtime/guest-bridge/library-calls.ts";
import { groupedBy } from "../state/habits.ts";

/** What a step shows of its event. If that is no report, the event's first site stands for it. */
export type Origin = {
  /** The report whose sentence it is. */
  readonly worded?: Report | null;
  /** The reports whose names it has. */
  readonly named?: readonly Report[];
  /** Those of the datagram that it shows. */
  readonly callers?: readonly string[] | undefined;
  /** It is a violation, which comes at the end of its event. */
  readonly isLast?: boolean;
};

/** A fault, a missed deadline and a message that names its sender's line have no origin. `at`: its place in the trace. */
export type TracedLine = StoryLine & {
  readonly origin?: Origin | undefined;
  readonly at?: number;
  /** For a file operation, which completes after its caller has returned. */
  readonly stack?: readonly LibraryCall[];
};

export function withSources(story: readonly TracedLine[], { sites = [] }: Recording): readonly StoryLine[] {
  const byEvent = groupedBy(sites, ({ event }) => String(event));
  const labels = new Map<string, Set<string>>();
  for (const { label, callers } of sites)
    for (const place of callers) labels.set(place, (labels.get(place) ?? new Set<string>()).add(label));
  // A line that sends or reports several things is in a helper, and its caller says more.
  const isSpecific = (place: string): boolean => labels.get(place)?.size === 1;
  return story.map(({ origin, ...line }) => {
    if (line.step === null || origin === undefined) return line;
    const callers = origin.callers ?? siteOf(origin, byEvent.get(String(line.step.event)) ?? [])?.callers ?? [];
    const places = callers.filter((place) => !place.includes("node_modules/"));
    const source = places.find(isSpecific) ?? places[0];
    return source === undefined ? line : { ...line, step: { ...line.step, source: source.replace(/^\/app\//, "") } };
  });
}

function siteOf({ worded, named = [], isLast }: Origin, sites: readonly Site[]): Site | undefined {
  const isStep = ({ report }: Site): boolean =>
    report?.fields?.["name"] !== undefined && report.kind.split(".")[0] === worded?.kind.split(".")[0];
  const own = sites.find(({ report }) => report !== null && report === worded);
  // A record of a whole turn is made after it. The first named step of its layer is where the work was done.
  if (own !== undefined) return own.callers.length === 0 || isStep(own) ? own : (sites.find(isStep) ?? own);
  const shown = sites.filter(({ report }) => named.includes(report!));
  if (isLast === true) return shown.at(-1) ?? sites.at(-1);
  return shown[0] ?? sites.find(({ report }) => report !== null) ?? sites[0];
}
