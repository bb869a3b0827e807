/**
 * Assigns addresses to named virtual IPs: a one-to-one mapping between the names in use and addresses of one block,
 * 11.0.0.0/8 by default.
 *
 * A name's address is its hash, or the next free address after that (linear probing). A name keeps its address while it
 * is in use, so adding or removing a name moves no other. After a collision, two nodes may map a name differently. That
 * is harmless, because a client resolves names through the balancer that it connects through.
 */
import { compareText } from "../kit/text.ts";

export type AddressBlock = {
  /** The first address as a number: 11.0.0.0 is 11 * 2^24. */
  readonly first: number;
  /** The number of addresses in the block: 2^24 - 1 for 11.0.0.0 to 11.255.255.254. */
  readonly count: number;
};

export class NameMap {
  // Invariant: addressOf and nameOf are inverse to each other.
  readonly #addressOf: Map<string, number> = new Map();
  readonly #nameOf: Map<number, string> = new Map();
  readonly #block: AddressBlock;

  constructor(block: AddressBlock) {
    this.#block = block;
  }

  /** The address of a name in dotted form; null when it has none. */
  addressOf(name: string): string | null {
    const address = this.#addressOf.get(name);
    return address === undefined ? null : dotted(address);
  }

  /** Returns the name's address, and assigns one first if it has none. Returns null if the block is full. */
  assign(name: string): string | null {
    const known = this.addressOf(name);
    if (known !== null) return known;
    const { first, count } = this.#block;
    if (this.#nameOf.size >= count) return null;
    let place = hashName(name) % count;
    while (this.#nameOf.has(first + place)) place = (place + 1) % count;
    this.#addressOf.set(name, first + place);
    this.#nameOf.set(first + place, name);
    return dotted(first + place);
  }

  /** Frees the address of a name. */
  release(name: string): void {
    const address = this.#addressOf.get(name);
    if (address === undefined) return;
    this.#addressOf.delete(name);
    this.#nameOf.delete(address);
  }

  /** Every name and its address, sorted by name. */
  entries(): readonly (readonly [name: string, address: string])[] {
    return [...this.#addressOf]
      .sort(([x], [y]) => compareText(x, y))
      .map(([name, address]) => [name, dotted(address)] as const);
  }
}

/** 32-bit FNV-1a over UTF-16 units, with a final mix so that close names land far apart. */
export function hashName(name: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < name.length; i += 1) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

export function dotted(address: number): string {
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".");
}
