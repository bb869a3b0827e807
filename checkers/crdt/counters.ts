/**
 * Specifications of counters and of max and min registers: a read returns the sum or the extreme of the updates that
 * the replica holds.
 */
import type { PlainJson } from "../history.ts";
import { firstMissing, holds, nameOf } from "./contents.ts";
import type { Call, CrdtSpec, DeclinedRecord, DeclinedView, ReplicaHistory, UpdateRecord, View } from "./record.ts";

/** The details of a bounded counter's update: the receiver of a transfer, or the earlier owner of inherited rights. */
type Parties = { readonly to?: string; readonly from?: string };

/** The change that a call makes to the value of a counter. */
function amountOf({ f, value }: Call): number {
  if (f === "increment" || f === "reclaim") return Number(value);
  // Any other call passes on decrement rights in a bounded counter, which does not change the value.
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
    ...(options.isBounded === true ? { judgeDeclined: checkDeclinedRights, judgeReads: checkInheritances } : {}),
  };
}

/**
 * Checks a call that a bounded counter declined, and returns null if that was correct. A decrement or transfer may be
 * declined if the actor has too few rights, and a transfer also if the actor knows no recipient. A reclaim is declined
 * until the replica has taken over the rights of its earlier boots.
 */
function checkDeclinedRights({ actor, call }: DeclinedRecord, { updates }: DeclinedView): string | null {
  if (call.f === "reclaim") return null;
  if (call.f === "increment") return "could increment";
  const isAlone = !updates.some((update) => update.id.actor !== actor && update.call.f !== "decrement");
  if (call.f === "transfer" && isAlone) return null;
  const rights = rightsOf(updates, actor);
  return Number(call.value) > rights ? null : `held the rights to decrement or transfer ${rights}`;
}

/** Returns the amount that `actor`, a running boot, may decrement after these updates of a bounded counter. */
function rightsOf(updates: readonly UpdateRecord[], actor: string): number {
  // The value of an inheritance is a running total, so only the last one from each earlier boot counts.
  const inherited = new Map<string | undefined, number>();
  let rights = 0;
  for (const { id, call, told } of updates) {
    const { from, to } = (told ?? {}) as Parties;
    const amount = Number(call.value);
    if (id.actor !== actor) rights += to === bootOf(actor).name ? amount : 0;
    else if (call.f === "inherit") inherited.set(from, amount);
    else rights += call.f === "transfer" ? -amount : amountOf(call);
  }
  return [...inherited.values()].reduce((sum, amount) => sum + amount, rights);
}

/**
 * Checks that a replica takes over only the rights of its host's earlier boots, and only when it has all their updates.
 * An update that arrives later could spend the same rights again.
 */
function checkInheritances({ updates, reads }: ReplicaHistory): string | null {
  for (const { id, call, told, saw } of updates) {
    if (call.f !== "inherit") continue;
    const heir = bootOf(id.actor);
    const isEarlier = (actor: string): boolean => bootOf(actor).host === heir.host && bootOf(actor).boot < heir.boot;
    const owner = id.actor.slice(0, -heir.name.length) + (told as Parties).from;
    const act = `${nameOf(id)} takes over the rights of ${owner}`;
    if (!isEarlier(owner)) return `${act}, which is no earlier boot of its host.`;
    for (const read of reads.filter((each) => holds(each.holds, id))) {
      const missed = firstMissing(saw, new Map([...read.holds].filter(([actor]) => isEarlier(actor))));
      if (missed !== null) return `${act} without having seen ${nameOf(missed)}, which ${read.replica} holds.`;
    }
  }
  return null;
}

/** Splits an actor, `[key|]host#boot`. `host` includes the key of a keyed store's object, and `name` does not. */
function bootOf(actor: string): { readonly name: string; readonly host: string; readonly boot: number } {
  const at = actor.lastIndexOf("#");
  return { name: actor.slice(actor.lastIndexOf("|") + 1), host: actor.slice(0, at), boot: Number(actor.slice(at + 1)) };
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
