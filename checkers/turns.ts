/** How long a lock is kept, and how soon a free one is granted, over the calls that asked for it. */
import { firstOf, type HolderViolation, type Interval, ms, type Tenure } from "./holders.ts";

/** One call that asks for the lock, and what followed. A time that has not come is infinite. */
export type Turn = {
  readonly holder: string;
  readonly askedUs: number;
  answeredUs: number;
  isGranted: boolean;
  /** When the holder stopped believing that it holds. */
  endUs: number;
  isLost: boolean;
  /** When its release returned, or it was given up. */
  freedUs: number;
  /** A call threw or the process died, so the lock may have stayed behind. */
  isInDoubt: boolean;
};

/** How many cases were checked, and the first violation. */
export type Finding = { readonly judged: number; readonly violation: HolderViolation | null };

export type KeptRules = {
  readonly keptUs: number;
  readonly permits: number;
  readonly faultTimesOf: (holder: string) => readonly Interval[];
};

/** A holder that no fault has affected since it asked is neither notified of a loss nor replaced before `keptUs`. */
export function earlyLoss(turns: readonly Turn[], { keptUs, permits, faultTimesOf }: KeptRules): Finding {
  const grants = turns.filter(({ isGranted }) => isGranted).sort((x, y) => x.answeredUs - y.answeredUs);
  const isSpared = ({ holder, askedUs }: Turn, untilUs: number): boolean =>
    !faultTimesOf(holder).some(({ startUs, endUs }) => startUs <= untilUs && endUs >= askedUs);
  const isOwed = (turn: Turn, atUs: number): boolean => atUs - turn.answeredUs < keptUs && isSpared(turn, atUs);
  const found: HolderViolation[] = [];
  const add = (turn: Turn, timeUs: number, what: string, kind: string, ...others: Turn[]): void => {
    const sentence = `${turn.holder} got the lock at ${ms(turn.answeredUs)}, and ${what} ${ms(timeUs - turn.answeredUs)} later, although no fault affected it. It must keep the lock for ${ms(keptUs)}.`;
    found.push({ sentence, timeUs, tenures: [turn, ...others].map(tenureOf), kinds: [kind] });
  };
  let open: Turn[] = [];
  for (const turn of grants) {
    const { answeredUs, askedUs, endUs } = turn;
    if (turn.isLost && isOwed(turn, endUs)) add(turn, endUs, "lost it", "a lock was lost early");
    open = open.filter((each) => each.endUs > answeredUs);
    // A grant that a fault has delayed may be the older one, unless it was requested after the other.
    const owed = open.filter(
      (each) => isOwed(each, answeredUs) && (askedUs > each.answeredUs || isSpared(turn, answeredUs)),
    );
    if (owed.length >= permits) add(owed[0]!, answeredUs, `${turn.holder} got it`, "a holder was replaced early", turn);
    open.push(turn);
  }
  const judged = grants.filter((turn) => isSpared(turn, turn.answeredUs)).length;
  return { judged, violation: firstOf(found.sort((x, y) => x.timeUs - y.timeUs)) };
}

export type GrantRules = {
  readonly withinUs: number;
  readonly faultTimes: readonly Interval[];
  readonly nowUs: number;
};

/** While the lock is certainly free, no call waits for longer than `withinUs`, and a lone call is not rejected. */
export function lateGrant(turns: readonly Turn[], rules: GrantRules): Finding {
  const { withinUs } = rules;
  const found: HolderViolation[] = [];
  let judged = 0;
  for (const { startUs, endUs, last } of freeTimes(turns, rules)) {
    const calls = turns.filter(({ askedUs, answeredUs }) => askedUs < endUs && answeredUs > startUs);
    judged += calls.length;
    for (const call of calls) {
      const add = (timeUs: number, what: string, kind: string): void => {
        const sentence = `The lock was free from ${ms(startUs)}, when ${last.holder} had released it, but ${call.holder} ${what}. A free lock must be granted within ${ms(withinUs)}.`;
        found.push({ sentence, timeUs, tenures: [call, last].map(tenureOf), kinds: [kind] });
      };
      const { askedUs, answeredUs } = call;
      const fromUs = Math.max(startUs, askedUs);
      const waitedUs = Math.min(endUs, answeredUs) - fromUs;
      // Of calls that overlap, one may have the lock before its reply arrives, or all may lose a vote.
      const isAlone = calls.every((each) => each === call || each.answeredUs < askedUs || each.askedUs > answeredUs);
      if (waitedUs > withinUs)
        add(fromUs + withinUs, `waited for ${ms(waitedUs)} from ${ms(fromUs)}`, "a free lock was granted late");
      else if (!call.isGranted && isAlone && answeredUs < endUs && askedUs - startUs > withinUs)
        add(answeredUs, `asked at ${ms(askedUs)} and did not get it`, "a free lock was not granted");
    }
  }
  return { judged, violation: firstOf(found) };
}

/**
 * From a release until the next grant, fault or doubt. After a fault or doubt, the lock may belong to a dead holder or
 * to a call whose reply was lost, until a grant that was requested later proves otherwise.
 */
function freeTimes(turns: readonly Turn[], { faultTimes, nowUs }: GrantRules): (Interval & { readonly last: Turn })[] {
  const grants = turns.filter(({ isGranted }) => isGranted);
  const doubts = turns.flatMap(({ isInDoubt, freedUs }) => (isInDoubt ? { startUs: freedUs, endUs: freedUs } : []));
  return grants.flatMap((last) => {
    const obstacles = [
      ...[...faultTimes, ...doubts].filter(({ endUs }) => endUs >= last.askedUs).map(({ startUs }) => startUs),
      ...grants.filter((each) => each !== last && each.freedUs >= last.freedUs).map(({ answeredUs }) => answeredUs),
    ];
    const endUs = Math.min(nowUs, ...obstacles);
    return endUs > last.freedUs ? { startUs: last.freedUs, endUs, last } : [];
  });
}

function tenureOf({ holder, askedUs, answeredUs, endUs }: Turn): Tenure {
  return { holder, askedUs, startUs: answeredUs, endUs };
}
