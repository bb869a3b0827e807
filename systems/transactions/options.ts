/** The limits of the transaction service and of its clients, with their defaults. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { checkInteger } from "../ranges/options.ts";
import { TRANSACTION_LIMITS } from "./protocol.ts";

export type ServiceLimits = {
  /** How long an overwritten version is kept, which limits how long a transaction can last. Default: 60 s. */
  readonly retentionUs: number;
  /**
   * The interval between scans of a range that clean up old versions, transaction records and intents. Default: 5 s.
   */
  readonly sweepUs: number;
  /** Maximum number of keys in the timestamp cache of one range. Default: 8,192. */
  readonly cacheEntriesMax: number;
  /** Writes to a key are refused while its versions exceed this size. Default: 16 MiB. */
  readonly historyBytesMax: number;
  /** Maximum number of locks that one node holds at a time. Default: 2,097,152. */
  readonly locksMax: number;
};

export type ClientLimits = {
  /** How long one read or commit waits for other transactions. Default: 10 s. */
  readonly timeoutUs: number;
  /**
   * The interval between a committing transaction's heartbeats. After four are missed, other transactions may abort it.
   * Default: 0.5 s.
   */
  readonly heartbeatUs: number;
  /** Maximum number of times that `run` attempts a transaction. Default: 20. */
  readonly attemptsMax: number;
  /**
   * Maximum size of a transaction's list of read keys. Beyond it, they are tracked as one span from the first key to
   * the last. Default: 64 KiB.
   */
  readonly readBytesMax: number;
  /**
   * Maximum size of the writes in one request. A larger transaction uses several requests, and its record lists key
   * spans instead of keys. Default: 512 KiB.
   */
  readonly requestBytesMax: number;
};

const SERVICE_LIMITS: ServiceLimits = {
  retentionUs: 60_000_000,
  sweepUs: 5_000_000,
  cacheEntriesMax: 8_192,
  historyBytesMax: 16_777_216,
  locksMax: 2_097_152,
};

const CLIENT_LIMITS: ClientLimits = {
  timeoutUs: 10_000_000,
  heartbeatUs: 500_000,
  attemptsMax: 20,
  readBytesMax: 65_536,
  requestBytesMax: TRANSACTION_LIMITS.writtenBytes,
};

/** Upper limit for the option `readBytesMax`, because a commit sends its read spans and its writes in one message. */
const READ_BYTES_MAX = 262_144;
const HEARTBEAT_US_MAX = 60_000_000;

/** Validates the service's limits and fills in the defaults. Throws RangeError for an unknown or invalid limit. */
export function serviceLimitsOf(options: Partial<ServiceLimits>): ServiceLimits {
  refuseUnknown("transactionService", options, { defaults: SERVICE_LIMITS });
  return withDefaults(SERVICE_LIMITS, options);
}

/** Validates a client's limits and fills in the defaults. Throws RangeError for an unknown or invalid limit. */
export function clientLimitsOf(options: Partial<ClientLimits>): ClientLimits {
  refuseUnknown("The transaction client", options, { defaults: CLIENT_LIMITS, names: "encoding" });
  const limits = withDefaults(CLIENT_LIMITS, options);
  if (limits.readBytesMax > READ_BYTES_MAX) throw new RangeError(`readBytesMax must not exceed ${READ_BYTES_MAX}.`);
  if (limits.requestBytesMax > CLIENT_LIMITS.requestBytesMax)
    throw new RangeError(`requestBytesMax must not exceed ${CLIENT_LIMITS.requestBytesMax}.`);
  if (limits.heartbeatUs > HEARTBEAT_US_MAX) throw new RangeError(`heartbeatUs must not exceed ${HEARTBEAT_US_MAX}.`);
  return limits;
}

function withDefaults<Limits extends object>(defaults: Limits, options: Partial<Limits>): Limits {
  const limits = { ...defaults, ...options };
  for (const [name, value] of Object.entries(limits)) {
    checkInteger(name, value, 1);
  }
  return limits;
}
