/** Reads the text of a cluster key file. */
import { StartError } from "../errors.ts";

/**
 * Minimum length of a key: 128 bits in hexadecimal. Recorded traffic allows guessing offline, so a password is not
 * enough.
 */
const CHARACTERS_MIN = 32;
/** Maximum number of cluster keys. It is small, because a receiver tries every key on each unauthenticated hello. */
const KEYS_MAX = 8;
/**
 * A key with fewer unpredictable characters than this gets a warning. 32 random hexadecimal digits have 26 on average.
 */
const UNPREDICTABLE_MIN = 14;
const REMEDY = "Create a key with: (umask 077; openssl rand -base64 32 > cluster.key)";

/**
 * Parses a key file: one key per line, ignoring blank lines and comments. Throws StartError, whose message names
 * `source` and never contains a key.
 */
export function keysOf(text: unknown, source: string): readonly string[] {
  const refusal = (problem: string): StartError => new StartError("options", `${source} ${problem}. ${REMEDY}`);
  if (typeof text !== "string") throw refusal("must be a string, the text of a key file");
  const keys: string[] = [];
  for (const [i, line] of text.split(/\r\n?|\n/).entries()) {
    // `trim` also removes a byte order mark.
    const key = line.trim();
    if (key === "" || key.startsWith("#")) continue;
    if (!/^[\w+/-]+=*$/.test(key)) throw refusal(`has no key in line ${i + 1}: expected base64 or hexadecimal digits`);
    if (key.length < CHARACTERS_MIN)
      throw refusal(`has a key of ${key.length} characters in line ${i + 1}, and needs at least ${CHARACTERS_MIN}`);
    keys.push(key);
  }
  if (keys.length === 0 || keys.length > KEYS_MAX) throw refusal(`has ${keys.length} keys, and needs 1 to ${KEYS_MAX}`);
  return keys;
}

/**
 * Returns a warning for each key that does not look random. Such keys are still accepted, because running clusters use
 * them.
 */
export function keyWarnings(keys: readonly string[]): string[] {
  return keys.flatMap((key, i) => {
    const weakness = weaknessOf(key.replace(/=+$/, ""));
    const which = keys.length === 1 ? "The cluster key" : `Cluster key ${i + 1}`;
    return weakness === null
      ? []
      : `${which} looks weak: ${weakness}. Anyone who records the traffic can try to guess it offline. ${REMEDY}`;
  });
}

function weaknessOf(key: string): string | null {
  if (key.length < CHARACTERS_MIN) return `it has fewer than ${CHARACTERS_MIN} characters without its padding`;
  const isPredictable = (at: number): boolean =>
    Math.abs(key.charCodeAt(at) - key.charCodeAt(at - 1)) <= 1 || key.indexOf(key.slice(at, at + 3)) < at;
  if ([...key].filter((_, at) => !isPredictable(at)).length < UNPREDICTABLE_MIN) return "it repeats or counts";
  if (/^[\da-f-]+$/i.test(key)) return null;
  // Random base64 has about as many capital as small letters, and words do not.
  const cases = [/[A-Z]/g, /[a-z]/g].map((letters) => key.match(letters)?.length ?? 0);
  return 5 * Math.min(...cases) < Math.max(...cases) ? "it is not random base64 or hexadecimal" : null;
}
