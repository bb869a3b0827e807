/**
 * Makes hashes of code independent of line endings, because git may check files out with CRLF. Hashes that 0.5.0 and
 * earlier recorded do depend on them, and are still accepted.
 */

/**
 * Maps the normalised hash of code with CRLF to the hash of its exact bytes, for all such code that this process has
 * hashed.
 */
const verbatimHashes = new Map<string, string>();

export function withLineFeeds(text: string): string {
  return text.replaceAll("\r\n", "\n");
}

/**
 * Records that `verbatim` is the byte-exact form of the normalised `hash`, so that `isSameHash` accepts both. Returns
 * `hash`.
 */
export function withVerbatimHash(hash: string, verbatim: string): string {
  if (hash !== verbatim) verbatimHashes.set(hash, verbatim);
  return hash;
}

export function isSameHash(recorded: string | undefined, now: string | undefined): boolean {
  return recorded === now || (recorded !== undefined && recorded === verbatimHashes.get(now ?? ""));
}
