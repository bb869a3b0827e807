/** The URLs of members, such as http://10.0.0.1:2380 and https://[::1]:2379. */
import type { Address } from "../../../sim/host.ts";

export type MemberUrl = Address & { readonly isSecure: boolean };

const URL_PATTERN = /^http(s?):\/\/(?:\[([\da-fA-F:.]{2,45})\]|([\w.-]{1,253})):([1-9]\d{0,4})$/;
const PORT_MAX = 65_535;
/** Maximum number of URLs in one of a member's lists. */
export const URLS_MAX: number = 8;

/** Parses a member's URL. Returns null unless the text consists of exactly a scheme, a host and a port. */
export function parseUrl(text: string): MemberUrl | null {
  const [, secure, ipv6, name, port] = URL_PATTERN.exec(text) ?? [];
  const host = ipv6 ?? name;
  return host === undefined || Number(port) > PORT_MAX ? null : { host, port: Number(port), isSecure: secure === "s" };
}

/** True for a valid list of peer URLs. They must use http, because members do not use TLS with each other. */
export function arePeerUrls(urls: readonly string[]): boolean {
  return urls.length > 0 && urls.length <= URLS_MAX && urls.every((url) => parseUrl(url)?.isSecure === false);
}
