/**
 * Executes requests again and again from the state before one step of a flow, which is called A. Restoring the data is
 * enough unless the programs keep state in memory. Then they boot for every execution, and the flow is replayed.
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
import { type Lab, type Sent, type Snapshots, stateOf } from "./lab.ts";
import { cachesFilledBy, isLoggedOut, type Point, type Profile, replayed, TOO_MANY_REQUESTS } from "./profile.ts";
import type { Message } from "./tap.ts";

export type BenchParts = {
  readonly lab: Lab;
  readonly flow: Flow;
  readonly index: number;
  readonly profiles: readonly Profile[];
  /** The data before the flow, and what the programs change by themselves. */
  readonly initial: Snapshots;
  readonly idle: Change;
  /** For the confirmation of a finding: starts with a boot, and waits longer. */
  readonly isConfirming: boolean;
  readonly onExecution: (execution: Execution) => void;
};

/** Tokens expire, often after 5 or 15 minutes. */
export const POINT_US_MAX = 200_000_000;
const SHORT_US = 20_000_000;
/** So that times which are rounded to seconds differ. */
const APART_US = 1_100_000;
/** How often to repeat an execution that misses its hold. */
const RETRIES = 2;

export class Bench {
  readonly lab: Lab;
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
  /** The findings in times or in data that expires, which the longer waits of a confirmation can hide. */
  readonly timeSensitive: Set<string> = new Set();
  readonly #parts: BenchParts;
  readonly #references: Map<string, Execution> = new Map();
  /** How often the noise of each reference was learned. */
  readonly #learned: Map<string, number> = new Map();
  #usual: readonly Message[] = [];
  #point: Point | null;
  #mustBoot: boolean;
  /** Whether the programs boot for every execution. */
  #alwaysBoots = false;
  /** Whether to wait for work that goes on after the programs have fallen silent. */
  #isLate: boolean;
  #pointUsMax = POINT_US_MAX;

  constructor(parts: BenchParts) {
    const { lab, flow, index, profiles, idle, isConfirming } = parts;
    this.#parts = parts;
    [this.lab, this.flow, this.step] = [lab, flow, flow.steps[index]!];
    this.route = routeOfStep(this.step);
    [this.profiles, this.profile] = [profiles, profiles[index]!];
    this.#isLate = (isConfirming && lab.pace.rules.confirmsSlowly) || this.profile.isLate;
    this.#point = this.profile.point;
    this.isConfirming = isConfirming;
    this.#mustBoot = isConfirming;
    this.noise.learn(idle, changeOf([], []));
  }

  /** The wait after a fault that a finding rests on. */
  get recoveryUs(): number {
    return this.isConfirming ? this.lab.pace.limits.patienceUs : this.lab.recoveryUs;
  }

  get alwaysBoots(): boolean {
    return this.#alwaysBoots;
  }

  /** Does work that also waits for what is late in `partner`, or with `boots` boots for every execution. */
  with<T>(needs: { readonly partner?: Profile; readonly boots?: true }, work: () => Promise<T>): Promise<T> {
    const isLate = this.#isLate;
    const alwaysBoots = this.#alwaysBoots;
    [this.#isLate, this.#alwaysBoots] = [isLate || needs.partner?.isLate === true, alwaysBoots || needs.boots === true];
    return work().finally(() => ([this.#isLate, this.#alwaysBoots] = [isLate, alwaysBoots]));
  }

  /** Executes A alone, finds out what it takes to repeat that, and learns its noise. */
  async open(): Promise<Execution> {
    let solo = await this.execute(this.once.script);
    this.#excuseCaches(solo);
    if (!this.isAsUsual(solo)) {
      this.#point = null;
      solo = await this.execute(this.once.script);
    }
    await this.lab.sleep(APART_US);
    let again = await this.execute(this.once.script);
    this.#excuseCaches(again);
    if (!this.isAsUsual(solo) || !this.isAsUsual(again)) {
      this.#alwaysBoots = true;
      [solo, again] = [await this.execute(this.once.script), await this.execute(this.once.script)];
    }
    this.noise.learn(solo.change, again.change);
    // Programs may fill their caches first.
    for (let i = 0; i < this.lab.pace.limits.warmUpsMax && messagesOf(solo).length !== messagesOf(again).length; i++)
      [solo, again] = [again, await this.execute(this.once.script)];
    this.#usual = messagesOf(again);
    this.#references.set(this.once.key, again);
    return again;
  }

  /** Whether A alone has the same status and row counts as in the first pass. */
  isAsUsual({ sent, change }: Execution): boolean {
    const isSame = rowCountsOf(change, this.noise) === rowCountsOf(this.profile.change, this.noise);
    return sent[0]!.response!.status === this.profile.status && isSame;
  }

  /** Makes the next execution start from a boot. */
  reboot(): void {
    this.#mustBoot = true;
  }

  async execute(script: Script): Promise<Execution> {
    const startUs = this.lab.nowUs;
    let execution = await this.#executeOnce(script);
    for (let i = 0; i < RETRIES && execution.missed; i++) execution = await this.#executeOnce(script);
    // A rate limiter counts in memory.
    const isLimited = execution.sent.some(({ response }) => response?.status === TOO_MANY_REQUESTS);
    if (isLimited && !this.#alwaysBoots && !this.lab.hasStoredLimit) {
      this.reboot();
      execution = await this.#executeOnce(script);
    }
    const ageUs = startUs - execution.point.madeUs;
    if (ageUs > SHORT_US && this.#pointUsMax > SHORT_US && isLoggedOut(this.step, execution.sent[0]?.response)) {
      // Perhaps its token has expired.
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

  /** Null if the execution has the effect of one of the references. Before it says otherwise, it learns their noise. */
  async mismatchOf(
    execution: Execution,
    references: readonly Reference[],
    { isIgnored, isMinor, onMinor }: Comparison,
  ): Promise<Mismatch | null> {
    const isExcused: typeof isMinor = (collection, field) => isIgnored(collection, field) || isMinor(collection, field);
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
    // Which of such rows count is known only for references that were executed twice.
    const isUneven = execution.change.changed.some(({ collection }) => this.noise.collections.has(collection.name));
    if ((await compare(isIgnored)) === null && !isUneven) return null;
    const isSerious = (await compare(isExcused)) !== null;
    const timesMax = isSerious ? this.lab.pace.limits.noiseRoundsMax : 1;
    // A reference from another replay of the flow always has noise left to learn.
    const isDue = ({ key }: Reference): boolean =>
      (this.#learned.get(key) ?? 0) < timesMax || (isSerious && this.#references.get(key)?.point !== execution.point);
    for (const each of references.filter(isDue)) {
      this.#learned.set(each.key, (this.#learned.get(each.key) ?? 0) + 1);
      const first = await this.reference(each);
      // Each replay of the flow generates other keys.
      if (first.point === this.#point && first.point !== execution.point) this.#point = null;
      await this.lab.pace.untilAfter(first.change.span!.endMs, APART_US);
      const second = await this.execute(each.script);
      if (statusesOf(first) === statusesOf(second)) this.noise.learn(first.change, second.change);
      this.#references.set(each.key, second);
    }
    const whole = await compare(isIgnored);
    const serious = await compare(isExcused);
    if (whole !== null && serious === null) onMinor(whole);
    return whole && serious;
  }

  /** Sends each step when the work of the one before is done. */
  async inTurn(session: Session, steps: readonly Step[], bodyNumbers: readonly number[] = []): Promise<Sent[]> {
    const { lab } = this;
    const all: Sent[] = [];
    for (const [i, step] of steps.entries()) {
      if (i > 0) await this.settle();
      lab.tap.running = [i === 0 ? "A" : "B"];
      all.push(lab.send(step, session, { bodyNumber: bodyNumbers[i] ?? session.number }));
      await lab.responseOf(all[i]!);
    }
    return all;
  }

  /** Sends A, and waits until its message with this number is held. `tap.held` is null if it has no such message. */
  async sendHeld(session: Session, holdAt: number): Promise<Sent> {
    this.lab.tap.aim(holdAt, this.#usual);
    const sent = this.lab.send(this.step, session);
    await this.untilHeld(sent);
    return sent;
  }

  async untilHeld(sent: Sent): Promise<void> {
    const { lab } = this;
    const isHeld = (): boolean => lab.tap.held !== null;
    await lab.until(() => isHeld() || sent.response !== undefined, Number.POSITIVE_INFINITY);
    if (!isHeld()) await lab.untilQuiet(isHeld);
    // A real worker may be slow to send the write that is to be held.
    if (this.profile.isLate || lab.tap.missed?.statement.writes.length) await lab.until(isHeld, lab.settleUs);
    // What does not wait for the held message goes on, such as a response.
    if (isHeld()) await lab.sleep(5_000);
  }

  async settle(): Promise<void> {
    await this.lab.untilQuiet();
    if (this.#isLate) await this.lab.sleep(this.lab.settleUs);
    if (this.isConfirming) await this.lab.pace.untilPolled(this.#isLate);
    await this.lab.untilUp();
  }

  /** Filling a cache once is not worth a costly boot for every execution. */
  #excuseCaches({ change }: Execution): void {
    if (!this.lab.pace.rules.avoidsBoots) return;
    for (const name of cachesFilledBy(this.profile, change)) this.noise.collections.add(name);
  }

  async #executeOnce(script: Script): Promise<Execution> {
    const { lab } = this;
    const point = await this.#begin();
    const crashed = lab.crashes.length;
    const startMs = lab.nowMs;
    lab.tap.begin();
    const sent = await script(point.session);
    lab.tap.holdAt = null;
    lab.jobSteps?.during();
    lab.tap.release();
    for (const each of sent) await lab.responseOf(each);
    await this.settle();
    const log = lab.tap.end();
    const undecoded = new Map(lab.tap.undecoded);
    if (await lab.jobSteps?.catchUp(sent)) await this.settle();
    const leak = (await lab.untilClosed()) ? undefined : lab.tap.transactions.find((each) => log.includes(each));
    if (leak !== undefined) await lab.kill(lab.programs);
    if (!(await lab.untilUp())) this.reboot();
    const change = changeOf(stateOf(point.snapshots), stateOf(await lab.read()), lab.spanOf(point, startMs));
    this.noise.observe(change);
    return { point, sent, change, log, undecoded, crashes: lab.crashes.slice(crashed), leak, missed: lab.tap.missed };
  }

  async #begin(): Promise<Point> {
    const { lab, flow, index, initial, profiles } = this.#parts;
    const point = this.#point;
    const isUsable = point !== null && point.boots === lab.boots && lab.nowUs - point.madeUs < this.#pointUsMax;
    const boots = this.#alwaysBoots || this.#mustBoot || (await lab.needsBoot(isUsable ? point.snapshots : initial));
    this.#mustBoot = false;
    if (isUsable && !boots) {
      await lab.restore(point.snapshots, false);
      return point;
    }
    await lab.restore(initial, boots, "to replay");
    this.#point = await replayed(lab, flow.steps.slice(0, index), profiles, !boots);
    await lab.counters.moveTo("highest");
    if (this.#point === null) this.reboot();
    return this.#point ?? this.#begin();
  }
}
