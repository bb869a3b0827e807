import { expect, test, vi } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, drawHistory, FIELDS, follow, pair, patchesOf, sync } from "./histories.fixture.ts";

const { fugueText } = crdt;

test("copies that get only patches equal the document, however changes arrive and whatever listeners do", () => {
  for (let seed = 0; seed < sweep(48, 2_000); seed++) {
    const { random, create, edit } = drawHistory(seed);
    const sent = [create().save()];
    const peers = [0, 200, 65_536].map((logBytesMax) => {
      const document = create(logBytesMax);
      const copies = [follow(document)];
      document.observe(() => {
        if (random.below(9) === 0) document.update(edit);
        if (random.below(20) === 0) copies.push(follow(document));
      });
      document.subscribe(({ changes }) => sent.push(changes));
      copies.push(follow(document));
      return { document, copies };
    });
    for (let step = 0; step < 40; step++) {
      const { document, copies } = random.pick(peers);
      const fail = () => expect(() => document.update((all) => [edit(all), JSON.parse("")])).toThrow(SyntaxError);
      const action = random.below(8);
      if (action < 3) document.update(edit);
      else if (action === 3) document.update((all) => [edit(all), fail(), edit(all)]);
      else if (action === 4) fail();
      else if (action === 5) document.receive(random.pick(sent));
      else document.receive(random.pick(peers).document.changesSince(document.version()));
      const expected = canonical(document.read());
      for (const copy of copies) expect(canonical(copy), `seed ${seed}, step ${step}`).toBe(expected);
    }
  }
}, 600_000);

test.each([0, 65_536])("patches name only what has changed, with a log of %d bytes", (logBytesMax) => {
  for (const text of [fugueText, crdt.rgaText, crdt.identifierText]) {
    const [a, b] = pair({ text, same: fugueText }, (all) => all.text.push("- a\n- a\n😀"), { logBytesMax });
    const patches = patchesOf(a);
    b.update((all) => [all.text.delete(8, 2), all.text.push("😁"), all.text.insert(0, "- a\n")]);
    sync(a, b);
    const append = { path: ["text"], position: logBytesMax === 0 ? 12 : 8, deleteCount: 0, insert: "😁" };
    const prepend = { path: ["text"], position: 0, deleteCount: 0, insert: "- a\n" };
    const inserts = logBytesMax === 0 ? [prepend, append] : [append, prepend];
    expect(patches).toEqual([{ path: ["text"], position: 8, deleteCount: 2, insert: "" }, ...inserts]);
  }
});

test("sets get splices, other values are replaced, and a removed key has no value", () => {
  const [document] = pair(FIELDS, ({ more }) => more.set.add("a"));
  const patches = patchesOf(document);
  document.update(({ more, counts }) => {
    more.set.add("b");
    more.set.add("b");
    more.flag.set(false);
    more.last.set({ n: 1 });
    more.last.set({ n: 1 });
    counts.at("k").add(2);
    counts.delete("k");
  });
  expect(patches).toStrictEqual([
    { path: ["more", "set"], position: 1, deleteCount: 0, insert: ["b"] },
    { path: ["more", "last"], value: { n: 1 } },
    { path: ["counts", "k"], value: 2 },
    { path: ["counts", "k"] },
  ]);
});

test("an event has the origin of its outermost call, also if it was queued behind a listener that throws", () => {
  const [a, b] = pair({ text: fugueText });
  const seen = [];
  const stop = a.observe(() => [stop(), a.update(({ text }) => text.push("b"), { origin: "reply" }), JSON.parse("")]);
  a.observe(({ origin, isLocal }) => seen.push([origin, isLocal]));
  b.fields.text.push("a");
  expect(() => a.receive(b.save(), { origin: "socket" })).toThrow(AggregateError);
  a.receive(b.save(), { origin: "duplicate" });
  a.update(() => a.update(({ text }) => text.push("c"), { origin: "inner" }), { origin: "outer" });
  a.fields.text.push("d");
  expect(seen).toEqual([
    ["socket", false],
    ["reply", true],
    ["outer", true],
    [undefined, true],
  ]);
});

test("misplaced options and observers are refused", () => {
  const [document] = pair({ text: fugueText });
  for (const options of ["me", { orign: 1 }])
    expect(() => document.update(({ text }) => text.push("a"), options)).toThrow(/expected { origin }|has no option/);
  expect(() => document.update(() => document.observe(() => {}))).toThrow("inside an update");
  expect(() => document.observe(null)).toThrow("must be a function");
  expect(document.read().text).toBe("");
});

test("an observer cannot change the document or another observer's patches through its own", () => {
  const [document] = pair({ list: crdt.fugueList(crdt.bytesCodec) });
  const spoil = () => document.observe(({ patches }) => patches[0].insert[0].fill(9));
  spoil();
  const copy = follow(document);
  spoil();
  document.fields.list.push([Uint8Array.of(1)]);
  expect([copy, document.read()]).toEqual(Array(2).fill({ list: [Uint8Array.of(1)] }));
});

test("a document without observers looks up no positions", () => {
  const [a, b] = pair({ text: fugueText }, undefined, { logBytesMax: 0 });
  a.subscribe(() => {});
  a.observe(() => {})();
  const spy = vi.spyOn(crdt.OriginList.prototype, "spansOf");
  for (const { fields } of [a, b]) fields.text.push("a");
  sync(a, b);
  expect(spy).not.toHaveBeenCalled();
  spy.mockRestore();
});

test("the patches of one operation share no array", () => {
  const [a, b] = pair({ cards: crdt.movableList(crdt.fugueText) }, ({ cards }) => cards.get(cards.push()).push("abc"));
  const patches = patchesOf(b);
  const [mine, theirs] = [a, b].map(({ fields: { cards } }) => cards.get(cards.idAt(0)));
  theirs.insert(1, "x");
  mine.delete(0, 3);
  sync(a, b);
  const arrays = patches.flatMap(({ path, ids }) => [path, ids]);
  expect([arrays.length, new Set(arrays).size]).toEqual([6, 6]);
});
