/**
 * Defines how episodes wait, and how much work they can afford. Each deployment has a `Pace`, so that episodes need not
 * know whether time is simulated or real.
 */
import type { Message } from "./tap.ts";

export type Pace = {
  readonly limits: PaceLimits;
  readonly rules: PaceRules;
  /**
   * The suspension points that have produced a finding, and the names of those findings. A confirmation focuses on
   * them. Null in simulated time, where executions repeat exactly.
   */
  readonly suspects: Set<string> | null;
  readonly nowUs: number;
  sleep(durationUs: number): Promise<void>;
  /** Waits until the programs have finished their work, or `isDone` returns true. */
  untilQuiet(isDone: () => boolean): Promise<void>;
  /**
   * An extra wait during a confirmation, until programs that poll have seen the data. `hasSettled` is true if the
   * caller has just waited `settleUs`.
   */
  untilPolled(hasSettled: boolean): Promise<void>;
  /**
   * Waits until request B is done, or is known to be blocked by the suspended request A. Returns false after a timeout.
   * `usual` lists the messages that B sends when it runs alone.
   */
  untilBlocked(isDone: () => boolean, usual: readonly Message[]): Promise<boolean>;
  /** Waits until at least `durationUs` after the wall-clock time `sinceMs`. */
  untilAfter(sinceMs: number, durationUs: number): Promise<void>;
  /** Waits for background work that may continue after a response. The wait may be shorter after a read. */
  observe(isAfterRead: boolean): Promise<void>;
  /** Returns the reason why a request with these messages cannot be tested, or null if it can. */
  whyUntestable(messages: readonly Message[]): string | null;
};

export type PaceLimits = {
  /** How long to wait after a fault, so that stalled jobs are retried and locks expire. */
  readonly recoveryUs: number;
  /** Replaces `recoveryUs`, the wait after a fault, while a finding is being confirmed. */
  readonly confirmationRecoveryUs: number;
  /** Maximum extra wait after a kill, while queued jobs are still unfinished. */
  readonly jobsUs: number;
  /** How long a program may take to start. */
  readonly restartUs: number;
  /** How long a transaction may stay open after the response. */
  readonly openUs: number;
  /** When polling a condition, the next interval is the time waited so far divided by this number. */
  readonly pollDivisor: number;
  /** Maximum number of messages at which one request is suspended. */
  readonly holdsMax: number;
  /** A request that sends more messages than this counts as costly, and is tested with fewer schedules. */
  readonly cheapMessagesMax: number;
  /** Maximum number of extra executions of a request, to warm up caches until its number of messages is stable. */
  readonly warmUpsMax: number;
  /** Maximum number of times that a reference execution is repeated to learn which values are noise. */
  readonly noiseRoundsMax: number;
  /**
   * A race is a finding if its result differs from that of every serial order of its requests. Before a finding is
   * reported, the serial orders are run again up to this many times. A value that varies between those runs is random,
   * so the comparison then ignores it.
   */
  readonly confirmationRounds: number;
};

export type PaceRules = {
  /**
   * True if restarts are slow and should be avoided. A request that needs one for each execution then counts as costly.
   */
  readonly avoidsBoots: boolean;
  /** True if an episode skips its remaining races, kills and injected errors once it has a finding. */
  readonly endsEarly: boolean;
  /** True if the confirmation of a finding waits `settleUs` after every request. */
  readonly confirmsSlowly: boolean;
  /**
   * True to test a plain restart, without an interrupted request, first. It may explain a difference seen after a kill.
   */
  readonly triesPlainRestart: boolean;
  /** True if the databases' id counters are reset to their initial values before a flow is replayed. */
  readonly rewindsCounters: boolean;
  /**
   * True if restoring the data also restores files. Otherwise files persist until a restart, and can make the replay of
   * a flow fail.
   */
  readonly restoresFiles: boolean;
  /** True if traffic in an unknown protocol is only reported as a gap. Otherwise its route also counts as untested. */
  readonly allowsOtherProtocols: boolean;
};

const POLL_US = { min: 500, max: 250_000 };

/**
 * Polls `isTrue` at growing intervals until it returns true. Returns false if that does not happen within `withinUs`.
 */
export async function until(pace: Pace, isTrue: () => boolean, withinUs: number): Promise<boolean> {
  const startUs = pace.nowUs;
  while (!isTrue()) {
    const waitedUs = pace.nowUs - startUs;
    if (waitedUs >= withinUs) return false;
    await pace.sleep(Math.min(POLL_US.max, Math.max(POLL_US.min, Math.floor(waitedUs / pace.limits.pollDivisor))));
  }
  return true;
}
