/** Checks the liveness of a lock: that a holder keeps it long enough, and that a free lock is granted soon enough. */
import { firstOf, type HolderViolation, type Interval, ms, type HoldPeriod } from "./holders.ts";

/** One attempt to acquire the lock, and what followed. The time of an event that has not happened is Infinity. */
export type LockAttempt = {
  readonly holder: string;
  readonly askedUs: number;
  answeredUs: number;
  isGranted: boolean;
  /** The time at which the holder stopped believing that it held the lock. */
  endUs: number;
  isLost: boolean;
  /** The time at which the release returned, or the attempt was abandoned. */
  freedUs: number;
  /** True if a call threw or the process died, so that the lock may still be held. */
  isInDoubt: boolean;
};

/** The number of cases that were checked, and the first violation or null. */
export type Finding = { readonly judged: number; readonly violation: HolderViolation | null };

export type KeptRules = {
  readonly keptUs: number;
  readonly permits: number;
  readonly faultTimesOf: (holder: string) => readonly Interval[];
};

/**
 * Checks that a holder keeps the lock for at least `keptUs`, without losing it or being replaced, unless a fault has
 * affected it since its request.
 */
export function earlyLoss(attempts: readonly LockAttempt[], { keptUs, permits, faultTimesOf }: KeptRules): Finding {
  const grants = attempts.filter(({ isGranted }) => isGranted).sort((x, y) => x.answeredUs - y.answeredUs);
  const isUnaffected = ({ holder, askedUs }: LockAttempt, untilUs: number): boolean =>
    !faultTimesOf(holder).some(({ startUs, endUs }) => startUs <= untilUs && endUs >= askedUs);
  const isEntitled = (attempt: LockAttempt, atUs: number): boolean =>
    atUs - attempt.answeredUs < keptUs && isUnaffected(attempt, atUs);
  const found: HolderViolation[] = [];
  const add = (attempt: LockAttempt, timeUs: number, what: string, kind: string, ...others: LockAttempt[]): void => {
    const sentence = `${attempt.holder} got the lock at ${ms(attempt.answeredUs)}, and ${what} ${ms(timeUs - attempt.answeredUs)} later, although no fault affected it. It must keep the lock for ${ms(keptUs)}.`;
    found.push({ sentence, timeUs, periods: [attempt, ...others].map(holdPeriodOf), kinds: [kind] });
  };
  let open: LockAttempt[] = [];
  for (const attempt of grants) {
    const { answeredUs, askedUs, endUs } = attempt;
    if (attempt.isLost && isEntitled(attempt, endUs)) add(attempt, endUs, "lost it", "a lock was lost early");
    open = open.filter((each) => each.endUs > answeredUs);
    // The holders that are still entitled to the lock. This grant counts against one only if it was requested later, or
    // no fault affected it; otherwise it may be an older grant that was delayed.
    const entitled = open.filter(
      (each) => isEntitled(each, answeredUs) && (askedUs > each.answeredUs || isUnaffected(attempt, answeredUs)),
    );
    if (entitled.length >= permits)
      add(entitled[0]!, answeredUs, `${attempt.holder} got it`, "a holder was replaced early", attempt);
    open.push(attempt);
  }
  const judged = grants.filter((attempt) => isUnaffected(attempt, attempt.answeredUs)).length;
  return { judged, violation: firstOf(found.sort((x, y) => x.timeUs - y.timeUs)) };
}

export type GrantRules = {
  readonly withinUs: number;
  readonly faultTimes: readonly Interval[];
  readonly nowUs: number;
};

/**
 * Checks that, while the lock is certainly free, no call waits for longer than `withinUs`, and no uncontended call is
 * rejected.
 */
export function lateGrant(attempts: readonly LockAttempt[], rules: GrantRules): Finding {
  const { withinUs } = rules;
  const found: HolderViolation[] = [];
  let judged = 0;
  for (const { startUs, endUs, last } of freeTimes(attempts, rules)) {
    const calls = attempts.filter(({ askedUs, answeredUs }) => askedUs < endUs && answeredUs > startUs);
    judged += calls.length;
    for (const call of calls) {
      const add = (timeUs: number, what: string, kind: string): void => {
        const sentence = `The lock was free from ${ms(startUs)}, when ${last.holder} had released it, but ${call.holder} ${what}. A free lock must be granted within ${ms(withinUs)}.`;
        found.push({ sentence, timeUs, periods: [call, last].map(holdPeriodOf), kinds: [kind] });
      };
      const { askedUs, answeredUs } = call;
      const fromUs = Math.max(startUs, askedUs);
      const waitedUs = Math.min(endUs, answeredUs) - fromUs;
      // Only an uncontended call must succeed. Of overlapping calls, one may hold the lock before its reply arrives, or
      // all may lose a vote.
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
 * Returns the intervals in which the lock was certainly free: from a release until the next grant, fault or call with
 * an unknown outcome. After either of the latter two, a dead holder or a call whose reply was lost may have the lock,
 * until a grant that was requested later proves otherwise.
 */
function freeTimes(
  attempts: readonly LockAttempt[],
  { faultTimes, nowUs }: GrantRules,
): (Interval & { readonly last: LockAttempt })[] {
  const grants = attempts.filter(({ isGranted }) => isGranted);
  const doubts = attempts.flatMap(({ isInDoubt, freedUs }) => (isInDoubt ? { startUs: freedUs, endUs: freedUs } : []));
  return grants.flatMap((last) => {
    const obstacles = [
      ...[...faultTimes, ...doubts].filter(({ endUs }) => endUs >= last.askedUs).map(({ startUs }) => startUs),
      ...grants.filter((each) => each !== last && each.freedUs >= last.freedUs).map(({ answeredUs }) => answeredUs),
    ];
    const endUs = Math.min(nowUs, ...obstacles);
    return endUs > last.freedUs ? { startUs: last.freedUs, endUs, last } : [];
  });
}

function holdPeriodOf({ holder, askedUs, answeredUs, endUs }: LockAttempt): HoldPeriod {
  return { holder, askedUs, startUs: answeredUs, endUs };
}
