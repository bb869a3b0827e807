/** Begins transactions, and repeats those that must be retried. */
import type { Host } from "../../sim/host.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { Router } from "../ranges/service.ts";
import { backOff, type Coordinator } from "./coordinator.ts";
import type { Encoding } from "./encoding.ts";
import { TransactionRetryError } from "./errors.ts";
import type { Session, SessionOptions } from "./locking.ts";
import { type ClientLimits, clientLimitsOf } from "./options.ts";
import { LockingSession } from "./session.ts";
import { Attempt, type Isolation, isolationOf, type Operations, type Transaction } from "./transaction.ts";

export type TransactionClientOptions = Partial<ClientLimits> & {
  /** How keys and values become bytes. Default: "utf8". */
  readonly encoding?: Encoding;
};

export type TransactionOptions = {
  /** Default: "serializable". */
  readonly isolation?: Isolation;
};

export type TransactionClient = {
  /** Sends nothing, and holds nothing in the store until the commit. */
  begin(options?: TransactionOptions): Transaction;
  /**
   * Runs `body` in a transaction and commits it. After a TransactionRetryError it does so again, up to `attemptsMax`
   * times, so `body` should have no other effects. Any other error is passed on, AmbiguousCommitError included.
   */
  run<T>(body: (transaction: Operations) => T | Promise<T>, options?: TransactionOptions): Promise<T>;
  /** For transactions that lock keys. Sends nothing. */
  session(options?: SessionOptions): Session;
};

/** The client coordinates its transactions, so its clock must keep the offset bound. Throws RangeError for bad options. */
export function transactionClient(
  host: Host,
  router: Router,
  options: TransactionClientOptions = {},
): TransactionClient {
  return listingClient(host, router, options, null);
}

/** A client that keeps its open transactions in `open`. */
export function listingClient(
  host: Host,
  router: Router,
  options: TransactionClientOptions,
  open: Coordinator["open"],
): TransactionClient {
  const { encoding = "utf8", ...given } = options;
  if (encoding !== "utf8" && encoding !== "latin1") throw new RangeError('encoding must be "utf8" or "latin1".');
  const limits = clientLimitsOf(given);
  const newId = (): string => `${router.clock.now().toString(36)}.${host.random.uint32().toString(36)}`;
  const begin = (wanted: TransactionOptions, priority: Timestamp): Transaction =>
    new Attempt({ host, router, limits, open, self: { id: newId(), priority } }, isolationOf(wanted), encoding);
  return {
    session: (wanted = {}) => new LockingSession({ host, router, limits, open }, newId(), encoding, wanted),
    begin: (wanted = {}) => begin(wanted, router.clock.now()),
    run: async (body, wanted = {}) => {
      // Every attempt has the age of the first, so it wins its conflicts in the end.
      const priority = router.clock.now();
      for (let attempts = 1; ; attempts++) {
        const transaction = begin(wanted, priority);
        try {
          const result = await body(transaction);
          await transaction.commit();
          return result;
        } catch (error) {
          transaction.rollback();
          if (!(error instanceof TransactionRetryError) || attempts === limits.attemptsMax) throw error;
        }
        await backOff(host, attempts);
      }
    },
  };
}
