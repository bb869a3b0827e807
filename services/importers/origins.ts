/** Distinguishes requests to the application from requests to other servers. */

export type Addressed = { readonly origin: string; readonly isWrite: boolean };

const LOOPBACK = /^(?:(?:.*\.)?localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1\]|)(?::\d+)?$/;

/**
 * Splits a URL, whose scheme is optional, into its origin and its path with query. The origin has no scheme or user
 * name, and every loopback address becomes "localhost".
 */
export function splitUrl(url: string): { origin: string; target: string } {
  // A URL that starts with a reference, as to a Location header, has no known origin.
  if (/^\{\{s\d+\.(?:body|headers)[^{}]*\}\}/.test(url)) return { origin: "", target: url };
  const [, host, rest] = /^(?:[a-z]+:\/\/)?(?:[^/?#]*@)?([^/?#]*)([^#]*)/i.exec(url)!;
  const origin = LOOPBACK.test(host!) ? `localhost${/:\d+$/.exec(host!)?.[0] ?? ""}` : host!.toLowerCase();
  return { origin, target: rest!.replace(/^\/*/, "/") };
}

/**
 * Returns the origin that is most likely the application's. Prefers localhost, then the site of `page`, then the origin
 * with the most writes. Writes alone would mislead, because an analytics service may receive more.
 */
export function mainOrigin(requests: readonly Addressed[], page: string = ""): string | undefined {
  const siteOf = (origin: string): string => origin.replace(/:\d+$/, "").split(".").slice(-2).join(".");
  const scores = new Map<string, number>();
  for (const { origin, isWrite } of requests) {
    const start = LOOPBACK.test(origin) ? 2e12 : siteOf(origin) === siteOf(page) ? 1e12 : 0;
    if (origin !== "") scores.set(origin, (scores.get(origin) ?? start) + (isWrite ? 1e6 : 1));
  }
  return [...scores].sort(([, x], [, y]) => y - x)[0]?.[0];
}
