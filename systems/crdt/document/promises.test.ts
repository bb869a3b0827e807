/** The promises of documents, on random histories of several devices with every kind of field. */
import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, editRandomly, eraseRandomly, FIELDS, follow, pair, patchesOf, sync } from "./histories.fixture.ts";
import { internalsOf } from "./internals.ts";

const { CrdtDocument, crdtRecord, crdtTable, fugueText, SnapshotStore, textCodec, UndoHistory } = crdt;
const KINDS = Object.entries({
  ...FIELDS,
  texts: crdtTable(textCodec, fugueText),
  rows: crdtTable(textCodec, crdtRecord({ sets: FIELDS.sets, cards: FIELDS.cards, paths: FIELDS.paths })),
  register: crdt.mvRegister(crdt.integerCodec),
});
const send = (from, to) => to.receive(from.changesSince(to.version()));
const syncAll = ([first, ...others]) => [...others, ...others].map((other) => sync(first, other));

/** Returns three devices whose record has the field `it`. One of them keeps no log, and so sends partial states. */
function devicesOf(it, random: Random) {
  const type = crdtRecord({ it, other: crdt.pnCounter });
  const first = new CrdtDocument(type, { random });
  for (let count = random.below(4); count > 0; count--) editRandomly(it, first.fields.it, random);
  return [0, 300, 65_536].map((logBytesMax) => CrdtDocument.load(type, first.save(), { logBytesMax, random }));
}

function tryTo(history, method: "undo" | "redo"): void {
  try {
    history[method]();
  } catch (error) {
    expect(error.message).toContain("cannot be undone");
  }
}

test.each(KINDS)(
  "patches and snapshots agree with read(), and a partial state with the whole: %s",
  (name, it) => {
    const stateOf = (document) => crdt.encodeState(it, internalsOf(document).committed.get().it).join();
    for (let seed = 0; seed < sweep(name === "texts" ? 12 : 3, 300); seed++) {
      const random = new Random(String(seed), name);
      const documents = devicesOf(it, random);
      const sent = [documents[0].save()];
      const devices = documents.map((document) => {
        document.subscribe(({ changes }) => sent.push(changes));
        const store = new SnapshotStore(document);
        return { document, store, copy: follow(document), history: new UndoHistory(document) };
      });
      for (let step = 0; step < 100; step++) {
        const { document, store, copy, history } = random.pick(devices);
        const source = random.pick(documents);
        const action = random.below(16);
        if (action < 8) document.update(({ it: editor }) => [0, 1].map(() => editRandomly(it, editor, random)));
        else if (action < 10) eraseRandomly(document.fields.it, random);
        else if (action < 12) tryTo(history, random.pick(["undo", "undo", "redo"]));
        else if (action === 12) document.receive(random.pick(sent));
        else if (action === 13) document.receive(source.save());
        else {
          const whole = CrdtDocument.load(crdtRecord({ it }), document.save(), { random });
          // Unlike a save, the changes for an empty document leave out the updates that still wait.
          whole.receive(source.changesSince(CrdtDocument.open(undefined, { random }).version()));
          send(source, document);
          expect(stateOf(document), `seed ${seed}, step ${step}`).toBe(stateOf(whole));
        }
        history.endStep();
        const fresh = new SnapshotStore(document);
        fresh.stop();
        const expected = [document.read(), fresh.snapshot()].map(canonical);
        expect([copy, store.snapshot()].map(canonical), `seed ${seed}, step ${step}`).toEqual(expected);
      }
    }
  },
  600_000,
);

test("a delete in the erased value of a key has no patch", () => {
  const [a, b] = pair({ notes: crdtTable(textCodec, fugueText) }, ({ notes }) => notes.add("k").push("old"));
  b.fields.notes.get("k").delete(0, 2);
  a.update(({ notes }) => [notes.erase("k"), notes.add("k").push("new")]);
  const patches = patchesOf(a);
  a.receive(b.save());
  expect([patches, a.read().notes]).toEqual([[], { k: "new" }]);
});

/** Adds two elements to each collection in a value, and removes one of them again. `name` must be new. */
function churn(type, editor, name: string): void {
  if (type.fields !== undefined) for (const field in type.fields) churn(type.fields[field], editor[field], name);
  else if ("move" in editor) {
    editor.erase([editor.push(), editor.push()][1]);
    churn(type.inner, editor.get(editor.idAt(0)), name);
  } else if ("keys" in editor) churn(type.inner, editor.add("churn"), name);
  else if ("at" in editor) {
    for (const key of [name, `${name}!`]) churn((type.store ?? type).nested, editor.at(key), name);
    editor.erase(`${name}!`);
  } else if ("push" in editor) {
    editor.push(typeof editor.read() === "string" ? "ab" : [1, 2]);
    editor.delete(editor.length - 1);
  } else if ("has" in editor) {
    for (const member of [name, `${name}!`]) editor.add(member);
    editor.delete(`${name}!`);
  } else if ("add" in editor) editor.add(1);
  else editor.set(type.name.includes("flag") ? true : 1);
}

/** Returns the sizes of all messages about one change, after a history with `rounds` deletions in each collection. */
function bytesAfter(it, seed: number, rounds: number): number[] {
  const random = new Random(String(seed), "bytes");
  const devices = devicesOf(it, random);
  const server = CrdtDocument.open(undefined, { random });
  for (let round = 0; round < rounds; round++) {
    const device = random.pick(devices);
    // The random edits end early, because they might delete the collections that are to grow.
    if (round < 8) editRandomly(it, device.fields.it, random);
    device.update((all) => churn(it, all.it, `${round}`));
    if (random.below(8) === 0) sync(device, random.pick([...devices, server]));
  }
  const all = [...devices, server];
  syncAll(all);
  const sizes: number[] = [];
  for (const [i, writer] of devices.entries()) {
    // A long update ends the group of inserts that a partial state may repeat.
    writer.update(({ it: editor }) => Array.from({ length: 17 }, (_, j) => churn(it, editor, `${i} ${j}`)));
    syncAll(all);
    const [typist, reader] = devices.filter((device) => device !== writer);
    typist.fields.other.add(1);
    send(typist, server);
    const stops = [writer, server, reader].map((each) => each.subscribe(({ changes }) => sizes.push(changes.length)));
    writer.update((fields) => churn(it, fields.it, `last ${i}`));
    for (const [from, to] of [
      [writer, server],
      [server, reader],
    ]) {
      sizes.push(from.changesSince(to.version()).length);
      send(from, to);
    }
    for (const stop of stops) stop();
    expect(canonical(reader.read().it)).toBe(canonical(writer.read().it));
  }
  return sizes;
}

test.each(KINDS)(
  "the messages about a change are no larger after a tenfold history: %s",
  (_, it) => {
    for (let seed = 0; seed < sweep(1, 20); seed++) {
      const [short, long] = [12, 120].map((rounds) => bytesAfter(it, seed, rounds));
      // Larger numbers take more bytes, and the histories can differ in who has last written a register.
      const allowed = long.map((bytes, i) => Math.min(bytes, Math.ceil(1.15 * short[i]) + 24));
      expect([long.length, long], `seed ${seed}`).toEqual([15, allowed]);
    }
  },
  600_000,
);

/**
 * The value without the parts for which the manual makes an exception if users take turns. The order of a movable list
 * is one, and an empty key of a `crdtMap` another.
 */
function restorable(type, value): unknown {
  const map = (of) => Object.entries(value).map(([key, inner]) => [key, restorable(of(key), inner)]);
  if (type.fields !== undefined) return map((field) => type.fields[field]);
  if ("move" in type) return value.map((item) => canonical(restorable(type.inner, item))).sort();
  if ("inner" in type) return map(() => type.inner);
  const { nested } = type.store ?? type;
  return nested === undefined ? value : map(() => nested).filter(([, inner]) => inner !== 0 && inner?.length !== 0);
}

test.each(KINDS.filter(([name]) => name !== "paths" && name !== "rows"))(
  "after all users have undone everything, the document is as it began: %s",
  (name, it) => {
    // A set and a last-writer-wins register keep no record of what an undo has restored. So each user edits sets of its
    // own, and only one user edits the record with such fields.
    const isShared = !["more", "sets"].includes(name);
    for (let seed = 0; seed < sweep(20, 1_000); seed++) {
      const random = new Random(String(seed), name);
      const documents = devicesOf(it, random);
      const start = documents[0].read().it;
      const histories = documents.map((document) => new UndoHistory(document));
      for (let step = random.between(2, 12); step > 0; step--) {
        const i = name === "more" ? seed % 3 : random.below(3);
        const action = random.pick(["edit", "edit", "edit", "edit", "edit", "undo", "undo", "redo"]);
        if (action !== "edit") histories[i][action]();
        else editRandomly(it, documents[i].fields.it, random, isShared || name === "more" ? undefined : [`${i}`]);
        if (random.below(3) > 0) histories[i].endStep();
        syncAll(documents);
      }
      for (let left = histories; left.length > 0; left = histories.filter((history) => history.canUndo())) {
        random.pick(left).undo();
        syncAll(documents);
      }
      const [found, expected] = [documents[0].read().it, start].map((value) => canonical(restorable(it, value)));
      expect(found, `seed ${seed}`).toBe(expected);
    }
  },
  600_000,
);
