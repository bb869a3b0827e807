/**
 * Random histories of sets and maps that are large enough for the index of dots, for the removed dots that a load
 * records, and for a draft that shares entries with the committed state. The oracle is a merge of whole saves.
 */
import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, follow } from "./histories.fixture.ts";
import { internalsOf } from "./internals.ts";
import { lazyCopyOf } from "./lazy-copy.ts";

const { CrdtDocument, crdtMap, crdtRecord, crdtTable, textCodec } = crdt;
const set = crdt.orSet(textCodec);
const registers = crdtMap(textCodec, crdt.mvRegister(crdt.integerCodec).store);
const mapOf = ({ store }) => crdtMap(textCodec, store);
const KINDS = Object.entries({
  set,
  map: registers,
  counters: mapOf(crdt.counter),
  "sets in a map": mapOf(set),
  "maps in a map": mapOf(registers),
  "three levels": mapOf(mapOf(set)),
  "maps in a table": crdtTable(textCodec, crdtRecord({ registers, set })),
});
const KEY_COUNT = 150;
const repeat = (count: number, work: () => unknown) => Array.from({ length: count }, work);

/** Makes one edit. Most edits of a nested collection go to the key "0", so that its value is large too. */
function edit(type, editor, random: Random): void {
  if (type.fields !== undefined) {
    const field = random.pick(Object.keys(type.fields));
    edit(type.fields[field], editor[field], random);
  } else if ("has" in editor) {
    const inner = type.inner ?? (type.store ?? type).nested;
    const isDeep = inner !== undefined && /map|set/.test(inner.name);
    const key = `${isDeep && random.below(4) > 0 ? 0 : random.below(KEY_COUNT)}`;
    if (random.below(key === "0" ? 400 : 4) === 0)
      editor[editor.erase && random.below(4) === 0 ? "erase" : "delete"](key);
    else if (inner === undefined) editor.add(key);
    else edit(inner, (editor.at ?? editor.add)(key), random);
  } else (editor.add ?? editor.set)(random.between(1, 9));
}

test.each(KINDS)("a catch-up has the result of a merge of whole saves: %s", (name, it) => {
  const type = crdtRecord({ it, other: crdt.pnCounter });
  const stateOf = (document, copy = "committed") =>
    Buffer.from(crdt.encodeState(it, internalsOf(document)[copy].get().it)).toString("hex");
  for (let seed = 0; seed < sweep(1, 40); seed++) {
    const random = new Random(`${seed}`, name);
    const load = (saved) => CrdtDocument.load(type, saved, { logBytesMax: random.pick([0, 0, 2_000]), random });
    const edits = (fields, count: number) => repeat(count, () => edit(it, fields.it, random));
    const start = (document) => {
      // The mirror gets only the events of its device.
      const mirror = load(document.save());
      document.subscribe(({ changes }) => mirror.receive(changes));
      return { document, mirror, copy: follow(document), history: new crdt.UndoHistory(document) };
    };
    const first = new CrdtDocument(type, { logBytesMax: 0, random });
    const saves = repeat(8, () => {
      first.update((fields) => edits(fields, 100));
      return first.save();
    });
    const devices = [first, load(saves.at(-1)), load(saves.at(-2))].map(start);
    const catchUp = (to, from, where: string) => {
      const whole = load(to.save());
      whole.receive(from.save());
      to.receive(from.changesSince(to.version()));
      expect(stateOf(to), where).toBe(stateOf(whole));
    };
    const fail = (fields) => {
      edits(fields, random.pick([1, 3, 40]));
      throw new Error("Rolled back.");
    };
    for (let step = 0; step < 80; step++) {
      const where = `seed ${seed}, step ${step}`;
      const i = random.below(3);
      const { document, mirror, copy, history } = devices[i];
      const action = random.below(16);
      if (action < 3) edits(document.fields, random.pick([1, 2, 5]));
      else if (action === 3) document.update((fields) => edits(fields, random.pick([2, 10, 300])));
      else if (action === 4) {
        const before = stateOf(document);
        expect(() => document.update(fail)).toThrow("Rolled back.");
        expect(stateOf(document), where).toBe(before);
      } else if (action === 5)
        document.update((fields) => {
          edits(fields, 2);
          expect(() => document.update(fail)).toThrow("Rolled back.");
          edits(fields, 2);
          fields.other.add(1);
        });
      else if (action < 8) history[random.pick(["undo", "undo", "redo"])]();
      else if (action < 13) catchUp(document, random.pick(devices).document, where);
      else if (action === 13) catchUp(load(random.pick(saves)), document, where);
      else if (action === 14) document.receive(random.pick(devices).document.save());
      else {
        saves.push(document.save());
        devices[i] = start(load(random.pick(saves.slice(-2))));
      }
      history.endStep();
      const state = stateOf(document);
      expect([stateOf(document, "draft"), stateOf(mirror)], where).toEqual([state, state]);
      expect(canonical(copy), where).toBe(canonical(document.read()));
    }
  }
});

test("a lazy copy behaves like a copy, while its original follows it", () => {
  for (let seed = 0; seed < sweep(20, 1_000); seed++) {
    const random = new Random(`${seed}`, "lazy copy");
    const original = new Map(Array.from({ length: 70 }, (_, key) => [key, { key }]));
    const [lazy, plain] = [lazyCopyOf(original), new Map(original)];
    const [found, expected] = [[], []];
    for (let step = random.below(400); step > 0; step--) {
      const [key, probe, isSet] = [random.below(80), random.below(80), random.below(3) === 0];
      for (const map of random.below(2) === 0 ? [lazy, plain] : [lazy, plain, original])
        if (isSet) map.set(key, { key: -step });
        else map.delete(key);
      found.push([lazy.size, lazy.has(probe), lazy.get(probe)]);
      expected.push([plain.size, plain.has(probe), plain.get(probe)]);
    }
    const entriesOf = (map) => [...map].sort(([a], [b]) => a - b);
    expect([found, entriesOf(lazy), lazy.size], `seed ${seed}`).toEqual([expected, entriesOf(plain), plain.size]);
  }
});
