/**
 * Parses, compares and hashes the paths of the simulated file system. The hashes represent paths in digests and in the
 * keys of random draws.
 */
import { avalanche, hashText32 } from "../hash.ts";
import { DiskError } from "../host.ts";

const NAME_UNITS_MAX = 255;

/**
 * Splits an absolute path into its components, and returns [] for "/". Throws DiskError EINVAL if a component is empty,
 * ".", ".." or too long, or contains NUL.
 */
export function splitPath(path: string): readonly string[] {
  if (path === "/") return [];
  if (typeof path !== "string" || !path.startsWith("/")) throw badPath(path, "is not absolute");
  // Split by hand, because `split` calls into the engine's runtime, which is slow for such short strings.
  const names: string[] = [];
  for (let start = 1; start <= path.length; ) {
    const slash = path.indexOf("/", start);
    const name = path.slice(start, slash < 0 ? path.length : slash);
    names.push(name);
    start += name.length + 1;
    if (name === "" || name === "." || name === "..") throw badPath(path, `has the part ${JSON.stringify(name)}`);
    if (name.length > NAME_UNITS_MAX || name.includes("\0"))
      throw badPath(path, "has a name that is too long or holds NUL");
  }
  return names;
}

function badPath(path: string, why: string): DiskError {
  return new DiskError("EINVAL", `the path ${JSON.stringify(path)} ${why}`);
}

/**
 * Sorts names in place by code points. If no name has a UTF-16 surrogate, it uses JavaScript's default sort, which then
 * gives the same order and is much faster.
 */
export function sortByCodePoints(names: string[]): string[] {
  return SURROGATE.test(names.join("")) ? names.sort(compareCodePoints) : names.sort();
}

const SURROGATE = /[\ud800-\udfff]/;

/** Compares two strings by code points, which is also the order of their UTF-8 bytes. */
export function compareCodePoints(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i += 1) {
    const left = a.charCodeAt(i);
    const right = b.charCodeAt(i);
    if (left !== right) return codePointRank(left) - codePointRank(right);
  }
  return a.length - b.length;
}

/**
 * Returns the sort rank of a UTF-16 code unit. Surrogates encode code points above 0xffff, so they must rank above the
 * units 0xe000 to 0xffff.
 */
function codePointRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}

/** Returns the 32-bit hash that represents a path in digests and in the keys of random draws. */
export function hashPath(path: string): number {
  return hashText32(path) | 0;
}

/**
 * Hashes three integers (such as a power loss, a file and a sector) into one 32-bit ordinal, for use as the key of a
 * random draw.
 */
export function mixOrdinal(a: number, b: number, c: number): number {
  return avalanche(avalanche(avalanche(a) ^ b) ^ c);
}

/** True if `path` is `outer`, or lies in the directory `outer`. */
export function isAtOrBelow(path: string, outer: string): boolean {
  return path === outer || path.startsWith(`${outer}/`);
}
