/**
 * The `Pace` of episodes in simulated time. There, waiting is free, silence shows that a program is blocked or done,
 * and an execution can be repeated exactly.
 */
import type { Host } from "../../sim/host.ts";
import { type Pace, type PaceLimits, type PaceRules, until } from "../episodes/pace.ts";
import type { Tap } from "../episodes/tap.ts";
import type { JobSteps } from "../jobs/job-steps.ts";

type Parts = { readonly host: Host; readonly tap: Tap; readonly settleUs: number; readonly timeoutUs: number };

/** The programs count as done when they have sent nothing for this long. */
const QUIET_US = 100_000;
const BUSY_US_MAX = 1_000_000;

export class SimulatedPace implements Pace {
  readonly limits: PaceLimits;
  readonly rules: PaceRules = {
    avoidsBoots: false,
    endsEarly: false,
    confirmsSlowly: true,
    triesPlainRestart: false,
    rewindsCounters: false,
    restoresFiles: true,
    allowsOtherProtocols: true,
  };
  readonly suspects: null = null;
  readonly #parts: Parts;
  readonly #jobSteps: JobSteps;

  constructor(parts: Parts, jobSteps: JobSteps) {
    const recoveryUs = 2 * parts.timeoutUs + parts.settleUs;
    this.#parts = parts;
    this.#jobSteps = jobSteps;
    this.limits = {
      recoveryUs,
      confirmationRecoveryUs: recoveryUs,
      jobsUs: recoveryUs,
      restartUs: 120_000_000,
      openUs: parts.timeoutUs + parts.settleUs,
      pollDivisor: 2,
      holdsMax: 60,
      cheapMessagesMax: Number.POSITIVE_INFINITY,
      warmUpsMax: 0,
      noiseRoundsMax: Number.POSITIVE_INFINITY,
      confirmationRounds: 10,
    };
  }

  get nowUs(): number {
    return this.#parts.host.clock.monotonicUs();
  }

  sleep(durationUs: number): Promise<void> {
    this.#jobSteps.isRecovering = durationUs >= this.limits.recoveryUs;
    return this.#parts.host.timers.sleep(durationUs);
  }

  async untilQuiet(isDone: () => boolean): Promise<void> {
    const { tap } = this.#parts;
    const endUs = this.nowUs + BUSY_US_MAX;
    for (let seen = -1; seen !== tap.activity && this.nowUs < endUs; ) {
      seen = tap.activity;
      if (await until(this, isDone, QUIET_US)) return;
    }
  }

  /** Does nothing: with `confirmsSlowly`, a confirmation already waits long enough for programs that poll. */
  async untilPolled(): Promise<void> {}

  async untilBlocked(isDone: () => boolean): Promise<boolean> {
    await this.untilQuiet(isDone);
    return true;
  }

  untilAfter(_sinceMs: number, durationUs: number): Promise<void> {
    return this.sleep(durationUs);
  }

  observe(): Promise<void> {
    return this.sleep(this.#parts.settleUs);
  }

  whyUntestable(): null {
    return null;
  }
}
