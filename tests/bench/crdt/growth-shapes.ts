/** Large documents of several shapes, each in Seedbed and in Yjs, with the edits that `growth.ts` measures. */
import * as Y from "yjs";
import * as crdt from "../../../systems/crdt/index.ts";

/** One library's side of a shape. `add` makes the element `i`, and `edit` makes the change `i` among `size` elements. */
type Side<D> = { add(document: D, i: number): void; edit(document: D, i: number, size: number): void };
export type GrowthShape = {
  readonly type: crdt.CrdtType<unknown, unknown>;
  /** Gets the editor of the document's only field. */
  readonly seedbed: Side<Editor>;
  readonly yjs: Side<Y.Doc>;
};
// biome-ignore lint/suspicious/noExplicitAny: Each shape has another type of editor.
export type Editor = any;

const { crdtRecord, crdtTable, textCodec } = crdt;
const CELL = crdt.lwwRegister({ codec: crdt.jsonValueCodec, nowUs: () => Date.now() * 1_000, aheadUsMax: 0 });
const ROW = crdtRecord({ name: CELL, price: CELL, done: CELL });
/** Spreads consecutive numbers over `size` elements. */
const pick = (i: number, size: number): number => (i * 7_919) % size;
const fill = (row: Editor, i: number): void => void [row.name.set(`item ${i}`), row.price.set(i), row.done.set(false)];
const yRow = (i: number): Y.Map<unknown> => new Y.Map(Object.entries({ name: `item ${i}`, price: i, done: false }));
const yMap = (doc: Y.Doc): Y.Map<Editor> => doc.getMap("it");
const yList = (doc: Y.Doc): Y.Array<Editor> => doc.getArray("it");
/** The keys of an element in three nested tables, of which the inner two have ten rows. */
const pathOf = (i: number): string[] => [`${Math.floor(i / 100)}`, `${Math.floor(i / 10) % 10}`, `${i % 10}`];
const nested = (type: GrowthShape["type"]) => crdtTable(textCodec, crdtRecord({ rows: type }));

export const GROWTH_SHAPES: { readonly [name: string]: GrowthShape } = {
  table: {
    type: crdtTable(textCodec, ROW),
    seedbed: {
      add: (it, i) => fill(it.add(`${i}`), i),
      edit: (it, i, size) =>
        i % 10 === 9 ? it.delete(`${pick(i, size)}`) : it.add(`${pick(i >> 1, size)}`).price.set(i),
    },
    yjs: {
      add: (doc, i) => void yMap(doc).set(`${i}`, yRow(i)),
      edit: (doc, i, size) => {
        const key = `${pick(i >> 1, size)}`;
        if (i % 10 === 9) yMap(doc).delete(`${pick(i, size)}`);
        else (yMap(doc).get(key) ?? yMap(doc).set(key, new Y.Map())).set("price", i);
      },
    },
  },
  "movable list": {
    type: crdt.movableList(ROW),
    seedbed: {
      add: (it, i) => fill(it.get(it.push()), i),
      edit: (it, i) => {
        const id = it.idAt(pick(i >> 1, it.length));
        if (i % 10 === 9) it[i % 20 === 9 ? "delete" : "erase"](id);
        else if (i % 10 === 8) fill(it.get(it.insert(pick(i, it.length))), i);
        else if (i % 10 === 7) it.move(id, pick(i, it.length));
        else it.get(id).price.set(i);
      },
    },
    yjs: {
      add: (doc, i) => yList(doc).insert(i, [yRow(i)]),
      // Yjs has no move, so it deletes the item and inserts a copy.
      edit: (doc, i) => {
        const list = yList(doc);
        if (i % 10 === 9 || i % 10 === 7) list.delete(pick(i >> 1, list.length));
        if (i % 10 === 8 || i % 10 === 7) list.insert(pick(i, list.length), [yRow(i)]);
        if (i % 10 < 7) list.get(pick(i >> 1, list.length)).set("price", i);
      },
    },
  },
  "tables in rows": {
    type: nested(nested(crdtTable(textCodec, ROW))),
    seedbed: {
      add: (it, i) =>
        fill(
          pathOf(i).reduce((row, key) => row.rows.add(key), { rows: it }),
          i,
        ),
      edit: (it, i, size) =>
        pathOf(pick(i >> 1, size))
          .reduce((row: Editor, key) => row.rows.get(key), { rows: it })
          .price.set(i),
    },
    yjs: {
      add: (doc, i) =>
        void pathOf(i).reduce(
          (map, key, level) => map.get(key) ?? map.set(key, level < 2 ? new Y.Map() : yRow(i)),
          yMap(doc),
        ),
      edit: (doc, i, size) =>
        void pathOf(pick(i >> 1, size))
          .reduce((map, key) => map.get(key), yMap(doc))
          .set("price", i),
    },
  },
  text: {
    type: crdt.fugueText,
    seedbed: {
      add: (it) => it.insert(0, "word "),
      edit: (it, i, size) => (i % 2 === 0 ? it.insert(pick(i, size), "xy") : it.delete(pick(i - 1, size), 1)),
    },
    yjs: {
      add: (doc) => doc.getText("it").insert(0, "word "),
      edit: (doc, i, size) =>
        i % 2 === 0 ? doc.getText("it").insert(pick(i, size), "xy") : doc.getText("it").delete(pick(i - 1, size), 1),
    },
  },
  map: {
    type: crdt.crdtMap(textCodec, crdt.mvRegister(crdt.jsonValueCodec).store),
    seedbed: {
      add: (it, i) => it.at(`${i}`).set(i),
      edit: (it, i, size) => (i % 10 === 9 ? it.delete(`${pick(i, size)}`) : it.at(`${pick(i >> 1, size)}`).set(i)),
    },
    yjs: {
      add: (doc, i) => void yMap(doc).set(`${i}`, i),
      edit: (doc, i, size) =>
        void (i % 10 === 9 ? yMap(doc).delete(`${pick(i, size)}`) : yMap(doc).set(`${pick(i >> 1, size)}`, i)),
    },
  },
  set: {
    type: crdt.orSet(textCodec),
    seedbed: {
      add: (it, i) => it.add(`${i}`),
      edit: (it, i, size) => (i % 2 === 0 ? it.add(`new ${i}`) : it.delete(`${pick(i, size)}`)),
    },
    yjs: {
      add: (doc, i) => void yMap(doc).set(`${i}`, true),
      edit: (doc, i, size) =>
        void (i % 2 === 0 ? yMap(doc).set(`new ${i}`, true) : yMap(doc).delete(`${pick(i, size)}`)),
    },
  },
};

const MAP = GROWTH_SHAPES["map"]!;
/** Adds the key `i`, and overwrites three earlier keys, so that the live dots end up scattered among removed ones. */
const overwriting = <D>({ add, edit }: Side<D>): Side<D> => ({
  add: (document, i) => {
    for (const key of [i, ...[1, 2, 3].map((step) => pick(step * i + step, i + 1))]) add(document, key);
  },
  edit,
});
/** Presents the inner map of a nested one as the shared type of a document. */
const yInner = (doc: Y.Doc): Y.Doc =>
  ({ getMap: () => yMap(doc).get("inner") ?? yMap(doc).set("inner", new Y.Map()) }) as unknown as Y.Doc;

/** The collections whose catch-up must find removed dots among all keys. */
export const KEYED_SHAPES: { readonly [name: string]: GrowthShape } = {
  map: MAP,
  set: GROWTH_SHAPES["set"]!,
  "nested map": {
    type: crdt.crdtMap(textCodec, (MAP.type as Editor).store),
    seedbed: {
      add: (it, i) => MAP.seedbed.add(it.at("inner"), i),
      edit: (it, i, size) => MAP.seedbed.edit(it.at("inner"), i, size),
    },
    yjs: { add: (doc, i) => MAP.yjs.add(yInner(doc), i), edit: (doc, i, size) => MAP.yjs.edit(yInner(doc), i, size) },
  },
  "overwritten map": { type: MAP.type, seedbed: overwriting(MAP.seedbed), yjs: overwriting(MAP.yjs) },
};
