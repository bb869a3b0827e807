/** Checks the flags of `seedbed serve supervisor`, and starts the server. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { bounded, integerOf, readValue } from "../../../runtime/command/values.ts";
import { parseDuration } from "../../../runtime/text/duration.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { requirePackages } from "../../../runtime/packages/packages.ts";
import { keyWarnings } from "../../../runtime/real/keyed/keys.ts";
import { logLine } from "../../../runtime/real/log.ts";
import { ownProgram } from "../../../runtime/processes/spawn.ts";
import { addressOf } from "../../kit/node/addresses.ts";
import { readClusterKey } from "../../kit/node/cluster-key.ts";
import { type OpenAccessArguments, refuseOpenAccess } from "../../kit/node/open-access.ts";
import { allowedHostsOf } from "../../kit/node/web-pages.ts";
import { etcdProgram, seedbedProgram } from "./programs.ts";
import { serveSupervisor } from "./serve.ts";

type Text =
  | "dataDir"
  | "size"
  | "etcd"
  | "clientPort"
  | "listenHttp"
  | "reseedTimeout"
  | "replaceTimeout"
  | "clusterKeyFile";
type SupervisorArguments = { readonly [flag in Text]: string | undefined } & {
  readonly memberFlag: readonly string[];
  readonly allowHost: readonly string[];
  readonly keepMembers: boolean;
} & OpenAccessArguments;

const SIZE_MAX = 7;
const PORT_MAX = 65_535;
const TIMEOUT_MS = bounded("a duration from 1s to 24h, such as 30s or 5m", parseDuration, {
  min: 1_000,
  max: 86_400_000,
});

export async function start(args: SupervisorArguments): Promise<number> {
  const { dataDir: directory = "supervisor-data", etcd, memberFlag, keepMembers: keepsMembers } = args;
  const size = integerOf("--size", args.size ?? "3", 1, SIZE_MAX);
  const port = integerOf("--client-port", args.clientPort ?? "2479", 1, PORT_MAX - size);
  const http = addressOf("--listen-http", args.listenHttp ?? "7580");
  refuseOpenAccess(
    [{ setting: "--listen-http", host: http.host, isProtected: false, protection: null }],
    args.acceptOpenAccess,
  );
  const allowedHosts = allowedHostsOf("--allow-host", args.allowHost);
  const timing = {
    reseedTimeoutUs: 1_000 * readValue("--reseed-timeout", args.reseedTimeout ?? "10s", TIMEOUT_MS),
    replaceTimeoutUs: 1_000 * readValue("--replace-timeout", args.replaceTimeout ?? "60s", TIMEOUT_MS),
  };
  const keyFlags = keyFlagsOf(args);
  if (etcd === undefined) requirePackages("serve supervisor", ["@grpc/grpc-js"]);
  // Each member runs as a separate `seedbed serve etcd` process.
  const serve = [process.execPath, ...ownProgram("../../../cli/main", import.meta.url), "serve", "etcd", ...keyFlags];
  const program = etcd === undefined ? seedbedProgram(serve, memberFlag) : await etcdProgram(etcd, memberFlag);
  await serveSupervisor({ directory, http, allowedHosts, program, size, port, timing, keepsMembers });
  return 0;
}

/**
 * Validates `--cluster-key-file`, and returns the flag that passes it to members, which each read the file at startup.
 */
function keyFlagsOf({ clusterKeyFile, etcd }: SupervisorArguments): string[] {
  if (clusterKeyFile === undefined) return [];
  if (etcd !== undefined) throw new UsageError("etcd itself has no cluster key, so omit --etcd or --cluster-key-file.");
  const keys = readClusterKey({ clusterKeyFile })!.split("\n");
  if (!statSync(clusterKeyFile).isFile())
    throw new UsageError("--cluster-key-file: each new member reads the key, so it must be in a regular file.");
  // Print the key warnings here, because the members' own warnings go only to their log files.
  for (const message of keyWarnings(keys))
    process.stderr.write(logLine({ time: new Date().toISOString(), level: "warn", host: "supervisor", message }));
  return [`--cluster-key-file=${resolve(clusterKeyFile)}`];
}
