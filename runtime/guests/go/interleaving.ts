/**
 * How often the goroutines of one boot are interrupted. Go's runtime asks for these rates, and draws the
 * single choices itself (go/_overlay/runtime.go). Low and high rates find different bugs, so each boot has its own.
 */
import type { Host } from "../../../sim/host.ts";

/** One in how many locks and unlocks lets the other runnable goroutines go first. Zero is never. */
const YIELD_ONE_IN = [0, 0, 2, 4, 16, 64];
/** One in how many also lets time pass, so that I/O and timers overtake. Only in a boot that yields. */
const STALL_ONE_IN = [0, 10, 100, 1000];
/** One in how many function calls yields, in a build with the option preempt. */
const PREEMPT_ONE_IN = [4, 30, 300, 3000];
const STALL_US_MIN = 10;
/** Up to 5 ms: a time slice of a busy machine. */
const STALL_DOUBLINGS_MAX = 9;
/** Stalls take about this share of a boot's time, besides the allowance, so they cannot overload a server. */
const STALLED_ONE_IN = 20;
const STALLED_ALLOWANCE_US = 20_000;

export class Interleaving {
  readonly #host: Host;
  readonly #rates: readonly number[];
  #stalledUs = 0;

  constructor(host: Host) {
    const { pick } = host.random;
    const [yieldOneIn, stallOneIn] = [pick(YIELD_ONE_IN), pick(STALL_ONE_IN)];
    this.#host = host;
    this.#rates = [yieldOneIn, yieldOneIn === 0 ? 0 : stallOneIn, pick(PREEMPT_ONE_IN)];
  }

  /** The rate of yields (0), stalls (1) or preemptions (2), or a seed for the choices of the present event (3). */
  rate(which: number): number {
    const { clock, random } = this.#host;
    const hasStalledEnough =
      which === 1 && this.#stalledUs > STALLED_ALLOWANCE_US + clock.monotonicUs() / STALLED_ONE_IN;
    return hasStalledEnough ? 0 : (this.#rates[which] ?? random.uint32());
  }

  stallUs(): number {
    const delayUs = STALL_US_MIN << this.#host.random.between(0, STALL_DOUBLINGS_MAX);
    this.#stalledUs += delayUs;
    return delayUs;
  }
}
