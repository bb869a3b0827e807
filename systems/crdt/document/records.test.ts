/** Documents whose records differ, and the decoding of their bytes. */
import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import { ByteWriter } from "../../kit/bytes.ts";
import { sealChecksum } from "../../kit/checksum.ts";
import { TYPE_TAG } from "../crdt.ts";
import * as crdt from "../index.ts";
import { drawHistory, FIELDS, follow, sync } from "./histories.fixture.ts";

const { CrdtDocument, crdtRecord, fugueText, movableList, pnCounter, textCodec } = crdt;
const open = (fields, options = {}) => new CrdtDocument(crdtRecord(fields), options);
const OLD = { title: fugueText, cards: movableList(crdtRecord({ text: fugueText })) };
const NEW = { ...OLD, likes: pnCounter, cards: movableList(crdtRecord({ text: fugueText, ["__proto__"]: pnCounter })) };

function errorOf(work: () => unknown) {
  try {
    work();
  } catch (error) {
    return error;
  }
}

test("an old device shows its own fields, and keeps the others through a rollback", () => {
  const [old, upgraded] = [open(OLD), open(NEW)];
  const id = old.fields.cards.push();
  const [copy, stored, named] = [follow(old), [old.save()], []];
  upgraded.receive(stored[0]);
  old.subscribe(({ fields }) => named.push(fields));
  upgraded.subscribe(({ changes }) => [stored.push(changes), old.receive(changes)]);
  upgraded.fields.likes.add(2);
  upgraded.update(({ cards }) => [Reflect.get(cards.get(id), "__proto__").add(3), cards.get(id).text.push("a")]);
  expect([old.read(), copy]).toEqual([0, 1].map(() => ({ title: "", cards: [{ text: "a" }] })));
  expect(named).toEqual([[], ["cards"]]);

  const rolledBack = open(OLD);
  for (const bytes of stored.toReversed()) rolledBack.receive(bytes);
  for (const device of [old, rolledBack])
    expect(JSON.stringify(CrdtDocument.load(crdtRecord(NEW), device.save()).read())).toBe(
      JSON.stringify(upgraded.read()),
    );
});

test("a server without the record stores and forwards every type", () => {
  const more = { total: crdt.counter, grown: crdt.gCounter, numbers: crdt.rgaList(crdt.numberCodec) };
  const { type, edit, random } = drawHistory(0, FIELDS);
  const [a, b] = [0, 1].map(() => open({ ...type.fields, ...more }, { random }));
  let server = CrdtDocument.open();
  for (let i = 0; i < 20; i++) {
    for (const device of [a, b]) [device.update(edit), sync(device, server)];
    server = CrdtDocument.open(server.save());
  }
  sync(a, server);
  expect([a.read(), server.read()]).toEqual([b.read(), {}]);
});

test("the option format accepts only 2, and its error names the upgrade step", () => {
  expect([open(OLD).format, open(OLD, { format: 2 }).save()[4]]).toEqual([2, 2]);
  for (const format of [1, 3, "2"]) {
    expect(errorOf(() => open(OLD, { format }))).toBeInstanceOf(TypeError);
    expect(() => open(OLD, { format })).toThrow("Remove it: documents write only format 2");
  }
});

test.each([
  ["a retyped field", { title: pnCounter }, '"title" has another type'],
  ["a retyped nested field", { cards: movableList(crdtRecord({ text: crdt.rgaText })) }, '"cards.text" has another'],
  ["another container", { cards: crdt.crdtTable(textCodec, OLD.cards.inner) }, '"cards" has another type'],
  ["no common field", { other: fugueText }, "no field in common"],
  ["an unknown codec", { ...OLD, tags: crdt.orSet({ ...textCodec, tag: 77 }) }, 'option "codecs"'],
])("%s is incompatible, and changes nothing", (_, fields, message) => {
  const [document, other] = [open(OLD), open(fields)];
  const saved = document.save();
  for (const work of [() => document.receive(other.save()), () => document.changesSince(other.version())]) {
    expect(errorOf(work)).toBeInstanceOf(crdt.DecodeError);
    expect(errorOf(work)).toMatchObject({ code: "incompatible-record", message: expect.stringContaining(message) });
  }
  expect(document.save()).toEqual(saved);
});

test("damage has no code", () => {
  expect(errorOf(() => open(NEW).receive(open(NEW).save().subarray(1)))).not.toHaveProperty("code");
});

test("unknown fields may use a custom codec of the option codecs, or of a known field", () => {
  const codec = { ...textCodec, name: "custom", tag: 77 };
  const known = {
    list: crdt.fugueList(codec),
    register: crdt.mvRegister(codec),
    latest: crdt.lwwRegister({ codec, nowUs: () => 0, aheadUsMax: 0 }),
    map: crdt.crdtMap(textCodec, crdt.orSet(codec).store),
    table: crdt.crdtTable(codec, fugueText),
  };
  const type = crdtRecord({ ...known, tags: crdt.orSet(codec) });
  const writer = open({ title: fugueText, tags: type.fields.tags });
  writer.fields.tags.add("a");
  const devices = Object.entries(known).map(([name, field]) => open({ title: fugueText, [name]: field }));
  for (const relay of [CrdtDocument.open(undefined, { codecs: [codec] }), ...devices]) {
    relay.receive(writer.save());
    expect(CrdtDocument.load(type, relay.save()).read().tags).toEqual(["a"]);
  }
});

// A text has the tag 100 in the place where a list has the tag of its codec. Only the lowest byte of a tag is stored.
test.each([100, 300, undefined])("a custom codec with the tag %s works in known and unknown fields", (tag) => {
  const codec = { ...crdt.integerCodec, name: "custom", tag };
  for (const list of [crdt.fugueList, crdt.rgaList, crdt.identifierList]) {
    const fields = { title: fugueText, rows: crdt.crdtTable(codec, movableList(crdtRecord({ cells: list(codec) }))) };
    const writer = open(fields);
    writer.fields.title.push("a");
    const row = writer.fields.rows.add(1);
    row.get(row.push()).cells.insert(0, [70_000, 1]);
    const options = { codecs: [codec] };
    const [narrow, wide] = [open({ title: fugueText }, options), open({ ...fields, likes: pnCounter })];
    for (const relay of [CrdtDocument.open(undefined, options), narrow, wide]) {
      relay.receive(writer.save());
      expect(CrdtDocument.load(crdtRecord(fields), relay.save()).read()).toEqual(writer.read());
    }
  }
});

test("a text and a list whose codec has the tag 100 are incompatible", () => {
  const [text, list] = [open({ a: fugueText }), open({ a: crdt.fugueList({ ...textCodec, tag: 100 }) })];
  expect(errorOf(() => text.receive(list.save()))).toHaveProperty("code", "incompatible-record");
  expect(errorOf(() => list.receive(text.save()))).toHaveProperty("code", "incompatible-record");
});

test("a record with too many or too deep unknown fields is refused", () => {
  const wide = open(Object.fromEntries(Array.from({ length: 1001 }, (_, i) => [i, pnCounter])));
  expect(wide.receive(wide.save())).toBe(true);
  expect(() => CrdtDocument.open(wide.save())).toThrow("more than 1000 unknown fields");
  const signature = new ByteWriter();
  signature.raw(Uint8Array.of(TYPE_TAG.record, 1, 0));
  signature.blob(new Uint8Array(100_000).fill(TYPE_TAG.movableList));
  const version = new ByteWriter();
  version.raw(Uint8Array.of(0, 0, 0, 0, 2, 0));
  version.blob(signature.finish());
  expect(() => CrdtDocument.open().changesSince(sealChecksum(version.finish()))).toThrow("more than 32 nested types");
});

test("altered bytes with a valid checksum are refused, or leave a document that can be saved and loaded", () => {
  let refused = 0;
  for (let seed = 0; seed < sweep(4, 300); seed++) {
    const { type, edit, random } = drawHistory(seed);
    const writer = open(type.fields, { random, logBytesMax: random.pick([0, 9999]) });
    for (let i = 0; i < 4; i++) writer.update(edit);
    const [first, version] = [writer.save(), writer.version()];
    for (let i = 0; i < 4; i++) writer.update(edit);
    const samples = [writer.save(), writer.changesSince(version), version];
    for (let i = 0; i < 20; i++) {
      const sample = random.pick(samples);
      const bytes = sample.slice(0, random.below(8) === 0 ? random.between(6, sample.length) : undefined);
      bytes[random.between(5, bytes.length - 1)] = random.pick([0, 1, 127, 255, random.below(256)]);
      sealChecksum(bytes);
      const server = CrdtDocument.open(random.pick([first, undefined]), { random, logBytesMax: 0 });
      const before = server.save();
      const error = errorOf(() => (sample === version ? server.changesSince(bytes) : server.receive(bytes)));
      if (error instanceof crdt.DecodeError) expect(server.save(), `seed ${seed}`).toEqual(before);
      else if (error !== undefined) expect(error, `seed ${seed}`).toBeInstanceOf(crdt.CrdtError);
      refused += Number(error !== undefined);
      const loadError = errorOf(() => CrdtDocument.open(server.save(), { random }));
      expect(loadError, `seed ${seed}`).toBe(undefined);
    }
  }
  expect(refused).toBeGreaterThan(20);
}, 600_000);

test("the option earlier must list compatible records", () => {
  for (const earlier of [crdtRecord(OLD), [null], [fugueText]])
    expect(() => open(NEW, { earlier })).toThrow('"earlier" must list records');
  expect(() => open({ title: pnCounter }, { earlier: [crdtRecord(NEW)] })).toThrow(/incompatible record.*"title"/);
});
