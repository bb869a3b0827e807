/** Builds a line for each change of the state that a host exposes to invariants, with exactly the values that changed. */
import { STATE } from "../../../sim/channel.ts";
import { recordsOf, type Trace } from "../../../sim/trace-records.ts";
import { partsOf } from "../../reruns/fields.ts";
import { ownType } from "../../trace/rpc-calls.ts";
import { type Compared, isWithin } from "../focus/compared.ts";
import { groupedBy } from "../state/schemas.ts";
import { brief } from "./brief.ts";
import { type Line, lineAt, shapeOf } from "./line.ts";
import { ms, TEXT_MAX } from "./words.ts";

type StateRecord = { readonly [leaf: string]: unknown; readonly $removed?: string[]; readonly $sinceUs?: number };
/** The texts of a leaf of the state before and after a change. Undefined stands for an absent leaf. */
type Change = { readonly leaf: string; readonly before: string | undefined; readonly after: string | undefined };

/**
 * Returns a line for each change of a host's exposed state. Within a line, changes of the `compared` values, which the
 * violated invariant read, come first. The texts in `values` stay visible if a line is shortened.
 */
export function stateLines(trace: Trace, compared: readonly Compared[], values: readonly string[]): Line[] {
  const states = new Map<string, Map<string, string>>();
  const booted = new Set<string>();
  const deliveries = new Map(
    recordsOf(trace, "net.deliver", "net.data").map((each) => [`${each.event} ${each.host}`, each]),
  );
  return trace.flatMap(({ action, event, host, data }, at): Line | [] => {
    if (action === "host.boot") booted.add(host);
    if (action !== "host.observe" || data.observed !== STATE) return [];
    const { observed: _, $removed = [], $sinceUs, ...fields } = data as StateRecord;
    // The first state record after a boot has the whole state. Later records have only the changes.
    const isWhole = booted.delete(host);
    const isInitial = isWhole && !states.has(host);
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
    const isIdle = isInitial && !changes.some(isCompared);
    if (shown.length === 0 || isIdle) return [];
    const text = changesText(shown.sort((x, y) => isCompared(y) - isCompared(x)));
    // The state is read at the end of the event. Place its change right after the delivery that caused it, since it
    // would otherwise appear after the replies. A large state is read less often, and its changes have no known event.
    const isSampled = $sinceUs !== undefined;
    const delivery = isSampled ? undefined : deliveries.get(`${event} ${host}`);
    const from = delivery && (delivery.action === "net.deliver" ? delivery.data.from : delivery.data.peer);
    const type = (delivery?.action === "net.deliver" && ownType(delivery.data)) || "data";
    const change = delivery ? `gets ${type} from ${from}, and changes` : "changes";
    const start = isInitial ? "starts with the state" : "has changed since before its restart";
    const lead = isWhole ? start : isSampled ? `has changed since ${ms($sinceUs)}` : change;
    return {
      ...lineAt(trace, at, "observation", ""),
      ...(from !== undefined && { at: delivery!.at + 0.5, peers: [from], record: at }),
      words: (length = TEXT_MAX) =>
        `${host} ${lead}: ${brief(`{${text}}`, length + 2, values).replace(/^\{|\}$/g, "")}`,
      data: text,
      shape: shapeOf(`${isWhole ? "loads" : "state"} ${text}`),
      changes: host,
      isSampled,
      leaves: changes.map(({ leaf }) => leaf),
    };
  });
}

/** Formats changes, such as `term 2→3, log[2] {term 3, value "x"}`. Changes under one path name it only once. */
export function changesText(changes: readonly Change[], depth = 0): string {
  const groups = groupedBy(changes, ({ leaf }) => partsOf(leaf)[depth] ?? "");
  const texts = [...groups.values()].map((own) => {
    const parts = partsOf(own[0]!.leaf);
    const split = parts.findIndex((part, i) => own.some((each) => partsOf(each.leaf)[i] !== part));
    const shared = split < 0 ? parts.length : split;
    const name = parts.slice(depth, shared).join("").replace(/^\./, "");
    // If a scalar becomes an object or the reverse, the path itself changes together with the paths below it.
    const inner = own.filter(({ leaf }) => partsOf(leaf).length > shared);
    const object = inner.length === 0 ? undefined : `{${changesText(inner, shared)}}`;
    const { before, after } = own.find((each) => !inner.includes(each)) ?? {};
    const sides = after === undefined ? [before, object ?? "absent"] : [before ?? object, after];
    const change = sides.filter((side) => side !== undefined).join("→");
    return `${name} ${change}`.trim();
  });
  return texts.join(", ");
}
