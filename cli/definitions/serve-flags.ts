/** The flags that the servers of `seedbed serve` share. */
import { type HttpSystem, SERVER_PORTS } from "../serve/ports.ts";
import { type Flag, list, type TextFlag, text, toggle } from "./flags.ts";

/** TLS for client connections, under etcd's flag names. `readTls` in cli/serve/tls.ts checks them. */
export const TLS_FLAGS: Readonly<Record<"cert-file" | "key-file" | "trusted-ca-file", TextFlag>> & {
  readonly "client-cert-auth": Flag<boolean>;
} = {
  "cert-file": text("the server's TLS certificate for client connections (PEM)"),
  "key-file": text("the private key of that certificate (PEM)"),
  "trusted-ca-file": text("accept only clients with a certificate from this authority (PEM)"),
  "client-cert-auth": toggle("require client certificates; needs --trusted-ca-file, which implies it"),
};

export const ACCEPT_DATA_LOSS: { readonly "accept-data-loss": Flag<boolean> } = {
  "accept-data-loss": toggle("start empty although the only copy of the data has vanished from the data directory"),
};

type NodeFlag = "data-dir" | "listen-http" | "listen-peer" | "advertise-peer" | "cluster-name";

export const ALLOW_HOST: { readonly "allow-host": Flag<string[]> } = {
  "allow-host": list("a further name by which HTTP clients call this server, or * for any"),
};

export function nodeFlags(system: HttpSystem): Readonly<Record<NodeFlag, TextFlag>> & typeof ALLOW_HOST {
  const { http, peer } = SERVER_PORTS[system];
  return {
    "data-dir": text(`the directory for this node's data (default ${system}-data)`),
    "listen-http": text(`[host:]port of the HTTP interface (default 127.0.0.1:${http})`),
    ...ALLOW_HOST,
    "listen-peer": text(`[host:]port for the other nodes, over UDP (default 127.0.0.1:${peer})`),
    "advertise-peer": text("host:port at which they reach this node, and its name (default: as --listen-peer)"),
    "cluster-name": text("nodes with different cluster names ignore each other (default seedbed)"),
  };
}
