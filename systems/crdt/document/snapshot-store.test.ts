import { expect, test, vi } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, drawHistory, pair, sync } from "./histories.fixture.ts";

const { crdtRecord, crdtTable, fugueText, integerCodec, movableList, SnapshotStore } = crdt;

/** Converts a snapshot to the form of `read()`. It checks the ids and keys against the editors, and that all is frozen. */
function plain(snapshot, editor): unknown {
  if (!Object.isFrozen(snapshot)) throw new Error(`${JSON.stringify(snapshot)} is not frozen.`);
  if (typeof editor.read !== "function")
    return Object.fromEntries(Object.keys(editor).map((field) => [field, plain(snapshot[field], editor[field])]));
  if (Array.isArray(snapshot) && !snapshot.every(Object.isFrozen)) throw new Error("An element is not frozen.");
  if ("move" in editor) {
    if (snapshot.some(({ id }, i: number) => id !== editor.idAt(i))) throw new Error("The ids differ.");
    return snapshot.map(({ id, value }) => plain(value, editor.get(id)));
  }
  if (!("keys" in editor || "at" in editor)) return snapshot;
  if (snapshot.map(({ key }) => key).join() !== Object.keys(editor.read()).join()) throw new Error("The keys differ.");
  const entry = ({ key }) => [key, plain(snapshot.get(key), (editor.at ?? editor.get)(key))];
  return Object.fromEntries(snapshot.map(entry));
}

/** Erases a key or an item somewhere in the editor. A table may get the key again. */
function eraseRandomly(editor, random) {
  if (typeof editor.read !== "function") return eraseRandomly(random.pick(Object.values(editor)), random);
  const keys = editor.ids?.() ?? ("erase" in editor ? Object.keys(editor.read()) : []);
  if (keys.length === 0) return;
  const key = random.pick(keys);
  if (random.below(3) === 0) return eraseRandomly((editor.at ?? editor.get)(key), random);
  editor.erase(key);
  if (random.below(2) === 0) editor.add?.(key);
}

test("a snapshot equals read(), whatever edits, erasures, undos, merges and listeners do, and never changes later", () => {
  for (let seed = 0; seed < sweep(28, 2_000); seed++) {
    const { random, type, edit } = drawHistory(seed);
    const create = (logBytesMax = 0) => new crdt.CrdtDocument(type, { logBytesMax, random });
    const sent = [create().save()];
    const taken: [unknown, string][] = [];
    const peers = [0, 65_536].map((logBytesMax) => {
      const document = create(logBytesMax);
      const check = (): void => {
        for (const { snapshot } of stores)
          expect(canonical(plain(snapshot(), document.fields)), `seed ${seed}`).toBe(canonical(document.read()));
      };
      document.observe(() => {
        if (random.below(6) === 0) document.update(edit);
        if (random.below(30) === 0) stores.push(new SnapshotStore(document));
        check();
      });
      const stores = [new SnapshotStore(document)];
      document.subscribe(({ changes }) => sent.push(changes));
      return { document, check, store: stores[0]!, history: new crdt.UndoHistory(document, { origins: ["user"] }) };
    });
    const canUndo = seed % 2 === 1 && !("paths" in peers[0]!.document.fields || "more" in peers[0]!.document.fields);
    for (let step = 0; step < 30; step++) {
      const { document, check, store, history } = random.pick(peers);
      const action = random.below(8);
      history.endStep();
      if (action === 0) document.update((all) => eraseRandomly(all, random));
      else if (action < 4) document.update(edit, { origin: "user" });
      else if (action === 4 && canUndo) history[random.pick(["undo", "undo", "redo"] as const)]();
      else if (action === 5) document.receive(random.pick(sent));
      else document.receive(random.pick(peers).document.changesSince(document.version()));
      check();
      taken.push([store.snapshot(), JSON.stringify(store.snapshot())]);
    }
    for (const [snapshot, json] of taken) expect(JSON.stringify(snapshot)).toBe(json);
  }
}, 600_000);

const card = crdtRecord({ text: fugueText, parts: movableList(fugueText) });
const FIELDS = { title: fugueText, cards: movableList(card), notes: crdtTable(integerCodec, card) };

function filled(logBytesMax = 65_536) {
  const fill = ({ cards, notes }): void => {
    for (const key of [10, 9, -1]) {
      for (const { parts } of [cards.get(cards.push()), notes.add(key)]) parts.get(parts.push()).push(`part ${key}`);
    }
  };
  return pair(FIELDS, fill, { logBytesMax }) as crdt.CrdtDocument<typeof FIELDS>[];
}

test.each([0, 65_536])("unchanged parts are shared and not read again, with a log of %d bytes", (logBytesMax) => {
  const [a, b] = filled(logBytesMax);
  const { snapshot } = new SnapshotStore(a!);
  const before = snapshot();
  const [first, second, third] = before.cards;
  b!.update(({ cards, notes }) => {
    cards.get(second!.id).text.push("x");
    cards.move(first!.id, 2);
    notes.add(0);
  });
  expect(snapshot()).toBe(before);
  const read = vi.spyOn(fugueText, "read");
  sync(a, b);
  expect(read.mock.calls.length, "only the text of the new key is read").toBeLessThanOrEqual(2);
  read.mockRestore();
  const { cards, notes } = snapshot();
  expect(cards[0]!.value.text).toBe("x");
  expect(cards[0]!.value.parts).toBe(second!.value.parts);
  expect(cards[1]).toBe(third);
  expect(cards[2]).toBe(first);
  expect(notes.map(({ key }) => key)).toEqual([-1, 0, 9, 10]);
  expect(notes.get(9)).toBe(before.notes.get(9));
  expect(notes.get(1)).toBeUndefined();
  expect(structuredClone(snapshot())).toEqual(JSON.parse(JSON.stringify(snapshot())));
});

test("a restored item has the ids of its nested lists", () => {
  const [document] = filled();
  const { snapshot } = new SnapshotStore(document!);
  const [item] = snapshot().cards;
  document!.fields.cards.delete(item!.id);
  document!.fields.cards.restore(item!.id);
  expect(snapshot().cards[0]).toEqual(item);
});

test("large changes arrive whole, and an observer cannot modify a snapshot", () => {
  const [document] = pair({
    text: fugueText,
    numbers: crdt.fugueList(integerCodec),
    bytes: crdt.fugueList(crdt.bytesCodec),
  });
  const { snapshot } = new SnapshotStore(document);
  document.observe(({ patches }) => patches.at(-1).insert[0].fill(9));
  document.update(({ text, numbers, bytes }) => {
    for (let i = 0; i < 100; i++) text.insert(0, `${i}`);
    numbers.push(Array.from({ length: 25_000 }, (_, i) => i));
    bytes.push([Uint8Array.of(1)]);
  });
  expect(JSON.stringify(snapshot())).toBe(JSON.stringify(document.read()));
});

test("a snapshot omits the fields of a newer record, and stays the same when only those change", () => {
  const newerCard = crdtRecord({ ...card.fields, votes: crdt.pnCounter });
  const newer = new crdt.CrdtDocument(crdtRecord({ tags: fugueText, cards: movableList(newerCard) }));
  const old = new crdt.CrdtDocument(crdtRecord(FIELDS));
  const { snapshot } = new SnapshotStore(old);
  const id = newer.fields.cards.push();
  newer.fields.cards.get(id).text.push("milk");
  sync(old, newer);
  const before = snapshot();
  expect(before).toEqual({ title: "", notes: [], cards: [{ id, value: { text: "milk", parts: [] } }] });
  newer.update(({ tags, cards }) => [tags.push("a"), cards.get(id).votes.add(1)]);
  old.receive(newer.save());
  expect(snapshot()).toBe(before);
});

test("many moves in one change keep the items", () => {
  const [document] = pair({ items: movableList(fugueText) }, ({ items }) => Array.from({ length: 100 }, items.push));
  const { snapshot } = new SnapshotStore(document);
  const before = snapshot().items;
  document.update(({ items }) => {
    for (const id of items.ids()) items.move(id, 0);
    items.get(items.push()).push("new");
  });
  expect(snapshot().items.map((item) => before.indexOf(item))).toEqual([...[...before.keys()].reverse(), -1]);
  expect(snapshot().items[100].value).toBe("new");
});

test("listeners are called once for each change, until they or the store are stopped", () => {
  const [document] = filled();
  const { title } = document!.fields;
  const store = new SnapshotStore(document!);
  const { subscribe, snapshot } = store;
  const seen: string[] = [];
  const stopThrowing = subscribe(() => JSON.parse(""));
  subscribe(() => seen.push(snapshot().title));
  expect(() => title.push("a")).toThrow(AggregateError);
  stopThrowing();
  document!.update(() => [title.push("b"), seen.push(`inside: ${snapshot().title}`), title.push("c")]);
  expect(() => document!.update(() => [title.push("d"), JSON.parse("")])).toThrow(SyntaxError);
  document!.receive(document!.save());
  store.stop();
  title.push("e");
  expect([...seen, snapshot().title]).toEqual(["a", "inside: a", "abc", "abc"]);
  expect(() => subscribe(null as never)).toThrow("must be a function");
  expect(() => new SnapshotStore({} as never)).toThrow("needs a CrdtDocument");
  expect(() => document!.update(() => new SnapshotStore(document!))).toThrow("inside an update");
});
