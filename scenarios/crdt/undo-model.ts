/**
 * Checks an `UndoHistory` against a model that keeps undo and redo stacks of plain values. Also checks the result when
 * two users undo concurrent edits.
 */
import { Random } from "../../sim/random.ts";
import { UndoHistory } from "../../systems/crdt/index.ts";
import type { CheckedDocument, Target } from "./checked-document.ts";
import type { Call, Entry, Untyped } from "./editor-calls.ts";
import { isSame } from "./plain-copy.ts";

/** Two documents that start with the same updates. `exchange` gives each the other's changes. */
export type Pair = { readonly own: CheckedDocument; readonly peer: CheckedDocument; exchange(): void };
/** A field's value before a step, and a cursor for each of its positions if it is a list. */
type Step = { value: unknown; readonly cursors: readonly Uint8Array[] };
/** One user's update, with the document's value after it. */
type Edit = { readonly history: UndoHistory; readonly calls: readonly Call[]; readonly value: unknown };
type Method = "undo" | "redo";

const PROPERTY = "document-undo";
export const USER = "user";
const IRREVERSIBLE = ["views", "code"];
const LISTS = ["title", "lines", "text"];
const CONTAINERS = ["notes", "cards", "parts"];
const SETS_AND_MAPS = ["tags", "labels", "counts", "groups"];

/**
 * Randomly edits one field, undoes and redoes, and checks each result against a model. Meanwhile another field is
 * edited, by the peer or with an `origin` that the undo history does not track.
 */
export function undoAlone({ own, peer, exchange }: Pair, target: Target): void {
  const { field, random } = target;
  const { fields } = own.document as Untyped;
  const [origins, stepsMax] = [random.pick([undefined, [USER], [null, USER]]), random.pick([1, 2, 3, 100])];
  const history = new UndoHistory(own.document, { ...(origins && { origins }), stepsMax });
  const stacks: Record<Method, Step[]> = { undo: [], redo: [] };
  const hasCursors = LISTS.includes(field);
  const now = (): Step => ({
    value: own.value[field],
    cursors: Array.from({ length: hasCursors ? fields[field].length : 0 }, (_, i) => fields[field].cursorAt(i)),
  });
  const push = (stack: Step[], step: Step): unknown => stack.push(step) > stepsMax && stack.shift();
  let isOpen = false;

  /** Makes a random edit, and records it on the model's undo stack. */
  const edit = (): void => {
    const step = now();
    const calls = own.update(target, USER, 3);
    if (calls === null) return;
    stacks.redo = [];
    if (!isOpen) push(stacks.undo, step);
    isOpen = true;
    for (const { path, method, args } of calls)
      if (method === "erase")
        for (const each of stacks.undo) each.value = without(each.value, [...path.slice(1), args[0] as string]);
  };

  /**
   * Calls undo or redo, and checks the result against the model. Returns false if the top step had no visible effect:
   * the history may or may not skip such a step, so the model cannot go on.
   */
  const revert = (method: Method): boolean => {
    const [before, step, from] = [own.value, now(), stacks[method]];
    const outcome = call(own, history, method);
    isOpen = false;
    const expect = (result: unknown, value: unknown): void => {
      own.expect(PROPERTY, `the outcome of ${method}`, outcome, result);
      own.expect(PROPERTY, `after ${method}, the value`, own.value, { ...before, [field]: value });
    };
    const goal = IRREVERSIBLE.includes(field) ? undefined : from.findLast(({ value }) => !isSame(value, step.value));
    const top = from.pop();
    if (top !== undefined && IRREVERSIBLE.includes(field)) expect("throws TypeError", step.value);
    else if (top !== goal && outcome === true && isSame(own.value, before)) return false;
    else expect(goal !== undefined, (goal ?? step).value);
    if (goal === undefined || top !== goal) return top === undefined || IRREVERSIBLE.includes(field);
    push(stacks[method === "undo" ? "redo" : "undo"], step);
    if (hasCursors) exchange();
    const positions = goal.cursors.map((cursor) => (peer.document.fields as Untyped)[field].positionOf(cursor));
    peer.expect("document-cursors", `after ${method}, the list of cursors`, positions, [...positions.keys()]);
    return true;
  };

  for (let count = 0; count < 14; count++) {
    const action = random.below(12);
    if (action < 6) edit();
    else if (action < 11 && !revert(action < 9 ? "undo" : "redo")) break;
    if (action === 11) {
      (origins === undefined ? peer : own).update(
        { ...target, field: field === "score" ? "tags" : "score" },
        undefined,
        1,
      );
      exchange();
    }
    if (random.chance(400_000)) {
      call(own, history, "endStep");
      isOpen = false;
    }
    const expected = { undo: stacks.undo.length > 0, redo: stacks.redo.length > 0 };
    own.expect(PROPERTY, "can", { undo: history.canUndo(), redo: history.canRedo() }, expected);
  }
  const nested = own.call(
    () => "undo() inside an update",
    { origin: null, isLocal: true },
    () => own.document.update(() => history.undo()),
  );
  own.expect(PROPERTY, "the outcome of a nested undo", nested, "throws TypeError");
  call(own, history, "stop");
  own.update(target, USER, 1);
  own.expect(PROPERTY, "after stop, [canUndo, canRedo]", [history.canUndo(), history.canRedo()], [false, false]);
}

/** Lets two users edit one field, concurrently or in turn, and then undo their edits. They often make the same edit. */
export function undoTogether({ own, peer, exchange }: Pair, target: Target): void {
  const { field, random } = target;
  const before = own.value;
  const isInTurn = random.chance(300_000);
  const seed = random.uint32();
  const editAs = (user: CheckedDocument): Edit => {
    const history = new UndoHistory(user.document);
    const stream = new Random(String(seed), random.chance(300_000) ? "same" : user.name);
    const calls = user.update({ ...target, random: stream }, USER, 1) ?? [];
    const { value } = user;
    if (isInTurn || user === peer) exchange();
    return { history, calls, value };
  };
  const [first, second] = [editAs(own), editAs(peer)];
  const merged = own.value;
  const last = first.calls.at(-1);
  const isRemoval = ["delete", "erase"].includes(last?.method ?? "") && CONTAINERS.includes(last!.path.at(-1)!);
  // A delete or erasure wins over any concurrent edit, unless that edit erases the key and adds it again.
  if (isRemoval && !isInTurn && !second.calls.some(({ method }) => method === "erase"))
    own.expect("document-sync", "the merged value", merged, without(merged, [...last!.path, last!.args[0] as string]));
  const isErasing = [...first.calls, ...second.calls].some(({ method }) => method === "erase");
  const isPredictable = !isErasing && !IRREVERSIBLE.includes(field);
  undoOwn(own, first.history);
  const isRedone = isPredictable && random.chance(300_000);
  if (isRedone) {
    call(own, first.history, "redo");
    own.expect(PROPERTY, "after an undo and a redo, the value", own.value, merged);
    undoOwn(own, first.history);
  }
  const afterFirst = own.value;
  if (random.chance(500_000)) exchange();
  undoOwn(peer, second.history);
  exchange();
  // An undo skips an edit that the other user has hidden or overwritten. The other user's undo has brought it back.
  if (isPredictable) {
    if (first.history.canUndo()) undoOwn(own, first.history);
    if (second.history.canUndo()) undoOwn(peer, second.history);
    exchange();
  }
  for (const { history } of [first, second]) history.stop();
  const both = (test: (call: Call) => boolean): boolean => first.calls.some(test) && second.calls.some(test);
  if (!isPredictable) return;
  if (isInTurn) {
    const isOverwritten = both(({ method, path }) => method === "set" && isSame(path, first.calls[0]!.path));
    if (isOverwritten) own.expect(PROPERTY, "after the undo of an overwritten write, the value", afterFirst, merged);
    return;
  }
  // If both users delete the same text and undo that, the text appears twice, so skip the checks.
  if (both(({ method, path }) => method === "delete" && LISTS.includes(path.at(-1)!))) return;
  // If an edit that created a map key was redone and undone again, the key may remain with an empty value.
  if (!isRedone || !SETS_AND_MAPS.includes(field))
    own.expect(PROPERTY, "after both undos, the value", own.value, before);
  if (!both(({ method }) => method === "move") && !second.calls.some(keepsNoTrace))
    own.expect(PROPERTY, "after the first undo, the value", afterFirst, second.value);
}

/**
 * Checks the undo of a creation. One user creates a card, and a second user types into it. The first user's undo must
 * keep that text, even if the text has not reached that user yet. The second user's undo must then remove the card.
 */
export function undoCreation({ own, peer, exchange }: Pair, { random }: Target): void {
  const before = own.value.cards;
  const [mine, theirs] = [own, peer].map(({ document }) => new UndoHistory(document)) as [UndoHistory, UndoHistory];
  const id = editCards(own, "cards.push()", (cards) => cards.push());
  exchange();
  editCards(peer, 'push("theirs") in the new card', (cards) => cards.get(id).text.push("theirs"));
  if (random.chance(500_000)) exchange();
  call(own, mine, "undo");
  exchange();
  own.expect(PROPERTY, "after the undo of its creation, the card's text", own.value.cards.at(-1)?.value.text, "theirs");
  call(peer, theirs, "undo");
  exchange();
  own.expect(PROPERTY, "after both undos, the list of cards", own.value.cards, before);
  for (const history of [mine, theirs]) history.stop();
}

/**
 * Checks that an undo leaves the steps in a card alone while the other user has deleted that card. The card must return
 * with its text, and disappear when both users have undone everything.
 */
export function undoInDeleted({ own, peer, exchange }: Pair, { random }: Target): void {
  const before = own.value.cards;
  const [mine, theirs] = [own, peer].map(({ document }) => new UndoHistory(document)) as [UndoHistory, UndoHistory];
  const id = editCards(random.pick([own, peer]), "cards.push()", (cards) => cards.push());
  exchange();
  for (const word of ["one", "two"]) {
    mine.endStep();
    editCards(own, `push("${word}") in the new card`, (cards) => cards.get(id).text.push(word));
  }
  exchange();
  theirs.endStep();
  editCards(peer, "delete the new card", (cards) => cards.delete(id));
  exchange();
  own.expect(PROPERTY, "the outcome of an undo in a deleted card", call(own, mine, "undo"), false);
  const canRestore = (): boolean[] => [mine, theirs].map((history) => history.canRestore(["cards", id as string]));
  own.expect(PROPERTY, "after the other user's delete, both users' canRestore", canRestore(), [false, true]);
  call(peer, theirs, "undo");
  own.expect(PROPERTY, "after the undo of the delete, both users' canRestore", canRestore(), [false, false]);
  exchange();
  own.expect(PROPERTY, "the text of the restored card", own.value.cards.at(-1)?.value.text, "onetwo");
  for (const user of random.chance(500_000) ? [own, peer] : [peer, own]) {
    while (call(user, user === own ? mine : theirs, "undo") === true);
    if (random.chance(500_000)) exchange();
  }
  exchange();
  own.expect(PROPERTY, "after all undos, the list of cards", own.value.cards, before);
  for (const history of [mine, theirs]) history.stop();
}

function editCards(user: CheckedDocument, text: string, act: (cards: Untyped) => unknown): unknown {
  const cause = { origin: undefined, isLocal: true };
  return user.call(
    () => text,
    cause,
    () => act((user.document.fields as Untyped).cards),
  );
}

/**
 * Undoes the user's last step, and checks that this removes none of the letters that the other user has typed into the
 * title.
 */
export function undoOwn(user: CheckedDocument, history: UndoHistory): void {
  const others = (): number => user.value.title.replace(user.name === "main" ? /[^A-Z]/g : /[^a-z]/g, "").length;
  const before = others();
  const outcome = call(user, history, "undo");
  if (outcome !== "throws TypeError") user.expect(PROPERTY, "the outcome of undo", outcome, outcome === true);
  user.expect(PROPERTY, "after undo, the number of the other user's letters", others(), Math.max(before, others()));
}

/**
 * True if the merged state keeps no record of this call next to a concurrent edit. That holds for a write of the
 * last-writer-wins register, and for a delete in a set or a map.
 */
function keepsNoTrace({ method, path }: Call): boolean {
  return path[0] === "owner" || (method === "delete" && path.some((name) => SETS_AND_MAPS.includes(name)));
}

export function call(user: CheckedDocument, history: UndoHistory, method: Method | "endStep" | "stop"): unknown {
  return user.call(
    () => `${method}()`,
    { origin: history, isLocal: true },
    () => history[method]() ?? "done",
  );
}

/** Returns a snapshot without the key or item at `path`. */
function without(value: Untyped, [name, ...rest]: readonly string[]): unknown {
  if (!Array.isArray(value)) return { ...value, [name!]: without(value[name!], rest) };
  return value.flatMap((entry: Entry) => {
    if ((entry.id ?? entry.key) !== name) return [entry];
    return rest.length === 0 ? [] : [{ ...entry, value: without(entry.value, rest) }];
  });
}
