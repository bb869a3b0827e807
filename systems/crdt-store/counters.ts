/** The stores of counters (calls: increment, decrement, transfer, reclaim) and of max and min registers (call: put). */
import {
  type Actor,
  type BoundedCounter,
  type BoundedCounterOp,
  boundedCounter,
  boundedCounterDecrement,
  boundedCounterIncrement,
  boundedCounterTransfer,
  boundedCounterValue,
  counter,
  CrdtError,
  crdtRecord,
  crdtTable,
  type ExtremumOp,
  type ExtremumRegister,
  gCounter,
  gCounterIncrement,
  gCounterValue,
  integerCodec,
  maxRegister,
  minRegister,
  type PnCounter,
  type PnCounterOp,
  pnCounter,
  pnCounterAdd,
  pnCounterValue,
  rightsOf,
  textCodec,
} from "../crdt/index.ts";
import { violation } from "../crdt/violation.ts";
import { compareText } from "../kit/text.ts";
import {
  keyedKind,
  type OwnUpdate,
  type PreparedOperation,
  type Service,
  type StoreCall,
  type StoreKind,
  storeKind,
} from "./kind.ts";

const signed = ({ f, value }: StoreCall): number => (f === "decrement" ? -Number(value) : Number(value));

const extremum = (type: Service<ExtremumRegister<number>, ExtremumOp<number>>["type"]): StoreKind =>
  storeKind(() => ({
    type,
    prepare: (_state, _actor, { value }) => ({ op: { value: Number(value) } }),
    show: (state) => state.value ?? null,
  }));

const BOUNDED: Service<BoundedCounter, BoundedCounterOp> = {
  type: boundedCounter,
  prepare: prepareBounded,
  show: boundedCounterValue,
  describeOwn: describeInheritance,
};

export const COUNTER_KINDS: { readonly [type: string]: StoreKind } = {
  "g-counter": storeKind(() => ({
    type: gCounter,
    prepare: (state, actor, { value }) => ({ op: gCounterIncrement(state, actor, Number(value)) }),
    show: gCounterValue,
  })),
  "pn-counter": storeKind(pnCounterService),
  "bounded-counter": storeKind(() => BOUNDED),
  counter: storeKind(() => ({
    type: counter,
    prepare: (state, actor, call) => ({ op: counter.add(state.seen, actor, signed(call)) }),
    show: (state) => counter.valueOf(state.store),
  })),
  "max-register": extremum(maxRegister(integerCodec)),
  "min-register": extremum(minRegister(integerCodec)),
};

function pnCounterService(): Service<PnCounter, PnCounterOp> {
  return {
    type: pnCounter,
    prepare: (state, actor, call) => ({ op: pnCounterAdd(state, actor, signed(call)) }),
    show: pnCounterValue,
  };
}

/** A bounded counter inside a table inside a record. Both containers must pass on the rights of earlier boots. */
function nestedBoundedService(): Service<unknown, unknown> {
  const stock = crdtTable(textCodec, boundedCounter);
  const type = crdtRecord({ stock });
  type State = ReturnType<typeof type.create>;
  const counterOf = (state: State): BoundedCounter => state.stock.get("row")?.value ?? boundedCounter.create();
  return {
    type,
    prepare: (state: State, actor, call) => {
      const made = prepareBounded(counterOf(state), actor, call);
      return made && { ...made, op: { field: "stock", op: stock.update(state.stock, "row", () => made.op) } };
    },
    show: (state: State) => boundedCounterValue(counterOf(state)),
    describeOwn: (edit: { op: { op: BoundedCounterOp } }) => describeInheritance(edit.op.op),
  };
}

/** The stores that hold one counter per key. */
export const KEYED_COUNTER_KINDS: { readonly [type: string]: StoreKind } = {
  "keyed-counters": keyedKind(pnCounterService),
  "keyed-bounded-counters": keyedKind(nestedBoundedService),
};

/** The value is the total of the rights that the update's actor has taken over from the earlier boot `from`. */
function describeInheritance({ actor, total }: BoundedCounterOp): OwnUpdate {
  return { f: "inherit", value: total, told: { from: actor } };
}

function prepareBounded(
  state: BoundedCounter,
  actor: Actor,
  { f, value }: StoreCall,
): PreparedOperation<BoundedCounterOp> | null {
  const amount = Number(value);
  if (f === "reclaim") demandInherited(state, actor);
  if (f === "increment" || f === "reclaim") return { op: boundedCounterIncrement(state, actor, amount) };
  if (f === "decrement") return { op: boundedCounterDecrement(state, actor, amount) };
  // Transfer to the known actor with the fewest rights. Actors of ended boots cannot use rights, but the store does not
  // know which boots have ended.
  const poorest = [...state.granted.keys()]
    .filter((other) => other !== actor)
    .sort((a, b) => rightsOf(state, a) - rightsOf(state, b) || compareText(a, b))[0];
  if (poorest === undefined) return null;
  return { op: boundedCounterTransfer(state, { from: actor, to: poorest }, amount), told: { to: poorest } };
}

/** Refuses the call "reclaim", which is otherwise an increment, while an earlier boot of the actor's host has rights. */
function demandInherited(state: BoundedCounter, actor: Actor): void {
  const host = actor.slice(0, actor.lastIndexOf("#") + 1);
  const owners = [...state.granted.values()].flatMap((grants) => grants.entries.map((dot) => dot.actor));
  const earlier = owners.find((owner) => owner !== actor && owner.startsWith(host) && rightsOf(state, owner) > 0);
  if (earlier !== undefined) throw new CrdtError(violation("insufficient-rights", `"${earlier}" still holds rights.`));
}
