/**
 * Specifications of counters and of max and min registers: a read returns the sum or the extreme of the updates that
 * the replica holds.
 */
import type { PlainJson } from "../history.ts";
import type { Call, CrdtSpec, DeclinedRecord, DeclinedView, UpdateRecord, View } from "./record.ts";

/** The change that a call makes to the value of a counter. */
function amountOf({ f, value }: Call): number {
  if (f === "increment") return Number(value);
  // Any other call is a transfer of decrement rights in a bounded counter, which does not change the value.
  return f === "decrement" ? -Number(value) : 0;
}

/**
 * Returns the specification of a counter: a read returns the sum of its replica's updates. Calls without a response may
 * or may not count, which widens the sum to a range. With `isBounded`, the value must never be negative.
 */
export function counterSpec(name: string, options: { readonly isBounded?: boolean } = {}): CrdtSpec {
  return {
    name,
    judge: (view, value) => {
      const sum = view.updates.reduce((total, { call }) => total + amountOf(call), 0);
      const amounts = view.unanswered.map(amountOf);
      const low = amounts.reduce((total, amount) => total + Math.min(0, amount), sum);
      const high = amounts.reduce((total, amount) => total + Math.max(0, amount), sum);
      if (typeof value !== "number" || value < low || value > high) {
        const expected = low === high ? String(sum) : `${low} to ${high}`;
        return `shows ${JSON.stringify(value)}, expected ${expected}, the sum of ${view.updates.length} updates`;
      }
      return options.isBounded === true && value < 0 ? `shows ${value}, below its bound of 0` : null;
    },
    ...(options.isBounded === true ? { judgeDeclined: checkDeclinedRights } : {}),
  };
}

/**
 * Checks a call that a bounded counter declined, and returns null if that was correct. A decrement or transfer may be
 * declined if the actor has too few rights, and a transfer also if the actor knows no recipient.
 */
function checkDeclinedRights({ actor, call }: DeclinedRecord, { updates }: DeclinedView): string | null {
  if (call.f === "increment") return "could increment";
  const isAlone = !updates.some((update) => update.id.actor !== actor && update.call.f !== "decrement");
  if (call.f === "transfer" && isAlone) return null;
  const rights = updates.reduce((sum, update) => sum + rightsOf(update, actor), 0);
  return Number(call.value) > rights ? null : `held the rights to decrement or transfer ${rights}`;
}

/** Returns the change that an update of a bounded counter makes to the amount that `actor` may decrement. */
function rightsOf({ id, call, told }: UpdateRecord, actor: string): number {
  const receiver = call.f === "transfer" ? (told as { readonly to: string }).to : null;
  const amount = Number(call.value);
  if (id.actor === actor) return call.f === "increment" ? amount : -amount;
  return receiver === actor ? amount : 0;
}

/**
 * Returns the specification of a register that keeps the largest (sign 1) or smallest (sign -1) number written. The
 * register starts as null.
 */
export function extremumSpec(name: string, sign: 1 | -1): CrdtSpec {
  return {
    name,
    judge: (view, value) => {
      const extreme = (numbers: readonly number[]): number | null =>
        numbers.reduce<number | null>((best, n) => (best === null || sign * (n - best) > 0 ? n : best), null);
      const certain = extreme(numbersOf(view.updates.map(({ call }) => call)));
      if (value === certain) return null;
      // A put without a response may have taken effect. The read may return its value only if that value beats all
      // known puts.
      const isPossible = numbersOf(view.unanswered).some((n) => n === value && extreme([n, certain ?? n]) === n);
      return isPossible ? null : `shows ${JSON.stringify(value)}, expected ${JSON.stringify(certain)}`;
    },
  };
}

function numbersOf(calls: View["unanswered"]): number[] {
  return calls.filter(({ f }) => f === "put").map(({ value }) => Number(value satisfies PlainJson));
}
