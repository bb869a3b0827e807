/** Checks the flags of `seedbed serve sql`, and starts the server. */
import { integerOf, microsecondsOf } from "../../../runtime/command/values.ts";
import { shownPath, UsageError } from "../../../runtime/command/errors.ts";
import { MIB, readTextFile } from "../../../runtime/files/text-file.ts";
import { addressOf, destinationsOf } from "../../kit/node/addresses.ts";
import { type DataLossArguments, requireData, clusterOf } from "../../kit/node/arguments.ts";
import { type ClusterKeyArguments, readClusterKey } from "../../kit/node/cluster-key.ts";
import { CLIENT_CERTIFICATES, type OpenAccessArguments, refuseOpenAccess } from "../../kit/node/open-access.ts";
import { readTls, type TlsArguments } from "../../kit/node/tls.ts";
import { addressText } from "../../kit/single-port.ts";
import { OFFSET_US_MAX } from "../../ranges/node/defaults.ts";
import { limitHeapGrowth } from "../../kit/node/heap.ts";
import { SERVED_ENGINE } from "../../ranges/node/engine.ts";
import { SQL_LIMITS } from "../limits.ts";
import { type FrontEndOptions, PASSWORD_VARIABLE, runFrontEnd } from "./serve.ts";
import { bindTls } from "./tls.ts";

type Text = "listen" | "passwordFile" | "maxConnections" | "dataDir" | "clusterName" | "maxOffset";
type SqlArguments = { readonly [flag in Text]: string | undefined } & {
  readonly join: readonly string[];
} & ClusterKeyArguments &
  OpenAccessArguments &
  TlsArguments;

const CONNECTIONS_MAX = 10_000;

export async function start(args: SqlArguments & DataLossArguments): Promise<number> {
  const options = frontEndOptions(args, process.env[PASSWORD_VARIABLE]);
  const tls = readTls(args);
  const clusterKey = readClusterKey(args);
  if ("directory" in options.store) requireData(options.store.directory, args);
  else if (args.acceptDataLoss === true)
    throw new UsageError("With --join the cluster keeps the data, so omit --accept-data-loss.");
  if ("directory" in options.store) limitHeapGrowth();
  const port = tls && (await bindTls(options.listen, tls, options.limits?.connectionsMax ?? CONNECTIONS_MAX));
  await runFrontEnd(options, { hasUpkeep: true, clusterKey, listenTls: port?.listen }).catch((error: unknown) => {
    port?.close();
    throw error;
  });
  return 0;
}

/**
 * Converts the command-line flags to the front end's options. `variable` is the value of the password's environment
 * variable. Throws UsageError for invalid flags.
 */
export function frontEndOptions(args: SqlArguments, variable: string | undefined): FrontEndOptions {
  const listen = addressOf("--listen", args.listen ?? "5432");
  const password = passwordOf(args.passwordFile, variable);
  const isProtected = password !== null || args.trustedCaFile !== undefined;
  const protection = `a password (--password-file or ${PASSWORD_VARIABLE}), or with ${CLIENT_CERTIFICATES}`;
  refuseOpenAccess([{ setting: "--listen", host: listen.host, isProtected, protection }], args.acceptOpenAccess);
  const connectionsMax = integerOf("--max-connections", args.maxConnections, 1, CONNECTIONS_MAX);
  const limits = { connectionsMax: connectionsMax ?? SQL_LIMITS.connectionsMax };
  return { listen, password, limits, store: storeOf(args) };
}

function passwordOf(file: string | undefined, variable: string | undefined): string | null {
  if (file === undefined) {
    if (variable === "") throw new UsageError(`${PASSWORD_VARIABLE} is empty. Give it a value, or unset it.`);
    return variable ?? null;
  }
  const lines = readTextFile(file, { bytesMax: MIB })
    .split(/[\r\n]/)
    .filter((line) => line.trim() !== "");
  if (lines.length === 1) return lines[0]!;
  throw new UsageError(`--password-file: ${shownPath(file)} must contain one line, the password.`);
}

function storeOf({ join, dataDir, clusterName, clusterKeyFile, maxOffset }: SqlArguments): FrontEndOptions["store"] {
  if (join.length === 0) {
    if (clusterKeyFile !== undefined) throw new UsageError("--cluster-key-file needs --join.");
    if (clusterName !== undefined || maxOffset !== undefined)
      throw new UsageError(`--${maxOffset === undefined ? "cluster-name" : "max-offset"} needs --join.`);
    return { directory: dataDir ?? "sql-data", engine: SERVED_ENGINE };
  }
  if (dataDir !== undefined) throw new UsageError("With --join the cluster keeps the data, so omit --data-dir.");
  const nodes = destinationsOf("--join", join).map(addressText);
  const offsetUsMax = microsecondsOf("--max-offset", maxOffset) ?? OFFSET_US_MAX;
  return { nodes: [...new Set(nodes)], cluster: clusterOf(clusterName), offsetUsMax };
}
