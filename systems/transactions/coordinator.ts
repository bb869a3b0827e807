/** What the parts of one transaction share in its client. */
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
  /** Where the client lists its open transactions, if the store has no other client. */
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

/** A random pause that doubles with each of the `count` earlier ones. */
export function backOff(host: Host, count: number): Promise<void> {
  const pauseUs = Math.min(PAUSE_US_MIN << Math.min(count, 16), PAUSE_US_MAX);
  return host.timers.sleep(host.random.between(pauseUs / 2, pauseUs));
}

/** The time that one read or commit may spend on other transactions. */
export class Patience {
  readonly #host: Host;
  readonly #untilUs: number;
  #pauses = 0;

  constructor({ host, limits }: Pick<Coordinator, "host" | "limits">) {
    this.#host = host;
    this.#untilUs = host.clock.monotonicUs() + limits.timeoutUs;
  }

  /** Throws TransactionRetryError once the time is over. */
  check(): void {
    if (this.#host.clock.monotonicUs() >= this.#untilUs) throw new TransactionRetryError("timeout");
  }

  pause(): Promise<void> {
    return backOff(this.#host, this.#pauses++);
  }
}
