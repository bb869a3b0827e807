/** Documents send a peer only what it lacks, however long it was away. */
import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, drawHistory, eraseRandomly, FIELDS, follow, pair } from "./histories.fixture.ts";
import { internalsOf } from "./internals.ts";

const { CrdtDocument, crdtMap, crdtRecord, fugueText, textCodec } = crdt;
const repeat = (count: number, work: (i: number) => unknown) => {
  for (let i = 0; i < count; i++) work(i);
};
const send = (from, to) => to.receive(from.changesSince(to.version()));
const stateOf = (type, document) => crdt.encodeState(type, internalsOf(document).committed.get());

test("partial states, in any order, give the state that the updates give", () => {
  let waited = 0;
  repeat(sweep(14, 400), (seed) => {
    const { paths, ...undoable } = FIELDS;
    const { random, type, edit } = drawHistory(seed, {
      ...undoable,
      total: crdt.counter,
      ...(seed % 3 === 0 && { paths }),
    });
    const canUndo = !("paths" in type.fields);
    const updates: Uint8Array[] = [];
    const messages: Uint8Array[] = [];
    const start = (saved?: Uint8Array) => {
      const document = new CrdtDocument(type, { logBytesMax: random.pick([0, 0, 300]), random });
      if (saved !== undefined) document.receive(saved);
      const follower = CrdtDocument.open(document.save(), { random });
      document.subscribe(({ changes, isLocal }) => {
        (isLocal ? updates : messages).push(changes);
        expect(follower.receive(changes)).toBe(true);
      });
      return { document, follower, copy: follow(document), history: new crdt.UndoHistory(document) };
    };
    const devices = [start(), start(), start()];
    repeat(sweep(40, 120), () => {
      const i = random.below(3);
      const { document, history } = devices[i];
      const action = random.below(12);
      if (action < 6) document.update(edit);
      else if (action === 6 && canUndo) history.undo();
      else if (action === 7) devices[i] = start(document.save());
      else if (action === 8) document.update((fields) => eraseRandomly(fields, random));
      else {
        const source = random.pick(devices)[random.pick(["document", "follower"])];
        const whole = CrdtDocument.load(type, document.save(), { random });
        whole.receive(source.save());
        expect(send(source, document), `seed ${seed}`).toBe(true);
        expect(stateOf(type, document), `seed ${seed}`).toEqual(stateOf(type, whole));
      }
      history.endStep();
    });
    const [replayed, shuffled] = [0, 1].map(() => new CrdtDocument(type, { random }));
    for (const bytes of updates) replayed.receive(bytes);
    for (const bytes of random.shuffle([...messages, ...updates])) waited += Number(!shuffled.receive(bytes));
    expect(stateOf(type, shuffled), `seed ${seed}`).toEqual(stateOf(type, replayed));
    for (const { document, copy } of devices) {
      send(shuffled, document);
      expect(stateOf(type, document), `seed ${seed}`).toEqual(stateOf(type, replayed));
      expect(canonical(copy), `seed ${seed}`).toEqual(canonical(document.read()));
    }
  });
  expect(waited).toBeGreaterThan(20);
}, 600_000);

const LARGE = "x".repeat(20_000);
const fillKeys = (set) => repeat(300, (i) => set(`key ${i}`));
/** A type, its large first value, one small edit, and the bytes that the edit may cost. */
const KINDS = {
  ...Object.fromEntries(
    [fugueText, crdt.rgaText, crdt.identifierText].map((type) => [
      type.name,
      [type, (it) => it.push(LARGE), (it, i) => it.insert(1000 + i, "y"), 2],
    ]),
  ),
  map: [
    crdtMap(textCodec, crdt.mvRegister(textCodec).store),
    (it) => fillKeys((key) => it.at(key).set(LARGE.slice(0, 100))),
    (it, i) => it.at(`key ${i % 5}`).set("y"),
    2,
  ],
  "set in a map": [
    crdtMap(textCodec, crdt.orSet(textCodec).store),
    (it) => fillKeys((key) => it.at("all").add(key)),
    (it, i) => it.at("all").delete(`key ${i}`),
    1,
  ],
  "map with erased keys": [
    crdtMap(textCodec, crdt.enableWinsFlag.store),
    (it) => fillKeys((key) => [it.at(key).set(true), it.erase(key)]),
    (it) => it.at("key").set(true),
    1,
  ],
  counter: [crdt.counter, (it) => repeat(1000, () => it.add(1)), (it) => it.add(1), 6],
  items: [
    crdt.movableList(crdtRecord({ title: fugueText, body: fugueText })),
    (it) => repeat(100, () => it.get(it.push()).body.push(LARGE.slice(0, 200))),
    (it, i) => it.get(it.idAt(i % 3)).title.push("y"),
    3,
  ],
};

test.each(Object.entries(KINDS))("a catch-up and its event have only the missing edits: %s", (_, kind) => {
  const [type, fill, edit, bytesPerEdit] = kind;
  const [writer, away] = pair({ it: type }, ({ it }) => fill(it));
  repeat(200, (i) => edit(writer.fields.it, i));
  // The server has restarted, so it has no log of the edits.
  const server = CrdtDocument.open(writer.save());
  const events = [];
  away.subscribe((event) => events.push(event));
  const changes = server.changesSince(away.version());
  away.receive(changes, { origin: "server" });
  expect(away.read()).toEqual(writer.read());
  expect(events).toMatchObject([{ fields: ["it"], isLocal: false, origin: "server" }]);
  expect(Math.max(changes.length, events[0].changes.length)).toBeLessThan(100 + 200 * bytesPerEdit);
});

test("a catch-up is proportional to the absence, wherever the peer stopped", () => {
  const [writer] = pair({ text: fugueText }, ({ text }) => text.push(LARGE), { logBytesMax: 0 });
  const versions = Array.from({ length: 3000 }, () => [writer.version(), writer.fields.text.push("y")][0]);
  for (let missing = 1; missing <= 3000; missing += 37)
    expect(writer.changesSince(versions[3000 - missing]).length).toBeLessThan(120 + 1.5 * missing);
});

test("the event of a partial state is intact after its inserts were joined with earlier ones", () => {
  const [writer, relay] = pair({ text: fugueText }, ({ text }) => text.push("a"), { logBytesMax: 0 });
  const reader = CrdtDocument.open(relay.save());
  relay.subscribe(({ changes }) => reader.receive(changes));
  repeat(60, (round) => {
    relay.fields.text.push("concurrent");
    repeat(round % 7, (i) => writer.fields.text.push("y".repeat(1 + ((11 * round + 17 * i) % 40) * (i % 2 ? 9 : 1))));
    send(writer, relay);
  });
  expect(reader.version()).toEqual(relay.version());
});

test("a catch-up does not name the actors of the past", () => {
  const type = crdtRecord({ text: fugueText });
  let document = new CrdtDocument(type);
  repeat(50, () => (document = CrdtDocument.load(type, document.save())).fields.text.push("x"));
  const away = CrdtDocument.load(type, document.save());
  repeat(100, () => document.fields.text.push("y"));
  expect(document.changesSince(away.version()).length).toBeLessThan(200);
});

test("erased content leaves saves and changes, also after a late edit, on a server without the record", () => {
  const fields = { cards: crdt.movableList(fugueText) };
  const [a, b] = pair(fields, () => {});
  const server = CrdtDocument.open();
  const versions = [server.version()];
  for (const device of [a, b])
    device.subscribe(({ changes }) => [server.receive(changes), versions.push(server.version())]);
  const id = a.fields.cards.push();
  a.fields.cards.get(id).push("secret");
  send(server, b);
  a.fields.cards.erase(id);
  b.fields.cards.get(id).push("secret");
  send(server, b);
  for (const document of [a, b, server])
    for (const bytes of [document.save(), ...versions.map((version) => document.changesSince(version))])
      expect(Buffer.from(bytes).includes("secret")).toBe(false);
  expect(b.read().cards).toEqual([]);
});

test("actors have different names although the generator's low bits repeat", () => {
  let state = 1;
  const generators = [() => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0), () => state++ << 8];
  const type = crdtRecord({ likes: crdt.pnCounter });
  const server = new CrdtDocument(type);
  for (const uint32 of generators)
    repeat(200, () => {
      const client = new CrdtDocument(type, { random: { uint32 } });
      client.fields.likes.add(1);
      server.receive(client.save());
    });
  expect(server.read().likes).toBe(400);
});
