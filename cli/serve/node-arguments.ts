/** Reads the flags that the servers with an HTTP interface share. Every function throws UsageError or StartError. */
import { parseDuration } from "../../runtime/duration.ts";
import { quoted, UsageError } from "../../runtime/errors.ts";
import type { Address } from "../../sim/host.ts";
import type { ServerOptions } from "../../systems/kit/node/server.ts";
import { allowedHostsOf } from "../../systems/kit/node/web-pages.ts";
import { addressText, readAddress } from "../../systems/kit/single-port.ts";
import { type HttpSystem, SERVER_PORTS } from "./ports.ts";
import { readTls, type TlsArguments } from "./tls.ts";

export type NodeArguments = TlsArguments & {
  readonly [flag in "dataDir" | "listenHttp" | "listenPeer" | "advertisePeer" | "clusterName"]: string | undefined;
} & { readonly allowHost?: readonly string[] };

const LOOPBACK = "127.0.0.1";
const EVERY_ADDRESS = "0.0.0.0";

export function serverOptions(system: HttpSystem, args: NodeArguments): ServerOptions {
  const ports = SERVER_PORTS[system];
  const { dataDir: directory = `${system}-data`, advertisePeer } = args;
  const http = addressOf("listen-http", args.listenHttp ?? String(ports.http));
  const peer = addressOf("listen-peer", args.listenPeer ?? String(ports.peer));
  if (peer.host === EVERY_ADDRESS && advertisePeer === undefined)
    throw new UsageError(`--listen-peer ${addressText(peer)} needs --advertise-peer, the address for the other nodes.`);
  const cluster = clusterOf(args.clusterName);
  const name = addressText(advertisePeer === undefined ? peer : destinationOf("advertise-peer", advertisePeer));
  const allowedHosts = allowedHostsOf("--allow-host", args.allowHost ?? []);
  return { directory, http, tls: readTls(args), allowedHosts, peer, name, cluster };
}

export function clusterOf(name = "seedbed"): string {
  if (/^[\w.-]{1,63}$/.test(name)) return name;
  throw new UsageError(`--cluster-name: expected up to 63 letters, digits, ".", "_" or "-", found ${quoted(name)}.`);
}

/** The names of the nodes in a repeatable flag, without duplicates. */
export function nodesOf(flag: string, values: readonly string[], { peer }: ServerOptions): string[] {
  const nodes = values.flatMap((value) => value.split(",")).map((text) => destinationOf(flag, text.trim()));
  const remote = nodes.find(({ host }) => /^[\d.]+$/.test(host) && !host.startsWith("127."));
  if (remote !== undefined && peer.host.startsWith("127."))
    throw new UsageError(`--${flag}: ${addressText(remote)} cannot reach this node on loopback. Set --listen-peer.`);
  return [...new Set(nodes.map(addressText))];
}

/** A port alone means loopback. */
export function addressOf(flag: string, text: string): Address {
  const address = readAddress(/^\d+$/.test(text) ? `${LOOPBACK}:${text}` : text.toLowerCase());
  if (address === null)
    throw new UsageError(
      `--${flag}: expected a port from 1 to 65535, or host:port with an IPv4 address or a DNS name, found ${quoted(text)}.`,
    );
  return address.host === "localhost" ? { ...address, host: LOOPBACK } : address;
}

/** An address that others connect to. */
export function destinationOf(flag: string, text: string): Address {
  const address = addressOf(flag, text);
  if (address.host === EVERY_ADDRESS) throw new UsageError(`--${flag}: ${EVERY_ADDRESS} is not the address of a host.`);
  return address;
}

export function microsecondsOf(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const us = 1_000 * (parseDuration(text) ?? 0);
  if (us > 0 && Number.isSafeInteger(us)) return us;
  throw new UsageError(`--${flag}: expected a positive duration, such as 500ms or 30s, found ${quoted(text)}.`);
}

export function integerOf(flag: string, text: string | undefined, min: number, max: number): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw new UsageError(`--${flag}: expected an integer from ${min} to ${max}, found ${quoted(text)}.`);
}
