/** The specification of tables and movable lists of counters, apart from the order of their entries. */
import type { PlainJson } from "../history.ts";
import { compareText } from "../values.ts";
import { type CrdtSpec, maximal, type UpdateRecord } from "./record.ts";
import { groupBy } from "./sets.ts";

const editOf = ({ told }: UpdateRecord): { readonly f: string; readonly key: string } => told as never;

/**
 * Returns the specification of a container in which a remove wins over every concurrent edit, and only hides its key.
 * A key or item appears once, with all its increments, including those from the time when it was hidden.
 */
export function containerSpec(name: string): CrdtSpec {
  return {
    name,
    judge: (view, value) => {
      if (view.unanswered.length > 0) return null;
      const entries = [...groupBy(view.updates, (update) => editOf(update).key)].flatMap(([key, updates]) => {
        const named = (...calls: string[]): UpdateRecord[] => updates.filter((each) => calls.includes(editOf(each).f));
        const last = maximal(named("insert", "add", "remove"));
        const isPresent = last.length > 0 && last.every((each) => editOf(each).f !== "remove");
        return isPresent ? [[key, named("increment").length]] : [];
      });
      const [found, expected] = [value, entries].map(sortedText);
      return found === expected ? null : `shows ${found}, expected ${expected}, in any order`;
    },
  };
}

function sortedText(entries: PlainJson): string {
  return `[${(entries as readonly PlainJson[]).map((entry) => JSON.stringify(entry)).sort(compareText)}]`;
}
