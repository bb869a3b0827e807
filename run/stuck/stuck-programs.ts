/** Follows a run's programs that cannot restart (crash-loops.ts) or never wait (endless-loops.ts). */
import { behavioursOn } from "../../sim/behaviours.ts";
import { RESTART_US_MAX } from "../../sim/crashes.ts";
import type { Run } from "../run.ts";
import { awaitCrashLoops, type CrashLoopRules, judgeCrashLoops } from "./crash-loops.ts";
import { EndlessLoops } from "./endless-loops.ts";
import type { Stuck } from "./stuck.ts";
import type { LoopOptions } from "./usual-loops.ts";

/** Between healing and the deadline a guest gets at least so many boots, so that the back-off cannot make it late. */
const BOOTS_BY_DEADLINE = 10;
/** While a guest is in a crash loop, a client retries only this often. Thousands of refused calls would take minutes. */
const RETRIES_BY_DEADLINE = 100;

export class StuckPrograms {
  readonly loops: EndlessLoops;
  readonly #run: Run;
  /** The run has waited for stuck programs until its end. */
  #hasWaited = false;

  constructor(run: Run) {
    this.#run = run;
    const { usualLoops = [] }: LoopOptions = run.options;
    this.loops = new EndlessLoops(run.control, usualLoops);
  }

  get #isOn(): boolean {
    return behavioursOn(this.#run.control.world).findsStuck;
  }

  /** Not in a system that crashes by design, nor in episodes, which crash a program on purpose. */
  get #mustRestart(): boolean {
    const { scenario, watch } = this.#run;
    return this.#isOn && scenario.uncaughtIsFailure !== false && watch.episodes === undefined;
  }

  /** Lets the restarts of the hosts back off, up to this delay. */
  limitBackOff(usMax: number = RESTART_US_MAX): void {
    if (this.#mustRestart) for (const { crashes } of this.#run.control.hosts) crashes.backOffUsMax = usMax;
  }

  /** The back-off starts afresh. */
  healed(): void {
    const { control, limits } = this.#run;
    for (const { crashes } of control.hosts) crashes.healed();
    this.limitBackOff(Math.min(RESTART_US_MAX, Math.ceil(limits.livenessUsMax / BOOTS_BY_DEADLINE)));
  }

  /** The least pause before a client repeats an operation. */
  retryUsMin(): number {
    const { hosts, nowUs } = this.#run.control;
    const isLooping = hosts.some(({ crashes }) => crashes.guest === "service" && crashes.isLooping(nowUs));
    return isLooping && this.#mustRestart ? Math.ceil(this.#run.limits.livenessUsMax / RETRIES_BY_DEADLINE) : 0;
  }

  /** Runs on until each program that may be stuck has recovered, or has passed its deadline. */
  async wait(): Promise<void> {
    const run = this.#run;
    await awaitCrashLoops(run.control, this.#crashLoopRules(), run.runUntil);
    if (run.goesOn) await this.loops.await(run.faultsEndUs ?? 0, run.limits.livenessUsMax, run.runUntil);
    this.#hasWaited = run.goesOn;
  }

  /** `isOverdue`: the run has missed a deadline. */
  judge(isOverdue: boolean): Stuck[] {
    const { control, limits, isStopped } = this.#run;
    const waitedSinceUs = this.#hasWaited ? control.nowUs - limits.livenessUsMax : null;
    const loops = this.loops.judge(isOverdue ? control.nowUs : waitedSinceUs);
    return isStopped ? [loops] : [loops, judgeCrashLoops(control, this.#crashLoopRules(), isOverdue)];
  }

  #crashLoopRules(): CrashLoopRules {
    const { nemesis, faultsEndUs, context, limits } = this.#run;
    const endUs = this.#mustRestart && nemesis.harmedNodes().length === 0 ? faultsEndUs : null;
    return { nodes: context.nodes, deadlineUs: endUs === null ? null : endUs + limits.livenessUsMax };
  }
}
