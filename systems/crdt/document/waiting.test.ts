/** Changes that wait for earlier ones survive a save. */
import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import { CrdtDocument, crdtRecord, fugueText, integerCodec, orSet, pnCounter } from "../index.ts";
import { canonical, drawHistory } from "./histories.fixture.ts";

function eventsOf(document, edit: () => void): Uint8Array[] {
  const events = [];
  document.subscribe(({ changes }) => events.push(changes));
  edit();
  return events;
}

test("an update that waits is applied after a save and a load, also if its field is still unknown", () => {
  const note = crdtRecord({ text: fugueText, likes: pnCounter });
  const phone = new CrdtDocument(note);
  const { text, likes } = phone.fields;
  const updates = eventsOf(phone, () => [text.push("one"), text.push(" two"), likes.add(1)]);
  for (const record of [note, crdtRecord({ text: fugueText }), crdtRecord({})]) {
    const before = new CrdtDocument(record);
    expect(updates.slice(1).map((bytes) => before.receive(bytes))).toEqual([false, false]);
    const after = CrdtDocument.load(record, before.save());
    after.receive(updates[0]);
    expect(CrdtDocument.load(note, after.save()).read()).toEqual({ text: "one two", likes: 1 });
  }
});

test("a document that is reloaded between events in any order loses none, and repeats none in its save", () => {
  for (let seed = 0; seed < sweep(26, 2_000); seed++) {
    const { random, type, create, edit } = drawHistory(seed);
    const writer = create();
    const events = eventsOf(writer, () => Array.from({ length: 10 }, () => writer.update(edit)));
    let reader = create();
    for (const bytes of random.shuffle(events)) {
      reader.receive(bytes);
      reader = CrdtDocument.load(type, reader.save(), { random });
      const saved = reader.save();
      expect([reader.receive(saved), reader.save().length], `seed ${seed}`).toEqual([true, saved.length]);
    }
    expect(canonical(reader.read()), `seed ${seed}`).toBe(canonical(writer.read()));
  }
}, 600_000);

test("thousands of deletions can wait for the first update", () => {
  const record = crdtRecord({ tags: orSet(integerCodec) });
  const writer = new CrdtDocument(record);
  const events = eventsOf(writer, () => {
    for (let i = 0; i < 1500; i++) [writer.fields.tags.add(i + 1), writer.fields.tags.delete(i)];
  });
  const reader = new CrdtDocument(record);
  for (const bytes of events.toReversed()) reader.receive(bytes);
  expect(reader.read()).toEqual({ tags: [1500] });
});
