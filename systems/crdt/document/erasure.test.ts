import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, follow, pair, sync } from "./histories.fixture.ts";

const { CrdtDocument, crdtMap, crdtRecord, crdtTable, fugueText, movableList, textCodec, UndoHistory } = crdt;
const holds = (bytes: Uint8Array, text: string): boolean => Buffer.from(bytes).includes(text);

/** `target` is the item `id`, or one generation of a key in it. `past` has the events that the event's device knew. */
type Event = { kind: string; id: string; target: string; word: string; past: Known };
type Known = Set<Event>;

/** Computes a device's value from the events that it knows. */
function modelOf(known: Known) {
  const events = [...known];
  const about = (target: string, ...kinds: string[]) =>
    events.filter((event) => event.target === target && kinds.includes(event.kind));
  const isErased = (target: string): boolean => about(target, "erase").length > 0;
  const isShown = (target: string): boolean => {
    const writes = about(target, "show", "hide");
    const live = writes.filter((write) => !writes.some(({ past }) => past.has(write)));
    return !isErased(target) && live.length > 0 && live.every(({ kind }) => kind === "show");
  };
  const targetOf = (id: string, key: string): string => {
    let generation = 0;
    while (isErased(`${id} ${key} ${generation}`)) generation++;
    return `${id} ${key} ${generation}`;
  };
  const ids = [...new Set(events.map(({ id }) => id))].filter((id) => !isErased(id));
  const wordsOf = (target: string) => about(target, "write").map(({ word }) => word);
  const notesOf = (id: string) =>
    ["a", "b"].filter((key) => isShown(targetOf(id, key))).map((key) => [key, wordsOf(targetOf(id, key)).sort()]);
  const erased = events.filter(({ kind, id, target }) => kind === "write" && (isErased(id) || isErased(target)));
  const value = Object.fromEntries(ids.filter(isShown).map((id) => [id, notesOf(id)]));
  return { ids, targetOf, value, erasedWords: erased.map(({ word }) => word), exists: (it) => about(it, "show")[0] };
}

function editAtRandom({ cards }, known: Known, random: Random, word: string): void {
  const { ids, targetOf, exists } = modelOf(known);
  const record = (kind: string, id: string, target = id) => known.add({ kind, id, target, word, past: new Set(known) });
  const action = random.below(16);
  if (ids.length === 0 || action === 0) return void record("show", cards.insert(random.between(0, cards.length)));
  const id = random.pick(ids.slice(0, 2));
  const key = random.pick(["a", "a", "b"]);
  const target = targetOf(id, key);
  if (action === 1) return void record("erase", id, cards.erase(id));
  if (!cards.has(id)) return void record("show", id, cards.restore(id));
  const notes = cards.get(id);
  if (action === 2) record("hide", id, cards.delete(id));
  else if (action < 5) cards.move(id, random.below(cards.length));
  else if (action < 8 && exists(target)) record("erase", id, notes.erase(key) ?? target);
  else if (action === 8 && notes.has(key)) record("hide", id, notes.delete(key) ?? target);
  else {
    if (!notes.has(key)) record("show", id, target);
    notes.add(key).push(word);
    record("write", id, target);
  }
}

test("erasing agrees with a plain model, however changes and saves are delivered", () => {
  const type = crdtRecord({ cards: movableList(crdtTable(textCodec, fugueText)) });
  let erasedCount = 0;
  for (let seed = 0; seed < sweep(12, 2_000); seed++) {
    const random = new Random(String(seed), "erasure");
    const create = (logBytesMax = 65_536) => new CrdtDocument(type, { logBytesMax, random });
    const updates: { bytes: Uint8Array; known: Known }[] = [];
    const devices = [0, 300, 65_536].map((logBytesMax) => {
      const document = create(logBytesMax);
      const known = new Set<Event>();
      document.subscribe(({ changes, isLocal }) => isLocal && updates.push({ bytes: changes, known: new Set(known) }));
      return { document, known, copy: follow(document), received: 0 };
    });
    const versions = [create().version()];
    const learn = (device, known: Known): void => {
      for (const event of known) device.known.add(event);
    };
    const check = ({ document, known, copy }): void => {
      const { value, erasedWords } = modelOf(known);
      const { cards } = document.fields;
      const notesOf = (id) => Object.entries<string>(cards.get(id).read());
      const found = cards
        .ids()
        .map((id) => [id, notesOf(id).map(([key, text]) => [key, text.match(/<.*?>/g)!.sort()])]);
      expect(canonical(Object.fromEntries(found)), `seed ${seed}`).toBe(canonical(value));
      expect(canonical(copy), `seed ${seed}`).toBe(canonical(document.read()));
      const sent = [document.save(), document.changesSince(random.pick(versions))];
      const leaked = erasedWords.filter((word) => sent.some((bytes) => holds(bytes, word)));
      expect(leaked, `seed ${seed}`).toEqual([]);
      expect(CrdtDocument.load(type, sent[0]!).read(), `seed ${seed}`).toEqual(document.read());
      erasedCount += erasedWords.length;
    };
    for (let step = 0; step < 50; step++) {
      const [device, other] = [random.pick(devices), random.pick(devices)];
      const { document, known } = device;
      const edit = (events: Known) => (fields) => {
        for (let count = random.between(1, 3); count > 0; count--)
          editAtRandom(fields, events, random, `<word ${step} ${count}>`);
      };
      const action = random.below(10);
      if (action < 5) document.update(edit(known));
      else if (action === 5) expect(() => document.update((all) => JSON.parse(edit(new Set(known))(all)!))).toThrow();
      else if (action < 8) {
        for (const update of updates.slice(device.received))
          learn(device, document.receive(update.bytes) && update.known);
        device.received = updates.length;
      } else {
        document.receive(action === 8 ? other.document.save() : other.document.changesSince(document.version()));
        learn(device, other.known);
      }
      versions.push(document.version());
      check(device);
    }
    for (const i of [1, 2, 1]) sync(devices[0]!.document, devices[i]!.document);
    const values = devices.map(({ document }) => canonical([document.fields.cards.ids(), document.read()]));
    expect(values, `seed ${seed}`).toEqual(Array(3).fill(values[0]));
  }
  expect(erasedCount).toBeGreaterThan(100);
}, 600_000);

const register = crdt.mvRegister(textCodec);
const CONTAINERS = [
  { name: "a movable list", type: movableList(register), create: (it) => it.push(), at: (it, id) => it.get(id) },
  { name: "a table", type: crdtTable(textCodec, register), create: () => "k", at: (it, key) => it.add(key) },
  { name: "a map", type: crdtMap(textCodec, register.store), create: () => "k", at: (it, key) => it.at(key) },
];

test.each(CONTAINERS)("no undo or redo brings back what $name has erased", ({ type, create, at }) => {
  for (const deliver of ["changesSince", "save"]) {
    let key = "";
    const fill = ({ box }) => at(box, (key = create(box))).set("first secret");
    const [a, b] = pair({ box: type, title: fugueText }, fill);
    const empty = new CrdtDocument(crdtRecord({ box: type, title: fugueText }));
    const histories = [a, b].map((document) => new UndoHistory(document));
    for (const [i, { fields }] of [a, b].entries()) {
      histories[i]!.endStep(fields.title.push("typed"));
      histories[i]!.endStep(at(fields.box, key).set("second secret"));
      sync(a, b);
    }
    b.fields.box.delete(key);
    sync(a, b);
    a.fields.box.erase(key);
    b.receive(a[deliver](b.version()));
    for (const method of ["undo", "redo", "undo"]) for (const history of histories) while (history[method]());
    sync(a, b);
    for (const document of [a, b]) {
      expect(document.read()).toEqual(empty.read());
      for (const bytes of [document.save(), document.changesSince(empty.version())])
        expect(holds(bytes, "secret")).toBe(false);
    }
  }
});

test("an erased key starts empty, and a concurrent erasure of the old value spares the new one", () => {
  const [a, b] = pair({ notes: crdtTable(textCodec, fugueText) }, ({ notes }) => notes.add("k").push("old"));
  const history = new UndoHistory(a);
  const old = a.fields.notes.get("k").cursorAt(1);
  a.update(({ notes }) => [notes.get("k").delete(0), notes.erase("k"), notes.add("k").push("new")]);
  const fresh = a.fields.notes.get("k").cursorAt(1);
  b.update(({ notes }) => [notes.get("k").push(" late"), notes.erase("k")]);
  sync(a, b);
  expect([a.read(), b.read()]).toEqual(Array(2).fill({ notes: { k: "new" } }));
  expect([old, fresh].map((cursor) => b.fields.notes.get("k").positionOf(cursor))).toEqual([null, 1]);
  expect([history.undo(), a.read(), history.redo(), a.read()]).toEqual([true, { notes: {} }, true, b.read()]);
});

test.each(["changesSince", "save"])("each of two concurrent erasures in a map voids an undo, by %s", (deliver) => {
  const [a, b] = pair({ map: crdtMap(textCodec, register.store) }, ({ map }) => map.at("k").set("old"));
  const history = new UndoHistory(a);
  for (let round = 0; round < 3; round++) {
    a.fields.map.erase("k");
    b.fields.map.at("k").set("secret");
    a.receive(b[deliver](a.version()));
    a.fields.map.delete("k");
    b.fields.map.erase("k");
    a.receive(b[deliver](a.version()));
    expect([history.undo(), a.read()]).toEqual([false, { map: {} }]);
    sync(a, b);
  }
  a.fields.map.at("k").set("new");
  expect([history.undo(), a.read()]).toEqual([true, { map: {} }]);
});

test("a save with an erased key loads after a field was added to the key's record", () => {
  const notes = (more = {}) => crdtTable(textCodec, crdtRecord({ meta: crdtRecord({ title: fugueText }), ...more }));
  const fill = ({ notes }) => ["erased", "kept"].map((key) => notes.add(key).meta.title.push(key));
  const [old, peer] = pair({ notes: notes() }, fill);
  const newer = crdtRecord({ notes: notes({ likes: crdt.pnCounter }) });
  const behind = CrdtDocument.load(newer, old.save());
  old.fields.notes.get("erased").meta.title.push("!");
  old.fields.notes.erase("erased");
  peer.receive(old.save());
  behind.receive(old.changesSince(behind.version()));
  const loaded = [old, peer].map((document) => CrdtDocument.load(newer, document.save()));
  for (const document of [behind, ...loaded])
    expect(document.read()).toEqual({ notes: { kept: { likes: 0, meta: { title: "kept" } } } });
});

test("an erased item can be erased or deleted again, but not read, moved or restored", () => {
  const [{ fields }] = pair({ cards: movableList(fugueText) }, ({ cards }) => cards.push());
  const { cards } = fields;
  const id = cards.idAt(0);
  const editor = cards.get(id);
  for (const method of ["erase", "erase", "delete"]) cards[method](id);
  for (const method of ["get", "restore", "move"]) expect(() => cards[method](id, 0)).toThrow("was erased");
  expect(() => editor.push("x")).toThrow("unknown-member");
  expect(() => cards.erase("7@other")).toThrow("has no item");
  expect([cards.has(id), cards.positionOf(id), cards.push() === id]).toEqual([false, null, false]);
});

test("an erased item costs a few bytes, even if it has moved", () => {
  const [document] = pair({ cards: movableList(fugueText) }, ({ cards }) => cards.push());
  const { cards } = document.fields;
  for (let i = 0; i < 200; i++) {
    const id = cards.push();
    cards.get(id).push("x".repeat(1000));
    cards.move(id, 0);
    cards.erase(id);
  }
  expect(document.save().length).toBeLessThan(200 * 12);
});

test("standalone types refuse the operations that only documents make", () => {
  const table = crdtTable(textCodec, fugueText);
  const bytes = crdt.encodeOp(table, { kind: "presence", key: "k", generation: 1, op: null as never });
  expect(() => crdt.decodeOp(table, bytes)).toThrow(crdt.DecodeError);
});

test.each(["a movable list", "a table"])("the keys and members inside what %s has erased leave too", (name) => {
  const inner = crdtRecord({
    table: crdtTable(textCodec, fugueText),
    map: crdtMap(textCodec, register.store),
    set: crdt.orSet(textCodec),
  });
  const { create, at } = CONTAINERS.find((each) => each.name === name)!;
  const box = name === "a table" ? crdtTable(textCodec, inner) : movableList(inner);
  for (const logBytesMax of [0, 65_536]) {
    let key = "";
    const write = (editor, word: string) => {
      const { table, map, set } = at(editor, key);
      return [table.add(word).push("x"), map.at(word).set("x"), set.add(word)];
    };
    const fill = (all) => [(key = create(all.box)), write(all.box, "first secret")];
    const [a, b] = pair({ box }, fill, { logBytesMax });
    const early = new CrdtDocument(crdtRecord({ box })).version();
    write(b.fields.box, "late secret");
    a.fields.box.erase(key);
    const [erasure, late] = [a.changesSince(b.version()), b.changesSince(a.version())];
    a.receive(late);
    b.receive(erasure);
    const sent = [a, b].flatMap((document) => [document.save(), document.changesSince(early)]);
    expect(sent.map((bytes) => holds(bytes, "secret"))).toEqual([false, false, false, false]);
  }
});

test("no event has content that its document has erased", () => {
  const fields = {
    cards: movableList(fugueText),
    notes: crdtTable(textCodec, fugueText),
    tags: crdtMap(textCodec, crdt.orSet(textCodec).store),
  };
  const [a, b] = pair(fields, ({ cards }) => cards.push());
  const copy = CrdtDocument.load(crdtRecord(fields), a.save());
  const events: Uint8Array[] = [];
  a.subscribe(({ changes }) => events.push(changes));
  const id = a.fields.cards.idAt(0);
  a.fields.cards.erase(id);
  b.update(({ cards, notes }) => [cards.get(id).push("secret"), notes.add("kept").push("public")]);
  sync(a, b);
  a.update(({ notes }) => [notes.add("k").push("secret"), notes.erase("k")]);
  a.update(({ tags }) => [tags.at("k").add("secret"), tags.erase("k")]);
  expect(events.map((bytes) => [holds(bytes, "secret"), copy.receive(bytes)])).toEqual(Array(4).fill([false, true]));
  expect(copy.read()).toEqual({ cards: [], notes: { kept: "public" }, tags: {} });
});

test.each([2, 16, 17, 40])("a catch-up has the new value of a key whose record of %i fields a peer erased", (count) => {
  const names = Array.from({ length: count }, (_, i) => `field${i}`);
  const row = crdtRecord(Object.fromEntries(names.map((name) => [name, fugueText])));
  const fill = (text: string) => (all) => names.map((name) => all.rows.add("k")[name].push(text));
  const [a, b] = pair({ rows: crdtTable(textCodec, row) }, fill("old"));
  b.fields.rows.erase("k");
  a.receive(b.save());
  a.update(fill("new!"));
  // This deletion makes the catch-up a partial state instead of a list of updates.
  a.fields.rows.get("k").field0.delete(3);
  sync(a, b);
  expect(b.read().rows.k).toEqual(Object.fromEntries(names.map((name, i) => [name, i === 0 ? "new" : "new!"])));
});
