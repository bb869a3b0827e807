/** The entry point of `etcd()` in seedbed/guests. It runs the server of `seedbed serve etcd` without Seedbed's CLI. */
import { channel } from "node:diagnostics_channel";
import { parseArgs } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { StartError } from "../../../runtime/real/errors.ts";
import type { Ending } from "../../../runtime/real/life.ts";
import { configOf } from "./config.ts";
import { ETCD_FLAGS } from "./flags.ts";
import { serveEtcd } from "./serve.ts";

/** The exit code for a failure to start, the same as that of `seedbed serve`. */
const EXIT_CANNOT_START = 69;

/** Rethrows the error of a crash or violation, so that it fails the run. Exiting would only restart the host. */
function onEnd({ kind, error }: Ending, exitCode: number): void {
  if (kind === "crashed" || kind === "violated") throw error;
  process.exit(exitCode);
}

/**
 * Publishes each applied command to the monitors, if the scenario lists this channel in the guest's option `channels`.
 */
const applied = channel("etcd.applied");
const onObserve = (kind: string, record: unknown): void => void (kind === applied.name && applied.publish(record));
// Only the scenario's hosts can reach a simulated network, so the ports need no authentication.
const overrides = { onEnd, acceptsOpenAccess: true, ...(applied.hasSubscribers && { onObserve }) };

const options = Object.fromEntries(Object.keys(ETCD_FLAGS).map((flag) => [flag, { type: "string" } as const]));
serveEtcd(grpc, configOf(parseArgs({ options }).values), overrides).catch((error: unknown) => {
  if (!(error instanceof StartError) || error.code === "options") throw error;
  console.error(error.message);
  process.exit(EXIT_CANNOT_START);
});
