/**
 * Today's CRDT documents work together with devices of the last release, and load whatever 0.11.0 has stored in either
 * format. Both releases come from the repository's history.
 */
import * as fs from "node:fs";
import { afterAll, expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { canonical, editRandomly, sync } from "../../systems/crdt/document/histories.fixture.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { editSample, sampleRecordOf } from "./document-samples.ts";
import { librariesOf } from "./releases.ts";

const folder = temporaryFolder();
afterAll(() => fs.rmSync(folder, { recursive: true }));
const released = await librariesOf("0bfc2dcf", folder)("crdt");
/** The last release that wrote format 1. */
const ofFormat1 = await librariesOf("c91bbcab", folder)("crdt");

function editUndoably(editors, random: Random): void {
  const { fields } = sampleRecordOf(crdt).fields.drawn;
  for (const name of ["cards", "table", "sets", "registers"]) editRandomly(fields[name], editors[name], random);
}

test("devices of 0.12.0 exchange all their bytes with today's", () => {
  const [record, oldRecord] = [sampleRecordOf(crdt), sampleRecordOf(released)];
  for (let seed = 0; seed < 20; seed++) {
    const random = new Random(String(seed), "mixed documents");
    const options = { logBytesMax: random.pick([0, 2000, 65_536]), random };
    const olds = [0, 1, 2].map(() => new released.CrdtDocument(oldRecord, options));
    const news = [0, 1].map(() => new crdt.CrdtDocument(record, options));
    const devices = [...olds, ...news];
    const [stored, empty] = [[], news[0].version()];
    // An undo history makes its document write the flags of new items, which other documents then claim.
    const histories = news.map((document) => new crdt.UndoHistory(document, { origins: ["undoable"] }));
    for (const device of devices) device.subscribe(({ changes }) => stored.push(changes));
    for (let step = 0; step < 30; step++) {
      const [device, other] = random.shuffle([...devices]);
      const action = stored.length === 0 ? 0 : random.below(6);
      if (action === 0) editSample(device, record, random);
      else if (action === 1) device.update(({ drawn }) => editUndoably(drawn, random), { origin: "undoable" });
      else if (action === 5 && news.includes(device)) histories[news.indexOf(device)].undo();
      else if (action === 2) sync(device, other);
      else device.receive(action === 3 ? other.changesSince(empty) : random.pick(stored));
    }
    for (const other of [...devices, ...devices]) sync(news[0], other);
    const replayed = [new released.CrdtDocument(oldRecord), new crdt.CrdtDocument(record)];
    for (const document of replayed) for (const bytes of stored.toReversed()) document.receive(bytes);
    for (const document of [...devices, ...replayed])
      expect(canonical(document.read()), `seed ${seed}`).toEqual(canonical(news[0].read()));
  }
});

test("the saves and updates of 0.11.0 load, in either format", () => {
  const [record, oldRecord] = [sampleRecordOf(crdt), sampleRecordOf(ofFormat1)];
  for (let seed = 0; seed < 20; seed++) {
    const random = new Random(String(seed), "stored documents");
    const options = { logBytesMax: random.pick([0, 2000, 65_536]), random };
    const devices = [1, 1, random.pick([1, 2])].map(
      (format) => new ofFormat1.CrdtDocument(oldRecord, { ...options, format }),
    );
    const updates = [];
    for (const device of devices) device.subscribe(({ changes }) => updates.push(changes));
    for (let step = 0; step < 20; step++) {
      const [device, other] = random.shuffle([...devices]);
      if (random.below(3) === 0) sync(device, other);
      else editSample(device, record, random);
    }
    const saves = devices.map((device) => device.save());
    for (const other of devices) sync(devices[0], other);
    for (const stored of [saves, updates.toReversed()]) {
      const document = new crdt.CrdtDocument(record);
      for (const bytes of stored) document.receive(bytes);
      expect(canonical(document.read()), `seed ${seed}`).toEqual(canonical(devices[0].read()));
    }
  }
});

/**
 * Returns a function that loads a save of format 1 from before the fields were added. Each of its arguments selects the
 * fields that one record of the option `earlier` lacks.
 */
function afterAdding(count: number, isAdded: (index: number) => boolean) {
  const names = Array.from({ length: count }, (_, i) => `field${i}`);
  const without = ({ crdtRecord, pnCounter }, isLeftOut) =>
    crdtRecord(Object.fromEntries(names.flatMap((name, i) => (isLeftOut(i) ? [] : [[name, pnCounter]]))));
  const [document, type] = [new ofFormat1.CrdtDocument(without(ofFormat1, isAdded)), without(crdt, () => false)];
  for (const [i, field] of Object.values(document.fields).entries()) field.add(i + 1);
  return (...listed: ((index: number) => boolean)[]) => {
    const earlier = listed.map((isLeftOut) => without(crdt, isLeftOut));
    const loaded = crdt.CrdtDocument.load(type, document.save(), { earlier });
    expect(loaded.read()).toEqual({ ...new crdt.CrdtDocument(type).read(), ...document.read() });
  };
}

test("the search finds records of format 1 up to its stated limits, and the option earlier all others", () => {
  afterAdding(200, (i) => i >= 50)();
  afterAdding(14, (i) => i !== 1)();
  afterAdding(25, (i) => i >= 20 && i !== 21)();
  afterAdding(46, (i) => i >= 42 && i !== 43)();
  const load = afterAdding(20, (i) => i % 2 === 0);
  expect(() => load()).toThrow('in the option "earlier"');
  load((i) => i % 2 === 0);
  // The listed record is one that followed the saved one.
  load((i) => i % 2 === 0 && i > 0);
});

test.each([100, 300, undefined])("a save of format 1 loads with a custom codec whose tag is %s", (tag) => {
  const codec = { ...crdt.integerCodec, name: "custom", tag };
  for (const list of ["fugueList", "rgaList", "identifierList"]) {
    const recordOf = (library) => library.crdtRecord({ rows: library.crdtTable(codec, library[list](codec)) });
    const writer = new ofFormat1.CrdtDocument(recordOf(ofFormat1));
    writer.fields.rows.add(1).insert(0, [70_000, 1]);
    const server = crdt.CrdtDocument.open(writer.save(), { codecs: [codec], earlier: [recordOf(crdt)] });
    expect(crdt.CrdtDocument.load(recordOf(crdt), server.save()).read()).toEqual(writer.read());
  }
});
