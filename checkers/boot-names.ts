type Boot = { readonly host: string; readonly incarnation: number };

/**
 * Returns names for two hosts in a violation's message. If both are the same host, each name gets its boot number in
 * parentheses, which are ignored when failures are grouped by kind.
 */
export function bootNames(now: Boot, earlier: Boot): [now: string, earlier: string] {
  if (now.host !== earlier.host) return [now.host, earlier.host];
  const when = now.incarnation === earlier.incarnation ? "earlier in boot" : "boot";
  return [`${now.host} (boot ${now.incarnation})`, `${earlier.host} (${when} ${earlier.incarnation})`];
}
