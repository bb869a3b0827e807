/** Tracks each attempt to acquire a lock, and checks the attempts with the rules in checkers/lock-liveness.ts. */
import type { Moment } from "../checkers/monitor.ts";
import { earlyLoss, type Finding, lateGrant, type LockAttempt } from "../checkers/lock-liveness.ts";
import { validVerdict } from "../run/checks.ts";
import { listenTo } from "../run/monitors.ts";
import type { ScenarioContext, Watch } from "../run/scenario.ts";
import type { Sentences } from "../run/definition/sentences.ts";
import type { Control } from "../sim/control.ts";
import { type Change, faultTimes, holderOf, inEachLock, type OfLock, violated } from "./holder-watch.ts";
import { hostOf } from "./lost-grants.ts";

/**
 * Optional time bounds for a lock. For both, a fault counts as lasting until the end of its grace period, and a
 * `blackhole` until the end of the run.
 */
export type TurnBounds = {
  /**
   * For this long after its grant, a holder must be neither notified of a loss nor replaced, unless a fault has
   * affected it or a node since it requested the lock. The lock's TTL is a typical value. Default: not checked.
   */
  readonly keptUs?: number;
  /**
   * The longest time that an `acquire` may wait for the free lock after a release. After that time, no `acquire` may be
   * rejected unless it has a competitor. A fault or an error may leave the lock held, so the check then resumes with
   * the next grant. Return false instead of throwing if the lock is taken. The retry interval is a typical value.
   * Default: not checked.
   */
  readonly grantedWithinUs?: number;
};

/**
 * The steps of a lock attempt that the "holder" observations do not show. They are observed only if `keptUs` or
 * `grantedWithinUs` is set.
 */
export type TurnStep = "rejected" | "expired" | "freed" | "threw";
type Noted = OfLock & { readonly step: TurnStep };

const WORDS = {
  rejected: "does not get the lock",
  expired: "gets a grant that is already lost",
  freed: "has released",
  threw: "gets an error from the lock",
};

export const TURN_SENTENCES: Sentences = { turn: ({ step }: Noted, host) => ({ text: WORDS[step], about: [host] }) };

const NEVER = Number.POSITIVE_INFINITY;

export function watchTurns(
  control: Control,
  { clients, nodes }: ScenarioContext,
  { keptUs, grantedWithinUs, permits }: TurnBounds & { readonly permits: number },
): NonNullable<Watch["monitors"]> {
  const turns: (LockAttempt & OfLock)[] = [];
  const open = new Map<string, LockAttempt>();
  const note = (step: TurnStep | Change["state"], { timeUs }: Moment, host: string, lock?: string): void => {
    if (step === "asks") {
      const times = { askedUs: timeUs, answeredUs: NEVER, endUs: NEVER, freedUs: NEVER };
      turns.push({ holder: host, lock, ...times, isGranted: false, isLost: false, isInDoubt: false });
      open.set(host, turns.at(-1)!);
    }
    const turn = open.get(host);
    if (turn === undefined || step === "asks") return;
    turn.answeredUs = Math.min(turn.answeredUs, timeUs);
    turn.isGranted ||= step === "holds" || step === "expired";
    turn.isLost ||= step === "lost" || step === "expired";
    turn.isInDoubt = step === "threw";
    if (step !== "holds") turn.endUs = Math.min(turn.endUs, timeUs);
    if (step !== "rejected" && step !== "freed" && step !== "threw") return;
    turn.freedUs = timeUs;
    open.delete(host);
  };
  const listeners = {
    holder: (it: Change, moment: Moment): void => note(it.state, moment, holderOf(moment.host, it), it.lock),
    turn: (it: Noted, moment: Moment): void => note(it.step, moment, holderOf(moment.host, it)),
    "host.down": (host: string, moment: Moment): void => {
      for (const holder of open.keys()) if (hostOf(holder) === host) note("threw", moment, holder);
    },
  };
  listenTo(control, listeners, clients);
  const monitor = (
    name: string,
    boundUs: number | undefined,
    find: (own: readonly LockAttempt[], us: number) => Finding,
  ) => {
    const verdict = () => {
      let judged = 0;
      const violation = inEachLock(turns, (own) => {
        const finding = find(own, boundUs!);
        judged += finding.judged;
        return finding.violation;
      });
      return violation === null ? validVerdict(name, judged) : violated(name, judged, violation);
    };
    return boundUs === undefined ? [] : [{ name, verdict }];
  };
  const faultTimesOf = (holder: string) => faultTimes(control, [hostOf(holder), ...nodes]);
  return [
    ...monitor("lock-kept", keptUs, (own, keptUs) => earlyLoss(own, { keptUs, permits, faultTimesOf })),
    ...monitor("lock-granted", grantedWithinUs, (own, withinUs) =>
      lateGrant(own, { withinUs, faultTimes: faultTimes(control), nowUs: control.nowUs }),
    ),
  ];
}
