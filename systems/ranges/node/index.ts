/**
 * `seedbed/ranges/client`: connects an ordinary Node program to `seedbed serve ranges`. See
 * systems/ranges/docs/serve-ranges.md.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { randomUUID } from "node:crypto";
import { StartError } from "../../../runtime/real/errors.ts";
import { openClientHost } from "../../../runtime/real/host.ts";
import { addressText, readAddress } from "../../kit/single-port.ts";
import { type TransactionClient, transactionClient } from "../../transactions/index.ts";
import {
  type KvCollection,
  kvCollection,
  type LogCollection,
  logCollection,
  type ObjectCollection,
  objectCollection,
} from "../collections/index.ts";
import { type Admin, adminOf, openRouter, RangesError, type Router, type RouterOptions } from "../index.ts";
import { ADDRESS, CLUSTER, OFFSET_US_MAX } from "./defaults.ts";

export { AmbiguousCommitError, TransactionRetryError, TransactionUsageError } from "../../transactions/index.ts";
export { TrimmedError } from "../collections/index.ts";
export { PREFIXES, RangesError, wholeKey } from "../index.ts";

export type ConnectOptions = {
  /** The servers' `--cluster-name`. Default: "seedbed". */
  readonly cluster?: string;
  /** The contents of the servers' `--cluster-key-file`. */
  readonly clusterKey?: string | undefined;
  /** The servers' `--max-offset`. This machine's clock must stay within that bound too. Default: 250 ms. */
  readonly offsetUsMax?: number;
} & Pick<RouterOptions, "timeoutUs">;

/** A connection to a range store cluster. `kv`, `objects`, `logs` and `transactions` each have a separate key space. */
export type RangesClient = {
  readonly kv: KvCollection;
  readonly objects: ObjectCollection;
  readonly logs: LogCollection;
  readonly transactions: TransactionClient;
  readonly admin: Admin;
  /** Closes the connection, so that the process can exit. Requests in progress and later requests reject. */
  close(): void;
};

/**
 * Connects to a cluster. `addresses` gives the "host:port" of some of its nodes, and the client discovers the rest.
 * Rejects with RangeError for a malformed argument, and with RangesError if the cluster does not respond.
 */
export async function connect(
  addresses: string | readonly string[] = ADDRESS,
  options: ConnectOptions = {},
): Promise<RangesClient> {
  const nodes = [...new Set(nodesOf(addresses))];
  refuseUnknown("connect", options, { names: "cluster clusterKey offsetUsMax timeoutUs" });
  const { clusterKey, ...routing } = options;
  let warning = "";
  const { host, close } = await openClientHost({
    name: `client-${randomUUID()}`,
    address: nodes.every((node) => node.startsWith("127.")) ? "127.0.0.1" : "0.0.0.0",
    resolve: (name) => name,
    clusterKey,
    // Allow a client without a cluster key, as its port only receives replies. The servers enforce the key, if any.
    acceptsOpenAccess: true,
    onLog: ({ level, message }) => {
      if (level === "warn") warning = ` ${message}`;
    },
  }).catch((error: unknown) => {
    throw error instanceof StartError && error.code === "options" ? new RangeError(error.message) : error;
  });
  // Rethrow uncaught errors in the process. Otherwise the client's host would stop silently, and every call would hang.
  host.onUncaught((error) => {
    process.nextTick(() => {
      throw error;
    });
    return true;
  });
  let router: Router | null = null;
  try {
    const { cluster = CLUSTER, offsetUsMax = OFFSET_US_MAX } = options;
    const opened = openRouter(host, { ...routing, nodes, cluster, offsetUsMax });
    router = opened;
    const admin = adminOf(opened);
    await admin.nodes().catch((error: unknown) => {
      if (!(error instanceof RangesError) || error.code === "invalid") throw error;
      throw new RangesError(
        "unavailable",
        `No cluster named ${cluster} has answered at ${nodes.join(", ")}.${warning}`,
      );
    });
    return {
      kv: kvCollection(opened),
      objects: objectCollection(opened),
      logs: logCollection(opened),
      transactions: transactionClient(host, opened),
      admin,
      close: () => opened.close(),
    };
  } catch (error) {
    router?.close();
    await close();
    throw error;
  }
}

function nodesOf(addresses: string | readonly string[]): string[] {
  const texts = typeof addresses === "string" ? addresses.split(",") : addresses;
  if (!Array.isArray(texts) || texts.length === 0) throw new RangeError("Give the address of at least one node.");
  return texts.map((text) => {
    const address = readAddress(String(text).trim().toLowerCase());
    if (address === null) throw new RangeError(`Expected an address such as ${ADDRESS}, not ${JSON.stringify(text)}.`);
    return addressText(address.host === "localhost" ? { ...address, host: "127.0.0.1" } : address);
  });
}
