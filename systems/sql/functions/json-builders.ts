/**
 * Functions that convert SQL values to JSON. Each jsonb function parses the text that the corresponding json function
 * builds.
 */
import { SqlError } from "../errors.ts";
import { REFERENCES } from "../types/catalogue.ts";
import { type SqlType, sizeOfValue, TYPES, type Value } from "../types/index.ts";
import { checkSize } from "../types/type.ts";
import { type Call, generic, type Overload, STABLE, TAKES_NULL, type Traits } from "./overload.ts";
import { joined } from "./text.ts";

/**
 * The internal type of a whole-row reference that is passed to a JSON function. Its value is the row as the text of a
 * JSON object.
 */
export const JSON_ROW: SqlType = { ...TYPES.json, displayName: "record" };

export function jsonTextOf(type: SqlType, value: Value, zoneUs: number): string {
  const { element } = type;
  if (value === null || type === TYPES.bool) return String(value);
  if (element !== null)
    return `[${joined(
      (value as Value[]).map((item) => jsonTextOf(element, item, zoneUs)),
      ",",
    )}]`;
  const text = type.format(value, zoneUs);
  if (type === TYPES.json || type === TYPES.jsonb || type === JSON_ROW) return text;
  if (type.category === "N" && type !== TYPES.oid && !REFERENCES.includes(type) && /\d/.test(text)) return text;
  return JSON.stringify(
    type.category === "D" ? text.replace(/ (?=\d)/, "T").replace(/(?<=T.*)[+-]\d\d(?!:)/, "$&:00") : text,
  );
}

/** Formats one `key : value` member of a JSON object, from the arguments at the positions `at` and `at + 1`. */
export function pairOf(types: readonly SqlType[], args: readonly Value[], at: number, zoneUs: number): string {
  const type = types[at]!;
  if (args[at] === null) throw new SqlError("22023", "null value not allowed for object key");
  if (type.element !== null || type === TYPES.json || type === TYPES.jsonb || type === JSON_ROW) {
    throw new SqlError("22023", "key value must be scalar, not array, composite, or json");
  }
  const key = jsonTextOf(type, args[at]!, zoneUs);
  return `${key[0] === '"' ? key : `"${key}"`} : ${jsonTextOf(types[at + 1]!, args[at + 1]!, zoneUs)}`;
}

function buildObject(types: readonly SqlType[], args: readonly Value[], zoneUs: number): string {
  if (args.length % 2 !== 0) throw new SqlError("22023", "argument list must have even number of elements");
  const pairs = Array.from({ length: args.length / 2 }, (_, index) => pairOf(types, args, index * 2, zoneUs));
  return `{${joined(pairs, ", ")}}`;
}

function buildArray(types: readonly SqlType[], args: readonly Value[], zoneUs: number): string {
  const items = args.map((value, index) => jsonTextOf(types[index]!, value, zoneUs));
  return `[${joined(items, ", ")}]`;
}

export const JSON_BUILDERS: readonly Overload[] = [TYPES.json, TYPES.jsonb].flatMap(({ name, parse }) => {
  const builder = (names: string, parameters: string, build: typeof buildArray, traits: Traits = TAKES_NULL) => {
    const bind =
      (types: readonly SqlType[]): Call =>
      (args, { zoneUs = 0 }) => {
        checkSize(sizeOfValue(args));
        return parse(build(types, args, zoneUs));
      };
    return generic(names, `${parameters} -> ${name}`, bind, { ...STABLE, ...traits });
  };
  return [
    builder(`to_${name}`, "anyelement", (types, args, zoneUs) => jsonTextOf(types[0]!, args[0]!, zoneUs), {}),
    ...["", "any..."].flatMap((parameters) => [
      builder(`${name}_build_object`, parameters, buildObject),
      builder(`${name}_build_array`, parameters, buildArray),
    ]),
  ].flat();
});
