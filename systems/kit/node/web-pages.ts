/**
 * Protects a server from web pages that run in a browser on the same machine, such as DNS rebinding attacks. See
 * "Requests from web pages" in docs/systems/serve.md.
 */
import type { IncomingMessage } from "node:http";
import { hostname } from "node:os";
import { StartError } from "../../../runtime/real/errors.ts";
import { HttpError } from "./routes.ts";

export type HostNames = {
  /** The host names that the user has allowed, as returned by `allowedHostsOf`. */
  readonly allowed: readonly string[];
  /** The host names or addresses that the server listens on or advertises. */
  readonly own: readonly string[];
  /** The command-line flag that allows further host names, for error messages. */
  readonly flag: string;
};

const LOOPBACK = /^(::1$|(::ffff:)?127\.)/;
/**
 * Matches `Host` values that DNS cannot rebind: localhost names and IP addresses. It excludes 0.0.0.0 and similar
 * addresses, which reach loopback although browsers do not treat them as local.
 */
const FIXED = /^((.+\.)?localhost|(?!0\.)\d+(\.\d+){3}|\[(?!::(ffff:.*)?\])[\da-f:]+\])$/;

/**
 * Parses a flag's values, each a comma-separated list of host names. Throws StartError for an invalid name, with a
 * message that begins with `option`.
 */
export function allowedHostsOf(option: string, texts: readonly string[]): string[] {
  const names = texts.flatMap((text) => text.split(",")).map((name) => name.trim().toLowerCase());
  const bad = names.find((name) => !/^(\*|[\w-]+(\.[\w-]+)*)$/.test(name));
  if (bad === undefined) return names;
  throw new StartError(
    "options",
    `${option}: expected a host name without a port, or *, found ${JSON.stringify(bad)}.`,
  );
}

/**
 * Throws HttpError unless the request's `Host` header is a known name. This prevents DNS rebinding, in which a page
 * makes its own name resolve to 127.0.0.1 and then reads this server as its own origin. Requests to addresses other
 * than loopback are checked only if the user has listed names, because the server cannot otherwise know them.
 */
export function requireKnownHost({ headers, socket }: IncomingMessage, { allowed, own, flag }: HostNames): void {
  // With TLS, the browser has already checked the name against the certificate. A request without `Host` is not from a
  // browser.
  if ("encrypted" in socket || headers.host === undefined || allowed.includes("*")) return;
  if (allowed.length === 0 && !LOOPBACK.test(socket.localAddress ?? "::1")) return;
  const name = headers.host.toLowerCase().replace(/\.?(:\d*)?$/, "");
  if (FIXED.test(name)) return;
  if (
    [...allowed, ...own, hostname()].some((known) => [known, `[${known}]`].some((each) => each.toLowerCase() === name))
  )
    return;
  throw new HttpError(
    403,
    `host: ${JSON.stringify(name.slice(0, 255))} is not a name of this server. To allow it, use ${flag}.`,
  );
}

/**
 * Returns the origin of the web page that caused a request, "null" if that origin is hidden, or undefined if no page of
 * another origin is evident.
 */
export function pageOrigin({ method, headers }: IncomingMessage): string | undefined {
  if (headers.origin !== undefined) return headers.origin;
  // Requests for images, scripts and links have no `Origin` header, so use `Sec-Fetch-Site` and `Referer`.
  const { "sec-fetch-site": site, referer = "" } = headers;
  const from = referer !== "" && URL.canParse(referer) ? new URL(referer) : null;
  if (site !== undefined) return site === "none" || site === "same-origin" ? undefined : (from?.origin ?? "null");
  // Browsers send `Sec-Fetch-Site` only to loopback names or over TLS, so fall back to `Referer`.
  const isRead = method === "GET" || method === "HEAD";
  return isRead && from !== null && from.host !== headers.host ? from.origin : undefined;
}

/**
 * Throws HttpError for a request from a web page or with an unknown `Host`. Use it for interfaces that no web page may
 * call.
 */
export function refuseWebPages(request: IncomingMessage, names: HostNames): void {
  if (pageOrigin(request) !== undefined) throw new HttpError(403, "Requests from web pages are refused.");
  requireKnownHost(request, names);
}
