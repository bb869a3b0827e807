/** The URLs of members, such as http://10.0.0.1:2380 and https://[::1]:2379. */
import type { Address } from "../../../sim/host.ts";

export type MemberUrl = Address & { readonly isSecure: boolean };

const URL_PATTERN = /^http(s?):\/\/(?:\[([\da-fA-F:.]{2,45})\]|([\w.-]{1,253})):([1-9]\d{0,4})$/;
const PORT_MAX = 65_535;
/** Of one member. */
export const URLS_MAX: number = 8;

/** Null unless the text is a scheme, a host and a port, and nothing else. */
export function parseUrl(text: string): MemberUrl | null {
  const [, secure, ipv6, name, port] = URL_PATTERN.exec(text) ?? [];
  const host = ipv6 ?? name;
  return host === undefined || Number(port) > PORT_MAX ? null : { host, port: Number(port), isSecure: secure === "s" };
}

/** Members do not use TLS with each other. */
export function arePeerUrls(urls: readonly string[]): boolean {
  return urls.length > 0 && urls.length <= URLS_MAX && urls.every((url) => parseUrl(url)?.isSecure === false);
}
