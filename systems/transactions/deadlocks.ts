/**
 * The detector of deadlocks: one for the cluster, in the memory of one leaseholder. Waiters report whom they wait for.
 *
 * A report may be outdated when it arrives, so a cycle counts only if its members confirm it. Each has admitted to hold
 * the lock that the previous one waits for, and has returned a ticket that is younger than all their first reports. At
 * the time of the oldest such ticket, they were all waiting.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { demand, type Leaseholder } from "./leaseholder.ts";
import { EDGES_MAX, type LockName } from "./lock-messages.ts";
import type { RequestOf, Response } from "./protocol.ts";

const WAITS_MAX = 16_384;
/** A wait that is not reported for this long has ended. */
const REPORT_LIFE_US = 1_000_000;

type Wait = RequestOf<"report"> & {
  /** When the wait began, by its first report. */
  readonly start: Timestamp;
  /** The times of its first report, and of the first with `isChecking`. */
  readonly first: Timestamp;
  readonly due: Timestamp;
  readonly heardUs: number;
};

export class DeadlockDetector {
  readonly #tenure: Leaseholder["tenure"];
  /** By session, in the order of their last reports. */
  readonly #waits = new Map<Bytes, Wait>();

  constructor({ tenure }: Leaseholder) {
    this.#tenure = tenure;
  }

  serve(report: RequestOf<"report">): Promise<Response> {
    demand(Math.max(report.blockers.length, report.admitted.length) <= EDGES_MAX, "A report is too large.");
    return this.#tenure.read([], null, (): Response => {
      const ticket = this.#tenure.clock.now();
      const wait = this.#enter(report, ticket);
      const verdict = wait?.isChecking ? this.#judge(wait) : "wait";
      return { kind: "verdict", verdict, ticket, questions: this.#questionsFor(report.waiter.session) };
    });
  }

  /** Null if the report is outdated, or the table of waits is full. */
  #enter(report: RequestOf<"report">, now: Timestamp): Wait | null {
    const heardUs = this.#tenure.host.clock.monotonicUs();
    for (const [session, wait] of this.#waits) {
      if (heardUs - wait.heardUs < REPORT_LIFE_US) break;
      this.#waits.delete(session);
    }
    const { session, number } = report.waiter;
    const known = this.#waits.get(session);
    if (known === undefined ? this.#waits.size >= WAITS_MAX : known.waiter.number > number) return null;
    const same = known?.waiter.number === number ? known : undefined;
    const start = same?.start ?? now - report.waitedUs;
    const wait = { ...report, start, first: same?.first ?? now, due: same?.isChecking ? same.due : now, heardUs };
    this.#waits.delete(session);
    this.#waits.set(session, wait);
    return wait;
  }

  /** A cycle through a waiter that no holder blocks needs no victim: that waiter overtakes those ahead of it. */
  #judge(wait: Wait): "wait" | "overtake" | "deadlock" {
    if (wait.isQueued) return this.#cycleThrough(wait, () => true) === null ? "wait" : "overtake";
    const cycle = this.#cycleThrough(wait, (next, { number }) => !next.isQueued && next.admitted.includes(number));
    if (cycle === null) return "wait";
    const begun = Math.max(...cycle.map(({ first }) => first));
    if (cycle.some(({ ticket }) => ticket < begun)) return "wait";
    // As in Postgres, a waiter that was due before the cycle closed is not its victim.
    if (cycle.some(({ start }) => start > wait.due)) return "wait";
    // Without it, the other members find no cycle.
    this.#waits.delete(wait.waiter.session);
    return "deadlock";
  }

  /** The members of a shortest cycle. */
  #cycleThrough(start: Wait, isEdge: (next: Wait, lock: LockName) => boolean): Wait[] | null {
    const reachedFrom = new Map<Wait, Wait | null>([[start, null]]);
    for (const wait of reachedFrom.keys()) {
      for (const lock of wait.blockers) {
        const next = this.#waits.get(lock.session);
        if (next === undefined || !isEdge(next, lock)) continue;
        if (!reachedFrom.has(next)) reachedFrom.set(next, wait);
        if (next !== start) continue;
        const cycle: Wait[] = [];
        for (let member: Wait | null = wait; member !== null; member = reachedFrom.get(member)!) cycle.push(member);
        return cycle;
      }
    }
    return null;
  }

  #questionsFor(session: Bytes): number[] {
    const numbers = new Set<number>();
    for (const { blockers, isQueued } of this.#waits.values())
      for (const lock of isQueued ? [] : blockers) if (lock.session === session) numbers.add(lock.number);
    return [...numbers].slice(0, EDGES_MAX);
  }
}
