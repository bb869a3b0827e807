/**
 * Stores of sets (calls: add, remove), flags (enable, disable) and registers (put). If a call carries a read's context,
 * it removes or overwrites only what that read saw.
 */
import {
  disableWinsFlag,
  dvvSet,
  enableWinsFlag,
  type FlagType,
  gSet,
  type LwwOp,
  type LwwRegister,
  lwwRegister,
  mvRegister,
  type OrSet,
  type OrSetOp,
  orSet,
  textCodec,
  twoPhaseSet,
  WHOLE,
} from "../crdt/index.ts";
import { compareText } from "../kit/text.ts";
import { keyedKind, type Service, type StoreCall, type StoreKind, storeKind } from "./kind.ts";

/**
 * How far ahead of the local clock a timestamp of a last-writer-wins register may be: one hour. It must exceed the
 * worst clock error. Otherwise replicas would refuse each other's states, and not converge until their clocks had
 * caught up.
 */
const AHEAD_US_MAX = 3_600_000_000;

const memberOf = ({ key }: StoreCall): string => key ?? "";

const flagKind = (flag: FlagType): StoreKind =>
  storeKind(() => ({
    type: flag,
    prepare: (state, actor, { f }, context) => {
      const op = flag.set(state, actor, f === "enable");
      return { op: context === null ? op : { ...op, supersedes: context.removes } };
    },
    show: (state) => flag.isEnabled(state.store),
    read: ({ seen }) => ({ value: null, removes: seen.vector(), seen: seen.vector(), subject: WHOLE }),
  }));

export const SET_KINDS: { readonly [type: string]: StoreKind } = {
  "g-set": storeKind(() => {
    const set = gSet(textCodec);
    return { type: set, prepare: (_state, _actor, call) => ({ op: { add: memberOf(call) } }), show: set.values };
  }),
  "2p-set": storeKind(() => {
    const set = twoPhaseSet(textCodec);
    return {
      type: set,
      prepare: (state, _actor, call) => {
        const member = memberOf(call);
        return { op: call.f === "add" ? set.add(state, member) : set.remove(state, member) };
      },
      show: set.values,
    };
  }),
  "or-set": storeKind(orSetService),
  "enable-wins-flag": flagKind(enableWinsFlag),
  "disable-wins-flag": flagKind(disableWinsFlag),
  "mv-register": storeKind(() => {
    const register = mvRegister(textCodec);
    return {
      type: register,
      prepare: (state, actor, { value }, context) => ({
        op:
          context === null
            ? register.put(state, actor, String(value))
            : register.putAfter(state, actor, context, String(value)),
      }),
      show: (state) => register.valuesOf(state.store),
      read: register.read,
    };
  }),
  "dvv-set": storeKind(() => {
    const set = dvvSet(textCodec);
    return {
      type: set,
      prepare: (state, actor, { value }, context) => ({
        op: set.put(state, actor, (context ?? set.read(state)).removes, String(value)),
      }),
      read: set.read,
      show: (state) => [...set.read(state).value].sort(compareText),
    };
  }),
  "lww-register": storeKind(lwwService),
};

function orSetService(): Service<OrSet<string>, OrSetOp<string>> {
  const set = orSet(textCodec);
  return {
    type: set,
    prepare: (state, actor, call, context) => {
      if (call.f === "add") return { op: set.add(state.seen, actor, memberOf(call)) };
      if (context !== null) return context.removes.isEmpty ? null : { op: set.removeAfter(context, memberOf(call)) };
      const op = set.remove(state.store, memberOf(call));
      if (op === null) return null;
      // A remove with the context of the member's own read must have the same effect, so use both ways.
      const own = set.readMember(state, memberOf(call));
      return { op: state.seen.count() % 2 === 0 ? op : set.removeAfter(own, memberOf(call)) };
    },
    show: (state) => set.values(state.store),
    read: set.read,
  };
}

function lwwService(nowUs: () => number): Service<LwwRegister<string>, LwwOp<string>> {
  const register = lwwRegister({ codec: textCodec, nowUs, aheadUsMax: AHEAD_US_MAX });
  return {
    type: register,
    prepare: (state, actor, { value }) => {
      const op = register.write(state, actor, String(value));
      return { op, told: [op.timeUs, op.actor] };
    },
    show: (state) => register.read(state) ?? null,
  };
}

/** The keyed stores that hold one last-writer-wins register, or one observed-remove set, per key. */
export const KEYED_SET_KINDS: { readonly [type: string]: StoreKind } = {
  "keyed-lww": keyedKind(lwwService),
  "keyed-sets": keyedKind(orSetService),
};
