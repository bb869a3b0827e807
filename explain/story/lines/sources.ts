/**
 * Annotates each step of an explanation with the source line of the code under test that observed, sent or logged it.
 */
import type { StoryLine } from "../../reruns/explain.ts";
import type { Recording, Report, Site } from "../../reruns/recording.ts";
import type { LibraryCall } from "../../../runtime/guest-bridge/library-calls.ts";
import { groupedBy } from "../state/schemas.ts";

/** Identifies which call site of its event a step shows. If it names no report, the event's first call site is used. */
export type Origin = {
  /** The report (an observation or a mark) that the step's sentence describes. */
  readonly worded?: Report | null;
  /** The reports (observations or marks) that the step's text names. */
  readonly named?: readonly Report[];
  /** The call stack that sent the datagram which the step shows. */
  readonly callers?: readonly string[] | undefined;
  /** True if the step is a violation, which is the last call site of its event. */
  readonly isLast?: boolean;
};

/**
 * A line of the explanation before its source is resolved. `at` is its index in the trace. Faults, missed deadlines and
 * messages whose source is already known have no `origin`.
 */
export type TracedLine = StoryLine & {
  readonly origin?: Origin | undefined;
  readonly at?: number;
  /** The host that acts in the step. Empty or absent if the step has none. */
  readonly host?: string;
  /**
   * The library calls that made a file operation. They are stored here because the operation completes after its caller
   * has returned.
   */
  readonly stack?: readonly LibraryCall[];
};

export function withSources(story: readonly TracedLine[], { sites = [] }: Recording): readonly StoryLine[] {
  const byEvent = groupedBy(sites, ({ event }) => String(event));
  const labels = new Map<string, Set<string>>();
  for (const { label, callers } of sites)
    for (const place of callers) labels.set(place, (labels.get(place) ?? new Set<string>()).add(label));
  // A source line that sends or reports several kinds of thing belongs to a helper function, so prefer its caller.
  const isSpecific = (place: string): boolean => labels.get(place)?.size === 1;
  return story.map(({ origin, host, ...line }) => {
    if (line.step === null || origin === undefined) return line;
    // One event can involve several hosts, as when a host loses power during another host's write.
    const own = byEvent.get(String(line.step.event))?.filter((site) => !host || (site.host ?? host) === host);
    const callers = origin.callers ?? siteOf(origin, own ?? [])?.callers ?? [];
    const places = callers.filter((place) => !place.includes("node_modules/"));
    const source = places.find(isSpecific) ?? places[0];
    return source === undefined ? line : { ...line, step: { ...line.step, source: source.replace(/^\/app\//, "") } };
  });
}

function siteOf({ worded, named = [], isLast }: Origin, sites: readonly Site[]): Site | undefined {
  const isStep = ({ report }: Site): boolean =>
    report?.fields?.["name"] !== undefined && report.kind.split(".")[0] === worded?.kind.split(".")[0];
  const own = sites.find(({ report }) => report !== null && report === worded);
  // A report that summarizes a whole event is made after the work. Prefer the call site of the first named step in the
  // same layer.
  if (own !== undefined) return own.callers.length === 0 || isStep(own) ? own : (sites.find(isStep) ?? own);
  const shown = sites.filter(({ report }) => named.includes(report!));
  const assertion = sites.find(({ label }) => label === "property.violated");
  if (isLast === true) return shown.at(-1) ?? assertion ?? sites.at(-1);
  return shown[0] ?? sites.find(({ report }) => report !== null) ?? sites[0];
}
