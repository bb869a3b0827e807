import { runInNewContext } from "node:vm";
import { buildSync } from "esbuild";
import fc from "fast-check";
import { expect, expectTypeOf, test, vi } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";

const { CrdtDocument, crdtMap, crdtRecord, fugueText, textCodec } = crdt;
const last = crdt.lwwRegister({ codec: crdt.bytesCodec, nowUs: () => 0, aheadUsMax: 1000 });
const TYPE = crdtRecord({
  text: fugueText,
  list: crdt.identifierList(crdt.jsonValueCodec),
  map: crdtMap(textCodec, crdtMap(textCodec, crdt.mvRegister(crdt.integerCodec).store).store),
  more: crdtRecord({ count: crdt.pnCounter, flag: crdt.enableWinsFlag, set: crdt.orSet(textCodec), last }),
});
type Edit = (fields: crdt.Editors<typeof TYPE.fields>, n: number) => unknown;
const create = () => new CrdtDocument(TYPE);
const RUNS = { seed: 1, numRuns: sweep(6, 500) };
const EDITS: Edit[] = [
  ({ text }, n) => text.insert(n % (text.length + 1), "😀a".slice(n % 4)),
  ({ text }, n) => text.delete(0, Math.min(n % 3, text.length)),
  ({ list }, n) => list.push([[n], { n }]),
  ({ map }, n) => (n % 3 === 0 ? map.delete("__proto__") : map.at("__proto__").at("k").set(n)),
  ({ more }, n) => [more.count.add(n - 9), more.flag.set(n > 5), more.last.set(Uint8Array.of(n))],
  ({ more, map }, n) => (n % 2 === 0 ? more.set.add("") : [more.set.delete(""), map.at("__proto__").delete("k")]),
];

test("any mix of edits, rollbacks, loads and deliveries keeps causal order and converges", () => {
  const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(10), fc.nat(999)), { minLength: 40 });
  const property = fc.property(steps, fc.constantFrom(0, 100, 9999), (script, logBytesMax) => {
    const [sent, made]: [Uint8Array[], [changes: Uint8Array, saved: Uint8Array][]] = [[create().save()], []];
    let draws = 0;
    const load = (saved: Uint8Array) => {
      const document = CrdtDocument.load(TYPE, saved, { logBytesMax, random: { uint32: () => draws++ } });
      document.subscribe(
        ({ changes, isLocal }) =>
          sent.push(changes) && isLocal && made.push([changes, document.changesSince(create().version())]),
      );
      return document;
    };
    const peers = [0, 1, 2].map(() => load(sent[0]!));
    for (const [i, action, n] of script) {
      const [peer, other] = [peers[i]!, peers[n % 3]!];
      if (action < 6) peer.update((fields) => EDITS[action]!(fields, n));
      else if (action === 6) expect(() => peer.update((f) => [EDITS[n % 6]!(f, n), f.list.push([NaN])])).toThrow("NaN");
      else if (action === 7) peers[i] = load(other.save());
      else if (action === 8) expect(peer.receive(other.changesSince(peer.version()))).toBe(true);
      else peer.receive(sent[n % sent.length]!);
    }
    for (const peer of [...peers, create()]) {
      for (const [changes, saved] of made.toReversed()) {
        // A peer that applies an update has all that its writer had.
        if (peer.receive(changes)) expect(peer.version()).toEqual(peer.receive(saved) && peer.version());
      }
      expect([peer.read(), load(peer.save()).read()]).toEqual([peers[0]!.read(), peers[0]!.read()]);
    }
  });
  fc.assert(property, RUNS);
});

test("a record keeps the laws, with any JSON value", () => {
  const type = crdtRecord({ a: fugueText, b: crdt.mvRegister(crdt.jsonValueCodec) });
  const property = fc.property(fc.array(fc.nat(63), { minLength: 30 }), fc.json(), (script, json) => {
    const propose = ({ a, b }: ReturnType<typeof type.create>, actor: string, draw: crdt.Draw) =>
      draw(2) === 0
        ? { field: "a" as const, op: fugueText.insert(a, actor, 0, json) }
        : { field: "b" as const, op: type.fields.b.put(b, actor, JSON.parse(json)) };
    expect(
      crdt.checkLaws({ type, propose, view: ({ a, b }) => [a.read(), b.store.entries.length] }, script),
    ).toBeNull();
  });
  fc.assert(property, RUNS);
});

test("reads are typed, share nothing with callers, and omit a failed inner update", () => {
  const [document, item] = [create(), { n: 1 }];
  document.update((fields) => {
    for (const edit of EDITS) edit(fields, 4);
    expect(() => document.update(({ text }) => [text.push("no"), text.delete(99)])).toThrow("position 99");
    fields.list.insert(0, [item]);
  });
  item.n = document.read().more.last![0] = 2;
  expect(document.read().list.every(Object.isFrozen)).toBe(true);
  const [list, more] = [[{ n: 1 }, [4], { n: 4 }], { count: -5, flag: false, set: [""], last: Uint8Array.of(4) }];
  expect(document.read()).toEqual({ text: "\ude00a", list, map: { ["__proto__"]: { k: 4 } }, more });
  expectTypeOf(document.read().map).toEqualTypeOf<Record<string, Record<string, number>>>();
});

test("the editors and values of tables and movable lists are inferred", () => {
  const card = crdtRecord({ text: fugueText, last, notes: crdt.crdtTable(crdt.integerCodec, crdt.pnCounter) });
  const document = new CrdtDocument(crdtRecord({ cards: crdt.movableList(card) }));
  const { text, notes } = document.fields.cards.get(document.fields.cards.push());
  expectTypeOf(text).toEqualTypeOf<crdt.CursorListEditor<string>>();
  expectTypeOf(notes).toEqualTypeOf<crdt.TableEditor<number, crdt.CounterEditor>>();
  expectTypeOf(create().fields.list).not.toHaveProperty("cursorAt");
  type Card = { text: string; last: Uint8Array | undefined; notes: Record<string, number> };
  expectTypeOf(document.read().cards).toEqualTypeOf<Card[]>();
  expect(document.read().cards).toEqual([{ text: "", notes: {} }]);
});

test("untidy values and foreign or damaged bytes change nothing", () => {
  const [document, other, cycle] = [create(), create(), [] as unknown[]];
  const { text, list, map, more } = document.fields;
  cycle.push(cycle);
  for (const value of [undefined, NaN, 1n, new Date(0), cycle, Array(1), { a: () => 1 }] as never[]) {
    for (const edit of [text.push, list.push, more.count.add, map.at("a").at("b").set])
      expect(() => edit(value)).toThrow(crdt.CrdtError);
    expect(() => list.push([1, value])).toThrow("expected JSON data");
  }
  expect(() => document.update(async () => text.push("a"))).toThrow("async");
  other.fields.text.push("a");
  const bytes = other.changesSince(document.version());
  const damaged = [...bytes].flatMap((byte, i) => [bytes.slice(0, i), bytes.with(i, byte ^ 1)]);
  for (const bad of [...damaged, other.version(), new CrdtDocument(crdtRecord({ title: fugueText })).save()])
    expect(() => document.receive(bad)).toThrow(crdt.DecodeError);
  expect([document.save(), document.read()]).toEqual([create().save(), create().read()]);
});

test("listeners get all events in order, although one edits and throws", () => {
  const [document, other, seen] = [create(), create(), [] as string[]];
  const stop = document.subscribe(() => [stop(), document.fields.list.push([1]), JSON.parse("")]);
  document.subscribe(({ fields, isLocal }) => seen.push(`${fields} ${isLocal}`));
  other.fields.text.push("a");
  expect(() => document.receive(other.save())).toThrow(AggregateError);
  document.receive(other.save());
  expect(seen).toEqual(["text false", "list true"]);
});

test("a keystroke among 10,000 items takes under 150 bytes and no whole state, also when saved and relayed", () => {
  const first = create();
  first.update(({ text, list }) => [text.push("title"), list.push(Array(10_000).fill("an item"))]);
  const [writer, relay] = [CrdtDocument.load(TYPE, first.save()), CrdtDocument.load(TYPE, first.save())];
  writer.fields.text.insert(2, "x");
  const loaded = CrdtDocument.load(TYPE, writer.save());
  for (let i = 0; i < 3000; i++) first.fields.more.set.add("enough to fill the log");
  for (const each of [loaded, relay]) each.receive(first.save());
  const spies = (["merge", "writeState", "read"] as const).map((name) => vi.spyOn(TYPE.fields.list, name));
  relay.receive(loaded.changesSince(relay.version()));
  expect(relay.changesSince(first.version()).length).toBeLessThan(150);
  expect(relay.fields.text.read()).toBe("tixtle");
  for (const spy of spies) expect(spy).not.toHaveBeenCalled();
});

test("a bundle for browsers runs without Node's globals", () => {
  const entryPoints = [`${import.meta.dirname}/../index.ts`];
  const { text } = buildSync({ entryPoints, bundle: true, write: false, globalName: "c" }).outputFiles[0]!;
  const use = `const t = c.crdtRecord({ a: c.fugueText }), d = new c.CrdtDocument(t); d.fields.a.push("é");
    c.CrdtDocument.load(t, d.save().buffer).read().a`;
  expect(runInNewContext(text + use, { crypto, btoa, TextEncoder, TextDecoder })).toBe("é");
});

test("whatever the clocks show, all edits are accepted, a write replaces what it saw, and changes replay", () => {
  const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(2), fc.constantFrom(0, 5, 1e9, 1e15)), { minLength: 20 });
  const property = fc.property(steps, fc.constantFrom(0, 9999), (script, logBytesMax) => {
    let nowUs = 0;
    const colour = crdt.lwwRegister({ codec: crdt.integerCodec, nowUs: () => nowUs, aheadUsMax: 9 });
    const type = crdtRecord({ inner: crdtRecord({ colour }), text: fugueText });
    const peers = [0, 1, 2, 3].map((i) => new CrdtDocument(type, { logBytesMax, random: { uint32: () => i } }));
    const stored: Uint8Array[] = [];
    for (const peer of peers) peer.subscribe(({ changes, isLocal }) => isLocal && stored.push(changes));
    for (const [n, [i, from, us]] of script.entries()) {
      const peer = peers[i]!;
      nowUs = us;
      peer.receive(peers[from]!.changesSince(peer.version()));
      peer.update(({ inner, text }) => [inner.colour.set(n), text.push("x")]);
      expect(peer.read().inner.colour).toBe(n);
    }
    nowUs = 0;
    for (const peer of peers) {
      for (const changes of stored) peer.receive(changes);
      expect(CrdtDocument.load(type, peer.save()).read()).toEqual({
        ...peers[0]!.read(),
        text: "x".repeat(script.length),
      });
    }
  });
  fc.assert(property, RUNS);
});

test("a timestamp from the future hides no contradiction", () => {
  const at = (us: number) => crdtRecord({ w: crdt.lwwRegister({ codec: textCodec, nowUs: () => us, aheadUsMax: 9 }) });
  const [one, twin] = [["a", "b"], ["c"]].map((values, i) => {
    const document = new CrdtDocument(at(99 + i), { random: { uint32: () => 1 } });
    values.forEach(document.fields.w.set);
    return document.save();
  });
  expect(() => CrdtDocument.load(at(0), twin!).receive(one!)).toThrow("conflicting-marker");
});

test("an update that returns a promise is undone, with its edits after an await", async () => {
  const document = create();
  const kept = document.update(({ text }) => text);
  const helpers: Edit[] = [
    async ({ text }) => [text.push("a"), JSON.parse("")],
    async ({ text, map }) => [text.push("a"), await null, map.at("a").at("b").set(1)],
  ];
  for (const helper of helpers) {
    const refuse = () => expect(() => document.update((fields) => helper(fields, 0))).toThrow("return a promise");
    refuse();
    document.update(({ text }) => [text.push("b"), refuse()]);
  }
  await new Promise(setImmediate);
  kept.push("c");
  for (const each of [document, CrdtDocument.load(TYPE, document.save())])
    expect(each.read()).toEqual({ ...create().read(), text: "bbc" });
});
