/**
 * The deadlock detector. There is one per cluster, in the memory of one leaseholder, and waiting sessions report to it
 * which locks they wait for.
 *
 * A report may be stale when it arrives, so a cycle counts only if its members confirm it. Each must confirm that it
 * holds the lock that the previous member waits for, and must echo a ticket (a timestamp from the detector) that is
 * later than all members' first reports. At the time of the oldest such ticket, all members were then waiting.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { requireValid, type Leaseholder } from "./leaseholder.ts";
import { EDGES_MAX, type LockName } from "./lock-messages.ts";
import type { RequestOf, Response } from "./protocol.ts";

const WAITS_MAX = 16_384;
/** A wait that has not been reported again for this long is assumed to have ended. */
const REPORT_LIFE_US = 1_000_000;

type Wait = RequestOf<"report"> & {
  /** When the session began to wait, as calculated from its first report. */
  readonly start: Timestamp;
  /**
   * When the first report of this wait arrived. `due` is when its first report with `isChecking` (a request for
   * deadlock detection) arrived.
   */
  readonly first: Timestamp;
  readonly due: Timestamp;
  readonly reportedUs: number;
};

export class DeadlockDetector {
  readonly #period: Leaseholder["period"];
  /** The current wait of each session, by session id, with the most recently reported last. */
  readonly #waits = new Map<Bytes, Wait>();

  constructor({ period }: Leaseholder) {
    this.#period = period;
  }

  serve(report: RequestOf<"report">): Promise<Response> {
    requireValid(Math.max(report.blockers.length, report.admitted.length) <= EDGES_MAX, "A report is too large.");
    return this.#period.read([], null, (): Response => {
      const ticket = this.#period.clock.now();
      const wait = this.#enter(report, ticket);
      const verdict = wait?.isChecking ? this.#verdictFor(wait) : "wait";
      return { kind: "verdict", verdict, ticket, questions: this.#questionsFor(report.waiter.session) };
    });
  }

  /**
   * Records a session's report of its wait, and drops expired waits. Returns null if the report is outdated or the
   * table is full.
   */
  #enter(report: RequestOf<"report">, now: Timestamp): Wait | null {
    const reportedUs = this.#period.host.clock.monotonicUs();
    for (const [session, wait] of this.#waits) {
      if (reportedUs - wait.reportedUs < REPORT_LIFE_US) break;
      this.#waits.delete(session);
    }
    const { session, number } = report.waiter;
    const known = this.#waits.get(session);
    if (known === undefined ? this.#waits.size >= WAITS_MAX : known.waiter.number > number) return null;
    const same = known?.waiter.number === number ? known : undefined;
    const start = same?.start ?? now - report.waitedUs;
    const wait = { ...report, start, first: same?.first ?? now, due: same?.isChecking ? same.due : now, reportedUs };
    this.#waits.delete(session);
    this.#waits.set(session, wait);
    return wait;
  }

  /**
   * Decides whether a session keeps waiting or is a deadlock victim. If it is in a cycle only because of its place in a
   * lock's queue, no victim is needed: it overtakes the waiters ahead of it.
   */
  #verdictFor(wait: Wait): "wait" | "overtake" | "deadlock" {
    if (wait.isQueued) return this.#cycleThrough(wait, () => true) === null ? "wait" : "overtake";
    const cycle = this.#cycleThrough(wait, (next, { number }) => !next.isQueued && next.admitted.includes(number));
    if (cycle === null) return "wait";
    const begun = Math.max(...cycle.map(({ first }) => first));
    if (cycle.some(({ ticket }) => ticket < begun)) return "wait";
    // As in Postgres, a session whose deadlock timeout expired before the cycle formed is not chosen as the victim.
    if (cycle.some(({ start }) => start > wait.due)) return "wait";
    // Remove the victim's wait, so that the other members of the cycle are not made victims too.
    this.#waits.delete(wait.waiter.session);
    return "deadlock";
  }

  /** Returns the members of a shortest cycle through `start` in the wait-for graph, or null if there is none. */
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
