/**
 * How often the goroutines of one boot are interrupted. Go's runtime asks for these rates, and draws the single choices
 * itself (go/_overlay/runtime.go). Low and high rates find different bugs, so each boot has its own.
 *
 * A yield lets the other runnable goroutines go first. But computing takes no time, so a server usually ends one request
 * before the next one arrives. Only a stall, in which time passes, makes them overlap.
 */
import type { Host } from "../../../sim/host.ts";
import { current } from "../../guards/kit.ts";
import { STALL } from "../../engine/undecided.ts";

/** One in how many locks and unlocks yields. Zero is never. */
const YIELD_ONE_IN = [0, 0, 2, 4, 16, 64];
/** One in how many repeated locks stalls, in a boot that yields, unless that takes too much time. */
const STALL_ONE_IN = [1, 1, 2, 8];
/** The same for new goroutines. */
const LATE_ONE_IN = [1, 2, 8];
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

/** It starts a goroutine for its caller. */
const GROUP_START = "sync.(*WaitGroup).Go";
/** A function's name does not say where the path of its module ends, so this follows the usual forms of such paths. */
const MODULE = /^(?:(?:git(?:hub|lab)\.com|(?:bitbucket|codeberg|golang)\.org)\/[^/]+\/|[\w-]+\.[\w.-]+\/)?[^./]*/;

const YIELDS = 0;
const STALLS = 1;
const PREEMPTIONS = 2;
const LATE_STARTS = 4;

/** One in how many chances stalls, and for how long goroutines may still stall. */
type Budget = { readonly oneInMin: number; oneIn: number; creditUs: number };

export class Interleaving {
  readonly #host: Host;
  readonly #reach: ((name: string) => number) | undefined = current()?.reach;
  readonly #yieldOneIn: number;
  readonly #preemptOneIn: number;
  readonly #stallOneIn: number;
  readonly #lateOneIn: number;
  readonly #stallUsMax: number;
  /** Each module has one for its locks and one for its starts, so that a busy transport cannot use up all stalls. */
  readonly #budgets: Map<string, Budget> = new Map();
  /** The only budget, if stalls are not spread. Go then applies its rate. */
  readonly #common: Budget | null;
  #creditedAtUs = 0;

  constructor(host: Host, spreadsStalls: boolean, stallUsMax: number = Math.max(...STALL_US)) {
    const { pick } = host.random;
    this.#host = host;
    // Go offers stalls only in a boot that yields.
    this.#yieldOneIn = pick(this.#reach ? YIELD_ONE_IN.filter(Boolean) : YIELD_ONE_IN);
    this.#preemptOneIn = pick(PREEMPT_ONE_IN);
    this.#stallOneIn = this.#yieldOneIn === 0 ? 0 : pick(STALL_ONE_IN);
    this.#lateOneIn = this.#yieldOneIn === 0 || !spreadsStalls ? 0 : pick(LATE_ONE_IN);
    this.#stallUsMax = stallUsMax;
    this.#common = spreadsStalls ? null : this.#budgetOf("", this.#stallOneIn);
  }

  /** One of the rates, or else a seed for the choices of the present event. */
  rate(which: number): number {
    if (which === YIELDS) return this.#yieldOneIn;
    if (which === PREEMPTIONS) return this.#preemptOneIn;
    if (which === LATE_STARTS) return this.#lateOneIn;
    if (which !== STALLS) return this.#host.random.uint32();
    this.#adaptStalls();
    return this.#common?.oneIn ?? this.#stallOneIn;
  }

  /** How long a goroutine stalls at a lock in the function `caller`, or after `caller` has created it. It may be zero. */
  stallUs(caller: string, isStart: boolean): number {
    if (STANDARD.test(caller) && !(isStart && caller === GROUP_START)) return 0;
    const { random } = this.#host;
    const budget = this.#common ?? this.#budgetOf(`${MODULE.exec(caller)![0]} ${isStart}`, 1);
    const pauseUs = this.#reach?.(caller) ?? 0;
    if (pauseUs === 0 && budget !== this.#common && (budget.creditUs < 0 || random.below(budget.oneIn) !== 0)) return 0;
    const delayUs = pauseUs || Math.min(random.pick(STALL_US), this.#stallUsMax);
    budget.creditUs -= delayUs - pauseUs;
    this.#host.log(`${STALL} ${delayUs / 1000} ms at ${isStart ? "its start, created by" : "a lock in"} ${caller}`);
    return delayUs;
  }

  #budgetOf(key: string, oneIn: number): Budget {
    if (!this.#budgets.has(key))
      this.#budgets.set(key, { oneInMin: oneIn, oneIn, creditUs: CREDIT_MAX * this.#stallUsMax });
    return this.#budgets.get(key)!;
  }

  /** The budgets in use share the time equally. A busier one gets a lower rate, so that it lasts for all of its locks. */
  #adaptStalls(): void {
    const nowUs = this.#host.clock.monotonicUs();
    const fullUs = CREDIT_MAX * this.#stallUsMax;
    const used = [...this.#budgets.values()].filter(({ creditUs }) => creditUs < fullUs);
    for (const budget of used) {
      budget.creditUs = Math.min(fullUs, budget.creditUs + (nowUs - this.#creditedAtUs) / STALLED_ONE_IN / used.length);
      const factor = budget.creditUs < 0 ? 2 : budget.creditUs === fullUs ? 0.5 : 1;
      const oneIn = Math.min(ONE_IN_MAX, Math.max(budget.oneInMin, budget.oneIn * factor));
      if (oneIn !== budget.oneIn) budget.creditUs = fullUs / 2;
      budget.oneIn = oneIn;
    }
    this.#creditedAtUs = nowUs;
  }
}
