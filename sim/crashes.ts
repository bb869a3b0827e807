/** The crashes of one machine since its program last ran soundly: how soon it is restarted, and whether it is in a loop. */

/** A program that has run for this long has come back, whatever happens to it later. */
const SOUND_US = 10_000_000;
const LOOP_CRASHES = 3;
/** After this many crashes in a row during loading, each further one doubles the delay of the restart. */
const PROMPT_RESTARTS = 4;
export const RESTART_US_MAX = 30_000_000;

/** How guests and Go programs end. */
const STATUS = /^(?:process\.exit\(|exit status )(-?\d+)/;

export class Crashes {
  /** The crashes in a row. */
  count = 0;
  /** The error or the reason of the last one. */
  cause = "";
  /** Those in a row that came at the very time of the boot, since anything but the supervisor last booted it. */
  #whileLoading = 0;
  #livedUsMax = 0;
  /** Null while the machine is down. */
  #bootedUs: number | null = null;
  #livedUs = 0;

  booted(nowUs: number, isBySupervisor: boolean): void {
    this.#bootedUs = nowUs;
    if (!isBySupervisor) this.#whileLoading = 0;
  }

  /** The boot has ended, in whatever way. */
  ended(nowUs: number): void {
    if (this.#hasComeBack(nowUs)) [this.count, this.#livedUsMax] = [0, 0];
    this.#livedUs = nowUs - (this.#bootedUs ?? nowUs);
    this.#bootedUs = null;
  }

  /** The boot that has just ended did so by itself. An exit without a status may be deliberate, unless it is immediate. */
  exited(reason: string, uncaught?: string): void {
    const status = STATUS.exec(reason)?.[1];
    const isImmediate = this.#livedUs === 0;
    const isFailure = uncaught !== undefined || (status === undefined ? isImmediate : status !== "0");
    const isCrash = isFailure && this.#livedUs < SOUND_US;
    this.count = isCrash ? this.count + 1 : 0;
    this.#whileLoading = isCrash && isImmediate ? this.#whileLoading + 1 : 0;
    this.#livedUsMax = isCrash ? Math.max(this.#livedUsMax, this.#livedUs) : 0;
    this.cause = uncaught ?? reason;
  }

  /** Loading takes real time and no virtual time, so a run would spend most of its time on such a program. */
  restartDelayUs(usualUs: number): number {
    const doublings = Math.min(Math.max(0, this.#whileLoading - PROMPT_RESTARTS), 20);
    return Math.max(usualUs, Math.min(usualUs * (1 << doublings), RESTART_US_MAX));
  }

  /** Whether it has crashed several times in a row, and has not yet run for clearly longer than it did then. */
  isLooping(nowUs: number): boolean {
    return this.count >= LOOP_CRASHES && !this.#hasComeBack(nowUs);
  }

  #hasComeBack(nowUs: number): boolean {
    return this.#bootedUs !== null && nowUs - this.#bootedUs >= Math.min(2 * this.#livedUsMax + 1_000_000, SOUND_US);
  }
}
