/** Checks of the arguments of public functions, for callers that have no type checker. */
import type { Boot } from "../../sim/host.ts";

type FolderHost = { readonly disk: object; readonly boot: Pick<Boot, "incarnation"> };

const CLAIMS = Symbol("claims");

/** A value of any type in a message. */
export function shown(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 80));
  if (typeof value === "bigint") return `${value}n`;
  return Object(value) === value ? Object.prototype.toString.call(value) : String(value);
}

/** The message for a value that is not what a function expects. */
export function mismatch(what: string, expected: string, found: unknown): string {
  return `${what}: expected ${expected}, found ${shown(found)}.`;
}

/** Throws RangeError unless `isMet`. */
export function demand(isMet: boolean, what: string, expected: string, found: unknown): void {
  if (!isMet) throw new RangeError(mismatch(what, expected, found));
}

/** Throws RangeError unless the value has the types of the sample at every depth, and no negative number or NaN. */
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

/** An override that is `undefined` leaves its default. */
export function withOverrides<T extends object>(defaults: T, overrides: Partial<T> | undefined): T {
  return { ...defaults, ...Object.fromEntries(Object.entries(overrides ?? {}).filter(([, it]) => it !== undefined)) };
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}

/** A copy that later changes by the caller do not reach. Throws RangeError for anything but bytes, of any realm. */
export function copyOfBytes(what: string, bytes: Uint8Array): Uint8Array {
  demand(ArrayBuffer.isView(bytes) && bytes.BYTES_PER_ELEMENT === 1, what, "a Uint8Array", bytes);
  return new Uint8Array(bytes);
}

/** True for the result of a callback that is wrongly async. Its rejection is handled, or it would end the process. */
export function discardPromise(result: unknown): boolean {
  if (typeof (result as Promise<unknown> | null)?.then !== "function") return false;
  (result as Promise<unknown>).then(undefined, () => {});
  return true;
}

/** The parts of a resource that are in use. The resource itself keeps them, unless it is frozen. */
export function claimsOn(resource: object): Set<string> {
  const value: Set<string> = Object.getOwnPropertyDescriptor(resource, CLAIMS)?.value ?? new Set();
  Reflect.defineProperty(resource, CLAIMS, { value });
  return value;
}

/** Reserves the folders for this boot, unless `start` rejects. Two users of one would delete each other's files. */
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

/** Ends a reservation of `withFolders`. */
export function releaseFolder(host: FolderHost, folder: string): void {
  claimsOn(host.disk).delete(claimOf(host, folder));
}

/** Some file systems ignore case, and a program's own host may keep its disk from one boot to the next. */
export function claimOf({ boot }: FolderHost, folder: string): string {
  return `${boot.incarnation}${folder.toLowerCase()}`;
}
