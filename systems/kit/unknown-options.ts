/**
 * Warns about misspelt options. They are logged rather than rejected, because callers may pass objects with additional
 * fields.
 */
import type { Host } from "../../sim/host.ts";

type Unlisted<Key, Names> = Key extends string ? (Names extends `${string}${Key}${string}` ? never : Key) : never;

/**
 * Logs a warning for the keys of `given` that are neither words of `known.names` nor keys of `known.defaults`. A call
 * does not compile unless `known` covers every key of `T`.
 */
export function warnOfUnknown<T extends object, const Names extends string, D extends object = object>(
  host: Pick<Host, "log">,
  what: [Unlisted<Exclude<keyof T, keyof D>, Names>] extends [never] ? string : "an option is not listed",
  given: T,
  known: { names?: Names; defaults?: D },
): void {
  const names = [...(known.names?.split(/\s+/) ?? []), ...Object.keys(known.defaults ?? {})];
  const unknown = Object.keys(given).filter((name) => !names.includes(name) && given[name as keyof T] !== undefined);
  if (unknown.length > 0) host.log(`Unknown options of ${what} are ignored: ${unknown.join(", ")}.`, undefined, "warn");
}
