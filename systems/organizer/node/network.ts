/** Parses the sync flags of `seedbed organize`, and runs sync over the real network. */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { UsageError } from "../../../runtime/command/errors.ts";
import { openClientHost } from "../../../runtime/real/host.ts";
import type { Address } from "../../../sim/host.ts";
import { addressOf, destinationsOf } from "../../kit/node/addresses.ts";
import { type ClusterKeyArguments, readClusterKey } from "../../kit/node/cluster-key.ts";
import { addressText } from "../../kit/single-port.ts";
import type { ChangeLog } from "../change-log.ts";
import { Sync } from "../sync.ts";

export type NetworkArguments = ClusterKeyArguments & {
  readonly listen: string | undefined;
  readonly peer: readonly string[];
};

export type NetworkOptions = {
  readonly listen: Address | undefined;
  readonly peers: readonly Address[];
  readonly clusterKey: string | undefined;
};

export type Network = { readonly sync: Sync; close(): Promise<unknown> };

const LINGER_MS = 2_000;
const POLL_MS = 10;

/** Parses and validates the sync flags. Returns null if neither `--listen` nor `--peer` is given. Throws UsageError. */
export function readNetwork(args: NetworkArguments): NetworkOptions | null {
  const listen = args.listen === undefined ? undefined : addressOf("--listen", args.listen);
  const peers = destinationsOf("--peer", args.peer);
  const clusterKey = readClusterKey(args);
  if (listen === undefined && peers.length === 0) {
    if (clusterKey === undefined) return null;
    throw new UsageError("--cluster-key-file needs --listen or --peer.");
  }
  const exposed = [listen ?? [], peers].flat().find(({ host }) => !/^127(\.\d+){3}$/.test(host));
  if (exposed !== undefined && clusterKey === undefined)
    throw new UsageError(
      `Sync over ${addressText(exposed)} needs --cluster-key-file. Create a key with "(umask 077; openssl rand -base64 32 > notes.key)", and copy it to each device.`,
    );
  return { listen, peers, clusterKey };
}

/**
 * Starts syncing the log with other devices. `warn` receives network warnings, such as a peer with a different cluster
 * key. Rejects with StartError.
 */
export async function startNetwork(
  { listen, peers, clusterKey }: NetworkOptions,
  log: ChangeLog,
  warn: (message: string) => void,
): Promise<Network> {
  const opened = await openClientHost({
    name: `device-${randomBytes(8).toString("hex")}`,
    clusterKey,
    resolve: (name) => name,
    ...(listen && { address: listen.host, ports: { tcp: [listen.port] } }),
    onLog: ({ level, message }) => level !== "info" && warn(message),
  });
  void opened.ended.then(({ kind, error }) => (kind === "stopped" ? undefined : Promise.reject(error)));
  const sync = new Sync(opened.host, log, { port: listen?.port, peers });
  const close = async (): Promise<unknown> => {
    // Before closing, wait briefly for the last edits to reach the connected devices.
    const isSending = (): boolean => log.failure === null && [...sync.links].some(({ isSynced }) => !isSynced);
    for (let waitedMs = 0; waitedMs < LINGER_MS && isSending(); waitedMs += POLL_MS) await sleep(POLL_MS);
    sync.close();
    return opened.close();
  };
  return { sync, close };
}
