/** The crashes of one machine since its program last ran soundly: how soon it is restarted, and whether it is in a loop. */
import type { Output } from "./loops.ts";

/** A program that has run for this long has come back, whatever happens to it later. */
const SOUND_US = 10_000_000;
const LOOP_CRASHES = 3;
/** After this many crashes in a row, each further one doubles the delay of the restart. Healing resets it. */
const PROMPT_RESTARTS = 4;
export const RESTART_US_MAX = 30_000_000;

/** How guests and Go programs end. */
const STATUS = /^(?:process\.exit\(|exit status )(-?\d+)/;

/** A service that ends with status 0 has crashed if its first boot lived this many times longer. */
const CLEAN_EXIT_RATIO = 10;

export class Crashes {
  /** What the last boot ran. Null for other programs than guests, and unless the run looks for stuck guests. */
  guest: "service" | "script" | null = null;
  /** Limits the back-off of a service. Null: it backs off only after crashes during loading, as other programs do. */
  backOffUsMax: number | null = null;
  /** Whether the program is entitled to refuse to run. Its uncaught errors are then no failure, and it backs off. */
  mayRefuse: () => boolean = () => false;
  /** Whether any early exit of such a program is a refusal, such as that of a participant whose `start` threw. */
  refusesByAnyExit = false;
  /** The crashes in a row. */
  count = 0;
  /** The error or the reason of the last one. */
  cause = "";
  /** The last one had the status 0. */
  isClean = false;
  lastOutput: Output | null = null;
  /** When the first of them happened. */
  firstUs = 0;
  /** Those in a row since anything but the supervisor last booted it, and since healing. */
  #sinceFault = 0;
  /** Those in a row that came at the very time of the boot, since anything but the supervisor last booted it. */
  #whileLoading = 0;
  #livedUsMax = 0;
  /** Null while the machine is down. */
  #bootedUs: number | null = null;
  #livedUs = 0;
  #endedUs = 0;
  /** Zero once the program has ended as a script does. */
  #firstLivedUs: number | null = null;

  booted(nowUs: number, isBySupervisor: boolean): void {
    this.#bootedUs = nowUs;
    if (!isBySupervisor) [this.#whileLoading, this.#sinceFault] = [0, 0];
  }

  /** Starts the back-off of a service afresh. */
  healed(): void {
    this.#sinceFault = 0;
  }

  /** The boot has ended, in whatever way. */
  ended(nowUs: number): void {
    if (this.#hasComeBack(nowUs)) [this.count, this.#sinceFault, this.#livedUsMax] = [0, 0, 0];
    this.#livedUs = nowUs - (this.#bootedUs ?? nowUs);
    this.#firstLivedUs ??= this.#livedUs;
    this.#bootedUs = null;
    this.#endedUs = nowUs;
  }

  /** The boot that has just ended did so by itself. An exit without a status may be deliberate, unless it is immediate. */
  exited(reason: string, uncaught?: string, output?: Output): void {
    const status = STATUS.exec(reason)?.[1];
    const isImmediate = this.#livedUs === 0;
    const isFailure = uncaught !== undefined || (status === undefined ? isImmediate : status !== "0");
    this.isClean = uncaught === undefined && status === "0";
    const isEarly = this.guest === "service" && this.#livedUs * CLEAN_EXIT_RATIO < (this.#firstLivedUs ?? 0);
    if (this.isClean && !isEarly) this.#firstLivedUs = 0;
    const isRefusal = this.refusesByAnyExit && this.mayRefuse();
    const isCrash = (isFailure || isRefusal || (this.isClean && isEarly)) && this.#livedUs < SOUND_US;
    if (this.count === 0) this.firstUs = this.#endedUs;
    this.lastOutput = output ?? null;
    this.#sinceFault = isCrash ? this.#sinceFault + 1 : 0;
    this.count = isCrash ? this.count + 1 : 0;
    this.#whileLoading = isCrash && isImmediate ? this.#whileLoading + 1 : 0;
    this.#livedUsMax = isCrash ? Math.max(this.#livedUsMax, this.#livedUs) : 0;
    this.cause = uncaught ?? reason;
  }

  /** Loading takes real time and no virtual time, so a run would spend most of its time on such a program. */
  restartDelayUs(usualUs: number): number {
    const usMax = this.guest === "service" || this.mayRefuse() ? this.backOffUsMax : null;
    const crashes = usMax === null ? this.#whileLoading : this.#sinceFault;
    const doublings = Math.min(Math.max(0, crashes - PROMPT_RESTARTS), 20);
    return Math.max(usualUs, Math.min(usualUs * (1 << doublings), usMax ?? RESTART_US_MAX));
  }

  /** Whether it has crashed several times in a row, and has not yet run for clearly longer than it did then. */
  isLooping(nowUs: number, countMin: number = LOOP_CRASHES): boolean {
    return this.count >= countMin && !this.#hasComeBack(nowUs);
  }

  /** Whether it is in a crash loop to which it is entitled. */
  isRefusing(nowUs: number): boolean {
    return this.mayRefuse() && this.isLooping(nowUs);
  }

  #hasComeBack(nowUs: number): boolean {
    return this.#bootedUs !== null && nowUs - this.#bootedUs >= Math.min(2 * this.#livedUsMax + 1_000_000, SOUND_US);
  }
}
