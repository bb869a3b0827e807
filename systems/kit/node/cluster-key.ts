/** Reads `--cluster-key-file`, and warns if the peer port is exposed without a cluster key. */
import { shownPath } from "../../../runtime/command/errors.ts";
import type { OpenHost } from "../../../runtime/real/host.ts";
import { keysOf } from "../../../runtime/real/keyed/keys.ts";
import { MIB, readTextFile } from "../../../runtime/files/text-file.ts";

export type ClusterKeyArguments = { readonly clusterKeyFile?: string | undefined };

/**
 * Reads the key file, and returns the value for the host's option `clusterKey`, or undefined without the flag. The
 * value must never be logged. Throws UsageError or StartError.
 */
export function readClusterKey({ clusterKeyFile: file }: ClusterKeyArguments): string | undefined {
  if (file === undefined) return undefined;
  return keysOf(readTextFile(file, { bytesMax: MIB }), `--cluster-key-file: ${shownPath(file)}`).join("\n");
}

/**
 * Logs a warning if the peer port listens on an `address` other than loopback without a cluster key. A DNS name counts
 * as exposed, because it may resolve to any address.
 */
export function warnIfExposed({ log }: Pick<OpenHost, "log">, address: string, clusterKey: string | undefined): void {
  if (clusterKey !== undefined || /^(localhost|::1|127(\.\d+){3})$/.test(address)) return;
  log(
    "warn",
    `The peer port listens on ${address} without a cluster key, so anyone who reaches it can read and change all data. Give every member --cluster-key-file.`,
  );
}
