/** The gateway as a process: its flags and its signals. */
import { parseDuration } from "../../../runtime/duration.ts";
import { StartError } from "../../../runtime/real/errors.ts";
import type { Address } from "../../../sim/host.ts";
import { readAddress } from "../../kit/single-port.ts";
import type { GatewayFlags } from "./flags.ts";
import { openGateway, type Packages } from "./gateway.ts";
import { type Settings, settingsOf } from "./options.ts";

type Reader = { readonly expected: string; readonly read: (text: string) => unknown };

const TEXT: Reader = { expected: "a text", read: (text) => text };
const LIST: Reader = { expected: "a list", read: (text) => text.split(",").map((part) => part.trim()) };
const COUNT: Reader = { expected: "an integer", read: (text) => (/^\d+$/.test(text) ? Number(text) : null) };
const DURATION: Reader = { expected: "a duration, such as 500ms or 30s", read: parseDuration };
const ADDRESS: Reader = {
  expected: "a port from 1 to 65535, or host:port with an IPv4 address or a DNS name",
  read: (text): Address | null => readAddress(text.replace(/^(localhost:)?(?=\d+$)/, "127.0.0.1:")),
};

const READERS: { readonly [flag in keyof GatewayFlags]-?: readonly [keyof Settings, Reader] } = {
  etcd: ["etcd", LIST],
  prefix: ["prefix", TEXT],
  "listen-events": ["events", ADDRESS],
  "listen-config": ["config", ADDRESS],
  "allow-host": ["allowedHosts", LIST],
  "max-stale": ["maxStaleMs", DURATION],
  "etcd-timeout": ["etcdTimeoutMs", DURATION],
  "function-timeout": ["functionTimeoutMs", DURATION],
  "drain-timeout": ["drainTimeoutMs", DURATION],
  backlog: ["backlog", COUNT],
  concurrency: ["concurrency", COUNT],
  "max-body-bytes": ["maxBodyBytes", COUNT],
};

/** Throws StartError. */
export function settingsOfFlags(flags: GatewayFlags): Settings {
  const rows = Object.entries(READERS);
  const options = rows.map(([flag, [option, { expected, read }]]) => {
    const text = flags[flag as keyof GatewayFlags];
    const value = text === undefined ? undefined : read(text);
    if (value === null)
      throw new StartError("options", `--${flag}: expected ${expected}, found ${JSON.stringify(text)}.`);
    return [option, value];
  });
  return settingsOf(Object.fromEntries(options), (name) => `--${rows.find(([, [option]]) => option === name)![0]}`);
}

/** Serves until SIGTERM or SIGINT, drains, and exits the process. Rejects with StartError. */
export async function serveGateway(packages: Packages, settings: Settings): Promise<never> {
  const signalled = new Promise((resolve) => process.on("SIGTERM", resolve).on("SIGINT", resolve));
  const gateway = await openGateway(packages, settings);
  await signalled;
  await gateway.close();
  // A connection to a silent etcd member would keep the process alive.
  process.exit(0);
}
