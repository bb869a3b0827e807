/**
 * Runs the server of `seedbed serve sql` as a guest program on a simulated host. It accepts every database name, and
 * requires a password only if one is set in the environment.
 */
import { channel } from "node:diagnostics_channel";
import { parseArgs } from "node:util";
import { StartError } from "../../../runtime/real/errors.ts";
import type { Ending } from "../../../runtime/real/life.ts";
import type { LogRecord } from "../../../runtime/real/log.ts";
import { readAddress } from "../../kit/single-port.ts";
import { CLUSTER, OFFSET_US_MAX } from "../../ranges/node/defaults.ts";
import { SQL_CHANNELS } from "../records.ts";
import { PASSWORD_VARIABLE, runFrontEnd } from "./serve.ts";

/** The exit code when the server cannot start. It is the same as that of `seedbed serve`. */
const EXIT_CANNOT_START = 69;

/**
 * Called when the server ends. A crash or a violation is rethrown, because an uncaught error fails the simulated run,
 * whereas an exit would only restart the host.
 */
function onEnd({ kind, error }: Ending, exitCode: number): void {
  if (kind === "crashed" || kind === "violated") throw error;
  process.exit(exitCode);
}

/**
 * Writes `info` records to stdout and all others to stderr, because the explanation of a failure treats each line on
 * stderr as an error.
 */
function onLog(record: LogRecord): void {
  console[record.level === "info" ? "log" : "error"](JSON.stringify(record));
}

/**
 * The diagnostics channels for SQL observations, by name. A scenario subscribes to them with the guest's option
 * `channels`.
 */
const channels = new Map(SQL_CHANNELS.map((name) => [name as string, channel(name)]));
const onObserve = (kind: string, record: unknown): void => channels.get(kind)?.publish(record);
const observed = SQL_CHANNELS.filter((name) => channels.get(name)!.hasSubscribers);

const { values } = parseArgs({
  options: {
    listen: { type: "string", default: "127.0.0.1:5432" },
    "data-dir": { type: "string", default: "sqldata" },
    engine: { type: "string" },
    join: { type: "string" },
    "cluster-name": { type: "string", default: CLUSTER },
    "max-offset-us": { type: "string", default: String(OFFSET_US_MAX) },
    sql: { type: "string" },
    set: { type: "string", short: "c", multiple: true, default: [] },
  },
});
const listen = readAddress(values.listen);
if (listen === null) throw new RangeError(`--listen: expected host:port, found ${values.listen}.`);
const store =
  values.join === undefined
    ? { directory: values["data-dir"], engine: values.engine === undefined ? undefined : JSON.parse(values.engine) }
    : { nodes: values.join.split(","), cluster: values["cluster-name"], offsetUsMax: Number(values["max-offset-us"]) };
const settings = values.set.map((text) => [text.split("=")[0]!, text.slice(text.indexOf("=") + 1)] as const);
const password = process.env[PASSWORD_VARIABLE] ?? null;

runFrontEnd(
  { listen, store, password, settings, script: values.sql, acceptsAnyDatabase: true },
  { onEnd, onLog, bindsLate: true, ...(observed.length > 0 ? { onObserve, observed } : {}) },
).catch((error: unknown) => {
  if (!(error instanceof StartError) || error.code === "options") throw error;
  console.error(error.message);
  process.exit(EXIT_CANNOT_START);
});
