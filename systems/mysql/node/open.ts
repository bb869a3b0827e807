/** A manager for real servers, with its topology and routing configuration in files. */
import { openClientHost } from "../../../runtime/real/host.ts";
import type { Driver } from "../driver.ts";
import { createManager, type Manager, type ManagerOptions } from "../manager.ts";
import { accessOf } from "./access.ts";
import { type MariadbOptions, mariadbDriver } from "./driver.ts";
import { fileStore, routingFile } from "./file-store.ts";
import { withPreflight } from "./preflight.ts";

export type OpenManagerOptions = MariadbOptions &
  Omit<ManagerOptions, "driver" | "store" | "publish"> & {
    /** The directory of the topology. */
    readonly store: string;
    /** The file for the routing configuration. */
    readonly routing: string;
  };

export type OpenManager = Manager & {
  readonly driver: Driver;
  /** Closes all connections. An operation in progress stays unfinished. */
  close(): Promise<void>;
};

/** It connects to a server when it needs it, and makes the checks of `seedbed mysql`. Rejects as `mariadbDriver` does. */
export async function openManager(options: OpenManagerOptions): Promise<OpenManager> {
  const driver = await mariadbDriver(options);
  const opened = await openClientHost({});
  const files = { store: fileStore(options.store), publish: routingFile(options.routing, options.store) };
  const close = async (): Promise<void> => {
    driver.close();
    await opened.close();
  };
  const manager = createManager(opened.host, { ...options, ...files, driver });
  return { ...withPreflight(manager, driver, await accessOf(options)), driver, close };
}
