/**
 * How often the goroutines of one boot are interrupted. Go's runtime asks for these rates, and draws the single choices
 * itself (go/_overlay/runtime.go). Low and high rates find different bugs, so each boot has its own.
 *
 * A yield lets the other runnable goroutines go first. But computing takes no time, so a server usually ends one request
 * before the next one arrives. Only a stall, in which time passes, makes them overlap.
 */
import type { Host } from "../../../sim/host.ts";
import { STALL } from "../../undecided.ts";

/** One in how many locks and unlocks yields. Zero is never. */
const YIELD_ONE_IN = [0, 0, 2, 4, 16, 64];
/** One in how many repeated locks stalls, in a boot that yields, unless that takes too much time. */
const STALL_ONE_IN = [1, 1, 2, 8];
/** One in how many function calls yields, in a build with the option preempt. */
const PREEMPT_ONE_IN = [4, 30, 300, 3000];
/** From the next event to a few time slices of a busy machine. */
const STALL_US = [10, 2000, 20_000, 50_000];
/** Stalls take about this share of the time, so that they cannot overload a server. */
const STALLED_ONE_IN = 10;
/** In stalls of the greatest length. */
const CREDIT_MAX = 4;
const ONE_IN_MAX = 1 << 20;

/** The functions of the standard library and of ours. Their locks are not under test, so they get no stalls. */
const STANDARD =
  /^(?:compress|context|crypto|database|encoding|expvar|html|internal|io|log|math|mime|net|os|reflect|runtime|seedbed|sync|syscall|text|time|unique|vendor)[./]/;

const [YIELDS, STALLS, PREEMPTIONS] = [0, 1, 2];

export class Interleaving {
  readonly #host: Host;
  readonly #yieldOneIn: number;
  readonly #preemptOneIn: number;
  readonly #stallOneInMin: number;
  readonly #stallUsMax: number;
  #stallOneIn: number;
  /** How long goroutines may still stall, as of `#creditedAtUs`. */
  #creditUs: number;
  #creditedAtUs = 0;

  constructor(host: Host, stallUsMax: number = Math.max(...STALL_US)) {
    const { pick } = host.random;
    this.#host = host;
    this.#yieldOneIn = pick(YIELD_ONE_IN);
    this.#preemptOneIn = pick(PREEMPT_ONE_IN);
    this.#stallOneInMin = this.#yieldOneIn === 0 ? 0 : pick(STALL_ONE_IN);
    this.#stallOneIn = this.#stallOneInMin;
    this.#stallUsMax = stallUsMax;
    this.#creditUs = CREDIT_MAX * stallUsMax;
  }

  /** One of the rates, or else a seed for the choices of the present event. */
  rate(which: number): number {
    if (which === YIELDS) return this.#yieldOneIn;
    if (which === PREEMPTIONS) return this.#preemptOneIn;
    return which === STALLS ? this.#adaptStalls() : this.#host.random.uint32();
  }

  /** How long the goroutine stalls at a lock in the function `caller`. Zero if it does not. */
  stallUs(caller: string): number {
    if (STANDARD.test(caller)) return 0;
    const delayUs = Math.min(this.#host.random.pick(STALL_US), this.#stallUsMax);
    this.#creditUs -= delayUs;
    this.#host.log(`${STALL} ${delayUs / 1000} ms at a lock in ${caller}`);
    return delayUs;
  }

  /** A program that locks more often gets a lower rate, so that its stalls spread over all of its locks. */
  #adaptStalls(): number {
    const [nowUs, fullUs] = [this.#host.clock.monotonicUs(), CREDIT_MAX * this.#stallUsMax];
    this.#creditUs = Math.min(fullUs, this.#creditUs + (nowUs - this.#creditedAtUs) / STALLED_ONE_IN);
    this.#creditedAtUs = nowUs;
    const factor = this.#creditUs < 0 ? 2 : this.#creditUs === fullUs ? 0.5 : 1;
    const oneIn = Math.min(ONE_IN_MAX, Math.max(this.#stallOneInMin, this.#stallOneIn * factor));
    if (oneIn !== this.#stallOneIn) this.#creditUs = fullUs / 2;
    this.#stallOneIn = oneIn;
    return oneIn;
  }
}
