/**
 * Parses the command-line flags that several servers share (flags.ts). The functions throw UsageError or StartError for
 * invalid input.
 */
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import { refuseWiped } from "../../../runtime/real/wipe.ts";
import { addressText } from "../single-port.ts";
import { addressOf, destinationOf, destinationsOf, EVERY_ADDRESS } from "./addresses.ts";
import { type ClusterKeyArguments, readClusterKey } from "./cluster-key.ts";
import type { NodeDefaults } from "./flags.ts";
import {
  CLIENT_CERTIFICATES,
  type OpenAccessArguments,
  type PlannedListener,
  refuseOpenAccess,
} from "./open-access.ts";
import type { ServerOptions } from "./server.ts";
import { readTls, type TlsArguments } from "./tls.ts";
import { allowedHostsOf } from "./web-pages.ts";

export type NodeArguments = TlsArguments & {
  readonly [flag in "dataDir" | "listenHttp" | "listenPeer" | "advertisePeer" | "clusterName"]: string | undefined;
} & { readonly allowHost?: readonly string[] } & ClusterKeyArguments &
  OpenAccessArguments;

export type DataLossArguments = { readonly acceptDataLoss?: boolean };

/** Converts the flags of `nodeFlags` to server options. `others` are any ports besides the HTTP and peer ports. */
export function serverOptions(
  { system, httpPort, peerPort }: NodeDefaults,
  args: NodeArguments,
  others: readonly PlannedListener[] = [],
): ServerOptions {
  const { dataDir: directory = `${system}-data`, advertisePeer } = args;
  const http = addressOf("--listen-http", args.listenHttp ?? String(httpPort));
  const peer = addressOf("--listen-peer", args.listenPeer ?? String(peerPort));
  if (peer.host === EVERY_ADDRESS && advertisePeer === undefined)
    throw new UsageError(`--listen-peer ${addressText(peer)} needs --advertise-peer, the address for the other nodes.`);
  const cluster = clusterOf(args.clusterName);
  const name = addressText(advertisePeer === undefined ? peer : destinationOf("--advertise-peer", advertisePeer));
  const allowedHosts = allowedHostsOf("--allow-host", args.allowHost ?? []);
  const tls = readTls(args);
  const clusterKey = readClusterKey(args);
  const acceptsOpenAccess = args.acceptOpenAccess === true;
  refuseOpenAccess(
    [
      { setting: "--listen-http", host: http.host, isProtected: Boolean(tls?.ca), protection: CLIENT_CERTIFICATES },
      { setting: "--listen-peer", host: peer.host, isProtected: Boolean(clusterKey), protection: "--cluster-key-file" },
      ...others,
    ],
    acceptsOpenAccess,
  );
  return { directory, http, tls, allowedHosts, peer, name, cluster, clusterKey, acceptsOpenAccess };
}

export function clusterOf(name = "seedbed"): string {
  if (/^[\w.-]{1,63}$/.test(name)) return name;
  throw new UsageError(`--cluster-name: expected up to 63 letters, digits, ".", "_" or "-", found ${quoted(name)}.`);
}

/** Parses a repeatable flag that lists nodes, and returns their "host:port" names without duplicates. */
export function nodesOf(flag: string, values: readonly string[], { peer }: ServerOptions): string[] {
  const nodes = destinationsOf(flag, values);
  const remote = nodes.find(({ host }) => /^[\d.]+$/.test(host) && !host.startsWith("127."));
  if (remote !== undefined && peer.host.startsWith("127."))
    throw new UsageError(`${flag}: ${addressText(remote)} cannot reach this node on loopback. Set --listen-peer.`);
  return [...new Set(nodes.map(addressText))];
}

/**
 * Refuses to start if the data directory has lost its data, unless `--accept-data-loss` is given. A server with the
 * only copy of its data must not start empty by accident.
 */
export function requireData(directory: string, { acceptDataLoss = false }: DataLossArguments): void {
  if (!acceptDataLoss) refuseWiped(directory, "--accept-data-loss");
}
