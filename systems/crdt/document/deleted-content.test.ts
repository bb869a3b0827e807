/** Once a document has applied a deletion, none of its bytes has the deleted content. */
import { expect, test, vi } from "vitest";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";
import { canonical, drawHistory, follow, last, pair, sync } from "./histories.fixture.ts";

const { CrdtDocument, crdtMap, crdtRecord, crdtTable, fugueText, movableList, textCodec, UndoHistory } = crdt;
const SECRET = "correct-horse-battery";
const [set, register] = [crdt.orSet(textCodec), crdt.mvRegister(textCodec)];
const [sets, registers] = [crdtMap(textCodec, set.store), crdtMap(textCodec, register.store)];
const cards = movableList(crdtRecord({ text: fugueText, tags: set }));
const DEEP = { deep: crdtMap(textCodec, crdtMap(textCodec, sets.store).store), nested: crdtTable(textCodec, sets) };
const push = (it) => it.push(SECRET);
const clear = (it) => it.delete(0, it.length);
const first = (it) => it.get(it.idAt(0));

/** Each row has a name, a type, the edit that writes the secret, and the edit that removes it. */
// biome-ignore format: This is a table.
const REMOVALS = [
  ["Fugue text", fugueText, push, clear],
  ["RGA text", crdt.rgaText, push, clear],
  ["identifier text", crdt.identifierText, push, clear],
  ["an element", crdt.fugueList(crdt.jsonValueCodec), (it) => it.push([{ SECRET }]), clear],
  ["a register's value", register, (it) => it.set(SECRET), (it) => it.set("other")],
  ["a last-writer-wins value", last, (it) => it.set(SECRET), (it) => it.set("other")],
  ["a member", set, (it) => it.add(SECRET), (it) => it.delete(SECRET)],
  ["a deleted key", registers, (it) => it.at(SECRET).set("a"), (it) => it.delete(SECRET)],
  ["an erased key", registers, (it) => it.at(SECRET).set("a"), (it) => it.erase(SECRET)],
  ["a counter's key", crdtMap(textCodec, crdt.counter.store), (it) => it.at(SECRET).add(1), (it) => it.delete(SECRET)],
  ["a deleted key's value", registers, (it) => it.at("k").set(SECRET), (it) => it.delete("k")],
  ["a member under a key", sets, (it) => it.at("k").add(SECRET), (it) => it.at("k").delete(SECRET)],
  ["an inner key", crdtMap(textCodec, sets.store), (it) => it.at("k").at(SECRET).add("a"), (it) => it.delete("k")],
  ["text in a table", crdtTable(textCodec, fugueText), (it) => push(it.add("k")), (it) => clear(it.get("k"))],
  ["an erased table's value", crdtTable(textCodec, set), (it) => it.add("k").add(SECRET), (it) => it.erase("k")],
  ["a member in an item", cards, (it) => it.get(it.push()).tags.add(SECRET), (it) => first(it).tags.delete(SECRET)],
  ["an erased item", cards, (it) => push(it.get(it.push()).text), (it) => it.erase(it.idAt(0))],
] as const;

const hasSecret = (bytes: Uint8Array): boolean => Buffer.from(bytes).includes(SECRET);

function eventsOf(document): Uint8Array[] {
  const events = [];
  document.subscribe(({ changes }) => events.push(changes));
  return events;
}

test.each(REMOVALS)("%s stays out of saves, catch-ups and events once it is removed", (name, type, write, remove) => {
  const ways = {
    "a later update": (document) => [document.update(({ it }) => write(it)), () => remove(document.fields.it)],
    "the same update": (document) => [null, () => document.update(({ it }) => [write(it), remove(it)])],
    "an undo": (document) => {
      const history = new UndoHistory(document);
      return [document.update(({ it }) => write(it)), () => history.undo()];
    },
  };
  for (const [way, prepare] of Object.entries(ways)) {
    if (way === "an undo" && name === "identifier text") continue;
    const [writer, peer] = pair({ title: fugueText, it: type }, ({ title }) => title.push("Dear Bob"));
    const [relay, late] = [0, 1].map(() => CrdtDocument.open(writer.save()));
    const versions = [CrdtDocument.open().version(), writer.version()];
    const sent = eventsOf(writer);
    const [, removeNow] = prepare(writer);
    for (const bytes of sent) relay.receive(bytes);
    const events = [writer, relay, late].map(eventsOf);
    removeNow();
    relay.receive(sent.at(-1));
    for (const bytes of sent.toReversed()) late.receive(bytes);
    const later = [writer, relay, late].flatMap((it) => [it.save(), ...versions.map((each) => it.changesSince(each))]);
    expect([...events.flat(), ...later].filter(hasSecret), way).toEqual([]);
    for (const bytes of events[2]) peer.receive(bytes);
    expect(peer.read(), way).toEqual(writer.read());
  }
});

test.each(["delete", "undo"])("a concurrent %s of a member does not send an erased key's value again", (method) => {
  const [eraser, offline] = pair({ guests: sets });
  const history = new UndoHistory(offline);
  offline.fields.guests.at("party").add(SECRET);
  sync(eraser, offline);
  eraser.fields.guests.erase("party");
  const server = CrdtDocument.open(eraser.save());
  const [version, events] = [server.version(), eventsOf(server)];
  offline.subscribe(({ changes }) => server.receive(changes));
  if (method === "undo") history.undo();
  else offline.fields.guests.at("party").delete(SECRET);
  expect([...events, server.changesSince(version), server.save()].map(hasSecret)).toEqual([false, false, false]);
});

test("a write that has lost to a concurrent one is not forwarded", () => {
  const [a, b] = pair({ value: last });
  a.fields.value.set(SECRET);
  b.fields.value.set("winner");
  const events = eventsOf(b);
  b.receive(a.changesSince(b.version()));
  expect([b.read().value, events.map(hasSecret)]).toEqual(["winner", [false]]);
});

test("events of removals, relayed in any order, give the same state and index as the updates", () => {
  for (let seed = 0; seed < sweep(60, 5_000); seed++) {
    const { random, create, edit } = drawHistory(seed, seed % 3 === 0 ? DEEP : undefined);
    const [writers, relay, log] = [[0, 1, 2].map(() => create()), create(0), []];
    const [copy, relayed, stops] = [follow(relay), eventsOf(relay), [create(0).save()]];
    const histories = writers.map((writer) => new UndoHistory(writer));
    for (const writer of writers) writer.subscribe(({ changes, isLocal }) => isLocal && log.push(changes));
    for (let step = 0; step < 30; step++) {
      const i = random.below(3);
      const action = random.below(8);
      if (action < 4) histories[i].endStep(writers[i].update(edit));
      else if (action === 4) tryUndo(histories[i]);
      else if (action < 7) sync(writers[i], random.pick(writers));
      else for (const bytes of random.shuffle(log.splice(0))) [relay.receive(bytes), stops.push(relay.save())];
    }
    for (const bytes of log) relay.receive(bytes);
    for (const i of [1, 2, 1]) sync(writers[0], writers[i]);
    const readers = [create(), ...[0, 1, 2].map(() => create())];
    for (const bytes of random.shuffle(relayed)) readers[0].receive(bytes);
    for (const reader of readers.slice(1)) [reader.receive(random.pick(stops)), sync(reader, relay)];
    for (const value of [copy, relay.read(), ...readers.map((reader) => reader.read())])
      expect(canonical(value), `seed ${seed}`).toBe(canonical(writers[0].read()));
  }
}, 600_000);

function tryUndo(history): void {
  try {
    history.undo();
  } catch (error) {
    expect(error.message).toContain("cannot be undone");
  }
}

test("the event that removes a member keeps the keys around it", () => {
  const [writer, peer] = pair(DEEP, ({ deep }) => [..."xy"].map((key) => deep.at("a").at(key).at("b").add("member")));
  writer.subscribe(({ changes }) => peer.receive(changes));
  writer.fields.deep.at("a").at("x").at("b").delete("member");
  expect(peer.read().deep).toEqual({ a: { x: { b: [] }, y: { b: ["member"] } } });
});

test("a large map and a large set merge removals like small ones, whatever their peer has written meanwhile", () => {
  const random = new Random("1", "large");
  const keys = Array.from({ length: 400 }, (_, i) => `${i}`);
  const fill = (all) => keys.map((key) => [all.set.add(key), [..."ab"].map((member) => all.sets.at(key).add(member))]);
  const [a, b] = pair({ set, sets }, fill);
  const events = eventsOf(a);
  for (let step = 0; step < 150; step++) {
    const key = random.pick(keys.slice(0, 30));
    const { fields } = random.pick([a, a, b]);
    const editor = random.pick([fields.set, fields.sets, fields.sets.at(key)]);
    const name = editor === fields.set || editor === fields.sets ? key : random.pick([..."abc"]);
    editor[editor === fields.sets ? "delete" : random.pick(["add", "delete"])](name);
    if (random.below(3) === 0) for (const bytes of events.splice(0)) b.receive(bytes);
  }
  for (const bytes of events.splice(0)) b.receive(bytes);
  // A removal that b has missed would stay there, and a has the right result of all its own edits.
  a.receive(b.save());
  expect(b.read()).toEqual(a.read());
});

test("the event of a removal stays small, also on a relay, however much was removed before", () => {
  const [writer] = pair({ tags: set }, ({ tags }) => Array.from({ length: 2000 }, (_, i) => tags.add(`${i}`)));
  for (let i = 0; i < 2000; i += 2) writer.fields.tags.delete(`${i}`);
  const relay = CrdtDocument.open(writer.save());
  const [events, relayed] = [writer, relay].map(eventsOf);
  writer.fields.tags.delete("1");
  relay.receive(events[0]);
  expect(Math.max(events[0].length, relayed[0].length)).toBeLessThan(100);
});

test.each([
  ["erases an item and counts it", (all) => [all.cards.erase(all.cards.idAt(0)), all.erased.add(1)]],
  ["deletes a member in an item", (all) => first(all.cards).tags.delete("a")],
])("an update that %s merges no other item, and keeps the order of the list", (_, edit) => {
  const text = { ...fugueText };
  const fields = { cards: movableList(crdtRecord({ text, tags: set })), erased: crdt.pnCounter };
  const [writer, peer] = pair(fields, (all) => {
    for (let i = 0; i < 50; i++) all.cards.get(all.cards.push()).text.push("some text");
    first(all.cards).tags.add("a");
  });
  const copy = follow(peer);
  writer.subscribe(({ changes }) => peer.receive(changes));
  // The first merge after a load copies the list for the draft, and builds its order.
  for (const call of ["add", "delete"]) first(writer.fields.cards).tags[call]("b");
  const list = fields.cards.create();
  // Building the order again reads all slots.
  const reads = vi.spyOn(Object.getPrototypeOf(list.slots), "runs");
  const spies = [vi.spyOn(text, "merge"), vi.spyOn(Object.getPrototypeOf(list), "ids")];
  writer.update(edit);
  const counts = spies.map(({ mock }) => mock.calls.length);
  counts.push(reads.mock.contexts.filter(({ length }) => length > 40).length);
  vi.restoreAllMocks();
  expect([counts, copy, peer.read()]).toEqual([[0, 0, 0], writer.read(), writer.read()]);
});
