/** Git may check code out with CRLF, so hashes of code ignore it. Those that 0.5.0 and earlier recorded do not. */

/** For each hash that this process has made of code with CRLF, the hash of the same code byte for byte. */
const verbatimHashes = new Map<string, string>();

export function withLineFeeds(text: string): string {
  return text.replaceAll("\r\n", "\n");
}

/** Returns `hash`, which `isSameHash` from now on also accepts for `verbatim`. */
export function standingFor(hash: string, verbatim: string): string {
  if (hash !== verbatim) verbatimHashes.set(hash, verbatim);
  return hash;
}

export function isSameHash(recorded: string | undefined, now: string | undefined): boolean {
  return recorded === now || (recorded !== undefined && recorded === verbatimHashes.get(now ?? ""));
}
