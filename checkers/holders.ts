/**
 * Checks the safety of a lock that can be lost, such as a lease or leadership, from the intervals in which hosts
 * believed that they held it.
 */

export type Interval = { readonly startUs: number; readonly endUs: number };

/**
 * A period in which one host believes that it holds the lock: from the grant until the host releases the lock, is
 * notified of its loss, or crashes.
 */
export type HoldPeriod = Interval & {
  readonly holder: string;
  /** The time at which the holder requested the lock; absent if there was no request, as in an election. */
  readonly askedUs?: number | undefined;
  readonly token?: bigint | undefined;
};

export type HolderRules = {
  /**
   * The tolerated overlap between holders: the uninterrupted time that a holder may need to notice that it lost the
   * lock.
   */
  readonly overlapUs: number;
  /** Maximum number of simultaneous holders. */
  readonly permits: number;
  /**
   * Returns the intervals in which a holder could not have noticed that it lost the lock, for example because it was
   * paused.
   */
  readonly unresponsiveTimesOf: (holder: string) => readonly Interval[];
};

export type HolderViolation = {
  readonly sentence: string;
  readonly timeUs: number;
  readonly periods: HoldPeriod[];
  /** Short, fixed descriptions of this violation and of all later ones in the run. Campaigns group failures by them. */
  readonly kinds: readonly string[];
};

export const ms = (us: number): string => `${Math.round(us / 100) / 10} ms`;

/**
 * Returns the first time that too many hosts held the lock for longer than the tolerated overlap. If there is none,
 * returns the first holder that was replaced and not notified in time, or null. The periods must be in the order of
 * their grants.
 */
export function firstOverlap(periods: readonly HoldPeriod[], rules: HolderRules): HolderViolation | null {
  const aware = periods
    .flatMap((period) => without(period, rules.unresponsiveTimesOf(period.holder)).map((part) => ({ ...part, period })))
    .filter(({ startUs, endUs }) => endUs - startUs > rules.overlapUs)
    .sort((x, y) => x.startUs - y.startUs);
  const allowed = `The tolerated overlap is ${ms(rules.overlapUs)}.`;
  const found: HolderViolation[] = [];
  let open: typeof aware = [];
  for (const part of aware) {
    const timeUs = part.startUs + rules.overlapUs;
    open = [...open.filter(({ endUs }) => endUs > timeUs), part];
    if (open.length <= rules.permits) continue;
    // The message blames no holder: a grant can be delayed, so the holder that started later need not be the rightful
    // one.
    const names = open.map(({ period }) => period.holder).sort();
    const forUs = Math.min(...open.map(({ endUs }) => endUs)) - part.startUs;
    const sentence = `${names.join(" and ")} held at the same time, for ${ms(forUs)} from ${ms(part.startUs)}. ${allowed}`;
    found.push({ sentence, timeUs, periods: open.map(({ period }) => period), kinds: ["too many holders at once"] });
  }
  if (rules.permits > 1) return firstOf(found);
  const overlapping = new Set(found.flatMap((each) => each.periods));
  for (const { period, startUs, endUs } of aware) {
    if (overlapping.has(period)) continue;
    const next = periods.find((other) => other.holder !== period.holder && isAfter(other, period));
    if (next === undefined) continue;
    const fromUs = Math.max(startUs, next.startUs);
    if (endUs - fromUs <= rules.overlapUs) continue;
    const sentence = `${period.holder} was not notified that it had lost the lock: ${next.holder} acquired it at ${ms(next.startUs)}, and ${period.holder} still held at ${ms(endUs)}. ${allowed}`;
    const kinds = ["a replaced holder was not notified"];
    found.push({ sentence, timeUs: fromUs + rules.overlapUs, periods: [period, next], kinds });
  }
  return firstOf(found);
}

export const SAME_TOKEN = "two holders got the same token";
export const SAME_TERM = "two leaders in one term";

/**
 * Returns the first violation of the rules for fencing tokens, or null. Two holders must never have the same token, and
 * a grant that is certainly later must not have a lower token.
 */
export function firstBadToken(periods: readonly HoldPeriod[], isElection = false): HolderViolation | null {
  const fenced = periods.filter(({ token }) => token !== undefined);
  const found: HolderViolation[] = [];
  for (const [i, later] of fenced.entries()) {
    const isBroken = (each: HoldPeriod): boolean =>
      each.token === later.token ? each.holder !== later.holder : isAfter(later, each) && later.token! < each.token!;
    const earlier = fenced.slice(0, i).findLast(isBroken);
    if (earlier === undefined) continue;
    const [got, had, same] = isElection
      ? ["led in term", "led in term", SAME_TERM]
      : ["got the fencing token", "got", SAME_TOKEN];
    const sentence = `${later.holder} ${got} ${later.token} at ${ms(later.startUs)}, after ${earlier.holder} had ${had} ${earlier.token} at ${ms(earlier.startUs)}.`;
    const kinds = [earlier.token === later.token ? same : "a later token is lower"];
    found.push({ sentence, timeUs: later.startUs, periods: [earlier, later], kinds });
  }
  return firstOf(found);
}

export function firstOf(found: readonly HolderViolation[]): HolderViolation | null {
  return found[0] === undefined ? null : { ...found[0], kinds: [...new Set(found.flatMap(({ kinds }) => kinds))] };
}

/** True if `later` was certainly granted after `earlier`, because it was requested after the grant of `earlier`. */
function isAfter(later: HoldPeriod, earlier: HoldPeriod): boolean {
  return later.askedUs !== undefined && later.askedUs > earlier.startUs;
}

/** Returns the parts of the interval `whole` that none of the `holes` covers. */
export function without(whole: Interval, holes: readonly Interval[]): Interval[] {
  const parts: Interval[] = [];
  let { startUs } = whole;
  for (const hole of holes.toSorted((x, y) => x.startUs - y.startUs)) {
    if (hole.startUs >= whole.endUs) break;
    if (hole.startUs > startUs) parts.push({ startUs, endUs: hole.startUs });
    startUs = Math.max(startUs, hole.endUs);
  }
  return startUs < whole.endUs ? [...parts, { startUs, endUs: whole.endUs }] : parts;
}
