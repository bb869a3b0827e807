/**
 * Specifications of maps of CRDTs with reset-remove semantics. Deleting a key cancels exactly those updates of the key
 * and its value that the deleter had seen. A key is present while at least one of its updates remains. A remove inside
 * a value neither creates the key nor keeps it alive.
 */
import type { PlainJson } from "../history.ts";
import { type Contents, holds, uniteInto } from "./contents.ts";
import type { CrdtSpec, DeclinedRecord, UpdateRecord } from "./record.ts";
import { maximal, observedBy } from "./record.ts";
import { compareText } from "../values.ts";
import { groupBy, valuesOf } from "./sets.ts";

/**
 * A counter value that no update of a run reaches. It fits V8's small integers, because a larger value would make the
 * engine store all counters as heap numbers.
 */
const COUNTER_UNREACHED = 0x3fffffff;

/** The calls that only remove data. Such a call never creates a map key or keeps it present. */
const REMOVING_CALLS = ["delete", "drop", "remove"];
/** The calls that write no value to a register or flag: the removing calls, and "touch". */
const VALUELESS = [...REMOVING_CALLS, "touch"];

/**
 * Computes the expected value of one map key. `updates` has all updates of the key, and `live` has the non-removing
 * updates that no delete of the key has cancelled.
 */
type NestedValue = (updates: readonly UpdateRecord[], live: readonly UpdateRecord[]) => PlainJson;

function mapSpec(name: string, nested: NestedValue): CrdtSpec {
  return {
    name,
    judge: (view, value) => {
      const shown = new Map(value as readonly (readonly [string, PlainJson])[]);
      const byKey = groupBy(view.updates, ({ call }) => call.key ?? "");
      const uncertain = new Set(view.unanswered.map(({ key }) => key ?? ""));
      for (const key of shown.keys()) {
        if (!byKey.has(key) && !uncertain.has(key)) return `shows key ${key}, which no operation wrote`;
      }
      for (const [key, updates] of byKey) {
        if (uncertain.has(key)) continue;
        const live = liveOf(updates);
        const found = shown.get(key);
        if (live.length === 0) {
          if (found !== undefined) return `shows key ${key}, though each of its updates was deleted`;
          continue;
        }
        const [first] = live;
        if (found === undefined)
          return `has lost key ${key}: none of its deletes had seen update ${first!.id.actor}/${first!.id.counter}`;
        const expected = JSON.stringify(nested(updates, live));
        if (JSON.stringify(found) !== expected)
          return `shows ${JSON.stringify(found)} at key ${key}, expected ${expected}`;
      }
      return null;
    },
    judgeDeclined: (declined, { updates, spoken }) => {
      const { call } = declined;
      if (!REMOVING_CALLS.includes(call.f)) return `could ${call.f} key ${call.key}`;
      const known = new Set([...updates, ...spoken].filter((update) => update.call.key === call.key));
      const shownBy = (list: readonly UpdateRecord[]): string => {
        const live = liveOf(list);
        return live.length === 0 ? "nothing" : JSON.stringify(nested(list, live));
      };
      const before = shownBy([...known]);
      const after = shownBy([...known, madeOf(declined)]);
      return before === after ? null : `held ${before} at key ${call.key}, which the call changes to ${after}`;
    },
  };
}

/** Builds the update that a declined call would have made, so that the checker can compute its effect. */
function madeOf({ replica, actor, call, saw, observed }: DeclinedRecord): UpdateRecord {
  const seen = { saw, ...(observed === undefined ? {} : { observed }) };
  return { id: { actor, counter: COUNTER_UNREACHED }, replica, call, told: null, ...seen };
}

/** Returns the updates that keep a map key present: the non-removing updates that no delete of the key had seen. */
function liveOf(updates: readonly UpdateRecord[]): UpdateRecord[] {
  return leftOf(updates, observedBy(updates.filter(({ call }) => call.f === "delete")));
}

/** Returns the non-removing updates that are not in `taken`, the set of updates that deletes have cancelled. */
function leftOf(updates: readonly UpdateRecord[], taken: Contents): UpdateRecord[] {
  return updates.filter(({ id, call }) => !REMOVING_CALLS.includes(call.f) && !holds(taken, id));
}

export const mapOfCountersSpec: CrdtSpec = mapSpec("map-of-counters", (_updates, live) =>
  live.reduce((sum, { call }) => sum + (call.f === "decrement" ? -1 : 1) * Number(call.value), 0),
);

/**
 * Returns the writes in `live` that no other write has superseded. A write that was deleted with its key still
 * supersedes the writes that it had seen.
 */
const current = (updates: readonly UpdateRecord[], live: readonly UpdateRecord[]): UpdateRecord[] => {
  const latest = new Set(maximal(updates.filter(({ call }) => !VALUELESS.includes(call.f))));
  return live.filter((update) => latest.has(update));
};

export const mapOfRegistersSpec: CrdtSpec = mapSpec("map-of-registers", (updates, live) =>
  valuesOf(current(updates, live)),
);

export const mapOfFlagsSpec: CrdtSpec = mapSpec("map-of-flags", (updates, live) =>
  current(updates, live).some(({ call }) => call.f === "enable"),
);

export const mapOfSetsSpec: CrdtSpec = mapSpec("map-of-sets", (updates, live) =>
  membersOf(updates, live, ({ call }) => String(call.value)),
);

const innerKeyOf = ({ call }: UpdateRecord): string => (call.value as readonly string[])[0] ?? "";
const innerMemberOf = ({ call }: UpdateRecord): string => (call.value as readonly string[])[1] ?? "";

export const mapOfMapsSpec: CrdtSpec = mapSpec("map-of-maps", (updates, live) => {
  const inside = updates.filter(({ call }) => call.f !== "delete" && call.f !== "touch");
  const byKey = groupBy(inside, innerKeyOf);
  const shown: PlainJson[] = [];
  for (const key of [...byKey.keys()].sort(compareText)) {
    const own = byKey.get(key)!; // `key` comes from `byKey`.
    const dropped = observedBy(own.filter(({ call }) => call.f === "drop"));
    const left = live.filter((update) => own.includes(update) && !holds(dropped, update.id));
    if (left.length > 0) shown.push([key, membersOf(own, left, innerMemberOf)]);
  }
  return shown;
});

/**
 * Returns the sorted members of a nested observed-remove set. A member is present if `live` has an add of it that no
 * remove of that member had seen.
 */
function membersOf(
  updates: readonly UpdateRecord[],
  live: readonly UpdateRecord[],
  memberOf: (update: UpdateRecord) => string,
): readonly string[] {
  const removed = new Map<string, Map<string, readonly number[]>>();
  for (const update of updates) {
    if (update.call.f !== "remove") continue;
    const member = memberOf(update);
    const seen = removed.get(member) ?? new Map<string, readonly number[]>();
    uniteInto(seen, update.observed ?? update.saw);
    removed.set(member, seen);
  }
  const members = new Set<string>();
  for (const update of live) {
    if (update.call.f !== "add") continue;
    const seen = removed.get(memberOf(update));
    if (seen === undefined || !holds(seen, update.id)) members.add(memberOf(update));
  }
  return [...members].sort(compareText);
}
