/**
 * Executes requests repeatedly from the state before one step of a flow. That step is the request under test, called A.
 * Usually it is enough to restore the data between executions. If the programs keep state in memory, they are restarted
 * for every execution, and the flow is replayed up to A.
 */
import { type Change, changeOf } from "../../checkers/states/change.ts";
import { differenceOf, type Effect, effectOf, type Masks } from "../../checkers/states/effect.ts";
import { Noise } from "../../checkers/states/noise.ts";
import { type Flow, routeOfStep, type Step } from "../flows/flow.ts";
import type { Session } from "../flows/session.ts";
import type { Comparison } from "./comparison.ts";
import {
  type Compared,
  type Execution,
  type Mismatch,
  messagesOf,
  type Reference,
  rowCountsOf,
  type Script,
  statusesOf,
} from "./execution.ts";
import { type Harness, type Sent, type Snapshots, stateOf } from "./harness.ts";
import { cachesFilledBy, isLoggedOut, type Point, type Profile, replayed, TOO_MANY_REQUESTS } from "./profile.ts";
import type { Message } from "./tap.ts";

export type ExecutorParts = {
  readonly harness: Harness;
  readonly flow: Flow;
  readonly index: number;
  readonly profiles: readonly Profile[];
  /** The stored data before the flow begins. `idle` is what the programs change without any request. */
  readonly initial: Snapshots;
  readonly idle: Change;
  /**
   * True if this executor confirms a finding. It then restarts the programs first, and waits longer for late work.
   */
  readonly isConfirming: boolean;
  readonly onExecution: (execution: Execution) => void;
};

/**
 * Maximum age of a saved starting point before the flow is replayed. Its login tokens expire, often after 5 or 15
 * minutes.
 */
export const POINT_US_MAX = 200_000_000;
const SHORT_US = 20_000_000;
/** Delay between two executions that are compared for noise, so that timestamps differ even if rounded to seconds. */
const APART_US = 1_100_000;
/** How often to retry an execution in which the request did not send the message at which it was to be suspended. */
const RETRIES = 2;

export class Executor {
  readonly harness: Harness;
  readonly flow: Flow;
  readonly step: Step;
  readonly route: string;
  readonly profiles: readonly Profile[];
  readonly profile: Profile;
  readonly isConfirming: boolean;
  readonly noise: Noise = new Noise();
  readonly once: Reference = { key: "A", label: "A alone", script: (session) => this.inTurn(session, [this.step]) };
  readonly twice: Reference = {
    key: "A A",
    label: "A twice",
    script: (session) => this.inTurn(session, [this.step, this.step]),
  };
  /**
   * The keys of findings about timestamps or expiring data. The longer waits of a confirmation can hide such a finding.
   */
  readonly timeSensitive: Set<string> = new Set();
  readonly #parts: ExecutorParts;
  readonly #references: Map<string, Execution> = new Map();
  /** For each reference execution, by key: how often it was repeated to learn which of its values are noise. */
  readonly #learned: Map<string, number> = new Map();
  #usual: readonly Message[] = [];
  #point: Point | null;
  #mustBoot: boolean;
  /** True if the programs are restarted for every execution. */
  #alwaysBoots = false;
  /** True if each execution must wait for background work that resumes after the programs have gone quiet. */
  #isLate: boolean;
  #pointUsMax = POINT_US_MAX;

  constructor(parts: ExecutorParts) {
    const { harness, flow, index, profiles, idle, isConfirming } = parts;
    this.#parts = parts;
    [this.harness, this.flow, this.step] = [harness, flow, flow.steps[index]!];
    this.route = routeOfStep(this.step);
    [this.profiles, this.profile] = [profiles, profiles[index]!];
    this.#isLate = (isConfirming && harness.pace.rules.confirmsSlowly) || this.profile.isLate;
    this.#point = this.profile.point;
    this.isConfirming = isConfirming;
    this.#mustBoot = isConfirming;
    this.noise.learn(idle, changeOf([], []));
  }

  /** How long to wait for recovery after a fault. The confirmation of a finding may wait longer. */
  get recoveryUs(): number {
    return this.isConfirming ? this.harness.pace.limits.confirmationRecoveryUs : this.harness.recoveryUs;
  }

  get alwaysBoots(): boolean {
    return this.#alwaysBoots;
  }

  /**
   * Runs `work` with temporary settings: executions also wait for the background work of `partner`, and with `boots`
   * the programs are restarted for each execution.
   */
  with<T>(needs: { readonly partner?: Profile; readonly boots?: true }, work: () => Promise<T>): Promise<T> {
    const isLate = this.#isLate;
    const alwaysBoots = this.#alwaysBoots;
    [this.#isLate, this.#alwaysBoots] = [isLate || needs.partner?.isLate === true, alwaysBoots || needs.boots === true];
    return work().finally(() => ([this.#isLate, this.#alwaysBoots] = [isLate, alwaysBoots]));
  }

  /**
   * Executes the request under test (A) alone, finds out whether repeating it needs a restart, and learns which values
   * vary between executions (noise). Returns the last execution.
   */
  async open(): Promise<Execution> {
    let solo = await this.execute(this.once.script);
    this.#treatCachesAsNoise(solo);
    if (!this.isAsUsual(solo)) {
      this.#point = null;
      solo = await this.execute(this.once.script);
    }
    await this.harness.sleep(APART_US);
    let again = await this.execute(this.once.script);
    this.#treatCachesAsNoise(again);
    if (!this.isAsUsual(solo) || !this.isAsUsual(again)) {
      this.#alwaysBoots = true;
      [solo, again] = [await this.execute(this.once.script), await this.execute(this.once.script)];
    }
    this.noise.learn(solo.change, again.change);
    // Repeat until the number of messages is stable, because the first executions may fill the programs' caches.
    for (
      let i = 0;
      i < this.harness.pace.limits.warmUpsMax && messagesOf(solo).length !== messagesOf(again).length;
      i++
    )
      [solo, again] = [again, await this.execute(this.once.script)];
    this.#usual = messagesOf(again);
    this.#references.set(this.once.key, again);
    return again;
  }

  /**
   * True if this execution of the request under test has the same status and row counts as in the flow's first pass.
   */
  isAsUsual({ sent, change }: Execution): boolean {
    const isSame = rowCountsOf(change, this.noise) === rowCountsOf(this.profile.change, this.noise);
    return sent[0]!.response!.status === this.profile.status && isSame;
  }

  /** Makes the next execution begin with a restart of the programs. */
  reboot(): void {
    this.#mustBoot = true;
  }

  async execute(script: Script): Promise<Execution> {
    const startUs = this.harness.nowUs;
    let execution = await this.#executeOnce(script);
    for (let i = 0; i < RETRIES && execution.missed; i++) execution = await this.#executeOnce(script);
    // A 429 may come from a rate limiter that counts in memory, so restart the programs and try again.
    const isLimited = execution.sent.some(({ response }) => response?.status === TOO_MANY_REQUESTS);
    if (isLimited && !this.#alwaysBoots && !this.harness.hasStoredLimit) {
      this.reboot();
      execution = await this.#executeOnce(script);
    }
    const ageUs = startUs - execution.point.madeUs;
    if (ageUs > SHORT_US && this.#pointUsMax > SHORT_US && isLoggedOut(this.step, execution.sent[0]?.response)) {
      // The session's token may have expired, so replay the flow to get a new one.
      this.#point = null;
      execution = await this.#executeOnce(script);
      if (!isLoggedOut(this.step, execution.sent[0]?.response)) this.#pointUsMax = SHORT_US;
    }
    this.#parts.onExecution(execution);
    return execution;
  }

  async reference({ key, script }: Reference): Promise<Execution> {
    if (!this.#references.has(key)) this.#references.set(key, await this.execute(script));
    return this.#references.get(key)!;
  }

  forgetReferences(): void {
    for (const key of this.#references.keys()) if (key !== this.once.key) this.#references.delete(key);
  }

  effectOf(change: Change, isIgnored: Masks["isIgnored"]): Effect {
    return effectOf(change, { noise: this.noise, isIgnored });
  }

  /**
   * Compares the effect of an execution with those of the references. Returns null if it matches one of them. Before it
   * reports a mismatch, it repeats the references to learn which of their values are noise.
   */
  async mismatchOf(
    execution: Execution,
    references: readonly Reference[],
    { isIgnored, isMinor, onMinor }: Comparison,
  ): Promise<Mismatch | null> {
    const isIgnoredOrMinor: typeof isMinor = (collection, field) =>
      isIgnored(collection, field) || isMinor(collection, field);
    const compare = async (isLeftOut: typeof isMinor): Promise<Mismatch | null> => {
      const compared: Compared[] = [];
      let found: Effect = [];
      for (const each of references) {
        const effect = this.effectOf((await this.reference(each)).change, isLeftOut);
        found = this.effectOf(execution.change, isLeftOut);
        const difference = differenceOf(found, effect);
        if (difference === null) return null;
        compared.push({ label: each.label, effect, difference });
      }
      return { found, references: compared };
    };
    // In a table whose row count varies, the rows to compare are known only once the references have been executed
    // twice.
    const isUneven = execution.change.changed.some(({ collection }) => this.noise.collections.has(collection.name));
    if ((await compare(isIgnored)) === null && !isUneven) return null;
    const isSerious = (await compare(isIgnoredOrMinor)) !== null;
    const timesMax = isSerious ? this.harness.pace.limits.noiseRoundsMax : 1;
    // Selects the references to repeat. After a serious mismatch, that includes any from another replay of the flow,
    // whose generated values differ.
    const isDue = ({ key }: Reference): boolean =>
      (this.#learned.get(key) ?? 0) < timesMax || (isSerious && this.#references.get(key)?.point !== execution.point);
    for (const each of references.filter(isDue)) await this.#repeat(each, execution);
    // When confirming a finding, repeat the reference executions (such as the serial orders) several more times. An
    // effect that is random may be the same twice by chance, and must not be mistaken for a bug.
    const rounds = this.isConfirming ? this.harness.pace.limits.confirmationRounds : 0;
    for (let i = 0; i < rounds && (await compare(isIgnoredOrMinor)) !== null; i++)
      for (const each of references) await this.#repeat(each, execution);
    const whole = await compare(isIgnored);
    const serious = await compare(isIgnoredOrMinor);
    if (whole !== null && serious === null) onMinor(whole);
    return whole && serious;
  }

  /**
   * Repeats a reference execution, such as a serial order of the requests. Values that differ between its two results
   * are recorded as noise, which later comparisons ignore.
   */
  async #repeat(reference: Reference, compared: Execution): Promise<void> {
    const { key, script } = reference;
    this.#learned.set(key, (this.#learned.get(key) ?? 0) + 1);
    const first = await this.reference(reference);
    // If `compared` started from another replay of the flow's earlier steps, its generated keys differ from those of
    // `first`. Discard the saved starting point, so that the flow is replayed and such keys are learned as noise.
    if (first.point === this.#point && first.point !== compared.point) this.#point = null;
    await this.harness.pace.untilAfter(first.change.span!.endMs, APART_US);
    const second = await this.execute(script);
    if (statusesOf(first) === statusesOf(second)) this.noise.learn(first.change, second.change);
    this.#references.set(key, second);
  }

  /** Sends the steps serially. Each is sent after the previous step's response and background work have finished. */
  async inTurn(session: Session, steps: readonly Step[], bodyNumbers: readonly number[] = []): Promise<Sent[]> {
    const { harness } = this;
    const all: Sent[] = [];
    for (const [i, step] of steps.entries()) {
      if (i > 0) await this.settle();
      harness.tap.running = [i === 0 ? "A" : "B"];
      all.push(harness.send(step, session, { bodyNumber: bodyNumbers[i] ?? session.number }));
      await harness.responseOf(all[i]!);
    }
    return all;
  }

  /**
   * Sends the request under test, and waits until it is suspended at its message number `holdAt`. Afterwards `tap.held`
   * is null if the request sent no such message.
   */
  async sendHeld(session: Session, holdAt: number): Promise<Sent> {
    this.harness.tap.aim(holdAt, this.#usual);
    const sent = this.harness.send(this.step, session);
    await this.untilHeld(sent);
    return sent;
  }

  async untilHeld(sent: Sent): Promise<void> {
    const { harness } = this;
    const isHeld = (): boolean => harness.tap.held !== null;
    await harness.until(() => isHeld() || sent.response !== undefined, Number.POSITIVE_INFINITY);
    if (!isHeld()) await harness.untilQuiet(isHeld);
    // Wait longer for late work: a real worker may be slow to send the write at which to suspend.
    if (this.profile.isLate || harness.tap.missed?.statement.writes.length)
      await harness.until(isHeld, harness.settleUs);
    // Let work that does not depend on the suspended message proceed, such as sending the response.
    if (isHeld()) await harness.sleep(5_000);
  }

  async settle(): Promise<void> {
    await this.harness.untilQuiet();
    if (this.#isLate) await this.harness.sleep(this.harness.settleUs);
    if (this.isConfirming) await this.harness.pace.untilPolled(this.#isLate);
    await this.harness.untilUp();
  }

  /**
   * Treats caches that only the first execution fills as noise. They are not worth a slow restart for every execution.
   */
  #treatCachesAsNoise({ change }: Execution): void {
    if (!this.harness.pace.rules.avoidsBoots) return;
    for (const name of cachesFilledBy(this.profile, change)) this.noise.collections.add(name);
  }

  async #executeOnce(script: Script): Promise<Execution> {
    const { harness } = this;
    const point = await this.#begin();
    const crashed = harness.crashes.length;
    const startMs = harness.nowMs;
    harness.tap.begin();
    const sent = await script(point.session);
    harness.tap.holdAt = null;
    harness.jobSteps?.during();
    harness.tap.release();
    for (const each of sent) await harness.responseOf(each);
    await this.settle();
    const log = harness.tap.end();
    const undecoded = new Map(harness.tap.undecoded);
    if (await harness.jobSteps?.catchUp(sent)) await this.settle();
    const leak = (await harness.untilClosed())
      ? undefined
      : harness.tap.transactions.find((each) => log.includes(each));
    if (leak !== undefined) await harness.kill(harness.programs);
    if (!(await harness.untilUp())) this.reboot();
    const change = changeOf(stateOf(point.snapshots), stateOf(await harness.read()), harness.spanOf(point, startMs));
    this.noise.observe(change);
    return {
      point,
      sent,
      change,
      log,
      undecoded,
      crashes: harness.crashes.slice(crashed),
      leak,
      missed: harness.tap.missed,
    };
  }

  async #begin(): Promise<Point> {
    const { harness, flow, index, initial, profiles } = this.#parts;
    const point = this.#point;
    const isUsable = point !== null && point.boots === harness.boots && harness.nowUs - point.madeUs < this.#pointUsMax;
    const boots =
      this.#alwaysBoots || this.#mustBoot || (await harness.needsBoot(isUsable ? point.snapshots : initial));
    this.#mustBoot = false;
    if (isUsable && !boots) {
      await harness.restore(point.snapshots, false);
      return point;
    }
    await harness.restore(initial, boots, "to replay");
    this.#point = await replayed(harness, flow.steps.slice(0, index), profiles, !boots);
    await harness.counters.moveTo("highest");
    if (this.#point === null) this.reboot();
    return this.#point ?? this.#begin();
  }
}
