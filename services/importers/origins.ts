/** Tells the application's requests from those to other servers. */

export type Addressed = { readonly origin: string; readonly isWrite: boolean };

const LOOPBACK = /^(?:(?:.*\.)?localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1\]|)(?::\d+)?$/;

/** The origin has no scheme and no user, and all names of the loopback address are one. URLs in these tools need no scheme. */
export function splitUrl(url: string): { origin: string; target: string } {
  // A reference at the start is a link, such as a Location header.
  if (/^\{\{s\d+\.(?:body|headers)[^{}]*\}\}/.test(url)) return { origin: "", target: url };
  const [, host, rest] = /^(?:[a-z]+:\/\/)?(?:[^/?#]*@)?([^/?#]*)([^#]*)/i.exec(url)!;
  const origin = LOOPBACK.test(host!) ? `localhost${/:\d+$/.exec(host!)?.[0] ?? ""}` : host!.toLowerCase();
  return { origin, target: rest!.replace(/^\/*/, "/") };
}

/** This machine wins, then the site of `page`, then the most writes. Analytics may get more writes than the application. */
export function mainOrigin(requests: readonly Addressed[], page: string = ""): string | undefined {
  const siteOf = (origin: string): string => origin.replace(/:\d+$/, "").split(".").slice(-2).join(".");
  const scores = new Map<string, number>();
  for (const { origin, isWrite } of requests) {
    const start = LOOPBACK.test(origin) ? 2e12 : siteOf(origin) === siteOf(page) ? 1e12 : 0;
    if (origin !== "") scores.set(origin, (scores.get(origin) ?? start) + (isWrite ? 1e6 : 1));
  }
  return [...scores].sort(([, x], [, y]) => y - x)[0]?.[0];
}
