/** Gives each array in a request body a second item. Bugs that involve sibling rows or lock order need two items. */
import type { PlainJson } from "../../checkers/history.ts";
import { isReference, REFERRING } from "./values.ts";

/**
 * Returns the body with a second, different item in each array. `optionsOf` returns the references or enum values that
 * a field may take. An array is left unchanged if the two items would be equal.
 */
export function withPairs(body: PlainJson, optionsOf: (path: readonly string[]) => readonly PlainJson[]): PlainJson {
  const copy = (value: PlainJson, path: readonly string[], isSecond: boolean): PlainJson => {
    if (Array.isArray(value)) {
      const [first, second] = [isSecond, true].map((flag) => value.map((each) => copy(each, [...path, "0"], flag)));
      return JSON.stringify(first) === JSON.stringify(second) ? first! : [...first!, ...second!];
    }
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(
        Object.entries(value).map(([key, each]) => [key, copy(each, [...path, key], isSecond)]),
      );
    if (!isSecond) return value;
    const options = optionsOf(path);
    const isItem = path.at(-1) === "0";
    if (options.includes(value) && (isItem || isReference(value)))
      return options.find((each) => each !== value) ?? value;
    if (typeof value === "number") return isItem || REFERRING.test(path.at(-1)!) ? value + 1 : value;
    return typeof value === "string" ? value.replace(/\$id|(?<=^Example[a-z]*)$/, "z$&") : value;
  };
  return copy(body, [], false);
}
