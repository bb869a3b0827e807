/**
 * `seedbed/transactions`: distributed transactions on the range store. See systems/transactions/docs/transactions.md.
 */
export { Cancellation } from "./cancellation.ts";
export type { TransactionClient, TransactionClientOptions, TransactionOptions } from "./client.ts";
export { transactionClient } from "./client.ts";
export { type EmbeddedStore, startEmbeddedStore } from "./embedded.ts";
export type { Encoding, ScanOptions } from "./encoding.ts";
export { AmbiguousCommitError, type RetryReason, TransactionRetryError, TransactionUsageError } from "./errors.ts";
export { LockError, type LockFailure, TransactionLimitError } from "./errors.ts";
export type { KeyValue, Locked, LockingTransaction, LockMode, Reader, Savepoint } from "./locking.ts";
export type { Session, SessionOptions, Waiting } from "./locking.ts";
export type { ClientLimits, ServiceLimits } from "./options.ts";
export { TRANSACTION_LIMITS } from "./protocol.ts";
export { transactionService } from "./service.ts";
export type { Isolation, Operations, Transaction } from "./transaction.ts";
