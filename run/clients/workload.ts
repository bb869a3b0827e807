/**
 * The workload of a run: processes on client hosts, each with one outstanding operation, and the history they leave.
 *
 * An invocation is an event of the client's host; what it was told is recorded in the event that settles it. After an
 * `info` the process goes on under a new number, as Jepsen's do. A concurrent operation has a new number too. All
 * numbers of one client are equal modulo the number of clients.
 */
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { resemblesResult } from "../../checkers/results.ts";
import { requireOutcome } from "../definition/return-checks.ts";
import type { Client, GivenOutcome, Outcome, PlannedOperation } from "../scenario.ts";
import { type CallFate, settle } from "./call-fates.ts";
import { type ClientStage, retryPauseUs } from "./client-stage.ts";
import { LateAnswers } from "./late-answers.ts";
import { type Call, describeWait, isIdle, type Slot } from "./slot.ts";
import { ThrownErrors } from "./thrown.ts";

type Assignment = {
  /** An operation is tried again until it is `ok`. */
  readonly mustSucceed: boolean;
  /** For the final operations, whose pauses are kept in full, and shortened only for a retry. */
  readonly deadlineUs?: number | undefined;
  /** The deadline for retries that back off. */
  readonly backOffUntilUs?: number | undefined;
};

/**
 * The error of an operation that this client declines, as a follower does. Such a liveness or final operation is not
 * repeated once another client has completed one with the same function and key.
 */
export const REFUSED = "refused by the participant";

export class Workload {
  readonly late: LateAnswers = new LateAnswers();
  readonly thrown: ThrownErrors = new ThrownErrors();
  readonly fates: CallFate[] = [];
  readonly counts: { ok: number; fail: number; info: number } = { ok: 0, fail: 0, info: 0 };
  readonly #stage: ClientStage;
  readonly #slots: Slot[];
  readonly #events: HistoryEvent[] = [];
  #deadlineUs: number | undefined;
  #backOffUntilUs: number | undefined;
  /** The functions and keys of the operations that had to succeed and did, since the last assignment. */
  readonly #succeeded: Set<string> = new Set();
  /** The shared operations that no process has taken, the next one last. */
  #shared: PlannedOperation[] = [];
  /** The process that has taken a shared operation, until it invokes that. */
  #taker: Slot | null = null;
  /** When the pause of the next shared operation began. */
  #sharedUs = 0;
  /** Called when a process has nothing left to do. */
  onIdle: (() => void) | null = null;

  constructor(stage: ClientStage, hosts: readonly string[]) {
    this.#stage = stage;
    this.#slots = hosts.map((host, place) => ({
      host,
      place,
      client: null,
      process: place,
      processMax: place,
      queue: [],
      next: 0,
      mustSucceed: false,
      outstanding: new Set(),
      invokedUs: 0,
      lastError: null,
      retries: 0,
      dueUs: 0,
    }));
  }

  get history(): readonly HistoryEvent[] {
    return this.late.amended(this.#events);
  }

  /** The client host of a process has booted. What an earlier boot had outstanding stays pending forever. */
  setClient(place: number, client: Client): void {
    const slot = this.#slots[place]!;
    slot.client = client;
    if (slot.outstanding.size > 0) slot.process = this.#newProcess(slot);
    slot.outstanding.clear();
    this.late.forget(slot.host);
    this.#scheduleNext(slot);
    this.#offerShared();
  }

  /** Gives each process its next operations. */
  assign(operations: readonly PlannedOperation[], options: Assignment): void {
    this.#deadlineUs = options.deadlineUs;
    this.#backOffUntilUs = options.backOffUntilUs;
    this.#succeeded.clear();
    const queues: PlannedOperation[][] = this.#slots.map(() => []);
    for (const each of operations) if (!each.isShared) queues[each.process % this.#slots.length]!.push(each);
    this.#shared = operations.filter(({ isShared }) => isShared).reverse();
    this.#taker = null;
    this.#sharedUs = this.#stage.nowUs();
    this.#slots.forEach((slot, i) => {
      const wasIdle = isIdle(slot);
      slot.queue = queues[i]!;
      slot.next = 0;
      slot.mustSucceed = options.mustSucceed;
      if (wasIdle) this.#scheduleNext(slot);
    });
    this.#offerShared();
  }

  #offerShared(): void {
    const operation = this.#shared.at(-1);
    if (operation === undefined || this.#taker !== null) return;
    const slots = this.#slots;
    const slot = slots.find((each) => each.place >= operation.process && isIdle(each)) ?? slots.find(isIdle);
    if (slot === undefined) return;
    this.#shared.pop();
    this.#taker = slot;
    const queue = [{ ...operation, afterUs: Math.max(0, this.#sharedUs + operation.afterUs - this.#stage.nowUs()) }];
    while (this.#shared.at(-1)?.isConcurrent) queue.push(this.#shared.pop()!);
    slot.queue = queue;
    slot.next = 0;
    this.#scheduleNext(slot);
  }

  /** True when no process has an operation outstanding or waiting. */
  get isIdle(): boolean {
    return this.#shared.length === 0 && this.#slots.every(isIdle);
  }

  /** Who waits for what, for a run that is stuck. */
  waiting(): string[] {
    return this.#slots.filter((slot) => !isIdle(slot)).map(describeWait);
  }

  /** The errors with which operations keep failing. An error from an earlier phase says nothing about a call that hangs. */
  lastErrors(): string[] {
    const errors = this.#slots.flatMap(({ retries, lastError }) => (retries > 0 && lastError) || []);
    return errors.every((error) => error === REFUSED) ? errors : errors.filter((error) => error !== REFUSED);
  }

  #scheduleNext(slot: Slot, isRetry = false): void {
    const operation = slot.queue[slot.next];
    if (operation === undefined) {
      this.onIdle?.();
      return;
    }
    const nowUs = this.#stage.nowUs();
    // A retry repeats the pause, but a long one must leave time for the attempt.
    const halfLeftUs = Math.max(0, Math.floor(((this.#deadlineUs ?? Number.POSITIVE_INFINITY) - nowUs) / 2));
    const pauseUs = isRetry
      ? Math.min(operation.afterUs, halfLeftUs) + retryPauseUs(this.#stage, slot.retries, this.#backOffUntilUs)
      : operation.afterUs;
    const isFinal = this.#deadlineUs !== undefined;
    slot.dueUs = isRetry ? 0 : nowUs + pauseUs;
    this.#stage.schedule(slot.host, pauseUs, () => {
      // A timer that is left from an earlier phase must not cut the pause of a final operation short.
      if (isFinal || this.#deadlineUs === undefined || this.#stage.nowUs() >= slot.dueUs) this.#invoke(slot);
    });
  }

  #invoke(slot: Slot): void {
    const operation = slot.queue[slot.next];
    // The queue may have been replaced since this was scheduled, or the client host may still be booting.
    if (operation === undefined || slot.outstanding.size > 0 || slot.client === null) return;
    slot.invokedUs = this.#stage.nowUs();
    const isInterrupted = this.#stage.interruptionOf?.(slot.host) ?? (() => false);
    this.#call(slot, { operation, process: slot.process }, isInterrupted);
    // Operations that must succeed are repeated one by one.
    while (slot.queue[slot.next]?.isConcurrent && !slot.mustSucceed && !isInterrupted())
      this.#call(slot, { operation: slot.queue[slot.next]!, process: this.#newProcess(slot) }, isInterrupted);
  }

  /** Invokes a script's operation in this event of its client's host, and resolves to its completion. */
  invokeNow(operation: PlannedOperation): Promise<HistoryEvent> {
    const slot = this.#slots[operation.process]!;
    const process = slot.outstanding.size > 0 ? this.#newProcess(slot) : slot.process;
    slot.invokedUs = this.#stage.nowUs();
    return new Promise((onEnd) => this.#call(slot, { operation, process, onEnd }, () => false));
  }

  #newProcess(slot: Slot): number {
    slot.processMax += this.#slots.length;
    return slot.processMax;
  }

  #call(slot: Slot, { operation, process, onEnd }: Omit<Call, "fate">, isInterrupted: () => boolean): void {
    const sent = slot.client!.argumentOf ? { ...operation, value: slot.client!.argumentOf(operation) } : operation;
    const fate = { operation: sent, isOfWorkload: !slot.mustSucceed, startUs: slot.invokedUs, endUs: slot.invokedUs };
    const call: Call = { operation, process, fate, onEnd };
    this.fates.push(fate);
    slot.next++;
    slot.outstanding.add(call);
    this.#record(slot, call, "invoke", sent.value);
    if (slot === this.#taker) {
      this.#taker = null;
      this.#sharedUs = slot.invokedUs;
      this.#offerShared();
    }
    const lost = (error: unknown): Outcome => {
      Object.assign(fate, { isThrown: true, error: this.thrown.add(error) });
      call.thrown = String(error).split("\n", 1).join();
      return { type: "info", error: error instanceof Error ? error.name : String(error) };
    };
    let answer: Promise<Outcome>;
    try {
      // In plain JavaScript it may be no promise.
      answer = Promise.resolve(slot.client!.invoke(operation));
    } catch (error) {
      answer = Promise.resolve(lost(error));
    }
    const uncaught = this.#stage.uncaughtOf(slot.host);
    // The code of a process that was killed in the middle of an event runs to the end of that event.
    void answer.then(
      (outcome) => isInterrupted() || this.#take(slot, call, outcome, uncaught),
      (error: unknown) => isInterrupted() || this.#complete(slot, call, lost(error)),
    );
  }

  /** An outcome that nobody can use ends the run. */
  #take(slot: Slot, call: Call, outcome: Outcome, uncaught: (error: unknown) => void): void {
    let sound: GivenOutcome;
    try {
      sound = requireOutcome(outcome, `client().invoke(${call.operation.f})`);
    } catch (error) {
      uncaught(error);
      return;
    }
    this.#complete(slot, call, sound);
  }

  #expectLate(slot: Slot, call: Call, said: "fail" | "info", late: Promise<Outcome>): void {
    const invocation = this.#events.findLast(({ type, process }) => type === "invoke" && process === call.process)!;
    const timedOut = { host: slot.host, invocation, timeout: this.#events.at(-1)! };
    const [isInterrupted, uncaught] = [this.#stage.interruptionOf?.(slot.host), this.#stage.uncaughtOf(slot.host)];
    this.late.expect(timedOut);
    const take = (answer: Outcome): void => {
      const outcome = requireOutcome(answer, `client().invoke(${call.operation.f}).late`);
      if (isInterrupted?.() || outcome.type === "info" || outcome.type === said) return;
      if (this.#stage.defers?.(slot.host, () => take(answer))) return;
      // After a `fail`, the client has gone on under the same number.
      const process = said === "fail" ? this.#newProcess(slot) : call.process;
      this.counts[said]--;
      this.#recordOutcome(slot, { ...call, process }, outcome);
      this.late.settle(timedOut, process);
    };
    void late.then(take, (error) => this.thrown.add(error)).then(() => this.late.settle(timedOut), uncaught);
  }

  #complete(slot: Slot, call: Call, outcome: GivenOutcome): void {
    if (this.#stage.defers?.(slot.host, () => this.#complete(slot, call, outcome))) return;
    const { operation } = call;
    slot.outstanding.delete(call);
    slot.lastError = outcome.type === "ok" ? null : (call.thrown ?? outcome.error ?? null);
    this.#recordOutcome(slot, call, outcome);
    call.onEnd?.(this.#events.at(-1)!);
    if ("late" in outcome && outcome.late !== undefined) this.#expectLate(slot, call, outcome.type, outcome.late);
    if (outcome.type === "info" && call.process === slot.process) slot.process = this.#newProcess(slot);
    if (slot.outstanding.size > 0) return;
    const isAgain =
      slot.mustSucceed && slot.queue[slot.next - 1] === operation && !this.#isDone(slot, operation, outcome.type);
    if (isAgain) slot.next--;
    slot.retries = isAgain ? slot.retries + 1 : 0;
    this.#scheduleNext(slot, isAgain);
    this.#offerShared();
  }

  #recordOutcome(slot: Slot, call: Call, outcome: GivenOutcome): void {
    this.counts[outcome.type]++;
    settle(call.fate, outcome, this.#stage.nowUs());
    if (outcome.type === "ok") this.#record(slot, call, "ok", outcome.value, outcome.result);
    else this.#record(slot, call, outcome.type, call.fate.operation.value, undefined, outcome.error);
  }

  #isDone({ lastError }: Slot, { f, key }: PlannedOperation, type: Outcome["type"]): boolean {
    if (type === "ok") this.#succeeded.add(`${f} ${key}`);
    return type === "ok" || (lastError === REFUSED && this.#succeeded.has(`${f} ${key}`));
  }

  #record(
    slot: Slot,
    { fate: { operation }, process }: Call,
    type: HistoryEvent["type"],
    reported: PlainJson | undefined,
    result?: PlainJson,
    error?: string,
  ): void {
    const index = this.#events.length;
    const timeUs = this.#stage.nowUs();
    const { f, key } = operation;
    const value = reported === undefined ? operation.value : reported;
    const event: { -readonly [Name in keyof HistoryEvent]: HistoryEvent[Name] } =
      key === undefined ? { index, timeUs, process, type, f, value } : { index, timeUs, process, type, f, key, value };
    if (result !== undefined) event.result = result;
    // The digest hashes only what the client reported, so this null does not change it.
    else if (reported === undefined && resemblesResult(f, value)) event.result = null;
    if (error !== undefined) event.error = error;
    this.#events.push(event);
    this.#stage.record(slot.host, event, result);
  }
}
