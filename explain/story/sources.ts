/** Gives each step of a story the line of the code under test that observed, sent or logged it. */
import type { StoryLine } from "../reruns/explain.ts";
import type { Recording, Site } from "../reruns/recording.ts";
import { groupedBy } from "./habits.ts";

export function withSources(story: readonly StoryLine[], { sites = [] }: Recording): readonly StoryLine[] {
  const byEvent = groupedBy(sites, ({ event }) => String(event));
  const labels = new Map<string, Set<string>>();
  for (const { label, callers } of sites)
    for (const place of callers) labels.set(place, (labels.get(place) ?? new Set<string>()).add(label));
  // A line that sends or reports several things is in a helper, and its caller says more.
  const isSpecific = (place: string): boolean => labels.get(place)!.size === 1;
  return story.map((line) => {
    const { text, step } = line;
    // A fault or a missed deadline is not the work of the code that happened to run in its event.
    if (step === null || step.mark === "fault" || /^\S+ violates \S+: /.test(text)) return line;
    // A decoded message names its sender's line if that is known. Other lines of its event sent other things.
    if (/^\S+ (?:\(\S+:\d+|to \S+: )/.test(text)) return line;
    const callers = siteOf(text, step.mark, byEvent.get(String(step.event)) ?? [])?.callers ?? [];
    // In a run too long for contents, a guest's frames come as they are, with those of its packages.
    const places = callers.filter((place) => !place.includes("node_modules/"));
    const source = places.find(isSpecific) ?? places[0];
    // The steps of a service name their lines themselves.
    if (source === undefined || /\.[cm]?[jt]sx?:\d/.test(text)) return line;
    return { ...line, step: { ...step, source: source.replace(/^\/app\//, "") } };
  });
}

/** Of the sites of a step's event, the one that its text is about. */
function siteOf(text: string, mark: string, sites: readonly Site[]): Site | undefined {
  const reported = sites.find(({ report }) => report?.sentences.some((sentence) => text.includes(sentence.text)));
  if (reported?.callers.length === 0) return reported;
  // A record of a whole turn is made after it. The first named step of its layer is where the work was done.
  const layer = reported?.report?.kind.split(".")[0];
  const isStep = ({ report }: Site): boolean =>
    report?.fields?.["name"] !== undefined && report.kind.split(".")[0] === layer;
  const worded = reported === undefined || isStep(reported) ? reported : (sites.find(isStep) ?? reported);
  const named = sites.filter(({ report, label }) => report !== null && text.includes(label));
  if (mark.includes("violation"))
    return worded ?? (text.includes("assertion") ? sites.at(-1) : (named.at(-1) ?? sites.at(-1)));
  return worded ?? named[0] ?? sites.find(({ report }) => report !== null) ?? sites[0];
}
