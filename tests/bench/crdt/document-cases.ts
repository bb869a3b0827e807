/**
 * The cases of the public suite crdt-benchmarks that have many updates, rewritten for a common interface, and the
 * documents of Seedbed and Yjs that implement it.
 */
import * as Y from "yjs";
import { Random } from "../../../sim/random.ts";
import * as crdt from "../../../systems/crdt/index.ts";
import { hasPublicData } from "../../public-data.ts";
import { loadTrace } from "./trace.ts";

export type CaseDocument = {
  readonly text: { insert(position: number, text: string): void; delete(position: number, count: number): void };
  readonly list: { insert(position: number, values: crdt.JsonValue[]): void };
  set(key: string, value: crdt.JsonValue): void;
  update(edit: () => void): void;
  receive(updates: readonly Uint8Array[]): void;
  version(): Uint8Array;
  changesSince(version: Uint8Array): Uint8Array;
  save(): Uint8Array;
  read(): { readonly text: string; readonly list: readonly unknown[] };
};
/** Creates a document that passes the bytes of each of its updates to `send`. */
export type CreateCaseDocument = (send?: (bytes: Uint8Array) => void) => CaseDocument;
type Edit = (document: CaseDocument) => void;
/** The updates of each writer. The writers are concurrent. */
export type Writers = readonly (readonly Edit[])[];

const EDITS = 6_000;
const CROWD = 20 * Math.floor(Math.sqrt(EDITS));
const TYPE = crdt.crdtRecord({
  text: crdt.fugueText,
  list: crdt.fugueList(crdt.jsonValueCodec),
  map: crdt.crdtMap(crdt.textCodec, crdt.mvRegister(crdt.jsonValueCodec).store),
});

export const seedbedCaseDocument: CreateCaseDocument = (send) => {
  const document = new crdt.CrdtDocument(TYPE);
  if (send !== undefined) document.subscribe(({ changes }) => send(changes));
  const { text, list, map } = document.fields;
  return {
    text,
    list,
    set: (key, value) => map.at(key).set(value),
    update: (edit) => document.update(edit),
    receive: (updates) => updates.forEach((bytes) => void document.receive(bytes)),
    version: () => document.version(),
    changesSince: (version) => document.changesSince(version),
    save: () => document.save(),
    read: () => document.read(),
  };
};

export const yjsCaseDocument: CreateCaseDocument = (send) => {
  const doc = new Y.Doc();
  if (send !== undefined) doc.on("update", (bytes) => send(bytes));
  const [text, list, map] = [doc.getText("text"), doc.getArray<crdt.JsonValue>("list"), doc.getMap("map")];
  return {
    text,
    list,
    set: (key, value) => map.set(key, value),
    update: (edit) => doc.transact(edit),
    receive: (updates) => doc.transact(() => updates.forEach((bytes) => void Y.applyUpdate(doc, bytes))),
    version: () => Y.encodeStateVector(doc),
    changesSince: (version) => Y.encodeStateAsUpdate(doc, version),
    save: () => Y.encodeStateAsUpdate(doc),
    read: () => ({ text: text.toString(), list: list.toArray(), map: map.toJSON() }),
  };
};

export function wordOf(random: Random, length: number): string {
  return Array.from({ length }, () => String.fromCharCode(97 + random.below(26))).join("");
}

/** Returns a function for each case that draws its updates. The two editing traces need the public data. */
export function documentCases(): Record<string, () => Writers> {
  const random = new Random("1", "cases");
  const one = (draw: (i: number) => Edit): Edit[] => Array.from({ length: EDITS }, (_, i) => draw(i));
  const crowd = (draw: (i: number) => Edit): Writers => Array.from({ length: CROWD }, (_, i) => [draw(i)]);
  const insert =
    (at: number, text: string): Edit =>
    (it) =>
      it.text.insert(at, text);
  const put =
    (at: number, value: crdt.JsonValue): Edit =>
    (it) =>
      it.list.insert(at, [value]);
  const set =
    (value: crdt.JsonValue): Edit =>
    (it) =>
      it.set("v", value);
  const typing = (wordMax: number, deletes: boolean = false): Edit[] => {
    let length = 0;
    return one(() => {
      const at = random.between(0, length);
      if (deletes && at < length && random.below(2) === 0) {
        const count = random.between(1, Math.min(9, length - at));
        length -= count;
        return (it) => it.text.delete(at, count);
      }
      const word = wordOf(random, random.between(Math.min(2, wordMax), wordMax));
      length += word.length;
      return insert(at, word);
    });
  };
  const traces = hasPublicData("editing-traces") ? ["sveltecomponent", "seph-blog1"] : [];
  return {
    "B1.1 append characters": () => [one((i) => insert(i, wordOf(random, 1)))],
    "B1.3 prepend characters": () => [one(() => insert(0, wordOf(random, 1)))],
    "B1.4 random characters": () => [typing(1)],
    "B1.5 random words": () => [typing(10)],
    "B1.7 random inserts and deletes": () => [typing(10, true)],
    "B1.8 append numbers": () => [one((i) => put(i, random.below(1e7)))],
    "B1.10 prepend numbers": () => [one(() => put(0, random.below(1e7)))],
    "B1.11 random numbers": () => [one((i) => put(random.between(0, i), random.below(1e7)))],
    "B2.2 two type characters": () => [typing(1), typing(1)],
    "B2.3 two type words": () => [typing(10), typing(10)],
    "B2.4 two insert and delete": () => [typing(10, true), typing(10, true)],
    "B3.1 many set a number": () => crowd(set),
    "B3.2 many set an object": () => crowd((i) => set({ name: `${i}`, address: "here" })),
    "B3.3 many set a string": () => crowd((i) => set(`${i}`.repeat(Math.sqrt(EDITS)))),
    "B3.4 many insert into a list": () => crowd((i) => put(0, `${i}`)),
    ...Object.fromEntries(traces.map((name) => [`B4 ${name}`, () => [editsOfTrace(name)]])),
  };
}

function editsOfTrace(name: string): Edit[] {
  return loadTrace(name).steps.map(({ patches }) => ({ text }) => {
    for (const [position, count, inserted] of patches) {
      if (count > 0) text.delete(position, count);
      if (inserted.length > 0) text.insert(position, inserted);
    }
  });
}
