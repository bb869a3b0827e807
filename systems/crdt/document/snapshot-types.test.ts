import { expect, expectTypeOf, test } from "vitest";
import * as crdt from "../index.ts";

const { crdtMap, crdtRecord, crdtTable, fugueText, integerCodec, movableList, SnapshotStore, textCodec } = crdt;
const card = crdtRecord({ text: fugueText, parts: movableList(fugueText) });
const FIELDS = { title: fugueText, cards: movableList(card), notes: crdtTable(integerCodec, card) };

test("the type of a snapshot follows from the record", () => {
  const more = {
    read: crdt.pnCounter,
    due: crdt.mvRegister(textCodec),
    done: crdt.enableWinsFlag,
    tags: crdt.orSet(textCodec),
    rows: crdt.fugueList(crdt.jsonValueCodec as unknown as crdt.ValueCodec<{ cells: number[] }>),
    json: crdt.fugueList(crdt.jsonValueCodec),
    votes: crdtMap(textCodec, crdt.mvRegister(integerCodec).store),
  };
  const snapshot = new SnapshotStore(new crdt.CrdtDocument(crdtRecord({ ...FIELDS, ...more }))).snapshot();
  type Card = { readonly text: string; readonly parts: readonly { readonly id: string; readonly value: string }[] };
  expectTypeOf<crdt.SnapshotOf<typeof card>>().toEqualTypeOf<Card>();
  expectTypeOf(snapshot.cards).toEqualTypeOf<readonly crdt.ItemSnapshot<Card>[]>();
  expectTypeOf(snapshot.notes.get(1)).toEqualTypeOf<Card | undefined>();
  expectTypeOf(snapshot.notes.map(({ key }) => key)).toEqualTypeOf<number[]>();
  expectTypeOf(snapshot.votes.map(({ value }) => value)).toEqualTypeOf<number[]>();
  expectTypeOf(snapshot.read).toEqualTypeOf<number>();
  expectTypeOf(snapshot.due).toEqualTypeOf<string | undefined>();
  expectTypeOf(snapshot.done).toEqualTypeOf<boolean>();
  expectTypeOf(snapshot.tags).toEqualTypeOf<readonly string[]>();
  expectTypeOf(snapshot.rows).toEqualTypeOf<readonly { readonly cells: readonly number[] }[]>();
  expectTypeOf(snapshot.json).toExtend<readonly unknown[]>();
  expect(() => {
    // @ts-expect-error A snapshot is read-only.
    snapshot.title = "";
  }).toThrow(TypeError);
});
