/** Undoing the creation of a key or an item takes back only its user's edits. */
import { describe, expect, test } from "vitest";
import { pair, sync } from "../document/histories.fixture.ts";
import * as crdt from "../index.ts";

const { CrdtDocument, crdtRecord, crdtTable, fugueText, movableList, textCodec, UndoHistory } = crdt;
const first = (it) => it.get(it.idAt(0));

/** Each row has a container of texts, and functions that create its one text and find it again. */
const CONTAINERS = [
  { type: movableList(fugueText), create: (it) => it.get(it.push()), find: first },
  { type: crdtTable(textCodec, fugueText), create: (it) => it.add("k"), find: (it) => it.get("k") },
  {
    type: crdtTable(textCodec, movableList(fugueText)),
    create: (it) => it.add("k").get(it.get("k").push()),
    find: (it) => first(it.get("k")),
  },
];

describe.each(CONTAINERS)("in $type.name", ({ type, create, find }) => {
  /** A has created the text "mine" in one step, and B has received it. */
  function start() {
    const [a, b] = pair({ it: type, title: fugueText });
    const [mine, theirs] = [a, b].map((document) => new UndoHistory(document));
    mine.endStep(create(a.fields.it).push("mine"));
    const texts = () => [sync(a, b), expect(a.read()).toEqual(b.read()), Object.values(a.read().it).flat()].at(-1);
    texts();
    return { a, b, mine, theirs, texts };
  }

  test.each([true, false])("the undo keeps the other user's text (seen before: %s)", (isSeen) => {
    const { a, b, mine, texts } = start();
    find(b.fields.it).push(" theirs");
    if (isSeen) texts();
    expect([mine.undo(), texts()]).toEqual([true, [" theirs"]]);
    expect([mine.redo(), texts(), mine.undo()]).toEqual([true, ["mine theirs"], true]);
    a.fields.title.push("the next edit");
    expect(texts()).toEqual([" theirs"]);
  });

  test.each([true, false])("it disappears once both have undone their edits (creator first: %s)", (isCreatorFirst) => {
    const { b, mine, theirs, texts } = start();
    find(b.fields.it).push(" theirs");
    for (const history of isCreatorFirst ? [mine, theirs] : [theirs, mine])
      [texts(), expect(history.undo()).toBe(true)];
    expect([texts(), theirs.redo(), texts()]).toEqual([[], true, [" theirs"]]);
  });

  test("it keeps edits that the other user's history has not recorded", () => {
    const { b, mine, texts } = start();
    const history = new UndoHistory(b, { origins: ["recorded"] });
    b.update(({ it }) => find(it).push(" undone"), { origin: "recorded" });
    find(b.fields.it).push(" kept");
    history.undo();
    expect([texts(), mine.undo(), texts()]).toEqual([["mine kept"], true, [" kept"]]);
  });

  test("a delete still wins over the other user's edit, and stays after the undo of the creation", () => {
    const { a, b, mine, texts } = start();
    const [key] = a.fields.it.ids?.() ?? a.fields.it.keys();
    const other = CrdtDocument.load(crdtRecord({ it: type, title: fugueText }), a.save());
    other.fields.it.delete(key);
    find(b.fields.it).push(" theirs");
    sync(a, other);
    expect([texts(), mine.undo(), texts()].toSpliced(1, 1)).toEqual([[], []]);
  });
});

test("undoing a restore hides the other user's earlier text again, and the history knows what it can restore", () => {
  const [a, b] = pair({ cards: movableList(fugueText) }, ({ cards }) => cards.get(cards.push()).push("theirs"));
  const [history, id] = [new UndoHistory(b, { stepsMax: 2 }), a.fields.cards.idAt(0)];
  const canRestore = () => history.canRestore(["cards", id]);
  expect([canRestore(), history.endStep(b.fields.cards.delete(id)), canRestore()]).toEqual([false, undefined, true]);
  history.endStep(b.fields.cards.restore(id));
  expect([history.undo(), b.read().cards, canRestore()]).toEqual([true, [], true]);
  history.endStep(b.fields.cards.push());
  expect(canRestore()).toBe(true);
  history.endStep(b.fields.cards.push());
  expect(canRestore()).toBe(false);
});

test.each([true, false])(
  "a key disappears after a redo has joined another user's creation (in turn: %s)",
  (isInTurn) => {
    const [a, b] = pair({ notes: crdtTable(textCodec, fugueText) });
    const [mine, theirs] = [a, b].map((document) => new UndoHistory(document));
    const notes = () => [sync(a, b), a.read().notes][1];
    a.fields.notes.add("k").push("1");
    expect([mine.undo(), notes()]).toEqual([true, {}]);
    b.fields.notes.add("k").push("2");
    expect([notes(), mine.redo(), notes().k.length, theirs.undo()]).toEqual([{ k: "2" }, true, 2, true]);
    if (isInTurn) expect(notes()).toEqual({ k: "1" });
    expect([mine.undo(), notes()]).toEqual([true, {}]);
  },
);

test("the claims of a key stop growing, however many sessions edit it", () => {
  const record = crdtRecord({ notes: crdtTable(textCodec, crdt.mvRegister(crdt.integerCodec)) });
  let document = new CrdtDocument(record);
  document.fields.notes.add("k");
  const sizes = Array.from({ length: 12 }, () => {
    document = CrdtDocument.load(record, document.save());
    const version = document.version();
    document.fields.notes.get("k").set(1);
    return document.changesSince(version).length;
  });
  expect(sizes.at(-1)).toBeLessThan(sizes[1] - 10);
});

describe.each(["theirs", ""])("a key with the text %j that two users have added, and one has undone", (text) => {
  test.each([
    ["that user", "one step"],
    ["that user", "three steps"],
    ["the other user", "one step"],
    ["the other user", "three steps"],
  ])("stays when %s undoes a delete, a restore and an edit in %s", (user, steps) => {
    const [a, b] = pair({ notes: crdtTable(textCodec, fugueText) });
    const [mine, theirs] = [a, b].map((document) => new UndoHistory(document));
    a.fields.notes.add("k");
    b.fields.notes.add("k").push(text);
    sync(a, b);
    mine.undo();
    sync(a, b);
    const document = user === "that user" ? a : b;
    const [history, { notes }] = [new UndoHistory(document, { origins: ["edit"] }), document.fields];
    theirs.endStep();
    for (const edit of [() => notes.delete("k"), () => notes.add("k"), () => notes.get("k").push("!")]) {
      document.update(edit, { origin: "edit" });
      if (steps !== "one step") history.endStep();
    }
    while (history.undo());
    expect(notes.read()).toEqual({ k: text });
    if (document === b) return;
    sync(a, b);
    expect([theirs.undo(), b.read().notes]).toEqual([true, {}]);
  });
});

test("a user's own redone delete does not block the redo of the restore after it", () => {
  const [a] = pair({ notes: crdtTable(textCodec, fugueText) }, ({ notes }) => notes.add("k").push("text"));
  const history = new UndoHistory(a);
  history.endStep(a.fields.notes.delete("k"));
  a.fields.notes.add("k");
  const results = [history.undo(), history.undo(), history.redo(), history.redo()];
  expect([results, a.read().notes]).toEqual([[true, true, true, true], { k: "text" }]);
});
