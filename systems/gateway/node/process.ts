/** Runs the gateway as a process: parses its flags and handles its signals. */
import { INTEGER, type Notation, readValue } from "../../../runtime/command/values.ts";
import { parseDuration } from "../../../runtime/text/duration.ts";
import { ADDRESS } from "../../kit/node/addresses.ts";
import type { GatewayFlags } from "./flags.ts";
import { openGateway, type Packages } from "./gateway.ts";
import { type GatewayOptions, type Settings, settingsOf } from "./options.ts";

const TEXT: Notation<string> = { expected: "a text", parse: (text) => text };
const LIST: Notation<string[]> = { expected: "a list", parse: (text) => text.split(",").map((part) => part.trim()) };
const DURATION: Notation<number> = { expected: "a duration, such as 500ms or 30s", parse: parseDuration };

const OPTIONS: { readonly [flag in keyof GatewayFlags]-?: readonly [keyof Settings, Notation<unknown>] } = {
  etcd: ["etcd", LIST],
  prefix: ["prefix", TEXT],
  "listen-events": ["events", ADDRESS],
  "listen-config": ["config", ADDRESS],
  "allow-host": ["allowedHosts", LIST],
  "max-stale": ["maxStaleMs", DURATION],
  "etcd-timeout": ["etcdTimeoutMs", DURATION],
  "function-timeout": ["functionTimeoutMs", DURATION],
  "drain-timeout": ["drainTimeoutMs", DURATION],
  backlog: ["backlog", INTEGER],
  concurrency: ["concurrency", INTEGER],
  "max-body-bytes": ["maxBodyBytes", INTEGER],
};

/** Maps the name of an option to its command-line flag, for the flags that every server has. */
const SHARED_FLAGS: Readonly<Record<string, string>> = {
  "tls.ca": "trusted-ca-file",
  acceptsOpenAccess: "accept-open-access",
};

/** Converts command-line flags to settings. Throws UsageError or StartError for an invalid value. */
export function settingsOfFlags(
  flags: GatewayFlags,
  access: Pick<GatewayOptions, "tls" | "acceptsOpenAccess"> = {},
): Settings {
  const rows = Object.entries(OPTIONS);
  const options = rows.map(([flag, [option, notation]]) => [
    option,
    readValue(`--${flag}`, flags[flag as keyof GatewayFlags], notation),
  ]);
  const flagOf = (name: string): string =>
    `--${SHARED_FLAGS[name] ?? rows.find(([, [option]]) => option === name)![0]}`;
  return settingsOf({ ...Object.fromEntries(options), ...access }, flagOf);
}

/** Serves until SIGTERM or SIGINT, drains, and exits the process. Rejects with StartError if it cannot start. */
export async function serveGateway(packages: Packages, settings: Settings): Promise<never> {
  const signalled = new Promise((resolve) => process.on("SIGTERM", resolve).on("SIGINT", resolve));
  const gateway = await openGateway(packages, settings);
  await signalled;
  await gateway.close();
  // Exit explicitly, because a connection to an unresponsive etcd member would keep the process alive.
  process.exit(0);
}
