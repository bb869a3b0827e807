/** The transaction client, which begins transactions and retries them after retryable errors. */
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
  /** How string keys and values are encoded as bytes. Default: "utf8". */
  readonly encoding?: Encoding;
};

export type TransactionOptions = {
  /** The transaction's isolation level. Default: "serializable". */
  readonly isolation?: Isolation;
};

export type TransactionClient = {
  /**
   * Begins a transaction. This sends no request, and the transaction stores nothing on the servers until it commits.
   */
  begin(options?: TransactionOptions): Transaction;
  /**
   * Runs `body` in a transaction and commits it. After a TransactionRetryError it retries, for up to `attemptsMax`
   * attempts, so `body` should have no other side effects. Any other error is rethrown, including AmbiguousCommitError.
   */
  run<T>(body: (transaction: Operations) => T | Promise<T>, options?: TransactionOptions): Promise<T>;
  /** Opens a session, whose transactions can lock keys. This sends no request. */
  session(options?: SessionOptions): Session;
};

/**
 * Returns a transaction client. The client coordinates its own transactions, so its clock must stay within the
 * cluster's maximum offset. Throws RangeError for invalid options.
 */
export function transactionClient(
  host: Host,
  router: Router,
  options: TransactionClientOptions = {},
): TransactionClient {
  return trackingClient(host, router, options, null);
}

/** Returns a transaction client that registers its open transactions in `open`, unless that is null. */
export function trackingClient(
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
      // Every retry keeps the first attempt's start time as its priority. Older transactions win conflicts, so it
      // eventually succeeds.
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
