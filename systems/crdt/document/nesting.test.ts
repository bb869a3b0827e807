/** Tables and movable lists. patches.test.ts also has them in its random histories. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import { ByteWriter, equalBytes } from "../../kit/bytes.ts";
import { sealChecksum } from "../../kit/checksum.ts";
import * as crdt from "../index.ts";
import { canonical, drawHistory, follow, pair, patchesOf, sync } from "./histories.fixture.ts";

const { CrdtDocument, crdtRecord, crdtTable, fugueText, movableList, pnCounter, textCodec } = crdt;
const RUNS = { seed: 1, numRuns: sweep(25, 1_000) };
const SCRIPT = fc.array(fc.nat(63), { minLength: 40, maxLength: 90 });
const table = crdtTable(textCodec, fugueText);
const list = movableList(fugueText);
const boards = (options = {}) =>
  pair({ list }, (all) => [..."abc"].map((text) => all.list.get(all.list.push()).push(text)), options);

const typeInto = (actor, draw) => (text) =>
  text.length > 0 && draw(3) === 0
    ? fugueText.delete(text, { position: draw(text.length), count: 1 })
    : fugueText.insert(text, actor, draw(text.length + 1), actor);
const TABLE_SUBJECT = {
  type: table,
  propose: (state, actor, draw) => {
    const key = ["__proto__", ""][draw(2)];
    const method = ["add", "add", "remove"][draw(5)];
    return method === undefined ? table.update(state, key, typeInto(actor, draw)) : table[method](state, actor, key);
  },
  view: (state) => table.keys(state).map((key) => [key, table.get(state, key).read()]),
};
const LIST_SUBJECT = {
  type: list,
  propose: (state, actor, draw) => {
    const ids = list.ids(state);
    const id = ids[draw(ids.length + 1)];
    if (id === undefined) return list.insert(state, actor, draw(ids.length + 1));
    const removed = [...state.table.keys()].sort().find((each) => state.slotOf(each) && !state.has(each));
    const action = draw(6);
    if (action < 3) return list.move(state, actor, id, draw(ids.length));
    if (action === 3) return list.update(state, id, typeInto(actor, draw));
    return removed === undefined ? list.remove(state, actor, id) : list.restore(state, actor, removed);
  },
  view: (state) => list.ids(state).map((id) => [id, list.get(state, id).read()]),
};

test.each([TABLE_SUBJECT, LIST_SUBJECT])(
  "$type.name keeps the laws",
  (subject) => {
    const property = fc.property(SCRIPT, (script) => void expect(crdt.checkLaws(subject, script)).toBeNull());
    fc.assert(property, RUNS);
  },
  600_000,
);

test.each([TABLE_SUBJECT, LIST_SUBJECT])("changed bytes of $type.name are refused, or canonical", (subject) => {
  const { type, propose, view } = subject;
  const state = type.create();
  let draws = 0;
  const decodesWell = (bytes, decode, encode, use) => {
    const changed = [...bytes].flatMap((byte, i) => [bytes.slice(0, i), bytes.with(i, byte ^ 1), bytes.with(i, 255)]);
    for (const each of changed) {
      let decoded: unknown;
      try {
        decoded = decode(type, each);
      } catch (error) {
        if (error instanceof crdt.DecodeError) continue;
        throw error;
      }
      expect(equalBytes(encode(type, decoded), each)).toBe(true);
      use(decoded);
    }
  };
  for (let i = 0; i < 14; i++) {
    const op = propose(state, "ab"[i % 2], (bound) => ((++draws * draws) >> 2) % bound);
    decodesWell(crdt.encodeOp(type, op), crdt.decodeOp, crdt.encodeOp, (it) => type.validateOp(state, it));
    type.apply(state, op);
  }
  const bytes = crdt.encodeState(type, state);
  decodesWell(bytes, crdt.decodeState, crdt.encodeState, view);
});

test("a movable list behaves like an array, and concurrent moves neither repeat an item nor lose an edit", () => {
  for (let seed = 0; seed < sweep(6, 300); seed++) {
    const { random, create } = drawHistory(seed, { cards: movableList(pnCounter) });
    const peers = [create(0), create(), create()];
    const totals = new Map();
    for (let step = 0; step < 150; step++) {
      const peer = random.pick(peers);
      const { cards } = peer.fields;
      const expected = cards.ids();
      const [from, to] = [random.between(0, cards.length), random.below(Math.max(1, cards.length))];
      if (from === cards.length || random.below(3) === 0) expected.splice(from, 0, cards.insert(from));
      else {
        const [id] = expected.splice(from, 1);
        cards.move(id, to);
        expected.splice(to, 0, id);
      }
      expect(cards.ids()).toEqual(expected);
      expect([cards.idAt(to), cards.positionOf(expected[to])]).toEqual([expected[to], to]);
      for (const id of new Set([expected[from], expected[to]])) {
        cards.get(id).add(1);
        totals.set(id, (totals.get(id) ?? 0) + 1);
      }
      if (random.below(8) === 0) sync(peer, random.pick(peers));
    }
    for (const i of [1, 2, 1]) sync(peers[0], peers[i]);
    const ids = peers[0].fields.cards.ids();
    expect(ids.toSorted()).toEqual([...totals.keys()].sort());
    for (const { fields } of peers)
      expect([fields.cards.ids(), fields.cards.read()]).toEqual([ids, ids.map((id) => totals.get(id))]);
  }
}, 600_000);

test.each([0, 65_536])("a delete wins over a move and an edit, which a restore shows (log of %d)", (logBytesMax) => {
  const [a, b] = boards({ logBytesMax });
  const copies = [a, b].map(follow);
  const id = a.fields.list.idAt(0);
  const held = b.fields.list.get(id);
  a.fields.list.delete(id);
  b.fields.list.move(id, 2);
  held.push("!");
  sync(a, b);
  expect([...copies, a.read(), b.read()]).toEqual(Array(4).fill({ list: ["b", "c"] }));
  expect(() => held.push("?")).toThrow(`unknown-member: ["list","${id}"] was deleted`);
  a.fields.list.restore(id);
  sync(a, b);
  expect([...copies, a.read(), b.read()]).toEqual(Array(4).fill({ list: ["b", "c", "a!"] }));
});

test.each([0, 65_536])("patches of a movable list name ids, and a move is one patch (log of %d)", (logBytesMax) => {
  const [a, b] = boards({ logBytesMax });
  const patches = patchesOf(a);
  const id = b.fields.list.idAt(0);
  b.fields.list.move(id, 2);
  const added = b.fields.list.insert(1);
  b.fields.list.get(id).push("!");
  sync(a, b);
  expect(patches).toStrictEqual([
    { path: ["list"], from: 0, to: 2 },
    { path: ["list"], position: 1, deleteCount: 0, insert: [""], insertedIds: [added] },
    { path: ["list", 3], ids: [id], position: 1, deleteCount: 0, insert: "!" },
  ]);
});

test("concurrent creations of one key merge, whatever its name", () => {
  const keys = ["__proto__", "constructor", "", "\ud83d"];
  const [a, b] = pair({ table });
  for (const key of keys) {
    a.fields.table.add(key).push("a");
    b.fields.table.add(key).push("b");
  }
  sync(a, b);
  const expected = canonical({ table: Object.fromEntries(keys.map((key) => [key, "ab"])) });
  expect([a.read(), b.read()].map(canonical)).toEqual([expected, expected]);
  a.fields.table.delete("");
  expect([a.fields.table.has(""), a.fields.table.keys()]).toEqual([false, ["__proto__", "constructor", "\ud83d"]]);
  expect(a.fields.table.add("").read()).toBe("ab");
});

test("wrong ids, keys, positions and types are refused, and change nothing", () => {
  const [document] = pair({ list, table }, (all) => [all.list.push(), all.list.delete(all.list.push())]);
  const saved = document.save();
  const { list: items, table: notes } = document.fields;
  const id = items.idAt(0);
  for (const method of [items.get, items.delete, items.restore, (it) => items.move(it, 0)])
    for (const unknown of [0, "__proto__", undefined]) expect(() => method(unknown)).toThrow("has no item with the id");
  expect(() => items.get(id.replace("1@", "2@"))).toThrow("was deleted");
  for (const method of [items.insert, items.idAt, (it) => items.move(id, it)])
    for (const position of [-1, 2, "0", NaN]) expect(() => method(position)).toThrow("out-of-range");
  expect(() => items.move(id, 1)).toThrow("out-of-range");
  expect(() => notes.get("k")).toThrow('the table has no key "k"');
  expect(() => notes.add(1)).toThrow("not a string");
  expect(() => document.update((all) => [all.list.insert(0), all.table.add("k").delete(5)])).toThrow("position 5");
  expect([document.save(), document.read()]).toEqual([saved, { list: [""], table: {} }]);
  expect(() => movableList(textCodec)).toThrow("needs a CRDT type");
  expect(() => crdtTable(textCodec, crdt.counter.store)).toThrow("needs a CRDT type");
  expect(() => pair({ trees: movableList(crdt.moveTree(textCodec)) })).toThrow("cannot hold the type move-tree");
});

test("a nested record gains fields, and reads the saves and changes of its earlier form", () => {
  const board = (added) =>
    crdtRecord({ columns: crdtTable(textCodec, movableList(crdtRecord({ ...added, text: fugueText }))) });
  const [old, type] = [board({}), board({ a: pnCounter, tags: table })];
  const writer = new CrdtDocument(old);
  const cards = writer.fields.columns.add("todo");
  const id = cards.push();
  cards.get(id).text.push("milk");
  const saved = writer.save();
  const version = writer.version();
  cards.get(id).text.push("!");
  for (const earlier of [[], [old]]) {
    const reader = CrdtDocument.load(type, saved, { earlier });
    const copy = follow(reader);
    reader.fields.columns.get("todo").get(id).a.add(2);
    reader.receive(writer.changesSince(version));
    const expected = { columns: { todo: [{ a: 2, tags: {}, text: "milk!" }] } };
    expect([copy, reader.read(), CrdtDocument.load(type, reader.save()).read()]).toEqual(Array(3).fill(expected));
  }
  const retyped = crdtRecord({ columns: crdtTable(crdt.integerCodec, old.fields.columns.inner) });
  expect(() => new CrdtDocument(type, { earlier: [retyped] })).toThrow('"earlier" lists an incompatible record');
});

test("a nested register accepts a timestamp from the future", () => {
  const at = (us) =>
    crdtRecord({ all: movableList(crdt.lwwRegister({ codec: textCodec, nowUs: () => us, aheadUsMax: 9 })) });
  const ahead = new CrdtDocument(at(1e9));
  ahead.update(({ all }) => all.get(all.push()).set("early"));
  const { all } = CrdtDocument.load(at(0), ahead.save()).fields;
  all.get(all.idAt(0)).set("late");
  expect(all.read()).toEqual(["late"]);
});

test("types nest 100 levels deep, and bytes cannot nest deeper than their type", () => {
  let deep = crdt.fugueList(crdt.jsonValueCodec);
  for (let i = 0; i < 50; i++) deep = crdtTable(textCodec, movableList(deep));
  const [a, b] = pair({ deep });
  const copy = follow(b);
  let editor = a.fields.deep;
  for (let i = 0; i < 50; i++) editor = editor.add("k").get(editor.get("k").push());
  sync(a, b);
  const version = a.version();
  editor.push([0]);
  const changes = a.changesSince(version);
  // The only change follows a header of 6 bytes and its length, and ends with the JSON text "0".
  const change = new ByteWriter();
  change.raw(changes.slice(8, -2));
  change.text("[".repeat(100_000) + "]".repeat(100_000));
  const forged = new ByteWriter();
  forged.raw(changes.slice(0, 6));
  forged.blob(change.finish());
  expect(() => b.receive(sealChecksum(forged.finish()))).toThrow("not canonical JSON");
  expect(b.version()).toEqual(version);
  b.receive(changes);
  expect(JSON.stringify(copy)).toBe(JSON.stringify(a.read()));
});
