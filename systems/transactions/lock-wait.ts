/**
 * A session's wait for one locked key: the duration of each request, the timeout, and the reports to the deadlock
 * detector.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { LockError } from "./errors.ts";
import { DETECTOR_KEY, WAIT_US_MAX } from "./lock-messages.ts";
import type { Locker } from "./locker.ts";
import type { LockMode, Waiting } from "./locking.ts";
import type { Response } from "./protocol.ts";
import { bestEffort } from "./recovery.ts";
import { expected, send } from "./scatter.ts";

const DEADLOCK_US = 1_000_000;
/** Maximum pause before retrying a lock request that a busy range returned at once instead of letting it wait. */
const POSTPONED_US_MAX = 20_000;

type Waiter = { readonly key: Bytes; readonly number: number };
type Blocked = Extract<Response, { kind: "waiting" }>;
type Verdict = Omit<Extract<Response, { kind: "verdict" }>, "kind">;

export class LockWait {
  /**
   * True once the deadlock detector has found a cycle that depends on this waiter's place in the queue. It may then
   * overtake other waiters.
   */
  mayOvertake = false;
  readonly #locker: Locker;
  readonly #number: number;
  readonly #waiting: Waiting;
  readonly #startUs: number;
  #last: Verdict = { verdict: "wait", ticket: 0, questions: [] };
  #isReporting = false;
  #isOver = false;

  constructor(locker: Locker, { key, number }: Waiter, mode: LockMode | null, waiting: Waiting) {
    this.#locker = locker;
    this.#number = number;
    this.#waiting = waiting;
    this.#startUs = locker.client.host.clock.monotonicUs();
    locker.observe(() => ({ kind: "waiting", key, mode }));
  }

  /**
   * Returns how long the next lock request may wait on the server. That is kept short, because requests double as
   * heartbeats, and confirming a deadlock takes several.
   */
  nextUs(): number {
    const { deadlockUs = DEADLOCK_US, timeoutUs = Infinity } = this.#waiting;
    const { heartbeatUs } = this.#locker.client.limits;
    const waitedUs = this.#waitedUs();
    const us = Math.min(WAIT_US_MAX, heartbeatUs, Math.max(deadlockUs, waitedUs) / 4, timeoutUs - waitedUs);
    return Math.max(1, Math.ceil(us));
  }

  /**
   * Called when a request has waited and the key is still locked. Rejects with LockError after a deadlock or timeout,
   * and otherwise reports the wait to the deadlock detector.
   */
  async continueWaiting(blocked: Blocked): Promise<void> {
    const { host } = this.#locker.client;
    if (this.#last.verdict === "deadlock") {
      this.#locker.observe(() => ({ kind: "deadlock" }));
      throw new LockError("deadlock");
    }
    if (this.#waitedUs() >= (this.#waiting.timeoutUs ?? Infinity)) throw new LockError("timeout");
    // Report in the background, so that acquiring the lock never waits for the deadlock detector.
    host.spawn("lock-report", () => bestEffort(this.#report(blocked)));
    if (!blocked.isPostponed) return;
    host.mark("txn.lock-postponed");
    await host.timers.sleep(Math.min(this.nextUs(), POSTPONED_US_MAX));
  }

  end(): void {
    this.#isOver = true;
    this.#locker.observe(() => ({ kind: "resumed" }));
  }

  async #report({ blockers, isQueued }: Blocked): Promise<void> {
    if (this.#isOver || this.#isReporting || this.#last.verdict === "deadlock") return;
    const locker = this.#locker;
    const { ticket, questions } = this.#last;
    this.#isReporting = true;
    try {
      const response = await send(locker.client.router, DETECTOR_KEY, {
        kind: "report",
        waiter: { session: locker.id, number: this.#number },
        blockers,
        isQueued,
        ticket,
        admitted: questions.filter((number) => locker.holds(number)),
        waitedUs: this.#waitedUs(),
        // Count the next request's wait too, because the detector's verdict is acted on only after that request.
        isChecking: this.#waitedUs() + this.nextUs() >= (this.#waiting.deadlockUs ?? DEADLOCK_US),
      });
      this.#last = expected(response, "verdict");
      this.mayOvertake ||= this.#last.verdict === "overtake";
      if (this.#last.verdict === "overtake") locker.client.host.mark("txn.lock-overtakes");
    } finally {
      this.#isReporting = false;
    }
  }

  #waitedUs(): number {
    return this.#locker.client.host.clock.monotonicUs() - this.#startUs;
  }
}
