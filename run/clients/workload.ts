/**
 * Drives the workload of a run: processes on client hosts, each with one outstanding operation, and the history that
 * they produce.
 *
 * An invocation is an event on the client's host. Its outcome is recorded in the event that completes it. After an
 * `info` outcome the process continues under a new number, as in Jepsen. A concurrent operation also gets a new number.
 * All numbers of one client are equal modulo the number of clients.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { requireOutcome } from "../definition/return-checks.ts";
import type { GivenOutcome, Outcome, PlannedOperation } from "../scenario.ts";
import { type CallRecord, settle, WAITS } from "./call-records.ts";
import { type Assignment, type ClientStage, retryPauseUs } from "./client-stage.ts";
import { entryOf, type CallEvent } from "./entry.ts";
import { forward, handOver, resume } from "./forwarding.ts";
import { LateReplies } from "./late-replies.ts";
import {
  type Call,
  describeWait,
  hasRoom,
  isIdle,
  isQuiet,
  isRequired,
  newProcess,
  newSlot,
  processOf,
  repeatLast,
  type Slot,
} from "./slot.ts";
import { ThrownErrors } from "./thrown.ts";
import type { SteeringClient } from "./steering-client.ts";

/**
 * The error text of an operation that a client declines, as a follower does. A liveness or final operation with this
 * error is not retried once another client has completed an operation with the same function and key.
 */
export const REFUSED = "refused by the participant";
export const isRefusal = (error?: string | null): boolean => error?.startsWith(REFUSED) === true;

export class Workload {
  readonly late: LateReplies = new LateReplies();
  readonly thrown: ThrownErrors = new ThrownErrors();
  readonly callRecords: CallRecord[] = [];
  readonly counts: { ok: number; fail: number; info: number } = { ok: 0, fail: 0, info: 0 };
  readonly #stage: ClientStage;
  readonly #slots: Slot[];
  readonly #events: HistoryEvent[] = [];
  #deadlineUs: number | undefined;
  #backOffUntilUs: number | undefined;
  /**
   * The operations that have succeeded in the current phase, if it requires success. Each is stored as "f key" and as
   * "f".
   */
  readonly #succeeded: Set<string> = new Set();
  #fulfilled = 0;
  /** The shared operations, which any free client may take, that are not taken yet. The next one is at the end. */
  #shared: PlannedOperation[] = [];
  /** The client that has taken a shared operation but not yet invoked it, or null. */
  #taker: Slot | null = null;
  /** The time from which the pause before the next shared operation is measured. */
  #sharedUs = 0;
  /** Called when a process has nothing left to do. */
  onIdle: (() => void) | null = null;
  /** Called for each entry of the history. All entries of one call have the same `record`. */
  onRecord: ((host: string, record: CallRecord, event: HistoryEvent) => void) | null = null;

  constructor(stage: ClientStage, hosts: readonly string[]) {
    this.#stage = stage;
    this.#slots = hosts.map(newSlot);
  }

  get history(): readonly HistoryEvent[] {
    return this.late.amended(this.#events);
  }

  /**
   * Sets the client of a host that has booted, or null if the host stays down. Operations that were outstanding in an
   * earlier boot stay pending forever. One that must succeed is invoked again.
   */
  setClient(place: number, client: SteeringClient | null): void {
    const slot = this.#slots[place]!;
    slot.client = client;
    if ([...slot.outstanding].some((call) => isRequired(slot, call))) repeatLast(slot);
    if (slot.outstanding.size + slot.detached.size > 0) slot.process = newProcess(slot);
    slot.outstanding.clear();
    slot.detached.clear();
    slot.waiting = [];
    slot.isRetired = client === null;
    this.late.forget(slot.host);
    this.#scheduleNext(slot);
    this.#offerShared();
  }

  /** True if the client at index `place` was removed, because its host stays down. */
  isRetired(place: number): boolean {
    return this.#slots[place]!.isRetired === true;
  }

  /** Starts a new phase by replacing each client's queue with its share of `operations`. */
  assign(operations: readonly PlannedOperation[], options: Assignment): void {
    this.#deadlineUs = options.deadlineUs;
    this.#backOffUntilUs = options.backOffUntilUs;
    this.#succeeded.clear();
    this.#fulfilled = 0;
    const queues: PlannedOperation[][] = this.#slots.map(() => []);
    for (const each of operations) if (!each.isShared) queues[each.process % this.#slots.length]!.push(each);
    this.#shared = operations.filter(({ isShared }) => isShared).reverse();
    this.#taker = null;
    this.#sharedUs = this.#stage.nowUs();
    this.#slots.forEach((slot, i) => {
      const wasIdle = isIdle(slot);
      slot.queue = queues[i]!;
      slot.next = 0;
      slot.phase++;
      slot.mustSucceed = options.mustSucceed;
      if (wasIdle || slot.dueUs > (options.beginByUs ?? Infinity)) this.#scheduleNext(slot);
    });
    this.#offerShared();
  }

  handOver(from: number, to: number): void {
    handOver(this.#slots[from]!, this.#slots[to]!, (heir) => this.#scheduleNext(heir));
  }

  #offerShared(): void {
    const operation = this.#shared.at(-1);
    if (operation === undefined || this.#taker !== null) return;
    const free = this.#slots.filter((each) => isIdle(each) && hasRoom(each) && !each.isRetired);
    const slot = free.find(({ place }) => place >= operation.process) ?? free[0];
    if (slot === undefined) return;
    this.#shared.pop();
    this.#taker = slot;
    const queue = [{ ...operation, afterUs: Math.max(0, this.#sharedUs + operation.afterUs - this.#stage.nowUs()) }];
    while (this.#shared.at(-1)?.isConcurrent) queue.push(this.#shared.pop()!);
    slot.queue = queue;
    slot.next = 0;
    this.#scheduleNext(slot);
  }

  get backlog(): PlannedOperation[] {
    return this.#slots.flatMap(({ inbox }) => [...inbox]);
  }

  /** The number of operations of the current phase that had to succeed, and that need no further attempt. */
  get fulfilled(): number {
    return this.#fulfilled;
  }

  /** True when no process has an operation outstanding or waiting. */
  get isIdle(): boolean {
    return this.#shared.length === 0 && this.#slots.every(isQuiet);
  }

  /**
   * Describes what each unfinished client is waiting for. If `hasCall` is true, omits clients that are between two
   * calls.
   */
  waiting(hasCall = false): string[] {
    const isWaiting = (slot: Slot): boolean =>
      hasCall ? slot.outstanding.size + slot.detached.size > 0 : !isQuiet(slot);
    return this.#slots.filter(isWaiting).map(describeWait);
  }

  /**
   * Returns the last error of each client that is retrying an operation. Other clients are omitted, because an error
   * from an earlier phase does not explain a call that hangs. Refusals are listed only if there is no other error.
   */
  lastErrors(): string[] {
    const errors = this.#slots.flatMap(({ retries, lastError }) => (retries > 0 && lastError) || []);
    return errors.every(isRefusal) ? errors : errors.filter((error) => !isRefusal(error));
  }

  #scheduleNext(slot: Slot, isRetry = false): void {
    const operation = slot.queue[slot.next];
    if (operation === undefined) {
      this.onIdle?.();
      return;
    }
    const nowUs = this.#stage.nowUs();
    // A retry repeats the operation's pause, but for at most half of the time left, so that the attempt can still
    // finish.
    const halfLeftUs = Math.max(0, Math.floor(((this.#deadlineUs ?? Number.POSITIVE_INFINITY) - nowUs) / 2));
    const pauseUs = isRetry
      ? Math.min(operation.afterUs, halfLeftUs) + retryPauseUs(this.#stage, slot.retries, this.#backOffUntilUs)
      : operation.atUs === undefined
        ? operation.afterUs
        : Math.max(0, operation.atUs - nowUs);
    const isFinal = this.#deadlineUs !== undefined;
    slot.dueUs = isRetry ? 0 : nowUs + pauseUs;
    this.#stage.schedule(slot.host, pauseUs, () => {
      // Ignore a timer left from an earlier phase if it would cut the pause before a final operation short.
      if (isFinal || this.#deadlineUs === undefined || this.#stage.nowUs() >= slot.dueUs) this.#invoke(slot);
    });
  }

  #invoke(slot: Slot): void {
    const operation = slot.queue[slot.next];
    // The queue may have been replaced since this was scheduled, or the client host may still be booting.
    if (operation === undefined || slot.outstanding.size > 0 || slot.client === null) return;
    if (!hasRoom(slot)) return void slot.waiting.push(() => this.#invoke(slot));
    const isInterrupted = this.#stage.interruptionOf?.(slot.host) ?? (() => false);
    const arrival = !slot.mustSucceed && (slot.client.load?.callsMax ?? 1) > 1 ? "open-loop" : undefined;
    this.#call(slot, { operation, process: processOf(slot), arrival }, isInterrupted);
    // Start the rest of a concurrent burst, unless operations must succeed: those are tried one at a time.
    while (slot.queue[slot.next]?.isConcurrent && !slot.mustSucceed && !isInterrupted())
      this.#call(slot, { operation: slot.queue[slot.next]!, process: newProcess(slot), arrival }, isInterrupted);
    if (arrival === undefined) return;
    for (const call of slot.outstanding) slot.detached.add(call);
    slot.outstanding.clear();
    this.#scheduleNext(slot);
    this.#offerShared();
  }

  /**
   * Invokes a script's operation immediately, and resolves to its completion. Call it in an event of the client's host.
   */
  invokeNow(operation: PlannedOperation): Promise<HistoryEvent> {
    const slot = this.#slots[operation.process]!;
    const process = slot.outstanding.size > 0 ? newProcess(slot) : slot.process;
    return new Promise((onEnd) => this.#call(slot, { operation, process, onEnd }, () => false));
  }

  #call(slot: Slot, given: Omit<Call, "record" | "phase">, isInterrupted: () => boolean): void {
    const { operation, refusers } = given;
    slot.invokedUs = this.#stage.nowUs();
    const sent = slot.client!.argumentOf ? { ...operation, value: slot.client!.argumentOf(operation) } : operation;
    const record = { operation: sent, isOfWorkload: !slot.mustSucceed, startUs: slot.invokedUs, endUs: slot.invokedUs };
    const call: Call = { ...given, record, phase: slot.phase };
    this.callRecords.push(record);
    if (!refusers) slot.next++;
    (refusers ? slot.detached : slot.outstanding).add(call);
    this.#record(slot, call, { type: "invoke" });
    if (slot === this.#taker && !refusers) {
      this.#taker = null;
      this.#sharedUs = slot.invokedUs;
      this.#offerShared();
    }
    const lost = (error: unknown): Outcome => {
      Object.assign(record, { isThrown: true, error: this.thrown.add(error) });
      call.thrown = String(error).split("\n", 1).join();
      return { type: "info", error: error instanceof Error ? error.name : String(error) };
    };
    let answer: Promise<Outcome>;
    try {
      // A client written in plain JavaScript may return a value that is not a promise.
      answer = Promise.resolve(slot.client!.invoke(operation));
    } catch (error) {
      answer = Promise.resolve(lost(error));
    }
    const uncaught = this.#stage.uncaughtOf(slot.host);
    // A process that is killed in the middle of an event still runs to the end of that event, so ignore its outcome.
    void answer.then(
      (outcome) => isInterrupted() || this.#take(slot, call, outcome, uncaught),
      (error: unknown) => isInterrupted() || this.#complete(slot, call, lost(error)),
    );
  }

  /**
   * Validates the outcome that a client returned, and completes the call. A malformed outcome is reported as an
   * uncaught error.
   */
  #take(slot: Slot, call: Call, outcome: Outcome, uncaught: (error: unknown) => void): void {
    let checked: GivenOutcome;
    try {
      checked = requireOutcome(outcome, `client().invoke(${call.operation.f})`);
    } catch (error) {
      uncaught(error);
      return;
    }
    this.#complete(slot, call, checked);
  }

  #expectLate(slot: Slot, call: Call, reported: "fail" | "info", late: Promise<Outcome>): void {
    const invocation = this.#events.findLast(({ type, process }) => type === "invoke" && process === call.process)!;
    const timedOut = { host: slot.host, invocation, timeout: this.#events.at(-1)! };
    const isInterrupted = this.#stage.interruptionOf?.(slot.host);
    const uncaught = this.#stage.uncaughtOf(slot.host);
    this.late.expect(timedOut);
    const take = (answer: Outcome): void => {
      const outcome = requireOutcome(answer, `client().invoke(${call.operation.f}).late`);
      if (isInterrupted?.() || outcome.type === "info" || outcome.type === reported) return;
      if (this.#stage.defers?.(slot.host, () => take(answer))) return;
      // After a `fail`, the client has reused its process number, so the late reply needs a new number.
      const process = reported === "fail" ? newProcess(slot) : call.process;
      this.counts[reported]--;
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
    if (outcome.type === "info" && call.process === slot.process) slot.process = newProcess(slot);
    const isDetached = slot.detached.delete(call);
    if (outcome.type === "fail" && isRefusal(outcome.error))
      forward(this.#stage, this.#slots, call, (...given) => this.#call(...given));
    resume(this.#stage, slot);
    if (isDetached) this.#offerShared();
    if (isDetached) this.onIdle?.();
    if (isDetached || slot.outstanding.size > 0) return;
    const isAgain = isRequired(slot, call) && !this.#isDone(slot, operation, outcome.type);
    if (isAgain) repeatLast(slot);
    else if (isRequired(slot, call)) this.#fulfilled++;
    slot.retries = isAgain ? slot.retries + 1 : 0;
    this.#scheduleNext(slot, isAgain);
    this.#offerShared();
  }

  #recordOutcome(slot: Slot, call: Call, outcome: GivenOutcome): void {
    this.counts[outcome.type]++;
    settle(call.record, outcome, this.#stage.nowUs());
    // Killing a host can unwind its program's stack with an error, which the program itself has not thrown.
    if (this.#stage.isDown?.(slot.host)) call.record.isThrown = false;
    this.#record(slot, call, outcome);
  }

  #isDone(slot: Slot, { f, key }: PlannedOperation, type: Outcome["type"]): boolean {
    if (type === "ok") this.#succeeded.add(`${f} ${key}`).add(f);
    if (!isRefusal(slot.lastError)) return type === "ok" || slot.lastError === WAITS;
    // If no other participant uses this key, none will ever complete it, so a success of the same function is enough.
    const isOwn = this.#slots.every((it) => it === slot || it.queue.every((each) => each.key !== key));
    return this.#succeeded.has(isOwn && slot.client?.load?.peers.length ? f : `${f} ${key}`);
  }

  #record(slot: Slot, call: Call, reported: CallEvent): void {
    const event = entryOf(call, reported, { index: this.#events.length, timeUs: this.#stage.nowUs() });
    this.#events.push(event);
    this.onRecord?.(slot.host, call.record, event);
    this.#stage.record(slot.host, event, reported.type === "ok" ? reported.result : undefined);
  }
}
