/** Builds a line for each change of the state that a host exposes to invariants, with exactly the values that changed. */
import { STATE } from "../../../sim/channel.ts";
import type { Trace } from "../../../sim/trace-records.ts";
import { type Compared, isWithin } from "../focus/compared.ts";
import { groupedBy } from "../state/schemas.ts";
import { brief } from "./brief.ts";
import { type Line, lineAt, shapeOf } from "./line.ts";
import { TEXT_MAX } from "./words.ts";

/** The texts of a leaf of the state before and after a change. Undefined stands for an absent leaf. */
type Change = { readonly leaf: string; readonly before: string | undefined; readonly after: string | undefined };

/**
 * Returns a line for each change of a host's exposed state. Within a line, changes of the `compared` values, which the
 * violated invariant read, come first. The texts in `values` stay visible if a line is shortened.
 */
export function stateLines(trace: Trace, compared: readonly Compared[], values: readonly string[]): Line[] {
  const states = new Map<string, Map<string, string>>();
  const booted = new Set<string>();
  return trace.flatMap(({ action, host, data }, at): Line | [] => {
    if (action === "host.boot") booted.add(host);
    if (action !== "host.observe" || data.observed !== STATE) return [];
    const { observed: _, $removed = [], ...fields } = data as { [leaf: string]: unknown; $removed?: string[] };
    // The first state record after a boot has the whole state. Later records have only the changes.
    const isWhole = booted.delete(host);
    const isInitial = isWhole && !states.has(host);
    // The line says "has changed", because the state is read only at the end of an event. The change may have happened
    // before the messages that the event sent.
    const later = isWhole ? "first reports its state after the restart, with the changes" : "has changed its state";
    const state = states.get(host) ?? new Map<string, string>();
    states.set(host, state);
    const changes = [...new Set([...Object.keys(fields), ...(isWhole ? state.keys() : $removed)])]
      .map((leaf) => ({ leaf, before: state.get(leaf), after: JSON.stringify(fields[leaf]) as string | undefined }))
      .filter(({ before, after }) => before !== after);
    for (const { leaf, after } of changes) after === undefined ? state.delete(leaf) : state.set(leaf, after);
    const isCompared = ({ leaf }: Change): number =>
      Number(compared.some((each) => each.host === host && isWithin(leaf, each.path)));
    // Omit an empty container that appears or vanishes, because the changes of its elements already show that.
    const shown = changes.filter(
      ({ before, after }) => !/^(\[\]|\{\})$/.test(before ?? after ?? "") || (before && after),
    );
    // An explanation needs an initial state only if the invariant compared a part of it.
    const isIdle = isInitial && compared.length > 0 && !changes.some(isCompared);
    if (shown.length === 0 || isIdle) return [];
    const text = textOf(shown.sort((x, y) => isCompared(y) - isCompared(x)));
    return {
      ...lineAt(trace, at, "observation", ""),
      words: (length = TEXT_MAX) =>
        `${host} ${isInitial ? "starts with the state" : later}: ${brief(text, length, values)}`,
      data: text,
      shape: shapeOf(`state ${text}`),
      changes: host,
      leaves: changes.map(({ leaf }) => leaf),
    };
  });
}

/** Formats changes, such as `term 2→3, log[2] {term 3, value "x"}, votes.n1 true→absent`. */
function textOf(changes: readonly Change[]): string {
  const parentOf = ({ leaf }: Change): string => leaf.replace(/\.\w+$/, "");
  const one = (name: string, { before, after = "absent" }: Change): string =>
    `${name} ${before === undefined ? "" : `${before}→`}${after}`;
  return [...groupedBy(changes, parentOf)]
    .map(([parent, own]) =>
      own.length === 1
        ? one(own[0]!.leaf, own[0]!)
        : `${parent} {${own.map((each) => one(each.leaf.slice(parent.length + 1), each).trim()).join(", ")}}`,
    )
    .join(", ");
}
