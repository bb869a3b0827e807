/**
 * Validates the arguments of public functions at run time, for callers without a type checker. Also reserves folders,
 * so that two components cannot share one.
 */
import type { Boot } from "../../sim/host.ts";

type FolderHost = { readonly disk: object; readonly boot: Pick<Boot, "incarnation"> };

/**
 * The property key under which a resource, such as a disk, stores its reserved names, such as folders in use. The
 * symbol is registered globally, so that a second copy of this module sees the same reservations.
 */
const CLAIMS = Symbol.for("seedbed.claims");

/** Formats a value of any type for an error message. */
export function shown(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 80));
  if (typeof value === "bigint") return `${value}n`;
  return Object(value) === value ? Object.prototype.toString.call(value) : String(value);
}

/** Returns the error message "<what>: expected <expected>, found <found>." */
export function mismatch(what: string, expected: string, found: unknown): string {
  return `${what}: expected ${expected}, found ${shown(found)}.`;
}

/** Throws a RangeError that describes the expected and the found value, unless `isMet` is true. */
export function demand(isMet: boolean, what: string, expected: string, found: unknown): void {
  if (!isMet) throw new RangeError(mismatch(what, expected, found));
}

/**
 * Throws RangeError unless `value` has the same types as `sample` at every depth, and contains no negative number or
 * NaN.
 */
export function demandLike(what: string, value: unknown, sample: unknown): void {
  if (Array.isArray(sample)) {
    demand(Array.isArray(value), what, "an array", value);
    for (const [i, item] of (value as unknown[]).entries()) demandLike(`${what}[${i}]`, item, sample[0]);
  } else if (typeof sample === "object") {
    demand(Object(value) === value, what, "an object", value);
    for (const [name, inner] of Object.entries(sample!)) demandLike(`${what}.${name}`, (value as never)[name], inner);
  } else if (typeof sample === "number")
    demand(typeof value === "number" && value >= 0, what, "a number from 0", value);
  else demand(typeof value === typeof sample, what, `a ${typeof sample}`, value);
}

/** Returns the defaults with the overrides applied. An override that is `undefined` keeps the default. */
export function withOverrides<T extends object>(defaults: T, overrides: Partial<T> | undefined): T {
  return { ...defaults, ...Object.fromEntries(Object.entries(overrides ?? {}).filter(([, it]) => it !== undefined)) };
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}

/**
 * Copies a caller's bytes, so that the caller's later changes have no effect. Throws RangeError unless `bytes` is a
 * byte array, which may be from another realm.
 */
export function copyOfBytes(what: string, bytes: Uint8Array): Uint8Array {
  demand(ArrayBuffer.isView(bytes) && bytes.BYTES_PER_ELEMENT === 1, what, "a Uint8Array", bytes);
  return new Uint8Array(bytes);
}

/**
 * Returns true if `result` is a promise, for rejecting async callbacks. It also suppresses the promise's rejection,
 * which would otherwise end the process.
 */
export function discardPromise(result: unknown): boolean {
  if (typeof (result as Promise<unknown> | null)?.then !== "function") return false;
  (result as Promise<unknown>).then(undefined, () => {});
  return true;
}

/**
 * Returns the set of reserved names, such as folders, of a resource such as a disk. The set is stored on the resource,
 * so a frozen resource gets a new empty set at each call.
 */
export function claimsOn(resource: object): Set<string> {
  const value: Set<string> = Object.getOwnPropertyDescriptor(resource, CLAIMS)?.value ?? new Set();
  Reflect.defineProperty(resource, CLAIMS, { value });
  return value;
}

/**
 * Reserves the folders for this boot, and calls `start`. Releases them again if `start` rejects. Throws RangeError for
 * a folder that is invalid or already in use, since two components would delete each other's files.
 */
export async function withFolders<T>(
  host: FolderHost,
  folders: readonly string[],
  start: () => Promise<T>,
): Promise<T> {
  const inUse = claimsOn(host.disk);
  for (const folder of folders) {
    demand(/^(\/(?!\.\.?(\/|$))[^/]+)+$/.test(folder), "folder", 'a path such as "/data"', folder);
    demand(!inUse.has(claimOf(host, folder)), "folder", "one that is not yet in use on this host", folder);
  }
  for (const folder of folders) inUse.add(claimOf(host, folder));
  try {
    return await start();
  } catch (error) {
    for (const folder of folders) releaseFolder(host, folder);
    throw error;
  }
}

/** Releases a folder that `withFolders` has reserved. */
export function releaseFolder(host: FolderHost, folder: string): void {
  claimsOn(host.disk).delete(claimOf(host, folder));
}

/**
 * Returns the key under which a folder is reserved. It is in lower case, because some file systems ignore case. It
 * includes the boot number, because a user-defined host may reuse its disk object across boots.
 */
export function claimOf({ boot }: FolderHost, folder: string): string {
  return `${boot.incarnation}${folder.toLowerCase()}`;
}
