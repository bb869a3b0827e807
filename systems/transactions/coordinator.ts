/** The client-side context that the components of one transaction share. */
import type { CoordinatorRecord } from "../../checkers/transactions/record.ts";
import type { Host } from "../../sim/host.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { Router } from "../ranges/service.ts";
import { TransactionRetryError } from "./errors.ts";
import type { OpenTransactions } from "./open-transactions.ts";
import type { ClientLimits } from "./options.ts";
import type { Contender } from "./protocol.ts";

export type Coordinator = {
  readonly host: Host;
  readonly router: Router;
  readonly limits: ClientLimits;
  readonly self: Contender;
  /** The list of open transactions in an embedded store, which has only this client. Null for a distributed store. */
  readonly open: OpenTransactions | null;
};

type Step<Record = CoordinatorRecord> = Record extends unknown ? Omit<Record, "txn"> : never;

const PAUSE_US_MIN = 1_000;
const PAUSE_US_MAX = 64_000;

export function observeStep({ host, self }: Coordinator, step: Step): void {
  host.observe("txn.coordinator", (): CoordinatorRecord => ({ ...step, txn: self.id }));
}

export function noteOutcome(
  coordinator: Coordinator,
  outcome: "committed" | "aborted" | "ambiguous",
  timestamp: Timestamp,
): void {
  coordinator.open?.delete(coordinator.self);
  observeStep(coordinator, { kind: "outcome", outcome, timestamp });
}

/** Sleeps for a random time, with exponential backoff. `count` is the number of earlier attempts. */
export function backOff(host: Host, count: number): Promise<void> {
  const pauseUs = Math.min(PAUSE_US_MIN << Math.min(count, 16), PAUSE_US_MAX);
  return host.timers.sleep(host.random.between(pauseUs / 2, pauseUs));
}

/** The deadline and backoff of one read or commit while it waits for conflicting transactions. */
export class WaitDeadline {
  readonly #host: Host;
  readonly #untilUs: number;
  #pauses = 0;

  constructor({ host, limits }: Pick<Coordinator, "host" | "limits">) {
    this.#host = host;
    this.#untilUs = host.clock.monotonicUs() + limits.timeoutUs;
  }

  /** Throws TransactionRetryError if the deadline has passed. */
  check(): void {
    if (this.#host.clock.monotonicUs() >= this.#untilUs) throw new TransactionRetryError("timeout");
  }

  pause(): Promise<void> {
    return backOff(this.#host, this.#pauses++);
  }
}
