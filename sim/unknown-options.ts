/** Refuses misspelt options. Plain JavaScript has no other check, and an ignored option can switch off a safeguard. */
import { nearest } from "./suggest.ts";

type Unlisted<Key, Names> = Key extends string ? (Names extends `${string}${Key}${string}` ? never : Key) : never;

/** The keys of `T` that are not optional. Only these are certain to be present in an object of defaults. */
type RequiredKeys<T> = { [Key in keyof T]-?: object extends Pick<T, Key> ? never : Key }[keyof T];

/** The valid option names: those in `names`, separated by white space, and the keys of the object `defaults`. */
type KnownOptions<Names, Defaults> = { readonly names?: Names; readonly defaults?: Defaults };

/**
 * Throws if `given` has an unknown key whose value is not undefined. `owner` names the function or the nested option
 * that got the object. The error is a RangeError, unless `errorOf` makes another. A call does not compile unless
 * `known` covers every key of `T`.
 */
export function refuseUnknown<T extends object, const Names extends string = "", Defaults extends object = object>(
  owner: [Unlisted<Exclude<keyof T, RequiredKeys<Defaults>>, Names>] extends [never]
    ? string
    : "an option is not listed",
  given: T | undefined,
  known: KnownOptions<Names, Defaults>,
  errorOf: (message: string) => Error = (message) => new RangeError(message),
): void {
  if (typeof given !== "object" || given === null) return;
  let names: readonly string[] | undefined;
  for (const name of Object.keys(given)) {
    if (given[name as keyof T] === undefined) continue;
    names ??= [...(known.names?.split(/\s+/) ?? []), ...Object.keys(known.defaults ?? {})];
    if (!names.includes(name)) throw errorOf(unknownOptionText(owner, name, names));
  }
}

/** Returns the message for the unknown option `name`, with the likely intended option or else a list of all. */
export function unknownOptionText(owner: string, name: string, known: readonly string[]): string {
  const guess = nearest(name, known) ?? overlapping(name, known);
  const step =
    guess === undefined
      ? `Remove it, or use one of: ${known.join(", ")}.`
      : `Did you mean ${JSON.stringify(guess)}? Rename or remove it.`;
  return `${owner} has no option ${JSON.stringify(name)}. ${known.length === 0 ? "Remove it." : step}`;
}

/**
 * Finds a known name that is a prefix of `name`, or has `name` as its prefix, like "seq" and "sequence". If there is
 * none, it tries suffixes in the same way.
 */
function overlapping(name: string, known: readonly string[]): string | undefined {
  const own = name.toLowerCase();
  const sharing = (side: "startsWith" | "endsWith"): string | undefined =>
    known.find((each) => {
      const other = each.toLowerCase();
      return Math.min(own.length, other.length) >= 3 && (own[side](other) || other[side](own));
    });
  return sharing("startsWith") ?? sharing("endsWith");
}
