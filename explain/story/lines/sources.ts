/**
 * Annotates each step of an explanation with the source line of the code under test that observed, sent or logged it.
 */
import type { StoryLine } from "../../reruns/explain.ts";
import type { Recording, Report, Site } from "../../reruns/recording.ts";
import type { LibraryCall } from "../../../runtime/guest-bridge/library-calls.ts";
import { groupedBy } from "../state/schemas.ts";

/**
 * Hints for finding the call site that produced a step, among all call sites recorded in the step's event. An empty
 * object selects the event's first call site.
 */
export type Origin = {
  /** The report (an observation or a mark) that the step's sentence describes. */
  readonly worded?: Report | null;
  /** The reports (observations or marks) that the step's text names. */
  readonly named?: readonly Report[];
  /** The message that the step sends: the index of its trace record, its type, and the callers that the record lists. */
  readonly sent?: { readonly at: number; readonly type: string; readonly code: string };
  /** True if the step is a violation. A violation is reported from the last call site of its event. */
  readonly isLast?: boolean;
};

/**
 * A line of the explanation before its source is resolved. `at` is its index in the trace. Faults and missed
 * deadlines have no `origin`.
 */
export type TracedLine = StoryLine & {
  readonly origin?: Origin | undefined;
  readonly at?: number;
  /** The host that acts in the step. Empty or absent if the step has none. */
  readonly host?: string;
  /**
   * The library calls that made a file operation. The calls are stored with the line, because the operation completes
   * after its caller has returned.
   */
  readonly stack?: readonly LibraryCall[];
};

/**
 * Adds one source position ("file:line") to each step. A source line that sends several types of message, or reports
 * several kinds of observation, belongs to a helper function, so the helper's caller is preferred. If no caller is
 * known, only the first step from that helper shows the position. With `isWhole`, every such step shows the position.
 */
export function withSources(
  story: readonly TracedLine[],
  { sites = [] }: Recording,
  isWhole = false,
): readonly StoryLine[] {
  const byEvent = groupedBy(sites, ({ event }) => String(event));
  const callersOf = ({ origin, host, step }: TracedLine): readonly string[] => {
    if (step === null || origin === undefined) return [];
    // One event can involve several hosts, as when a host loses power during another host's write.
    const own = byEvent.get(String(step.event))?.filter((site) => !host || (site.host ?? host) === host) ?? [];
    const { sent } = origin;
    const site = sent ? own.find(({ at, report }) => at === sent.at && report === null) : siteOf(origin, own);
    return (site?.callers ?? sent?.code.split(" < ") ?? []).filter((place) => !place.includes("node_modules/"));
  };
  const stacks = story.map(callersOf);
  // Collect the kinds of call that each source line makes, since a line with several kinds counts as a helper function.
  // Ignore connection attempts, so that a line is not a helper just because it connects and sends.
  const labels = kindsByPlace(
    sites.filter(({ label }) => label !== "connect").map(({ callers, label }) => [callers, label]),
  );
  const types = kindsByPlace(story.flatMap(({ origin }, i) => (origin?.sent ? [[stacks[i]!, origin.sent.type]] : [])));
  const usesOf = (place: string): number => Math.max(labels.get(place)?.size ?? 1, types.get(place)?.size ?? 1);
  const named = new Set<string>();
  return story.map(({ origin, host: _, ...line }, i) => {
    const stack = stacks[i]!;
    // If several callers fit a message equally well, prefer one outside the file that made the send.
    const isOfTransport = (place: string): number =>
      Number(origin?.sent !== undefined && place.split(":")[0] === stack[0]!.split(":")[0]);
    const [source] = stack.toSorted((x, y) => usesOf(x) - usesOf(y) || isOfTransport(x) - isOfTransport(y));
    if (source === undefined || (!isWhole && named.has(source) && types.has(source) && usesOf(source) > 1)) return line;
    named.add(source);
    return { ...line, step: { ...line.step!, source: source.replace(/^\/app\//, "") } };
  });
}

/** Maps each source position in the stacks to the types of message or kinds of observation that came from there. */
function kindsByPlace(uses: readonly (readonly [stack: readonly string[], kind: string])[]): Map<string, Set<string>> {
  const kinds = new Map<string, Set<string>>();
  for (const [stack, kind] of uses)
    for (const place of stack) kinds.set(place, (kinds.get(place) ?? new Set<string>()).add(kind));
  return kinds;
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
