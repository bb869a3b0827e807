/** The transactional store embedded in one program, as a single-node cluster. */
import type { Host } from "../../sim/host.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { EngineOptions } from "../ranges/options.ts";
import type { Router } from "../ranges/service.ts";
import { SOLE_TIMEOUT_US, startSoleNode } from "../ranges/sole.ts";
import { type TransactionClient, type TransactionClientOptions, trackingClient } from "./client.ts";
import { commitInParts, recoverParts } from "./commit-in-parts.ts";
import type { Leaseholder } from "./leaseholder.ts";
import { OpenTransactions } from "./open-transactions.ts";
import { serviceWithRetention } from "./service.ts";

export type EmbeddedStore = { readonly router: Router; readonly db: TransactionClient };

/**
 * Client limits for an embedded store. Heartbeats can be rare, because the client cannot crash without the store, and a
 * restart expires its transactions.
 */
const CLIENT_LIMITS = { heartbeatUs: 60_000_000, timeoutUs: SOLE_TIMEOUT_US };
/**
 * Service limits for an embedded store. The retention time is short, because old versions are also kept as long as an
 * open transaction needs them.
 */
const SERVICE_LIMITS = { retentionUs: 1_000_000, sweepUs: 10_000_000, historyBytesMax: 268_435_456 };
/** A transaction that stays open longer than this no longer delays garbage collection, and may fail with `too-old`. */
const OPEN_US_MAX = 3_600_000_000;

/**
 * Creates or recovers an embedded transactional store in the folder /ranges of the host's disk. It opens no port, and
 * its timestamps are not wall-clock time. With `engine`, rows are kept on disk instead of in memory. Rejects with
 * RangeError for invalid options, damaged data, or the data of another node.
 */
export async function startEmbeddedStore(
  host: Host,
  options: TransactionClientOptions = {},
  engine?: EngineOptions,
): Promise<EmbeddedStore> {
  const open = new OpenTransactions();
  const oldestNeeded = (now: Timestamp): Timestamp => {
    let oldest = now;
    for (const { priority } of open.all()) if (priority > now - OPEN_US_MAX) oldest = Math.min(oldest, priority);
    return oldest;
  };
  const onOpen = (holder: Leaseholder): void => {
    recoverParts(holder);
    open.commitInParts = (commit) => commitInParts(holder, commit);
  };
  const { router } = await startSoleNode(host, [serviceWithRetention(SERVICE_LIMITS, oldestNeeded, onOpen)], engine);
  return { router, db: trackingClient(host, router, { ...CLIENT_LIMITS, ...options }, open) };
}
