/** Reads the cluster's shared secret from the file that the flag `--cluster-key-file` names. */
import { shownPath } from "../../../runtime/command/errors.ts";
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
