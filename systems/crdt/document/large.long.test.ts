/**
 * Documents whose collections are large enough for the indexes of recent keys and of members, and for merges that update
 * a list's order in place. The oracles are a scan of the change index, and documents that are loaded afresh.
 */
import { expect, test, vi } from "vitest";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, follow, last, pair } from "./histories.fixture.ts";
import { Marks } from "./marks.ts";
import { RecentKeys } from "./recent-keys.ts";

const { CrdtDocument, crdtMap, crdtRecord, crdtTable, fugueText, movableList, orSet, SnapshotStore, textCodec } = crdt;
const SIZE = 40;
const row = crdtRecord({ last, parts: crdtTable(textCodec, fugueText) });
const repeat = (count: number, work: (i: number) => unknown) => {
  for (let i = 0; i < count; i++) work(i);
};

function editRow({ last, parts }, random: Random): void {
  if (random.below(2) === 0) last.set(random.below(100));
  else parts.add(`${random.below(3)}`).push("ab");
}

/** For each shape: its type, an edit that adds the element `key`, and an edit of another kind. */
const SHAPES = {
  table: [
    crdtTable(textCodec, row),
    (it, key, random) => editRow(it.add(key), random),
    (it, key, random) => it[random.pick(["delete", "erase"])](key),
  ],
  "movable list": [
    movableList(row),
    (it, _key, random) => editRow(it.get(it.insert(random.between(0, it.length))), random),
    (it, _key, random) => {
      const id = random.pick(it.ids());
      const action = random.pick(["move", "move", "move", "edit", "delete", "erase"]);
      if (action === "edit") editRow(it.get(id), random);
      else it[action](id, random.below(it.length));
    },
  ],
  set: [orSet(textCodec), (it, key) => it.add(key), (it, key) => it.delete(key)],
  "sets in a map": [
    crdtMap(textCodec, orSet(textCodec).store),
    (it, key, random) => it.at(random.pick(["all", key])).add(`${random.below(SIZE)}`),
    (it, key, random) => (random.below(2) === 0 ? it.delete(key) : it.at("all").delete(key)),
  ],
  "maps in a map": [
    crdtMap(textCodec, crdtMap(textCodec, crdt.counter.store).store),
    (it, key, random) =>
      repeat(8, () =>
        it
          .at(random.pick(["all", "all", key]))
          .at(`${random.below(SIZE)}`)
          .add(1),
      ),
    (it, key, random) => (random.below(2) === 0 ? it.delete(key) : it.at("all").delete(key)),
  ],
  text: [
    fugueText,
    (it, key, random) => it.insert(random.between(0, it.length), `${key} `),
    (it, _key, random) => it.delete(random.below(it.length - 3), random.between(1, 3)),
  ],
};

test.each(Object.entries(SHAPES))("catch-ups, patches and snapshots agree with a full scan: %s", (_, shape) => {
  const [inner, add, change] = shape;
  const type = crdtRecord({ it: inner });
  repeat(sweep(3, 100), (seed) => {
    const random = new Random(`${seed}`, "large");
    const load = (saved: Uint8Array) => CrdtDocument.load(type, saved, { logBytesMax: 0, random });
    const first = new CrdtDocument(type, { logBytesMax: 0, random });
    repeat(SIZE, (i) => add(first.fields.it, `${i}`, random));
    const start = (document) => ({
      document,
      copy: follow(document),
      store: new SnapshotStore(document),
      history: new crdt.UndoHistory(document),
    });
    const devices = [first, load(first.save()), load(first.save())].map(start);
    const versions = [first.version()];
    repeat(40, () => {
      const i = random.below(3);
      const { document, copy, store, history } = devices[i];
      repeat(random.between(1, 8), () => {
        if (random.below(8) === 0) history.undo();
        else random.pick([add, change])(document.fields.it, `${random.below(SIZE + 10)}`, random);
        history.endStep();
      });
      // An update that fails must leave no trace in what the draft shares with the committed state.
      const failing = ({ it }) => {
        for (const edit of [add, change]) edit(it, `${random.below(SIZE)}`, random);
        throw new Error("Rolled back.");
      };
      if (random.below(4) === 0) expect(() => document.update(failing)).toThrow("Rolled back.");
      const source = random.pick(devices).document;
      const whole = load(document.save());
      whole.receive(source.save());
      document.receive(source.changesSince(document.version()));
      const fresh = load(whole.save());
      const expected = canonical(fresh.read());
      expect([canonical(document.read()), canonical(copy)], `seed ${seed}`).toEqual([expected, expected]);
      if (random.below(3) === 0)
        expect(JSON.stringify(store.snapshot())).toBe(JSON.stringify(new SnapshotStore(fresh).snapshot()));
      versions.push(document.version());
      const version = random.pick(versions);
      expect(hex(document.changesSince(version)), `seed ${seed}`).toBe(hex(scanned(document, version)));
      if (random.below(12) === 0) devices[i] = start(fresh);
    });
  });
});

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

/** Returns the result of `changesSince` if it visits every key. */
function scanned(document, version: Uint8Array): Uint8Array {
  const { since } = Marks.prototype;
  const spies = [
    vi.spyOn(RecentKeys.prototype, "reaches").mockReturnValue(false),
    vi.spyOn(Marks.prototype, "since").mockImplementation(function (this: Marks, theirs) {
      return since.call(this, theirs, false);
    }),
  ];
  const changes = document.changesSince(version);
  for (const spy of spies) spy.mockRestore();
  return changes;
}

test.each(Object.entries(SHAPES).slice(0, 2))("a catch-up visits only what has changed: %s", (_, [type, add]) => {
  const random = new Random("1", "visits");
  const [away, writer] = pair({ it: type }, ({ it }) => repeat(500, (i) => add(it, `${i}`, random)), {
    logBytesMax: 0,
  });
  repeat(3, (i) => add(writer.fields.it, `${i}`, random));
  const spy = vi.spyOn(Marks.prototype, "since");
  away.receive(writer.changesSince(away.version()));
  const visits = spy.mock.calls.length;
  spy.mockRestore();
  expect(away.read()).toEqual(writer.read());
  expect(visits).toBeLessThan(40);
});

const flags = crdtMap(textCodec, crdt.enableWinsFlag.store);
/** For each collection: its type, and the functions that write and delete a key. */
const KEYED = {
  set: [orSet(textCodec), (it, key) => it.add(key), (it, key) => it.delete(key)],
  map: [flags, (it, key) => it.at(key).set(true), (it, key) => it.delete(key)],
  "nested map": [
    crdtMap(textCodec, flags.store),
    (it, key) => it.at("all").at(key).set(true),
    (it, key) => it.at("all").delete(key),
  ],
};

test.each(Object.entries(KEYED))("even the first edit and catch-up visit few keys: %s", (_, [it, write, remove]) => {
  const [type, options] = [crdtRecord({ it }), { logBytesMax: 0 }];
  const writer = new CrdtDocument(type, options);
  writer.update((fields) => repeat(4_000, (i) => write(fields.it, `${i % 2_000}`)));
  const away = CrdtDocument.load(type, writer.save(), options);
  const copy = follow(away);
  // Each key has a clock, and these are the methods through which a scan or a copy reads it.
  const spies = ["forEach", "some", "copy", "joinLive"].map((name) => vi.spyOn(crdt.Clock.prototype, name));
  for (const [from, to] of [
    [writer, away],
    [away, writer],
  ]) {
    write(from.fields.it, `${from === writer ? 1 : 2}`);
    remove(from.fields.it, `${from === writer ? 3 : 4}`);
    to.receive(from.changesSince(to.version()));
  }
  const visits = spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
  for (const spy of spies) spy.mockRestore();
  expect([away.read(), copy].map(canonical)).toEqual([writer.read(), writer.read()].map(canonical));
  expect(visits).toBeLessThan(500);
});

test("a snapshot that is taken late ignores what observers did to their patches, and edits after stop", () => {
  const [document] = pair({ list: crdt.fugueList(crdt.integerCodec), cards: movableList(fugueText) });
  const store = new SnapshotStore(document);
  document.observe(({ patches }) => {
    for (const patch of patches) for (const array of [patch.path, patch.insert, patch.insertedIds]) array?.fill?.(9);
  });
  const { list, cards } = document.fields;
  list.push([1, 2]);
  const id = cards.push();
  cards.get(id).push("a");
  store.stop();
  list.push([3]);
  expect(store.snapshot()).toEqual({ list: [1, 2], cards: [{ id, value: "a" }] });
});
