/** Gives each list of a body a second item: siblings and the order of locks need two. */
import type { PlainJson } from "../../checkers/history.ts";
import { isReference, REFERRING } from "./values.ts";

/** `optionsOf` gives the references or the enumeration for a field. A list stays as it is if its items would be equal. */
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
