/** Witnesses of the bugs of documents: patches, cursors, nested types and undo. */
import { load, type Witness } from "../../witness.fixture.ts";

type Library = typeof import("../../../systems/crdt/index.ts");

/** The script gets two copies of one board, and a function that synchronizes them. It returns what they show. */
function witness(breaks: string, expected: unknown, script: (board) => unknown): Witness {
  return async (root) => {
    const crdt = await load<Library>(root, "systems/crdt/index.ts");
    const { crdtMap, fugueText, textCodec } = crdt;
    const type = crdt.crdtRecord({
      title: fugueText,
      cards: crdt.movableList(fugueText),
      notes: crdt.crdtTable(textCodec, fugueText),
      labels: crdtMap(textCodec, crdtMap(textCodec, crdt.mvRegister(crdt.integerCodec).store).store),
    });
    const a = new crdt.CrdtDocument(type, { random: { uint32: () => 1 } });
    a.update(({ title, cards, labels }) => {
      title.push("abcde");
      for (const text of "xyz") cards.get(cards.push()).push(text);
      labels.at("box").at("width").set(20);
    });
    const b = crdt.CrdtDocument.load(type, a.save(), { random: { uint32: () => 2 } });
    const sync = () => [a.receive(b.changesSince(a.version())), b.receive(a.changesSince(b.version()))];
    let found: string;
    try {
      found = JSON.stringify(script({ crdt, a, b, sync, history: new crdt.UndoHistory(a), ids: a.fields.cards.ids() }));
    } catch (error) {
      found = String(error);
    }
    return { violated: found === JSON.stringify(expected) ? [] : [breaks], told: `the script gives ${found}` };
  };
}

export const witnessDoc1: Witness = witness("patches", ["title", "cards"], ({ a, ids }) => {
  const fields = [];
  a.observe(({ patches }) => fields.push(...patches.map(({ path }) => path[0])));
  a.update(({ title, cards }) => [title.insert(0, "!"), cards.get(ids[0]).push("?")]);
  return fields;
});

export const witnessDoc2: Witness = witness("cursor", 2, ({ a }) =>
  a.fields.title.positionOf(a.fields.title.cursorAt(2)),
);

export const witnessDoc3: Witness = witness("cursor", [3, 3], ({ a, b, sync, history }) => {
  const cursor = a.fields.title.cursorAt(3);
  a.fields.title.delete(1, 3);
  history.undo();
  sync();
  return [a, b].map(({ fields }) => fields.title.positionOf(cursor));
});

export const witnessDoc4: Witness = witness("lost-update", { k: "ab" }, ({ a, b, sync }) => {
  a.fields.notes.add("k").push("a");
  b.fields.notes.add("k").push("b");
  sync();
  return a.read().notes;
});

export const witnessDoc5: Witness = witness("refused", ["y", "z"], ({ a, b, sync, ids }) => {
  a.fields.cards.delete(ids[0]);
  b.update(({ cards }) => [cards.get(ids[0]).push("!"), cards.move(ids[0], 2)]);
  sync();
  return a.read().cards;
});

export const witnessDoc6: Witness = witness("strong-convergence", ["y,z,x", "y,z,x"], ({ a, b, sync, ids }) => {
  a.fields.cards.move(ids[0], 1);
  b.fields.cards.move(ids[0], 2);
  sync();
  return [a, b].map((each) => `${each.read().cards}`);
});

export const witnessDoc7: Witness = witness("undo", { box: { width: 20 } }, ({ a, history }) => {
  for (const width of [30, 34]) a.fields.labels.at("box").at("width").set(width);
  history.undo();
  return a.read().labels;
});

export const witnessDoc8: Witness = witness("undo", { box: { width: 20 } }, ({ a, history }) => {
  a.update(({ labels }) => [labels.at("box").at("width").set(30), labels.delete("box")]);
  history.undo();
  return a.read().labels;
});

export const witnessDoc9: Witness = witness("erased", { k: "new" }, ({ a, b }) => {
  b.fields.notes.add("k").push("secret");
  a.update(({ notes }) => [notes.add("k"), notes.erase("k"), notes.add("k").push("new")]);
  a.receive(b.save());
  return a.read().notes;
});

export const witnessDoc10: Witness = witness("undo", ["y", "z"], ({ a, b, sync, history, ids }) => {
  for (const { fields } of [a, b]) fields.cards.delete(ids[0]);
  sync();
  history.undo();
  return a.read().cards;
});

export const witnessDoc11: Witness = witness("strong-convergence", "bcde", ({ crdt, a, b }) => {
  a.fields.title.delete(0);
  b.receive(crdt.CrdtDocument.open(a.save()).changesSince(b.version()));
  return b.read().title;
});

export const witnessDoc12: Witness = witness("lost-update", ["x", "y", "z"], ({ crdt, a }) => {
  const { crdtRecord, CrdtDocument, fugueText, movableList } = crdt;
  const rolledBack = CrdtDocument.load(crdtRecord({ title: fugueText }), a.save());
  return CrdtDocument.load(crdtRecord({ title: fugueText, cards: movableList(fugueText) }), rolledBack.save()).read()
    .cards;
});

export const witnessDoc13: Witness = witness("erased", false, ({ a, b }) => {
  a.fields.title.insert(0, "secret");
  a.fields.title.delete(0, 6);
  return String.fromCharCode(...a.changesSince(b.version())).includes("secret");
});

export const witnessDoc14: Witness = witness("lost-update", "abcde12", ({ crdt, a, b }) => {
  const events = [];
  a.subscribe(({ changes }) => events.push(changes));
  for (const text of "12") a.fields.title.push(text);
  b.receive(events[1]);
  const loaded = crdt.CrdtDocument.load(crdt.crdtRecord({ title: crdt.fugueText }), b.save());
  loaded.receive(events[0]);
  return loaded.read().title;
});

export const witnessDoc15: Witness = witness("undo", ["x", "y", "z", "theirs"], ({ a, b, sync, history }) => {
  const id = a.fields.cards.push();
  sync();
  b.fields.cards.get(id).push("theirs");
  history.undo();
  sync();
  return a.read().cards;
});

export const witnessDoc16: Witness = witness("patches", [], ({ a, b, sync }) => {
  a.fields.notes.add("k").push("old");
  sync();
  b.fields.notes.get("k").delete(0, 2);
  a.update(({ notes }) => [notes.erase("k"), notes.add("k").push("new")]);
  const all = [];
  a.observe(({ patches }) => all.push(...patches));
  a.receive(b.save());
  return all;
});

export const witnessDoc17: Witness = witness("size", true, ({ a, b, sync }) => {
  const { title } = a.fields;
  const sizes = Array.from({ length: 100 }, () => {
    sync();
    title.push("ab");
    title.delete(title.length - 1);
    return a.changesSince(b.version()).length;
  });
  return sizes[99] < sizes[0] + 20;
});
