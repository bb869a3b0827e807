/** How episodes wait, and what they can afford. Each deployment has one, so that episodes need not know its kind of time. */
import type { Message } from "./tap.ts";

export type Pace = {
  readonly limits: PaceLimits;
  readonly rules: PaceRules;
  /** Where executions vary: the holds that have shown something, and what they have shown. A confirmation goes by them. */
  readonly suspects: Set<string> | null;
  readonly nowUs: number;
  sleep(durationUs: number): Promise<void>;
  /** Waits until the programs have finished their work, or the condition is true. */
  untilQuiet(isDone: () => boolean): Promise<void>;
  /** The further wait of a confirmation, until the pollers have seen the data. `hasSettled`: `settleUs` has just passed. */
  untilPolled(hasSettled: boolean): Promise<void>;
  /** Waits until B is done, or known to wait for the held A. False after a timeout. `usual`: what B sends alone. */
  untilBlocked(isDone: () => boolean, usual: readonly Message[]): Promise<boolean>;
  /** Waits until at least this long after a time on the wall clock. */
  untilAfter(sinceMs: number, durationUs: number): Promise<void>;
  /** Waits for work that no response announces, after a read or after anything else. */
  observe(isAfterRead: boolean): Promise<void>;
  /** Why a request with these messages cannot be tested; null if it can. */
  objectionTo(messages: readonly Message[]): string | null;
};

export type PaceLimits = {
  /** The wait after a fault, for stalled jobs and expiring locks. */
  readonly recoveryUs: number;
  /** That wait when a finding is confirmed. */
  readonly patienceUs: number;
  /** The further wait while jobs are unfinished. */
  readonly jobsUs: number;
  /** How long a program may take to start. */
  readonly restartUs: number;
  /** How long a transaction may stay open after the response. */
  readonly openUs: number;
  /** The interval between two polls is the time waited so far, divided by this. */
  readonly pollDivisor: number;
  /** Of one request. */
  readonly holdsMax: number;
  /** A request with more messages is costly. */
  readonly cheapMessagesMax: number;
  /** The further executions of A alone until its number of messages is stable. */
  readonly warmUpsMax: number;
  /** How often a reference is repeated to learn its noise. */
  readonly noiseRoundsMax: number;
};

export type PaceRules = {
  /** Boots are avoided, and a request that needs one for each execution is costly. */
  readonly avoidsBoots: boolean;
  /** The remaining partners, kills and failures of an episode are left out once it has a finding. */
  readonly endsEarly: boolean;
  /** A confirmation waits `settleUs` after every request. */
  readonly confirmsSlowly: boolean;
  /** A restart without a request is compared first, and may explain what follows a kill. */
  readonly triesPlainRestart: boolean;
  /** A flow is replayed with the initial counters of generated keys. */
  readonly rewindsCounters: boolean;
  /** Without this, files stay as they are until a boot, and can make the replay of a flow fail. */
  readonly restoresFiles: boolean;
  /** Without this, traffic in an unknown protocol leaves its route untested. */
  readonly allowsOtherProtocols: boolean;
};

const POLL_US = { min: 500, max: 250_000 };

/** False if the condition is still false after that time. */
export async function until(pace: Pace, isTrue: () => boolean, withinUs: number): Promise<boolean> {
  const startUs = pace.nowUs;
  while (!isTrue()) {
    const waitedUs = pace.nowUs - startUs;
    if (waitedUs >= withinUs) return false;
    await pace.sleep(Math.min(POLL_US.max, Math.max(POLL_US.min, Math.floor(waitedUs / pace.limits.pollDivisor))));
  }
  return true;
}
