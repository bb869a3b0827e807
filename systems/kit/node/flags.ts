/** The flags that the servers of `seedbed serve` share. arguments.ts reads them. */
import { type Flag, list, type TextFlag, text, toggle } from "../../../runtime/command/flags.ts";

/** The flags for TLS on client connections, named as in etcd. `readTls` in tls.ts validates them. */
export const TLS_FLAGS: Readonly<Record<"cert-file" | "key-file" | "trusted-ca-file", TextFlag>> & {
  readonly "client-cert-auth": Flag<boolean>;
} = {
  "cert-file": text("the server's TLS certificate for client connections (PEM)"),
  "key-file": text("the private key of that certificate (PEM)"),
  "trusted-ca-file": text("accept only clients with a certificate from this authority (PEM)"),
  "client-cert-auth": toggle("require client certificates; needs --trusted-ca-file, which implies it"),
};

export const ACCEPT_DATA_LOSS: { readonly "accept-data-loss": Flag<boolean> } = {
  "accept-data-loss": toggle("start with what is left, although the only copy of some data is lost"),
};

/** The flag that lets a server listen beyond loopback without authentication (open-access.ts). */
export const ACCEPT_OPEN_ACCESS: { readonly "accept-open-access": Flag<boolean> } = {
  "accept-open-access": toggle("listen beyond loopback even on ports that do not authenticate their clients"),
};

/** The flag for the key that protects traffic between members. `readClusterKey` in cluster-key.ts validates it. */
export const CLUSTER_KEY_FILE: { readonly "cluster-key-file": TextFlag } = {
  "cluster-key-file": text("authenticate and encrypt the traffic between members with the key in this file"),
};

type NodeFlag = "data-dir" | "listen-http" | "listen-peer" | "advertise-peer" | "cluster-name";

export const ALLOW_HOST: { readonly "allow-host": Flag<string[]> } = {
  "allow-host": list("a further name by which HTTP clients call this server, or * for any"),
};

export const JOIN: Flag<string[]> = list("the advertised address of a node to join, or several with commas");

/** The name and the default ports of a server that `runServer` runs. */
export type NodeDefaults = { readonly system: string; readonly httpPort: number; readonly peerPort: number };

export function nodeFlags({
  system,
  httpPort,
  peerPort,
}: NodeDefaults): Readonly<Record<NodeFlag, TextFlag>> &
  typeof ALLOW_HOST &
  typeof CLUSTER_KEY_FILE &
  typeof ACCEPT_OPEN_ACCESS {
  return {
    "data-dir": text(`the directory for this node's data (default ${system}-data)`),
    "listen-http": text(`[host:]port of the HTTP interface (default 127.0.0.1:${httpPort})`),
    ...ALLOW_HOST,
    "listen-peer": text(`[host:]port for the other nodes, over UDP (default 127.0.0.1:${peerPort})`),
    "advertise-peer": text("host:port at which they reach this node, and its name (default: as --listen-peer)"),
    "cluster-name": text("nodes with different cluster names ignore each other (default seedbed)"),
    ...CLUSTER_KEY_FILE,
    ...ACCEPT_OPEN_ACCESS,
  };
}
