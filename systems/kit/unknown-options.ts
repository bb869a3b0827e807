/** Misspelt options are logged and not refused, because callers may pass objects that have further fields. */
import type { Host } from "../../sim/host.ts";

type Unlisted<Key, Names> = Key extends string ? (Names extends `${string}${Key}${string}` ? never : Key) : never;

/** Known are the words of `names` and the keys of `defaults`. A call that omits a key of `T` does not compile. */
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
