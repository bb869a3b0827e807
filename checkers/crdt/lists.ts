/**
 * The specification of replicated lists. All elements are distinct numbers, so a value identifies its element.
 *
 * - Contents: a read returns exactly the elements that were inserted and not deleted.
 * - Order: one total order, which includes deleted elements, agrees with all reads on all replicas and with the
 *   neighbours between which each element was inserted. This is the strong list specification (Attiya et al. 2016,
 *   "Specification and complexity of collaborative text editing").
 * - Position: if a client inserts next to an element that is visible at the replica, the new elements go next to that
 *   element. A delete of named elements removes no others.
 * - No interleaving, if the type promises it: any element between an inserted element and its original neighbour was
 *   inserted by an update that had seen that neighbour. So a typed run stays contiguous unless others typed into it
 *   (Weidner, Kleppmann 2023, "The art of the fugue"). `forward` checks this for the left neighbour and within one
 *   insert. `backward` checks it for the right neighbour, if both inserts had the same left neighbour and nothing was
 *   deleted, since tombstones in between may belong elsewhere.
 */
import type { PlainJson } from "../history.ts";
import { holds, nameOf } from "./contents.ts";
import type { CrdtSpec, ReplicaHistory, UpdateIndex, UpdateRecord, View } from "./record.ts";

export type Interleaving = {
  readonly forward?: boolean;
  readonly backward?: boolean;
  /** True if the list type does not support deletes, so it may decline every delete. */
  readonly isGrowOnly?: boolean;
};

/**
 * The elements that a client's call names: the element to insert behind or before, or the elements to insert or delete.
 */
type ListRequest = { readonly behind?: number; readonly before?: number; readonly elements?: readonly number[] };
/**
 * A delete call. If `elements` is given, it deletes from the first of them that is visible. Otherwise it deletes
 * `count` elements from `place`, which is in thousandths of the list's length.
 */
type Deletion = { readonly place: number; readonly count: number; readonly elements?: readonly number[] };
type InsertionPoint = { readonly left: number | null; readonly right: number | null };

const PER_MILLE = 1000;

const elementsOf = ({ call }: UpdateRecord): readonly number[] =>
  (call.value as unknown as { readonly elements: readonly number[] }).elements;
const besideOf = ({ told }: UpdateRecord): InsertionPoint => told as unknown as InsertionPoint;
const goneOf = ({ told }: UpdateRecord): readonly number[] => (told as unknown as { readonly gone: number[] }).gone;

export function listSpec(name: string, promise: Interleaving): CrdtSpec {
  return {
    name,
    judge: (view, value) =>
      checkElements(view, value as readonly number[]) ?? checkInterleaving(view, value as readonly number[], promise),
    judgeUpdates: checkPlaces,
    judgeReads: checkTotalOrder,
    judgeDeclined: ({ call }, { updates }) => {
      if (call.f === "insert") return "could insert";
      if (promise.isGrowOnly === true) return null;
      const { elements, place, count } = call.value as unknown as Deletion;
      const shown = shownBy(updates);
      const isThere =
        elements === undefined
          ? count > 0 && Math.floor((place * shown.size) / PER_MILLE) < shown.size
          : elements.some((element) => shown.has(element));
      return isThere ? `held ${shown.size} elements` : null;
    },
  };
}

function shownBy(updates: readonly UpdateRecord[]): ReadonlySet<number> {
  const { inserts, deletes } = split(updates);
  const shown = new Set(inserts.flatMap(elementsOf));
  for (const gone of deletes.flatMap(goneOf)) shown.delete(gone);
  return shown;
}

/**
 * Checks that each insert or delete took effect at the elements that its client named, if those were still visible at
 * the replica. Describes the first misplaced update, or returns null.
 */
function checkPlaces(index: UpdateIndex): string | null {
  for (const update of index.all) {
    const asked = update.call.value as unknown as ListRequest;
    if (asked.behind === undefined && asked.before === undefined && asked.elements === undefined) continue;
    const { known, unknown } = index.within(update.saw);
    // Skip the update if the visible elements are uncertain. An unrecorded update may have deleted any element, and an
    // element stays invisible until the neighbour next to which it was inserted has arrived.
    if (unknown > 0 || !index.isClosed(update.saw)) continue;
    const shown = shownBy(known);
    const wrong = update.call.f === "insert" ? misplaced(update, asked, shown) : missed(update, asked, shown);
    if (wrong !== null) return wrong;
  }
  return null;
}

function misplaced(update: UpdateRecord, { behind, before }: ListRequest, shown: ReadonlySet<number>): string | null {
  const { left, right } = besideOf(update);
  const name = nameOf(update.id);
  if (behind !== undefined && shown.has(behind)) {
    return left === behind ? null : `${name} should have been inserted after ${behind}, but was inserted after ${left}`;
  }
  if (before === undefined || !shown.has(before) || right === before) return null;
  return `${name} should have been inserted before ${before}, but was inserted before ${right}`;
}

function missed(update: UpdateRecord, { elements }: ListRequest, shown: ReadonlySet<number>): string | null {
  if (elements === undefined) return null;
  const gone = goneOf(update);
  const first = elements.find((element) => shown.has(element));
  if (gone[0] === first && gone.every((element) => elements.includes(element))) return null;
  const expected = first === undefined ? "nothing" : `${first} and others`;
  return `${nameOf(update.id)} deleted ${gone.join()}, expected ${expected} of ${elements.join()}`;
}

function checkElements(view: View, shown: readonly number[]): string | null {
  const found = new Set(shown);
  if (found.size !== shown.length) return `shows an element twice: ${JSON.stringify(shown)}`;
  const { inserts, deletes } = split(view.updates);
  const gone = new Set(deletes.flatMap(goneOf));
  const expected = new Set(inserts.flatMap(elementsOf));
  const back = shown.find((element) => gone.has(element));
  if (back !== undefined) return `shows ${back}, which was deleted`;
  const uncertain = new Set(
    view.unanswered.flatMap(({ f, value }) =>
      f === "insert" ? ((value as { elements?: number[] }).elements ?? []) : [],
    ),
  );
  const madeUp = shown.find((element) => !expected.has(element) && !uncertain.has(element));
  if (madeUp !== undefined) return `shows ${madeUp}, which no operation inserted`;
  // A delete without a response may have removed any element, so missing elements prove nothing.
  if (view.unanswered.some(({ f }) => f === "delete")) return null;
  const lost = [...expected].find((element) => !found.has(element) && !gone.has(element));
  return lost === undefined ? null : `has lost ${lost}`;
}

function split(updates: readonly UpdateRecord[]): {
  readonly inserts: UpdateRecord[];
  readonly deletes: UpdateRecord[];
} {
  return {
    inserts: updates.filter(({ call }) => call.f === "insert"),
    deletes: updates.filter(({ call }) => call.f === "delete"),
  };
}

/**
 * Checks that concurrent inserts are not interleaved. If two elements were inserted next to each other, each element
 * between them must come from an update that had seen the older of the two.
 */
function checkInterleaving(view: View, shown: readonly number[], promise: Interleaving): string | null {
  if (promise.forward !== true || view.unanswered.length > 0) return null;
  const { inserts, deletes } = split(view.updates);
  const makers = new Map<number, UpdateRecord>();
  for (const insert of inserts) for (const element of elementsOf(insert)) makers.set(element, insert);
  const places = new Map(shown.map((element, place) => [element, place]));
  const intruder = (left: number, right: number, older: UpdateRecord): string | null => {
    const from = places.get(left);
    const to = places.get(right);
    if (from === undefined || to === undefined) return null;
    for (let place = from + 1; place < to; place++) {
      const maker = makers.get(shown[place]!); // `place` is a valid index of `shown`.
      if (maker === undefined || maker === older || holds(maker.saw, older.id)) continue;
      return `shows ${shown[place]} of ${nameOf(maker.id)} between ${left} and ${right}, though it had not seen ${nameOf(older.id)}`;
    }
    return null;
  };
  for (const insert of inserts) {
    const elements = elementsOf(insert);
    const { left, right } = besideOf(insert);
    // `elements[0]` exists, because an insert is never empty.
    let found = left === null ? null : intruder(left, elements[0]!, makers.get(left) ?? insert);
    for (let i = 1; i < elements.length; i++) found ??= intruder(elements[i - 1]!, elements[i]!, insert);
    const maker = right === null ? undefined : makers.get(right);
    if (promise.backward === true && deletes.length === 0 && maker !== undefined && isSameGap(insert, maker, right!))
      found ??= intruder(elements.at(-1)!, right!, maker);
    if (found !== null) return found;
  }
  return null;
}

/**
 * True if `insert` was placed directly before the first element of the earlier insert `maker`, and both had the same
 * left neighbour. This happens when a user types backwards.
 */
function isSameGap(insert: UpdateRecord, maker: UpdateRecord, right: number): boolean {
  return elementsOf(maker)[0] === right && besideOf(maker).left === besideOf(insert).left;
}

/**
 * Checks that one total order of the elements agrees with all reads and all insert positions. Describes a cycle in that
 * order, or returns null.
 */
function checkTotalOrder(history: ReplicaHistory, index: UpdateIndex): string | null {
  const after = new Map<number, Set<number>>();
  const put = (left: number, right: number): void => {
    const known = after.get(left);
    if (known === undefined) after.set(left, new Set([right]));
    else known.add(right);
  };
  const putAll = (elements: readonly number[]): void => {
    for (let i = 1; i < elements.length; i++) put(elements[i - 1]!, elements[i]!);
  };
  for (const { value } of history.reads) putAll(value as readonly PlainJson[] as readonly number[]);
  for (const update of index.all) {
    if (update.call.f !== "insert") continue;
    const { left, right } = besideOf(update);
    const elements = [...(left === null ? [] : [left]), ...elementsOf(update), ...(right === null ? [] : [right])];
    putAll(elements);
  }
  const cycle = findCycle(after);
  if (cycle === null) return null;
  return `reads and insert positions order the elements in a cycle: ${cycle.join(" before ")}`;
}

function findCycle(after: ReadonlyMap<number, ReadonlySet<number>>): number[] | null {
  const state = new Map<number, "open" | "done">();
  for (const start of after.keys()) {
    if (state.has(start)) continue;
    const path: { readonly element: number; readonly next: Iterator<number> }[] = [];
    const enter = (element: number): void => {
      state.set(element, "open");
      path.push({ element, next: (after.get(element) ?? new Set<number>()).values() });
    };
    enter(start);
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const { value, done } = top.next.next();
      if (done === true) {
        state.set(top.element, "done");
        path.pop();
      } else if (state.get(value) === "open") {
        const from = path.findIndex(({ element }) => element === value);
        return [...path.slice(from).map(({ element }) => element), value];
      } else if (!state.has(value)) enter(value);
    }
  }
  return null;
}
