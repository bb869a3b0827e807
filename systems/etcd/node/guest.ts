/** The program of `etcd()` in seedbed/guests: what `seedbed serve etcd` runs, without the command line around it. */
import { channel } from "node:diagnostics_channel";
import { parseArgs } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { StartError } from "../../../runtime/real/errors.ts";
import type { Ending } from "../../../runtime/real/life.ts";
import { configOf } from "./config.ts";
import { ETCD_FLAGS } from "./flags.ts";
import { serveEtcd } from "./serve.ts";

/** As `seedbed serve`. */
const EXIT_CANNOT_START = 69;

/** An exit would only restart the host. An uncaught error fails the run. */
function onEnd({ kind, error }: Ending, exitCode: number): void {
  if (kind === "crashed" || kind === "violated") throw error;
  process.exit(exitCode);
}

/** Tells monitors what the member applies, if the scenario asks for it with the guest's option `channels`. */
const applied = channel("etcd.applied");
const onObserve = (kind: string, record: unknown): void => void (kind === applied.name && applied.publish(record));
const overrides = applied.hasSubscribers ? { onEnd, onObserve } : { onEnd };

const options = Object.fromEntries(Object.keys(ETCD_FLAGS).map((flag) => [flag, { type: "string" } as const]));
serveEtcd(grpc, configOf(parseArgs({ options }).values), overrides).catch((error: unknown) => {
  if (!(error instanceof StartError) || error.code === "options") throw error;
  console.error(error.message);
  process.exit(EXIT_CANNOT_START);
});
