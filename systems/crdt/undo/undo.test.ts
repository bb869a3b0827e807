import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import {
  canonical,
  drawHistory,
  eraseRandomly,
  FIELDS,
  follow,
  last,
  pair,
  sync,
} from "../document/histories.fixture.ts";
import * as crdt from "../index.ts";

const { crdtMap, crdtRecord, crdtTable, fugueText, movableList, textCodec, UndoHistory } = crdt;
const { paths: _paths, ...UNDOABLE } = FIELDS;
const register = crdt.mvRegister(crdt.integerCodec);
const card = crdtRecord({ text: fugueText, parts: movableList(fugueText), colour: register });

/** Returns a function that makes an update as a step of its own. */
function stepper(document, history) {
  return (edit) => [document.update(edit), history.endStep()][0];
}

function boards() {
  const [a, b] = pair({ cards: movableList(card) }, ({ cards }) => {
    for (const text of "abc") cards.get(cards.push()).text.push(text);
  });
  const history = new UndoHistory(a);
  const texts = () => [sync(a, b), a, b].slice(1).map((each) => `${each.read().cards.map(({ text }) => text)}`);
  return { a, b, history, step: stepper(a, history), ids: a.fields.cards.ids(), texts };
}

test("for one writer, undo and redo revisit each earlier value", () => {
  for (let seed = 0; seed < sweep(72, 6_000); seed++) {
    const { random, type, edit } = drawHistory(seed, UNDOABLE);
    const document = new crdt.CrdtDocument(type, { random });
    const history = new UndoHistory(document);
    const copy = follow(document);
    const values = [canonical(copy)];
    let at = 0;
    for (let step = 0; step < 30; step++) {
      if (random.below(2) === 0) {
        for (let count = random.between(1, 2); count > 0; count--) document.update(edit);
        history.endStep();
        // A step can have edits that cancel each other. Undo may pass over it, or stop at the same value again.
        if (history.canRedo()) continue;
        values.length = at + 1;
        if (canonical(copy) !== values[at]) values[++at] = canonical(copy);
        continue;
      }
      if (random.below(3) === 0)
        expect(() => document.update((all) => [edit(all), JSON.parse("")])).toThrow(SyntaxError);
      const [method, direction] = random.below(5) < 3 ? ["undo", -1] : ["redo", 1];
      for (let count = random.between(1, 4); count > 0; count--) {
        while (history[method]() && canonical(copy) === values[at]);
        if (values[at + direction] !== undefined) at += direction;
        expect([canonical(copy), canonical(document.read())], `seed ${seed}`).toEqual([values[at], values[at]]);
      }
    }
  }
}, 600_000);

test("with several writers, undo, redo and erasing converge, and their patches are right", () => {
  for (let seed = 0; seed < sweep(48, 3_000); seed++) {
    const { random, type, edit } = drawHistory(seed, UNDOABLE);
    const first = new crdt.CrdtDocument(type, { random });
    const peers = [0, 200, 65_536].map((logBytesMax) => {
      const document = crdt.CrdtDocument.load(type, first.save(), { logBytesMax, random });
      return { document, history: new UndoHistory(document, { stepsMax: 5 }), copy: follow(document) };
    });
    for (let step = 0; step < 50; step++) {
      const { document, history } = random.pick(peers);
      const action = random.pick(["edit", "edit", "edit", "endStep", "undo", "undo", "redo", "sync", "sync"]);
      if (action === "edit" && random.below(5) === 0) eraseRandomly(document.fields, random);
      else if (action === "edit") document.update(edit);
      else if (action === "sync") sync(document, random.pick(peers).document);
      else history[action]();
    }
    for (const i of [1, 2, 1]) sync(peers[0].document, peers[i].document);
    const values = peers.flatMap(({ document, copy }) => [document.read(), copy].map(canonical));
    expect(values, `seed ${seed}`).toEqual(Array(6).fill(values[0]));
  }
}, 600_000);

test.each([fugueText, crdt.rgaText])("undo in $name leaves a peer's characters where they are", (text) => {
  const [a, b] = pair({ text }, (all) => all.text.push("a😀cd"));
  const history = new UndoHistory(a);
  const step = stepper(a, history);
  const cursor = a.fields.text.cursorAt(3);
  step((all) => all.text.push(" milk"));
  step((all) => all.text.delete(1, 6));
  b.fields.text.insert(3, "X");
  b.fields.text.insert(0, "to ");
  const travel = (method) => [sync(a, b), history[method](), sync(a, b), b.read().text].at(-1);
  const expected = ["to a😀Xcd milk", "to a😀Xcd", "to a😀Xcd milk", "to aXilk", "to a😀Xcd milk"];
  expect(["undo", "undo", "redo", "redo", "undo"].map(travel)).toEqual(expected);
  expect([a, b].map(({ fields }) => fields.text.positionOf(cursor))).toEqual([7, 7]);
});

test.each([last, register])("a $name goes back only while it holds this user's write", (type) => {
  const [a, b] = pair({ value: type }, ({ value }) => value.set(0));
  const history = new UndoHistory(a);
  const step = stepper(a, history);
  step(({ value }) => value.set(1));
  sync(a, b);
  b.fields.value.set(2);
  sync(a, b);
  step(({ value }) => [value.set(3), value.set(4)]);
  expect([history.undo(), a.read(), history.undo(), a.read()]).toEqual([true, { value: 2 }, false, { value: 2 }]);
});

test("undo keeps what a peer has written concurrently to the same register, member, key or counter", () => {
  const [counts, notes] = [crdtMap(textCodec, crdt.counter.store), crdtTable(textCodec, fugueText)];
  const [a, b] = pair({ register, set: crdt.orSet(textCodec), counts, notes }, (all) => all.counts.at("old").add(5));
  const history = new UndoHistory(a);
  for (const [i, document] of [b, a].entries()) {
    document.update((all) => [all.register.set(i), all.set.add("x"), all.counts.at("k").add(i + 1)]);
    document.fields.notes.add("k").push(`${i}`);
  }
  a.fields.counts.at("old").add(1);
  sync(a, b);
  b.fields.counts.delete("old");
  sync(a, b);
  history.undo();
  expect(a.read()).toEqual({ register: 0, set: ["x"], counts: { k: 1 }, notes: { k: "0" } });
});

test("undo of a delete restores nested values, with the edits and the move that a peer made meanwhile", () => {
  const { b, history, step, ids, texts } = boards();
  step(({ cards }) => {
    const { parts } = cards.get(ids[0]);
    parts.get(parts.push()).push("part");
  });
  step(({ cards }) => [cards.get(ids[0]).parts.delete(cards.get(ids[0]).parts.idAt(0)), cards.delete(ids[0])]);
  b.update(({ cards }) => [cards.get(ids[0]).text.push("!"), cards.move(ids[0], 1)]);
  expect([texts(), history.undo(), texts()]).toEqual([["b,c", "b,c"], true, ["b,a!,c", "b,a!,c"]]);
  expect(b.read().cards[1].parts).toEqual(["part"]);
});

test("undo of a move returns to the old neighbours, unless a peer has moved the item too", () => {
  const { b, history, step, ids, texts } = boards();
  step(({ cards }) => cards.move(ids[1], 2));
  b.update(({ cards }) => cards.get(cards.insert(0)).text.push("new"));
  expect([texts()[0], history.undo(), texts()[0]]).toEqual(["new,a,c,b", true, "new,a,b,c"]);
  expect([history.redo(), texts()[0]]).toEqual([true, "new,a,c,b"]);
  b.fields.cards.move(ids[1], 0);
  expect([texts()[0], history.undo(), texts()[0]]).toEqual(["b,new,a,c", false, "b,new,a,c"]);
});

test("undo passes over the steps in an item that a peer has deleted, and they return with it", () => {
  const { b, history, step, ids, texts } = boards();
  for (const text of "!?") step(({ cards }) => cards.get(ids[0]).text.push(text));
  for (const text of "123") step(({ cards }) => cards.get(ids[1]).text.push(text));
  b.fields.cards.delete(ids[1]);
  expect([texts()[0], history.undo(), texts()[0]]).toEqual(["a!?,c", true, "a!,c"]);
  expect([history.undo(), history.canUndo(), history.undo()]).toEqual([true, false, false]);
  b.fields.cards.restore(ids[1]);
  expect([texts()[0], history.canUndo(), history.undo(), texts()[1]]).toEqual(["a,b123,c", true, true, "a,b12,c"]);
});

test("a step with a visible effect is undone as a whole, also in an item that a peer has deleted", () => {
  const { b, history, step, ids, texts } = boards();
  step(({ cards }) => ids.map((id) => cards.get(id).text.push("!")));
  b.fields.cards.delete(ids[1]);
  expect([texts()[0], history.undo(), texts()[0]]).toEqual(["a!,c!", true, "a,c"]);
  b.fields.cards.restore(ids[1]);
  expect([texts()[0], history.canUndo()]).toEqual(["a,b,c", false]);
});

test("a user can undo its typing after a peer has deleted and restored it", () => {
  const [a, b] = pair({ text: fugueText });
  const [mine, theirs] = [a, b].map((document) => new UndoHistory(document));
  const read = () => [sync(a, b), b.read().text][1];
  a.fields.text.push("hello");
  read();
  b.fields.text.delete(0, 5);
  expect([read(), mine.undo(), theirs.undo(), read(), mine.undo(), read()]).toEqual([
    "",
    false,
    true,
    "hello",
    true,
    "",
  ]);
});

test("an undo that lets a concurrent write win has an effect, and takes no earlier step", () => {
  const [a, b] = pair({ flag: crdt.enableWinsFlag, code: crdt.identifierText }, ({ flag }) => flag.set(true));
  const history = new UndoHistory(a);
  history.endStep(a.fields.code.push("x"));
  a.fields.flag.set(true);
  b.fields.flag.set(false);
  sync(a, b);
  expect([a.read().flag, history.undo(), a.read()]).toEqual([true, true, { flag: false, code: "x" }]);
});

test.each([
  ["g-counter", crdt.gCounter, (it) => it.add(1)],
  ["identifier-list(text)", crdt.identifierText, (it) => it.push("a")],
])("undo refuses a %s by name and changes nothing, except in a new item", (name, type, edit) => {
  const [document] = pair({ text: fugueText, field: type, items: movableList(type) });
  const history = new UndoHistory(document);
  const step = stepper(document, history);
  step(({ items }) => edit(items.get(items.push())));
  step(({ text, field }) => [text.push("a"), edit(field)]);
  const [saved, value] = [document.save(), document.read()];
  expect(() => history.undo()).toThrow(`The edit of ["field"] cannot be undone, because the type ${name} `);
  expect([document.save(), document.read(), history.canRedo()]).toEqual([saved, value, false]);
  expect([history.undo(), document.read().items, history.redo(), document.read()]).toEqual([true, [], true, value]);
});

test("a new item that a peer has deleted and restored stays, without this user's edits", () => {
  const { b, history, step, texts } = boards();
  step(({ cards }) => [cards.get(cards.insert(0)).colour.set(1), cards.get(cards.idAt(0)).text.push("new")]);
  texts();
  const id = b.fields.cards.idAt(0);
  b.update(({ cards }) => [cards.delete(id), cards.restore(id)]);
  expect([texts()[0], history.undo(), texts()[1], b.read().cards[0].colour]).toEqual([
    "new,a,b,c",
    true,
    ",a,b,c",
    undefined,
  ]);
});

test("a history records its origins, keeps its last steps, and follows what another one restores", () => {
  const [document] = pair({ text: fugueText });
  const [mine, other] = ["me", "tool"].map((origin) => new UndoHistory(document, { origins: [origin], stepsMax: 2 }));
  const origins = [];
  for (const text of "abc") mine.endStep(document.update((all) => all.text.push(text), { origin: "me" }));
  expect(() => document.update(({ text }) => [text.push("x"), JSON.parse("")], { origin: "me" })).toThrow();
  document.update(({ text }) => text.delete(0, 3), { origin: "tool" });
  document.fields.text.push("!");
  document.observe(({ origin }) => origins.push([other, mine].indexOf(origin)));
  expect([other, mine, mine, mine].map((each) => each.undo())).toEqual([true, true, true, false]);
  expect([document.read().text, origins, mine.canUndo(), mine.canRedo()]).toEqual(["!a", [0, 1, 1], false, true]);
  mine.stop();
  document.update(({ text }) => text.push("d"), { origin: "me" });
  expect([mine.undo(), mine.redo()]).toEqual([false, false]);
});

test("a listener may undo again or throw, and misuse is refused", () => {
  const [document] = pair({ text: fugueText });
  const history = new UndoHistory(document);
  for (const text of "ab") stepper(document, history)((all) => all.text.push(text));
  const stop = document.observe(() => [stop(), history.undo(), JSON.parse("")]);
  expect(() => history.undo()).toThrow(AggregateError);
  expect([document.read().text, history.redo(), history.redo(), document.read().text]).toEqual(["", true, true, "ab"]);
  expect(() => document.update(() => history.undo())).toThrow("cannot be part of an update");
  expect(() => new UndoHistory({})).toThrow("needs a CrdtDocument");
  expect(() => new UndoHistory(document, { origin: [] })).toThrow('Did you mean "origins"');
  expect(() => new UndoHistory(document, { origins: "me" })).toThrow("must be an array");
  expect(() => new UndoHistory(document, { stepsMax: 0 })).toThrow("stepsMax is 0");
});
