/**
 * Keeps web pages away from a server on their visitor's machine. See "Requests from web pages" in
 * docs/systems/serve.md.
 */
import type { IncomingMessage } from "node:http";
import { hostname } from "node:os";
import { StartError } from "../../../runtime/real/errors.ts";
import { HttpError } from "./routes.ts";

export type HostNames = {
  /** Those that the user has allowed, from `allowedHostsOf`. */
  readonly allowed: readonly string[];
  /** Those at which the server listens, or that it advertises. */
  readonly own: readonly string[];
  /** The flag that allows another. */
  readonly flag: string;
};

const LOOPBACK = /^(::1$|(::ffff:)?127\.)/;
/** No DNS server can change what these mean. 0.0.0.0 and its like reach loopback without the browser's notice. */
const FIXED = /^((.+\.)?localhost|(?!0\.)\d+(\.\d+){3}|\[(?!::(ffff:.*)?\])[\da-f:]+\])$/;

/** Each text may list several names with commas. Throws StartError, which begins with `option`. */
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
 * A page can make its own name resolve to 127.0.0.1, and then read this server as its own origin. Throws HttpError for
 * a name that is not known. On other addresses, clients use names that the server cannot know unless they are listed.
 */
export function requireKnownHost({ headers, socket }: IncomingMessage, { allowed, own, flag }: HostNames): void {
  // With TLS, the browser has compared the name with the certificate. Every browser sends `Host`.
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

/** The origin of the other page that caused a request, "null" if it is hidden, or undefined if there is none. */
export function pageOrigin({ method, headers }: IncomingMessage): string | undefined {
  if (headers.origin !== undefined) return headers.origin;
  // An image, a script or a link has no `Origin`.
  const { "sec-fetch-site": site, referer = "" } = headers;
  const from = referer !== "" && URL.canParse(referer) ? new URL(referer) : null;
  if (site !== undefined) return site === "none" || site === "same-origin" ? undefined : (from?.origin ?? "null");
  // Browsers send that header only to loopback names, and with TLS.
  const isRead = method === "GET" || method === "HEAD";
  return isRead && from !== null && from.host !== headers.host ? from.origin : undefined;
}

/** For an interface that is not meant for web pages at all. Throws HttpError. */
export function refuseWebPages(request: IncomingMessage, names: HostNames): void {
  if (pageOrigin(request) !== undefined) throw new HttpError(403, "Requests from web pages are refused.");
  requireKnownHost(request, names);
}
