/** Starts SQL front ends on simulated hosts, monitors them for internal errors, and chooses the clients' driver. */
import type { Monitor, Violation } from "../../checkers/monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { serveSql, sqlEngine } from "../../systems/sql/index.ts";
import { loadParser } from "../../systems/sql/node/parser.ts";
import type { InternalRecord } from "../../systems/sql/records.ts";
import type { TransactionClient } from "../../systems/transactions/index.ts";
import { type Driver, PORT } from "./driver.ts";
import { pgDriver } from "./pg-driver.ts";
import { PlainConnection } from "./plain-driver.ts";
import type { SqlContext } from "./settings.ts";

const parse = await loadParser();

/** Front ends reserve only two sequence values at a time, so that they often compete for a sequence's counter. */
const LIMITS = { sequenceBlock: 2 };

export function startFrontEnd(host: Host, db: TransactionClient): void {
  serveSql(host, sqlEngine(host, db, { parse, limits: LIMITS, acceptsAnyDatabase: true }), { port: PORT });
}

/**
 * Installs the monitors in `others`, and a monitor that fails the run on any internal error of a front end, even if no
 * client receives the error.
 */
export function watchFrontEnds(
  control: Control,
  options: WatchOptions,
  others: Parameters<typeof watchMonitors>[3] = [],
): Watch {
  const violations: Violation[] = [];
  const monitor: Monitor<{ readonly "sql.internal": InternalRecord }> = {
    name: "no-internal-error",
    violations,
    listens: { "sql.internal": ({ message, sql }) => void violations.push({ message: `${message}, in: ${sql}` }) },
  };
  return { monitors: watchMonitors(control, [], options, [monitor, ...others]).monitors };
}

export function driverOf(host: Host, { settings }: SqlContext): Driver {
  return settings.driver === "pg" ? pgDriver(host) : (server) => new PlainConnection(host, server);
}
