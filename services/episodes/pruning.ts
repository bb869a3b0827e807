/**
 * Decides at which of its messages request A is suspended in a race, and which gaps the skipped ones leave. These
 * functions have no side effects.
 */
import type { Gap } from "../gaps.ts";
import { type Execution, messagesOf } from "./execution.ts";
import { footprintOf, isWriting } from "./footprints.ts";
import { areIndependent, areTransparent, equalsPreviousHold, isAwaited, rivalsIn } from "./reduction.ts";
import type { Held, Message } from "./tap.ts";

export type Candidates = {
  readonly route: string;
  /** The execution of request A without a concurrent request. */
  readonly solo: Execution;
  readonly holdsMax: number;
  readonly isExhaustive: boolean;
};

export type Pairing = Candidates & {
  /** The execution of request B without a concurrent request. */
  readonly alone: Execution;
  /**
   * True if B is a successful request to the same route as A. It then runs the same code, and may share A's variables.
   */
  readonly isRival: boolean;
  /** True if the two requests are known to affect each other through the program's memory, without any message. */
  readonly sharesMemory: boolean;
  /** Why request A is too costly to suspend at every message, or null if it is not. */
  readonly cost: Cost | null;
  /** During a confirmation: the numbers of the messages at which a suspension produced a finding. */
  readonly suspects: readonly number[];
};

export type Cost = "boots" | "messages";

/** The result of one race. `hasWaited` is true if request B could not finish while request A was suspended. */
export type Raced = { readonly execution: Execution; readonly held: Held | null; readonly hasWaited: boolean };

export type Holds = { readonly holds: readonly number[]; readonly gaps: readonly Gap[] };

/** Offsets to try around a suspension's message number, since a cache hit or miss may shift the numbering. */
export const SHIFTS: readonly number[] = [0, 1, -1, 2, -2];

const WHY_SKIPPED: { readonly [cost in Cost]: string } = {
  boots: "each execution needs a restart",
  messages: "it sends many statements",
};

/** Returns the numbers of the messages at which request A can be suspended, and a gap if there are over `holdsMax`. */
export function holdsIn({ route, solo, holdsMax, isExhaustive }: Candidates): Holds {
  const holds = messagesOf(solo).flatMap(({ embedded }, i) => (embedded?.isSynchronous ? [] : [i]));
  if (isExhaustive || holds.length <= holdsMax) return { holds, gaps: [] };
  const reason = `it sends ${holds.length} messages, and was suspended only at the first ${holdsMax}`;
  return { holds: holds.slice(0, holdsMax), gaps: [{ subject: route, kind: "budget", reason }] };
}

/**
 * Returns the suspensions that remain to be tested after `races`, and the gaps so far. A race can show that the next
 * suspensions are equivalent to it, so call this again after each race. `isIndependent` means that no schedule of the
 * pair can differ from a serial order.
 */
export function prune(
  pairing: Pairing,
  races: ReadonlyMap<number, Raced>,
): Holds & { readonly isIndependent: boolean } {
  const { route, solo, alone, isExhaustive, isRival, sharesMemory, cost, suspects } = pairing;
  const maySkip = !isExhaustive && !sharesMemory && (cost !== null || !isRival) && areTransparent(solo, alone);
  const messages = messagesOf(solo);
  const all = holdsIn(pairing);
  // Messages do not show what two requests to one route share in memory, so a skipped suspension can hide their race.
  const reason = cost && `suspensions that can differ only in memory were skipped, because ${WHY_SKIPPED[cost]}`;
  const skipped: Gap[] = isRival && reason ? [{ subject: route, kind: "memory", reason }] : [];
  if (maySkip && areIndependent(solo, alone)) return { holds: [], gaps: skipped, isIndependent: true };
  const near = new Set(SHIFTS.flatMap((by) => all.holds.filter((at) => suspects.includes(at - by))));
  const holds: number[] = [];
  let hasSkipped = false;
  /**
   * The messages that request B sent during the previous suspension. Null if they allow no conclusion about the next
   * one.
   */
  let rivals: readonly Message[] | null = null;
  for (const at of near.size > 0 ? near : all.holds) {
    const race = races.get(at);
    if (race !== undefined) rivals = maySkip ? rivalsAfter(pairing, at, race) : null;
    else if (near.size === 0 && rivals !== null && equalsPreviousHold(messages, at, rivals)) hasSkipped = true;
    // Skip the suspension before A's first message if A awaits its reply and B writes nothing: B would run as it does
    // alone.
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
  // As long as A's transaction stays open, B is blocked after the messages that it sent during this suspension.
  const log = messagesOf(execution);
  return log.slice(0, log.indexOf(held.message)).filter(({ who }) => who === "B");
}
