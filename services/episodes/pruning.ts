/** Decides at which of its messages A is held in a race, and what that leaves out. It only computes. */
import type { Gap } from "../gaps.ts";
import { type Execution, messagesOf } from "./execution.ts";
import { footprintOf, isWriting } from "./footprints.ts";
import { areIndependent, areTransparent, equalsPreviousHold, isAwaited, rivalsIn } from "./reduction.ts";
import type { Held, Message } from "./tap.ts";

export type Candidates = {
  readonly route: string;
  /** A alone. */
  readonly solo: Execution;
  readonly holdsMax: number;
  readonly isExhaustive: boolean;
};

export type Pairing = Candidates & {
  /** B alone. */
  readonly alone: Execution;
  /** B is a request to A's route that succeeds. It runs the same code, and so shares A's variables. */
  readonly isRival: boolean;
  /** The requests are known to affect each other without any message. */
  readonly sharesMemory: boolean;
  /** Why A is too slow to be held everywhere; null if it is not. */
  readonly cost: Cost | null;
  /** For a confirmation, the holds that have failed. */
  readonly suspects: readonly number[];
};

export type Cost = "boots" | "messages";

/** `hasWaited`: B could not finish while A was held. */
export type Raced = { readonly execution: Execution; readonly held: Held | null; readonly hasWaited: boolean };

export type Holds = { readonly holds: readonly number[]; readonly gaps: readonly Gap[] };

/** A cache may have shifted the number of a hold. */
export const SHIFTS: readonly number[] = [0, 1, -1, 2, -2];

const WHY_SKIPPED: { readonly [cost in Cost]: string } = {
  boots: "each execution needs a restart",
  messages: "it sends many statements",
};

/** The numbers of the messages of A that can be held. */
export function holdsIn({ route, solo, holdsMax, isExhaustive }: Candidates): Holds {
  const holds = messagesOf(solo).flatMap(({ embedded }, i) => (embedded?.isSynchronous ? [] : [i]));
  if (isExhaustive || holds.length <= holdsMax) return { holds, gaps: [] };
  const reason = `it sends ${holds.length} messages, and was suspended only at the first ${holdsMax}`;
  return { holds: holds.slice(0, holdsMax), gaps: [{ subject: route, kind: "budget", reason }] };
}

/**
 * The holds that are left to run after `races`, and the gaps so far. A race can show that the next holds equal it, so
 * ask again after each. With `isIndependent`, no schedule of the pair can differ from a serial order.
 */
export function prune(
  pairing: Pairing,
  races: ReadonlyMap<number, Raced>,
): Holds & { readonly isIndependent: boolean } {
  const { route, solo, alone, isExhaustive, isRival, sharesMemory, cost, suspects } = pairing;
  const maySkip = !isExhaustive && !sharesMemory && (cost !== null || !isRival) && areTransparent(solo, alone);
  const messages = messagesOf(solo);
  const all = holdsIn(pairing);
  // Messages do not show what rivals share in memory, so a skipped hold can hide their race.
  const reason = cost && `suspensions that can differ only in memory were skipped, because ${WHY_SKIPPED[cost]}`;
  const skipped: Gap[] = isRival && reason ? [{ subject: route, kind: "memory", reason }] : [];
  if (maySkip && areIndependent(solo, alone)) return { holds: [], gaps: skipped, isIndependent: true };
  const near = new Set(SHIFTS.flatMap((by) => all.holds.filter((at) => suspects.includes(at - by))));
  const holds: number[] = [];
  let hasSkipped = false;
  /** What B has sent at the previous hold; null if that says nothing about the next. */
  let rivals: readonly Message[] | null = null;
  for (const at of near.size > 0 ? near : all.holds) {
    const race = races.get(at);
    if (race !== undefined) rivals = maySkip ? rivalsAfter(pairing, at, race) : null;
    else if (near.size === 0 && rivals !== null && equalsPreviousHold(messages, at, rivals)) hasSkipped = true;
    // Before A's only pending message, a B that writes nothing runs as it does alone.
    else if (maySkip && at === 0 && isAwaited(messages, 0) && !messagesOf(alone).some(isWriting))
      [rivals, hasSkipped] = [messagesOf(alone), true];
    else {
      holds.push(at);
      rivals = null;
    }
  }
  return { holds, gaps: [...all.gaps, ...(hasSkipped ? skipped : [])], isIndependent: false };
}

function rivalsAfter({ solo, alone, cost }: Pairing, at: number, race: Raced): readonly Message[] | null {
  const { execution, held, hasWaited } = race;
  if (held === null || footprintOf(held.message) !== footprintOf(messagesOf(solo)[at]!)) return null;
  if (!hasWaited) return [...messagesOf(alone), ...rivalsIn(execution, solo)];
  if (cost === null || !held.message.isInTransaction) return null;
  // While A's transaction goes on, B gets no further than this.
  const log = messagesOf(execution);
  return log.slice(0, log.indexOf(held.message)).filter(({ who }) => who === "B");
}
