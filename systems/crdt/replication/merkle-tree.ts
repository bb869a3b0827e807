/**
 * A Merkle tree over the digests of keyed objects. Two stores compare their roots, and then the children of differing
 * nodes, down to the buckets.
 *
 * The first 12 bits of a key's hash select its bucket, which gives three levels of 16 children. A digest is 64 bits of
 * SHA-256 in hex, and an empty subtree has the digest `EMPTY`. A change touches one bucket, and the digests above it
 * are recomputed on demand. See Merkle 1987, "A digital signature based on a conventional encryption function", and its
 * use for anti-entropy in DeCandia et al. 2007, "Dynamo: Amazon's highly available key-value store".
 */
import { ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { sha256, toHex } from "../types/sha256.ts";

export const FANOUT = 16;
/** The depth of the Merkle tree. Level 0 is the root, and the nodes at level `LEVELS` are the buckets. */
export const LEVELS = 3;
const DIGEST_BYTES = 8;
export const EMPTY: string = "0".repeat(DIGEST_BYTES * 2);

export type KeyDigest = { readonly key: string; readonly digest: string };

export class MerkleTree {
  /** For each non-empty bucket, the digests of its objects by key. */
  readonly #buckets: Map<number, Map<string, string>> = new Map();
  /**
   * For each level, the cached digests of non-empty nodes by index. An entry is deleted when an object below the node
   * changes.
   */
  readonly #digests: Map<number, string>[] = levels();
  /** For each level, the number of objects below each node. Empty nodes have no entry. */
  readonly #counts: Map<number, number>[] = levels();
  /** Caches each key's bucket index, so that a key is hashed only once. */
  readonly #places: Map<string, number> = new Map();

  /** Sets the digest of an object. */
  set(key: string, digest: string): void {
    let at = this.#places.get(key) ?? bucketOf(key);
    this.#places.set(key, at);
    const bucket = this.#buckets.get(at) ?? new Map<string, string>();
    const before = bucket.get(key);
    if (before === digest) return;
    bucket.set(key, digest);
    this.#buckets.set(at, bucket);
    for (let level = LEVELS; level >= 0; level--) {
      const digests = this.#digests[level]!;
      const counts = this.#counts[level]!; // There is a map for every level.
      digests.delete(at);
      if (before === undefined) counts.set(at, (counts.get(at) ?? 0) + 1);
      at = Math.floor(at / FANOUT);
    }
  }

  get(key: string): string {
    return this.#buckets.get(this.#places.get(key) ?? -1)?.get(key) ?? EMPTY;
  }

  /** Returns the digest of the node at this level and index, computing it if it is not cached. */
  digestOf(level: number, index: number): string {
    if (!this.#counts[level]!.has(index)) return EMPTY;
    const known = this.#digests[level]!.get(index);
    if (known !== undefined) return known;
    const digest = level === LEVELS ? this.#digestBucket(index) : this.#digestNode(level, index);
    this.#digests[level]!.set(index, digest);
    return digest;
  }

  /** Returns the keys and digests of a bucket's objects, sorted by key. */
  bucket(index: number): KeyDigest[] {
    const entries = [...(this.#buckets.get(index) ?? [])];
    return entries.map(([key, digest]) => ({ key, digest })).sort((a, b) => compareText(a.key, b.key));
  }

  #digestBucket(index: number): string {
    const writer = new ByteWriter();
    for (const { key, digest } of this.bucket(index)) {
      writer.text(key);
      writer.text(digest);
    }
    return digestOf(writer.finish());
  }

  #digestNode(level: number, index: number): string {
    const writer = new ByteWriter();
    for (const child of childrenOf([index])) writer.text(this.digestOf(level + 1, child));
    return digestOf(writer.finish());
  }
}

function levels<T>(): Map<number, T>[] {
  return Array.from({ length: LEVELS + 1 }, () => new Map<number, T>());
}

/** Returns the indexes of all children of these Merkle nodes, on the next level down. */
export function childrenOf(indices: readonly number[]): number[] {
  const children: number[] = [];
  for (const index of indices) for (let i = 0; i < FANOUT; i++) children.push(index * FANOUT + i);
  return children;
}

export function bucketOf(key: string): number {
  const writer = new ByteWriter();
  writer.text(key);
  const hash = sha256(writer.finish());
  return hash[0]! * FANOUT + (hash[1]! >>> 4); // A SHA-256 hash has 32 bytes.
}

/** The first 64 bits of SHA-256, in hex. */
export function digestOf(bytes: Uint8Array): string {
  return toHex(sha256(bytes), DIGEST_BYTES);
}
