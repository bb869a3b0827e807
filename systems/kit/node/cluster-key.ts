/** Reads `--cluster-key-file`, and warns about a peer port that needs one. */
import { shownPath } from "../../../runtime/command/errors.ts";
import type { OpenHost } from "../../../runtime/real/host.ts";
import { keysOf } from "../../../runtime/real/keyed/keys.ts";
import { MIB, readTextFile } from "../../../runtime/files/text-file.ts";

export type ClusterKeyArguments = { readonly clusterKeyFile?: string | undefined };

/** The host's option `clusterKey`, which must never be logged. Throws UsageError or StartError. */
export function readClusterKey({ clusterKeyFile: file }: ClusterKeyArguments): string | undefined {
  if (file === undefined) return undefined;
  return keysOf(readTextFile(file, { bytesMax: MIB }), `--cluster-key-file: ${shownPath(file)}`).join("\n");
}

/** `address` is where the peer port listens. A DNS name may resolve to any address. */
export function warnIfExposed({ log }: Pick<OpenHost, "log">, address: string, clusterKey: string | undefined): void {
  if (clusterKey !== undefined || /^(localhost|::1|127(\.\d+){3})$/.test(address)) return;
  log(
    "warn",
    `The peer port listens on ${address} without a cluster key, so anyone who reaches it can read and change all data. Give every member --cluster-key-file.`,
  );
}
