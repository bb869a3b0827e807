/** Tracks the consecutive crashes of one machine's program, to compute its restart delay and to detect crash loops. */
import type { Output } from "./loops.ts";

/**
 * A program that has run for this long counts as recovered. A later crash does not continue the earlier series of
 * crashes.
 */
const RECOVERED_US = 10_000_000;
export const LOOP_CRASHES = 3;
/**
 * Number of consecutive crashes after which a program is still restarted without back-off. Each further crash doubles
 * the restart delay. Healing resets a service's back-off.
 */
const PROMPT_RESTARTS = 4;
export const RESTART_US_MAX = 30_000_000;

/**
 * Extracts the exit status from the exit reason of a Node guest ("process.exit(1)") or a Go program ("exit status 1").
 */
const STATUS = /^(?:process\.exit\(|exit status )(-?\d+)/;

/** Matches the exit reason of a workload's participant whose `start`, `work` or `subscribe` threw. */
const THREW = /^(\w+)\(\) threw /;
/** The time from such an error to the participant's exit. Without this delay, its restarts would spin. */
export const THROWN_EXIT_US = 1_000_000;

/**
 * A service's exit with status 0 counts as a crash if its first boot ran more than this many times as long as the boot
 * that exited, or if the service exited at the instant of booting.
 */
const CLEAN_EXIT_RATIO = 10;

export class Crashes {
  /**
   * The kind of guest (unmodified program) that the last boot ran. Null if it was not a guest, or if the run does not
   * check for stuck guests.
   */
  guest: "service" | "script" | null = null;
  /**
   * Maximum restart delay of a service. If null, the service backs off only after crashes during loading, as other
   * programs do.
   */
  backOffUsMax: number | null = null;
  /**
   * Returns true if the program is allowed to refuse to run, for example after disk damage. Its uncaught errors are
   * then not failures, and its restarts back off.
   */
  mayRefuse: () => boolean = () => false;
  /** The number of consecutive crashes. */
  count = 0;
  /** The uncaught error of the last exit, or its reason if there was no error. */
  cause = "";
  /** True if the last exit had status 0. */
  isClean = false;
  lastOutput: Output | null = null;
  /** The time of the first of the consecutive crashes, or of the error that a participant threw before it. */
  firstUs = 0;
  /** The number of consecutive crashes since healing, or since the last boot that the supervisor did not initiate. */
  #sinceFault = 0;
  /**
   * The number of consecutive crashes at the instant of booting, since the last boot that the supervisor did not
   * initiate.
   */
  #whileLoading = 0;
  #livedUsMax = 0;
  /** The time of the current boot. Null while the machine is down. */
  #bootedUs: number | null = null;
  #livedUs = 0;
  #endedUs = 0;
  /**
   * How long the first boot ran; null until it ends. Set to 0 once the program has exited normally, as a script does,
   * so that later clean exits do not count as crashes.
   */
  #firstLivedUs: number | null = null;

  /** The participant's function whose error caused the last exit, such as "start". Undefined after any other exit. */
  thrownBy: string | undefined;

  /** True if the program is known to be meant to keep running, as a guest service or a workload's participant is. */
  get isService(): boolean {
    return this.guest === "service" || this.thrownBy !== undefined;
  }

  booted(nowUs: number, isBySupervisor: boolean): void {
    this.#bootedUs = nowUs;
    if (!isBySupervisor) {
      this.#whileLoading = 0;
      this.#sinceFault = 0;
    }
  }

  /** Called at healing. Resets the restart back-off of a service. */
  healed(): void {
    this.#sinceFault = 0;
  }

  /** Called whenever a boot ends, by a fault or by the program's own exit. */
  ended(nowUs: number): void {
    if (this.#hasRecovered(nowUs)) {
      this.count = 0;
      this.#sinceFault = 0;
      this.#livedUsMax = 0;
    }
    this.#livedUs = nowUs - (this.#bootedUs ?? nowUs);
    this.#firstLivedUs ??= this.#livedUs;
    this.#bootedUs = null;
    this.#endedUs = nowUs;
  }

  /**
   * Called after `ended` if the program exited by itself. Decides whether the exit counts as a crash. An exit without a
   * status may be deliberate, so it counts only if it follows an error, or happened at the instant of booting.
   */
  exited(reason: string, uncaught?: string, output?: Output): void {
    const status = STATUS.exec(reason)?.[1];
    const isImmediate = this.#livedUs === 0;
    this.thrownBy = THREW.exec(reason)?.[1];
    const hasError = uncaught !== undefined || this.thrownBy !== undefined;
    const isFailure = hasError || (status === undefined ? isImmediate : status !== "0");
    this.isClean = uncaught === undefined && status === "0";
    const isEarly =
      this.guest === "service" && (isImmediate || this.#livedUs * CLEAN_EXIT_RATIO < (this.#firstLivedUs ?? 0));
    if (this.isClean && !isEarly) this.#firstLivedUs = 0;
    // If the program is allowed to refuse to run, as after disk damage, count any exit as such a refusal, whatever its
    // status.
    const isRefusal = this.mayRefuse();
    const isCrash = (isFailure || isRefusal || (this.isClean && isEarly)) && this.#livedUs < this.#recoveredUs;
    if (this.count === 0) this.firstUs = this.#endedUs - (this.thrownBy === undefined ? 0 : THROWN_EXIT_US);
    this.lastOutput = output ?? null;
    this.#sinceFault = isCrash ? this.#sinceFault + 1 : 0;
    this.count = isCrash ? this.count + 1 : 0;
    this.#whileLoading = isCrash && isImmediate ? this.#whileLoading + 1 : 0;
    this.#livedUsMax = isCrash ? Math.max(this.#livedUsMax, this.#livedUs) : 0;
    this.cause = uncaught ?? reason;
  }

  /**
   * Returns the delay before the next restart, with exponential back-off after repeated crashes. Loading a program
   * takes real time but no virtual time, so without back-off a crash loop would dominate the run's real time.
   */
  restartDelayUs(usualUs: number): number {
    const usMax = this.isService || this.mayRefuse() ? this.backOffUsMax : null;
    const crashes = usMax === null ? this.#whileLoading : this.#sinceFault;
    const doublings = Math.min(Math.max(0, crashes - PROMPT_RESTARTS), 20);
    return Math.max(usualUs, Math.min(usualUs * (1 << doublings), usMax ?? RESTART_US_MAX));
  }

  /**
   * True if the program is in a crash loop: it crashed at least `countMin` times in a row, and has not yet run for
   * clearly longer than those boots did.
   */
  isLooping(nowUs: number, countMin: number = LOOP_CRASHES): boolean {
    return this.count >= countMin && !this.#hasRecovered(nowUs);
  }

  /** True if the program is in a crash loop while it is allowed to refuse to run. */
  isRefusing(nowUs: number): boolean {
    return this.mayRefuse() && this.isLooping(nowUs);
  }

  /** A participant whose `start` threw has never served, however long that took. */
  get #recoveredUs(): number {
    return this.thrownBy === "start" ? Number.POSITIVE_INFINITY : RECOVERED_US;
  }

  #hasRecovered(nowUs: number): boolean {
    return (
      this.#bootedUs !== null && nowUs - this.#bootedUs >= Math.min(2 * this.#livedUsMax + 1_000_000, this.#recoveredUs)
    );
  }
}
