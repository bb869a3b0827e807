/**
 * The stores of a table and of a movable list, whose values are PN counters (calls: add, remove, increment, and for the
 * list also insert and move). A read returns [key, value] pairs, and each update tells what it did to which key.
 */
import {
  crdtTable,
  movableList,
  numberCodec,
  type PnCounter,
  pnCounter,
  pnCounterAdd,
  pnCounterValue,
} from "../crdt/index.ts";
import { type StoreKind, storeKind } from "./kind.ts";

export const CONTAINER_KINDS: { readonly [type: string]: StoreKind } = {
  table: storeKind(() => {
    const table = crdtTable(numberCodec, pnCounter);
    return {
      type: table,
      prepare: (state, actor, { f, value }) => {
        const key = (Number(value) % 4) / 2 - 1;
        const increment = (counter: PnCounter) => pnCounterAdd(counter, actor, 1);
        const op = f === "add" || f === "remove" ? table[f](state, actor, key) : table.update(state, key, increment);
        return { op, told: { f, key: String(key) } };
      },
      show: (state) => table.keys(state).map((key) => [String(key), pnCounterValue(table.get(state, key)!)]),
    };
  }),
  "movable-list": storeKind(() => {
    const list = movableList(pnCounter);
    return {
      type: list,
      /** The call's value selects the item and the position. A call that finds no item inserts one. */
      prepare: (state, actor, call) => {
        const number = Number(call.value);
        const known = [...state.table.keys()].map(String).filter((id) => state.slotOf(id) !== undefined);
        const ids = call.f === "add" ? known.sort() : list.ids(state);
        const [f, id] = ids.length === 0 ? ["insert", ""] : [call.f, ids[number % ids.length]!];
        const op = {
          insert: () => list.insert(state, actor, number % (state.length + 1)),
          move: () => list.move(state, actor, id, Math.floor(number / 8) % state.length),
          add: () => list.restore(state, actor, id),
          remove: () => list.remove(state, actor, id),
          increment: () => list.update(state, id, (counter) => pnCounterAdd(counter, actor, 1)),
        }[f]!();
        return { op, told: { f, key: op.key } };
      },
      show: (state) => list.ids(state).map((id) => [id, pnCounterValue(list.get(state, id)!)]),
    };
  }),
};
