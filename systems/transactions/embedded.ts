/** The transactional store inside one program, on a node that is its whole cluster. */
import type { Host } from "../../sim/host.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { EngineOptions } from "../ranges/options.ts";
import type { Router } from "../ranges/service.ts";
import { SOLE_TIMEOUT_US, startSoleNode } from "../ranges/sole.ts";
import { type TransactionClient, type TransactionClientOptions, listingClient } from "./client.ts";
import { commitInParts, recoverParts } from "./commit-in-parts.ts";
import type { Leaseholder } from "./leaseholder.ts";
import { OpenTransactions } from "./open-transactions.ts";
import { serviceKeeping } from "./service.ts";

export type EmbeddedStore = { readonly router: Router; readonly db: TransactionClient };

/** The client cannot end without the store, and a restart expires its transactions, so it may be silent for long. */
const CLIENT_LIMITS = { heartbeatUs: 60_000_000, timeoutUs: SOLE_TIMEOUT_US };
/** Old versions are kept for the open transactions, so they need little time beyond that. */
const SERVICE_LIMITS = { retentionUs: 1_000_000, sweepUs: 10_000_000, historyBytesMax: 268_435_456 };
/** A transaction that stays open for longer holds up no collection, and may fail with `too-old`. */
const OPEN_US_MAX = 3_600_000_000;

/**
 * Creates or recovers a store in the folder /ranges of the host's disk. It opens no port, and its timestamps are not
 * wall time. With `engine`, it keeps its rows on disk. Rejects with RangeError for invalid options, and for damaged or foreign data.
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
  const { router } = await startSoleNode(host, [serviceKeeping(SERVICE_LIMITS, oldestNeeded, onOpen)], engine);
  return { router, db: listingClient(host, router, { ...CLIENT_LIMITS, ...options }, open) };
}
