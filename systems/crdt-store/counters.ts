/** The stores of counters (calls: increment, decrement, transfer) and of max and min registers (call: put). */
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
} from "../crdt/index.ts";
import { compareText } from "../kit/text.ts";
import { keyedKind, type PreparedOperation, type Service, type StoreCall, type StoreKind, storeKind } from "./kind.ts";

const signed = ({ f, value }: StoreCall): number => (f === "decrement" ? -Number(value) : Number(value));

const extremum = (type: Service<ExtremumRegister<number>, ExtremumOp<number>>["type"]): StoreKind =>
  storeKind(() => ({
    type,
    prepare: (_state, _actor, { value }) => ({ op: { value: Number(value) } }),
    show: (state) => state.value ?? null,
  }));

/**
 * The bounded counter without `inherit`, which transfers an earlier boot's rights after a restart. That transfer is an
 * update which no client has requested, so the checker would reject it.
 */
const { inherit: _inherit, ...withoutHeirs } = boundedCounter;

export const COUNTER_KINDS: { readonly [type: string]: StoreKind } = {
  "g-counter": storeKind(() => ({
    type: gCounter,
    prepare: (state, actor, { value }) => ({ op: gCounterIncrement(state, actor, Number(value)) }),
    show: gCounterValue,
  })),
  "pn-counter": storeKind(pnCounterService),
  "bounded-counter": storeKind(() => ({ type: withoutHeirs, prepare: prepareBounded, show: boundedCounterValue })),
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

/** The store that holds one PN counter per key. */
export const KEYED_COUNTER_KINDS: { readonly [type: string]: StoreKind } = {
  "keyed-counters": keyedKind(pnCounterService),
};

function prepareBounded(
  state: BoundedCounter,
  actor: Actor,
  { f, value }: StoreCall,
): PreparedOperation<BoundedCounterOp> | null {
  const amount = Number(value);
  if (f === "increment") return { op: boundedCounterIncrement(state, actor, amount) };
  if (f === "decrement") return { op: boundedCounterDecrement(state, actor, amount) };
  // Transfer to the known actor with the fewest rights. Actors of ended boots cannot use rights, but the store does not
  // know which boots have ended.
  const poorest = [...state.granted.keys()]
    .filter((other) => other !== actor)
    .sort((a, b) => rightsOf(state, a) - rightsOf(state, b) || compareText(a, b))[0];
  if (poorest === undefined) return null;
  return { op: boundedCounterTransfer(state, { from: actor, to: poorest }, amount), told: { to: poorest } };
}
