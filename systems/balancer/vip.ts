/**
 * Virtual IPs (VIPs) and their backends: their types, their text forms, and the labels with which tasks request them.
 *
 * A VIP is a protocol, a host and a port. The host is an IPv4 address, or a name to which the balancer assigns an
 * address. The text forms serve as keys in the replicated map, in tables and in observations, so each value has exactly
 * one text form.
 */

export type Protocol = "tcp" | "udp";

export type Vip = {
  readonly protocol: Protocol;
  /** An IPv4 address in dotted form, or a name in lower case. */
  readonly host: string;
  readonly port: number;
};

export type Backend = {
  /** The name of the node that runs and publishes the backend. */
  readonly agent: string;
  readonly address: string;
  readonly port: number;
  /**
   * The backend's share of connections, from 0 to 65535. Weight 0 drains it: it gets no new connections, but open ones
   * finish.
   */
  readonly weight: number;
  /** The cached result of `backendKey`, set on installed backends so that it is not recomputed for each packet. */
  readonly key?: string;
};

export const WEIGHT_MAX = 65_535;
const PORT_MAX = 65_535;
const OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
const IPV4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);

/** Thrown when a text cannot be parsed as a virtual IP or a backend. */
export class VipError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "VipError";
  }
}

export function isIpv4(host: string): boolean {
  return IPV4.test(host);
}

/** Formats a virtual IP as text, such as `tcp/web.shop:80`. */
export function vipText(vip: Vip): string {
  return `${vip.protocol}/${vip.host}:${vip.port}`;
}

/** Parses a virtual IP in the format of `vipText`. Returns null for any other text. */
export function readVip(text: string): Vip | null {
  const match = /^(tcp|udp)\/([a-z0-9._-]+):([1-9]\d{0,4})$/.exec(text);
  if (match === null || Number(match[3]) > PORT_MAX) return null;
  return { protocol: match[1] as Protocol, host: match[2]!, port: Number(match[3]) };
}

/** Like `readVip`, but throws VipError instead of returning null. */
export function parseVip(text: string): Vip {
  const vip = readVip(text);
  if (vip === null) {
    throw new VipError(`${JSON.stringify(text)} is not a VIP: expected tcp/ or udp/, a host, ":" and a port.`);
  }
  return vip;
}

/**
 * Returns the key that identifies a backend regardless of its weight, such as `n1/10.0.0.7:9001`. Statistics are stored
 * under this key.
 */
export function backendKey(backend: Backend): string {
  return backend.key ?? `${backend.agent}/${backend.address}:${backend.port}`;
}

/** Formats a backend with its weight, such as `n1/10.0.0.7:9001*1`. */
export function backendText(backend: Backend): string {
  return `${backendKey(backend)}*${backend.weight}`;
}

/** Parses a backend in the format of `backendText`. Returns null for any other text. */
export function readBackend(text: string): Backend | null {
  const match =
    /^([^/:*]+)\/([^/:*]+|[\da-fA-F]*:[\da-fA-F]*:[\da-fA-F:.]*(?:%[\w.-]+)?):(0|[1-9]\d{0,4})\*(0|[1-9]\d{0,4})$/.exec(
      text,
    );
  if (match === null) return null;
  const backend = { agent: match[1]!, address: match[2]!, port: Number(match[3]), weight: Number(match[4]) };
  return backend.port > PORT_MAX || backend.weight > WEIGHT_MAX ? null : backend;
}

/** Like `readBackend`, but throws VipError instead of returning null. */
export function parseBackend(text: string): Backend {
  const backend = readBackend(text);
  if (backend === null)
    throw new VipError(`${JSON.stringify(text)} is not a backend: expected agent/address:port*weight.`);
  return backend;
}

/**
 * Returns the virtual IP that a task's port label requests, or null for an invalid label. `/web:80` requests the name
 * "web" within the task's framework, and `10.1.2.3:80` a literal address.
 */
export function readVipLabel(
  label: string,
  port: { readonly protocol: Protocol; readonly framework: string },
): Vip | null {
  const match = /^(\/?)([a-z0-9._-]+):(\d{1,5})$/.exec(label);
  if (match === null) return null;
  const number = Number(match[3]);
  const host = match[2]!;
  const isName = match[1] === "/";
  if (number < 1 || number > PORT_MAX || isName === isIpv4(host)) return null;
  return { protocol: port.protocol, host: isName ? `${host}.${port.framework}` : host, port: number };
}
