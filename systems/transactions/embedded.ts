/** The transactional store inside one program, on a node that is its whole cluster. */
import type { Host } from "../../sim/host.ts";
import type { Router } from "../ranges/service.ts";
import { SOLE_TIMEOUT_US, startSoleNode } from "../ranges/sole.ts";
import { type TransactionClient, type TransactionClientOptions, transactionClient } from "./client.ts";
import { transactionService } from "./service.ts";

export type EmbeddedStore = { readonly router: Router; readonly db: TransactionClient };

/** The client cannot end without the store, and a restart expires its transactions, so it may be silent for long. */
const CLIENT_LIMITS = { heartbeatUs: 60_000_000, timeoutUs: SOLE_TIMEOUT_US };

/**
 * Creates or recovers a store in the folder /ranges of the host's disk. It opens no port, and its timestamps are not
 * wall time. Rejects with RangeError for invalid options, and for damaged or foreign data.
 */
export async function startEmbeddedStore(host: Host, options: TransactionClientOptions = {}): Promise<EmbeddedStore> {
  const { router } = await startSoleNode(host, [transactionService({ sweepUs: 10_000_000 })]);
  return { router, db: transactionClient(host, router, { ...CLIENT_LIMITS, ...options }) };
}
