/** A manager for real servers, with its topology and routing configuration in files. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { openClientHost } from "../../../runtime/real/host.ts";
import type { Driver } from "../driver.ts";
import { createManager, type Manager, type ManagerOptions } from "../manager.ts";
import { accessOf } from "./access.ts";
import { type MariadbOptions, DRIVER_OPTIONS, mariadbDriver } from "./driver.ts";
import { fileStore, routingFile } from "./file-store.ts";
import { withPreflight } from "./preflight.ts";

export type OpenManagerOptions = MariadbOptions &
  Omit<ManagerOptions, "driver" | "store" | "publish"> & {
    /** The directory that stores the topology. */
    readonly store: string;
    /** The file to which the routing configuration is written. */
    readonly routing: string;
  };

export type OpenManager = Manager & {
  readonly driver: Driver;
  /** Closes all connections. An operation in progress stays unfinished. */
  close(): Promise<void>;
};

/**
 * Opens a manager for real servers, which connects on demand and makes the same preflight checks as `seedbed mysql`.
 * Rejects with the same errors as `mariadbDriver`.
 */
export async function openManager(options: OpenManagerOptions): Promise<OpenManager> {
  refuseUnknown("openManager", options, { names: `${DRIVER_OPTIONS} store routing onStep chunkRows pollUs catchUpUs` });
  const { account, replicationAccount, database, shardKey, shardKeys, timeoutMs, routing, ...ofManager } = options;
  const { store, routing: _, onStep, chunkRows, pollUs, catchUpUs, ...ofDriver } = options;
  const driver = await mariadbDriver(ofDriver);
  const opened = await openClientHost({});
  const files = { store: fileStore(store), publish: routingFile(routing, store) };
  const close = async (): Promise<void> => {
    driver.close();
    await opened.close();
  };
  const manager = createManager(opened.host, { ...ofManager, ...files, driver });
  return { ...withPreflight(manager, driver, await accessOf(options)), driver, close };
}
