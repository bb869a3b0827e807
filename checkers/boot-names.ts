type Boot = { readonly host: string; readonly incarnation: number };

/** Names two hosts in a message, with their boots if they are the same one. Kinds of failures omit the brackets. */
export function bootNames(now: Boot, earlier: Boot): [now: string, earlier: string] {
  if (now.host !== earlier.host) return [now.host, earlier.host];
  const when = now.incarnation === earlier.incarnation ? "earlier in boot" : "boot";
  return [`${now.host} (boot ${now.incarnation})`, `${earlier.host} (${when} ${earlier.incarnation})`];
}
