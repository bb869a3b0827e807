/** Undo of edits that several users make to the same value, of a register's first write, and of text with cursors. */
import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import { canonical, follow, last, pair, sync } from "../document/histories.fixture.ts";
import * as crdt from "../index.ts";

const { CrdtDocument, crdtMap, crdtRecord, crdtTable, fugueText, movableList, textCodec, UndoHistory } = crdt;
const register = crdt.mvRegister(crdt.integerCodec);
const registers = crdtMap(textCodec, register.store);
const sets = crdtMap(textCodec, crdt.orSet(textCodec).store);
const nothing = () => {};

/** Each row has a name, a type, the edit that gives it its earlier state, and the edit that all users make. */
// biome-ignore format: This is a table.
const SAME_EDITS = [
  ["delete an item", movableList(fugueText), (it) => it.get(it.push()).push("card"), (it) => it.delete(it.idAt(0))],
  ["delete a table's key", crdtTable(textCodec, fugueText), (it) => it.add("k").push("note"), (it) => it.delete("k")],
  ["raise a register", register, (it) => it.set(0), (it) => it.set(1)],
  ["lower a register", register, (it) => it.set(2), (it) => it.set(1)],
  ["enable an enable-wins flag", crdt.enableWinsFlag, nothing, (it) => it.set(true)],
  ["disable an enable-wins flag", crdt.enableWinsFlag, (it) => it.set(true), (it) => it.set(false)],
  ["enable a disable-wins flag", crdt.disableWinsFlag, nothing, (it) => it.set(true)],
  ["add a member", crdt.orSet(textCodec), nothing, (it) => it.add("x")],
  ["write a map's new key", registers, nothing, (it) => it.at("k").set(1)],
  ["overwrite a map's key", registers, (it) => it.at("k").set(2), (it) => it.at("k").set(1)],
  ["write a nested new key", crdtMap(textCodec, registers.store), nothing, (it) => it.at("a").at("b").set(1)],
  ["add a member under a new key", sets, nothing, (it) => it.at("k").add("x")],
  ["add a table's key", crdtTable(textCodec, fugueText), nothing, (it) => it.add("k")],
  ["write a register first", register, nothing, (it) => it.set(1)],
] as const;
/** The first undo of these edits brings the earlier state back, because the type keeps no concurrent writes. */
// biome-ignore format: This is a table.
const UNTRACED_EDITS = [
  ["write a last-writer-wins register", last, (it) => it.set(0), (it) => it.set(1)],
  ["write a last-writer-wins register first", last, nothing, (it) => it.set(1)],
  ["delete a member", crdt.orSet(textCodec), (it) => it.add("x"), (it) => it.delete("x")],
  ["delete a map's key", registers, (it) => it.at("k").set(1), (it) => it.delete("k")],
  ["delete a map's set", sets, (it) => it.at("k").add("x"), (it) => it.delete("k")],
  ["delete a map's counter", crdtMap(textCodec, crdt.counter.store), (it) => it.at("k").add(5), (it) => it.delete("k")],
] as const;

/** Two users type, make the same edit, and undo once. Returns the values before the edit, after it and after each undo. */
function undoBoth([, type, fill, edit], order: "a first" | "b first" | "at once") {
  const [a, b] = pair({ title: fugueText, it: type }, ({ it }) => fill(it));
  const histories = [a, b].map((document) => new UndoHistory(document));
  const read = () => [sync(a, b), expect(a.read()).toEqual(b.read()), a.read()].at(-1);
  for (const [i, { fields }] of [a, b].entries()) histories[i]!.endStep(fields.title.push("earlier"));
  const before = read();
  for (const { fields } of [a, b]) edit(fields.it);
  const edited = read();
  if (order === "b first") histories.reverse();
  expect(histories[0]!.undo()).toBe(true);
  const between = order === "at once" ? edited : read();
  expect(histories[1]!.undo()).toBe(true);
  return { before, edited, between, after: read(), a, histories, read };
}

const ORDERS = ["a first", "b first", "at once"] as const;

test.each(SAME_EDITS)("two users %s, and both undo it", (...row) => {
  for (const order of ORDERS) {
    const { before, edited, between, after, a, histories, read } = undoBoth(row, order);
    expect([between, after], order).toEqual([edited, before]);
    expect([histories[0]!.redo(), read(), histories[0]!.undo(), read()], order).toEqual([true, edited, true, before]);
    expect([histories[1]!.redo(), read(), histories[1]!.undo(), read()], order).toEqual([true, edited, true, before]);
    expect(CrdtDocument.load(crdtRecord({ title: fugueText, it: row[1] }), a.save()).read()).toEqual(before);
  }
});

test.each(UNTRACED_EDITS)("two users %s, and neither undo takes an earlier edit", (...row) => {
  for (const order of ORDERS) {
    const { before, after } = undoBoth(row, order);
    expect(after, order).toEqual(before);
  }
});

test("a register holds the concurrent writes that are not undone, or else its earlier value", () => {
  const type = crdtRecord({ value: register });
  for (let seed = 0; seed < sweep(30, 3_000); seed++) {
    const random = new Random(String(seed), "withdrawals");
    const first = new CrdtDocument(type, { random });
    const earlier = random.pick([[], [0], [9]]);
    for (const value of earlier) first.fields.value.set(value);
    const users = [0, 1, 2].map((name) => {
      const document = CrdtDocument.load(type, first.save(), { logBytesMax: random.pick([0, 65_536]), random });
      const history = new UndoHistory(document);
      const value = random.between(1, 3);
      document.fields.value.set(value);
      // The model counts each user's actions that this user knows. A write is in force after an odd number of them.
      return { name, document, history, value, copy: follow(document), counts: [0, 1, 2].map((i) => +(i === name)) };
    });
    for (let step = 0; step < 20; step++) {
      const { name, document, history, copy, counts } = random.pick(users);
      const other = random.pick(users);
      if (random.below(2) === 0) expect(history[counts[name]!++ % 2 === 1 ? "undo" : "redo"]()).toBe(true);
      else {
        document.receive(other.document.changesSince(document.version()));
        for (const [i, count] of other.counts.entries()) counts[i] = Math.max(counts[i]!, count);
      }
      const live = new Set(users.flatMap(({ value }, i) => (counts[i]! % 2 === 1 ? [value] : [])));
      expect(document.fields.value.readAll(), `seed ${seed}`).toEqual(live.size > 0 ? [...live].sort() : earlier);
      expect(canonical(copy), `seed ${seed}`).toBe(canonical(document.read()));
    }
  }
}, 600_000);

test("after two users have undone the same write, the first one can undo the write before it", () => {
  const [a, b] = pair({ value: register }, ({ value }) => value.set(0));
  const [mine, theirs] = [a, b].map((document) => new UndoHistory(document));
  mine.endStep(a.fields.value.set(7));
  sync(a, b);
  for (const { fields } of [a, b]) fields.value.set(1);
  const values = [mine, theirs, mine].map((history) => [sync(a, b), history.undo(), sync(a, b), b.read().value].at(-1));
  expect(values).toEqual([1, 7, 0]);
});

test.each([register, last])("undo takes back the first write of a $name", (due) => {
  const [a, b] = pair({ text: fugueText, due }, nothing);
  const history = new UndoHistory(a);
  const copy = follow(b);
  a.update((all) => [all.text.push("call"), all.due.set(5)]);
  const travel = (method) => [history[method](), sync(a, b), structuredClone(copy)].at(-1);
  const undone = { text: "", due: undefined };
  expect(["undo", "redo", "undo"].map(travel)).toEqual([undone, { text: "call", due: 5 }, undone]);
  expect(CrdtDocument.load(crdtRecord({ text: fugueText, due }), b.save()).read()).toEqual(undone);
});

test("undo skips a step that creates and deletes a counter's key", () => {
  const votes = crdtMap(textCodec, crdt.counter.store);
  const [document] = pair({ votes, nested: crdtMap(textCodec, votes.store) }, nothing);
  const history = new UndoHistory(document);
  history.endStep(document.update((all) => [all.votes.at("a").add(1), all.votes.delete("a")]));
  history.endStep(document.update(({ nested }) => [nested.at("a").at("b").add(1), nested.delete("a")]));
  expect([history.undo(), history.canRedo()]).toEqual([false, false]);
});

test.each([fugueText, crdt.rgaText])(
  "cursors in a $name follow restored text in every document",
  (text) => {
    const type = crdtRecord({ text });
    for (let seed = 0; seed < sweep(8, 1_000); seed++) {
      const random = new Random(String(seed), "cursors");
      const users = [0, 65_536].map((logBytesMax) => {
        const document = new CrdtDocument(type, { logBytesMax, random });
        return { document, editor: document.fields.text, history: new UndoHistory(document) };
      });
      // Every character is new, so the model finds the position of its cursors by a search.
      const cursors = new Map<string, Uint8Array[]>();
      for (let step = 0; step < 40; step++) {
        const { document, editor, history } = random.pick(users);
        const position = random.between(0, editor.length);
        const action = random.pick(["insert", "insert", "delete", "delete", "undo", "undo", "redo", "sync", "endStep"]);
        if (action === "insert") {
          const word = String.fromCharCode(0x100 + step, 0x200 + step, 0x300 + step);
          editor.insert(position, word);
          for (const [i, character] of [...word].entries())
            cursors.set(character, [editor.cursorAt(position + i), editor.cursorAt(position + i + 1, "after")]);
        } else if (action === "delete") editor.delete(position, random.between(0, editor.length - position));
        else if (action === "sync") sync(users[0]!.document, users[1]!.document);
        else history[action]();
        const { fields } = random.below(2) === 0 ? document : CrdtDocument.load(type, document.save());
        const value = fields.text.read();
        const found = [...value].map((character) => cursors.get(character)!.map((it) => fields.text.positionOf(it)));
        const expected = [...value].map((character) => [value.indexOf(character), value.indexOf(character) + 1]);
        expect(JSON.stringify(found), `seed ${seed}`).toBe(JSON.stringify(expected));
      }
    }
  },
  600_000,
);

test("a cursor whose restored character is deleted again stays inside the restored text", () => {
  const [a] = pair({ text: fugueText }, ({ text }) => text.push("the beta today"));
  const { text } = a.fields;
  const history = new UndoHistory(a);
  const range = [text.cursorAt(4), text.cursorAt(8, "after")];
  text.delete(0, 14);
  for (const method of ["undo", "redo", "undo"]) history[method]();
  expect(range.map(text.positionOf)).toEqual([4, 8]);
  text.delete(4, 4);
  expect(range.map(text.positionOf)).toEqual([4, 4]);
});

const votes = crdtMap(textCodec, crdt.counter.store);

test.each(ORDERS)("two users add to a new counter, and undo and redo that %s", (order) => {
  const row = ["", votes, nothing, (it) => it.at("k").add(2)];
  const { before, edited, after, histories, read } = undoBoth(row, order);
  const all = (method) => [histories.map((it) => [it[method](), order === "at once" || read()][0]), read()];
  expect(after).toEqual(before);
  expect(all("redo")).toEqual([[true, true], edited]);
  expect(all("undo")).toEqual([[true, true], before]);
});

test.each([0, 1])("two users who delete a counter restore each addition once, with %i unshared", (extra) => {
  for (const isInTurn of [false, true]) {
    const [a, b] = pair({ votes }, (all) => all.votes.at("k").add(5));
    if (extra > 0) b.fields.votes.at("k").add(extra);
    const histories = [a, b].map((document) => new UndoHistory(document));
    for (const { fields } of [a, b]) fields.votes.delete("k");
    const totals = ["undo", "redo", "undo", "redo", "undo"].map((method) => {
      sync(a, b);
      for (const history of histories) {
        history[method]();
        if (isInTurn) sync(a, b);
      }
      sync(a, b);
      return a.fields.votes.at("k").read();
    });
    expect(totals).toEqual([5 + extra, 0, 5 + extra, 0, 5 + extra]);
  }
});

test("an undone addition does not bring back a counter that another user has deleted meanwhile", () => {
  const [a, b] = pair({ votes }, nothing);
  const history = new UndoHistory(a);
  a.fields.votes.at("k").add(1);
  sync(a, b);
  b.fields.votes.delete("k");
  history.undo();
  sync(a, b);
  expect(b.read()).toEqual({ votes: {} });
});

test("one user deletes a counter again after a redo has cancelled its restored addition", () => {
  const [a, b] = pair({ votes }, nothing);
  b.fields.votes.at("k").add(100);
  sync(a, b);
  const history = new UndoHistory(a);
  const travel = (method) => [history[method](), a.read().votes.k].at(-1);
  a.update((all) => [all.votes.delete("k"), all.votes.at("k").add(2)]);
  expect(["undo", "redo"].map(travel)).toEqual([100, 2]);
  a.fields.votes.delete("k");
  expect(["undo", "redo", "undo", "undo"].map(travel)).toEqual([2, undefined, 2, 100]);
});

test("counters return to their earlier values after three users have undone, redone and undone all their edits", () => {
  const type = crdtRecord({ groups: crdtMap(textCodec, votes.store) });
  for (let seed = 0; seed < sweep(20, 3_000); seed++) {
    const random = new Random(String(seed), "counters");
    const edit = ({ groups }) => {
      if (random.below(3) === 0) groups.delete("g");
      else
        groups
          .at("g")
          .at(random.pick(["a", "b"]))
          .add(random.between(1, 9));
    };
    const first = new CrdtDocument(type, { random });
    for (let count = random.below(4); count > 0; count--) first.update(edit);
    const users = [0, 1, 2].map(() => CrdtDocument.load(type, first.save(), { random }));
    const histories = users.map((document) => new UndoHistory(document));
    const syncAll = () => [1, 2, 1].map((i) => sync(users[0]!, users[i]!));
    const exhaust = (method, can) => {
      for (let left = histories; left.length > 0; left = histories.filter((history) => history[can]())) {
        random.pick(left)[method]();
        if (random.below(2) === 0) syncAll();
      }
      syncAll();
    };
    for (const [i, document] of users.entries())
      for (let count = random.between(1, 3); count > 0; count--) histories[i]!.endStep(document.update(edit));
    syncAll();
    exhaust("undo", "canUndo");
    expect(users[0]!.read(), `seed ${seed}`).toEqual(first.read());
    exhaust("redo", "canRedo");
    exhaust("undo", "canUndo");
    const totalsOf = ({ fields }) => ["a", "b"].map((key) => fields.groups.at("g").at(key).read());
    expect(totalsOf(users[0]!), `seed ${seed}`).toEqual(totalsOf(first));
  }
}, 600_000);

test("the redo of a write to a map's new key keeps the concurrent write that had won", () => {
  const [a, b] = pair({ it: registers }, nothing);
  const history = new UndoHistory(a);
  a.fields.it.at("k").set(0);
  b.fields.it.at("k").set(2);
  sync(a, b);
  expect([history.undo(), history.redo()]).toEqual([true, true]);
  expect(a.fields.it.at("k").readAll()).toEqual([0, 2]);
});

test("an empty key returns after the undos of its delete and of a concurrent write", () => {
  const [a, b] = pair({ it: sets }, ({ it }) => [it.at("k").add("x"), it.at("k").delete("x")]);
  const histories = [a, b].map((document) => new UndoHistory(document));
  a.fields.it.delete("k");
  b.fields.it.at("k").add("y");
  sync(a, b);
  for (const history of histories) history.undo();
  sync(a, b);
  expect([a.read(), b.read()]).toEqual(Array(2).fill({ it: { k: [] } }));
});

test("a step that repeats a peer's add does not wait for a peer after its own user has restored the member", () => {
  const [, b] = pair({ it: crdt.orSet(textCodec) }, ({ it }) => it.add("x"));
  const history = new UndoHistory(b);
  for (const method of ["add", "delete"]) history.endStep(b.fields.it[method]("x"));
  expect([history.undo(), history.canUndo(), history.undo(), b.read().it]).toEqual([true, true, false, ["x"]]);
});

test("one undo takes back a step that adds and deletes a member that a peer had added", () => {
  const [, b] = pair({ tags: crdt.orSet(textCodec) }, ({ tags }) => tags.add("x"));
  const history = new UndoHistory(b);
  b.update(({ tags }) => [tags.add("x"), tags.delete("x")]);
  expect([history.undo(), b.read().tags, history.canUndo()]).toEqual([true, ["x"], false]);
});

test("a peer's empty map key stays when an edit in it and its delete are undone", () => {
  const [, b] = pair({ sets }, (all) => [all.sets.at("k").add("x"), all.sets.at("k").delete("x")]);
  const history = new UndoHistory(b);
  history.endStep(b.fields.sets.at("k").add("y"));
  b.fields.sets.delete("k");
  expect([history.undo(), history.undo(), b.read().sets]).toEqual([true, true, { k: [] }]);
});
