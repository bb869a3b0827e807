/** Generates the random actor name (replica id) that identifies a document's updates. */
import type { Actor } from "../causal/clock.ts";

const NAME_BYTES = 6;

/** Returns a name of 48 random bits. Without `random`, they come from Web Crypto. */
export function randomActor(random?: { uint32(): number }): Actor {
  const name = new Uint8Array(NAME_BYTES);
  // biome-ignore lint/style/noRestrictedGlobals: A browser has no Host. Simulated programs pass `random`.
  if (!random) crypto.getRandomValues(name);
  // The low bits of a simple generator repeat after a few draws, so a hash of all higher bits is added to each byte.
  for (let i = 0, hash = 0; random && i < NAME_BYTES; i++) {
    const word = random.uint32();
    hash = Math.imul(hash ^ (word >>> 8), 0x85ebca6b);
    hash = Math.imul(hash ^ (hash >>> 15), 0xc2b2ae35);
    name[i] = word ^ (hash >>> 24);
  }
  return btoa(String.fromCharCode(...name));
}
