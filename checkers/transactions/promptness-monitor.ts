/**
 * Checks that no lock or transaction expires in a run without faults, and that intents are resolved promptly. Expiry
 * and background cleanup exist for dead clients, and must not hide a missing release.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { LockRecords, TxnRecords } from "./record.ts";

/** The time allowed from a commit to the resolution of its intents: a few round trips and disk syncs. */
const RESOLVED_WITHIN_US = 300_000;

export class PromptnessMonitor implements Monitor<TxnRecords & LockRecords> {
  readonly name: string = "nothing-expires";
  readonly violations: Violation[] = [];
  readonly #committedUs = new Map<string, number>();
  /** The intents already resolved, as "txn key". Every replica reports the step, but only the first report counts. */
  readonly #resolved = new Set<string>();
  #judged = 0;

  readonly listens: Monitor<TxnRecords & LockRecords>["listens"] = {
    "txn.lock-table": (record, { timeUs }) => {
      if (record.kind === "lost" && record.cause === "expired")
        this.violations.push({ message: `a lock of the running session ${record.session} has expired.`, timeUs });
    },
    "txn.applied": ({ steps }, { timeUs }) => {
      this.#judged++;
      for (const step of steps) {
        if (step.kind === "record" && step.cause === "expired")
          this.violations.push({ message: `the record of ${step.txn} has expired while its client runs.`, timeUs });
        if (step.kind === "record" && step.status === "committed" && !this.#committedUs.has(step.txn))
          this.#committedUs.set(step.txn, timeUs);
        if (step.kind !== "resolved" || step.timestamp === null || this.#resolved.has(`${step.txn} ${step.key}`))
          continue;
        this.#resolved.add(`${step.txn} ${step.key}`);
        const lateUs = timeUs - (this.#committedUs.get(step.txn) ?? timeUs);
        if (lateUs > RESOLVED_WITHIN_US)
          this.violations.push({ message: `an intent of ${step.txn} outlasted its commit by ${lateUs} µs.`, timeUs });
      }
    },
  };

  judged(): number {
    return this.#judged;
  }
}
