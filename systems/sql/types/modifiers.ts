/**
 * Resolves type names and literals in parse trees, and handles type modifiers such as the 10 in varchar(10), which are
 * encoded as in Postgres.
 */
import type { A_Const, Node, TypeName } from "libpg-query";
import type { RelationName } from "../catalog/definition.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import { type Cast, eachElement } from "./casts.ts";
import { Decimal, divide, magnitude, powerOfTen } from "./decimal.ts";
import { enumNameOf } from "./enums.ts";
import { arrayOf, TYPES, typeByName } from "./registry.ts";
import { lengthOfText, sliceText, withoutPadding } from "./strings.ts";
import { BINARY_EPOCH_US, isInfinite } from "./timestamps.ts";
import type { SqlType, Value } from "./type.ts";

/** Size of Postgres's length header (VARHDRSZ), which it adds to most type modifiers. */
const HEADER = 4;
const LENGTH_MAX = 10_485_760;

/** Returns the type and value of a SQL literal. Quoted text and NULL have the type `unknown`. */
export function constantOf(node: A_Const): { type: SqlType; value: Value } {
  if (node.isnull === true) return { type: TYPES.unknown, value: null };
  if (node.sval !== undefined) return { type: TYPES.unknown, value: node.sval.sval ?? "" };
  if (node.ival !== undefined) return { type: TYPES.int4, value: node.ival.ival ?? 0 };
  if (node.boolval !== undefined) return { type: TYPES.bool, value: node.boolval.boolval ?? false };
  const text = node.fval?.fval;
  if (text === undefined) throw new UnsupportedError("bit strings");
  if (/[_xob]/i.test(text)) throw new UnsupportedError("numbers with underscores or in other bases");
  const value = Decimal.parse(text);
  if (/[.e]/i.test(text) || BigInt.asIntN(64, value.unscaled) !== value.unscaled) return { type: TYPES.numeric, value };
  if (BigInt.asIntN(32, value.unscaled) === value.unscaled) return { type: TYPES.int4, value: Number(value.unscaled) };
  return { type: TYPES.int8, value: value.unscaled };
}

export function typeOfName(
  node: TypeName,
  findEnum: (name: RelationName) => SqlType | null,
): { type: SqlType; modifier: number } {
  refuseOtherFields("a type name", node, ["names", "typmods", "typemod", "arrayBounds"]);
  const name = namesOf(node.names)
    .join(".")
    .replace(/^pg_catalog\./, "");
  const own = enumNameOf(node);
  const type = own === null ? typeByName(name) : findEnum(own);
  // Report an unknown type as missing only if its name has a user schema. An unqualified name may be a Postgres type
  // that is unsupported here.
  if (type === null && own !== null && own.name !== name && own.schema !== "information_schema")
    throw new SqlError("42704", `type "${name}" does not exist`);
  if (type === null) throw new UnsupportedError(`type ${name}`);
  const modifier = node.typmods === undefined ? -1 : modifierOf(type, node.typmods);
  return { type: node.arrayBounds === undefined ? type : arrayOf(type), modifier };
}

function modifierOf(type: SqlType, nodes: readonly Node[]): number {
  const numbers = nodes.map((node) => ("A_Const" in node ? constantOf(node.A_Const).value : null));
  if (type === TYPES.interval || type.element !== null || numbers.some((number) => typeof number !== "number")) {
    throw new UnsupportedError(`this modifier of type ${type.displayName}`);
  }
  const [first, scale = 0] = numbers as [number, number?];
  const require = (isValid: boolean, message: string): void => {
    if (!isValid) throw new SqlError("22023", message);
  };
  if (type === TYPES.numeric) {
    require(numbers.length <= 2, "invalid NUMERIC type modifier");
    require(first >= 1 && first <= 1000, `NUMERIC precision ${first} must be between 1 and 1000`);
    require(Math.abs(scale) <= 1000, `NUMERIC scale ${scale} must be between -1000 and 1000`);
    return ((first << 16) | (scale & 0x7ff)) + HEADER;
  }
  if (type === TYPES.varchar || type === TYPES.bpchar) {
    require(numbers.length === 1, "invalid type modifier");
    require(first >= 1 && first <= LENGTH_MAX, `length for type ${type.name} must be between 1 and ${LENGTH_MAX}`);
    return first + HEADER;
  }
  if (type === TYPES.timestamp || type === TYPES.timestamptz) {
    require(numbers.length === 1 && first >= 0, "invalid type modifier");
    return Math.min(first, 6);
  }
  throw new SqlError("42601", `type modifier is not allowed for type "${type.name}"`);
}

function precisionAndScale(modifier: number): [number, number] {
  return [(modifier - HEADER) >> 16, (((modifier - HEADER) & 0x7ff) ^ 1024) - 1024];
}

/** Formats a type with its modifier as Postgres's format_type does, such as "character varying(10)". */
export function formatType(type: SqlType, modifier: number): string {
  if (modifier < 0) return type.displayName;
  if (type.element !== null) return `${formatType(type.element, modifier)}[]`;
  if (type.category === "D") return type.displayName.replace(" ", `(${modifier}) `);
  return `${type.displayName}(${type === TYPES.numeric ? precisionAndScale(modifier).join(",") : modifier - HEADER})`;
}

/**
 * Returns a function that makes a value fit a type modifier by rounding, padding or truncating, and throws if it
 * cannot. Only an explicit cast truncates more than trailing spaces. Returns null if there is no modifier.
 */
export function fitterOf(type: SqlType, modifier: number, isExplicit: boolean): Cast | null {
  if (modifier < 0) return null;
  if (type.element !== null) return eachElement(fitterOf(type.element, modifier, isExplicit));
  if (type === TYPES.numeric) return numericFitter(...precisionAndScale(modifier)) as Cast;
  if (type.category === "D") {
    const unit = powerOfTen(6 - modifier);
    const round = (us: bigint): bigint => divide(us - BINARY_EPOCH_US, unit, "nearest") * unit + BINARY_EPOCH_US;
    return (us) => (isInfinite(us as bigint) ? us : round(us as bigint));
  }
  const limit = modifier - HEADER;
  return (value) => {
    const text = value as string;
    const length = lengthOfText(text);
    if (length <= limit) return type === TYPES.bpchar ? text + " ".repeat(limit - length) : text;
    if (isExplicit || lengthOfText(withoutPadding(text)) <= limit) return sliceText(text, 0, limit);
    throw new SqlError("22001", `value too long for type ${formatType(type, modifier)}`);
  };
}

function numericFitter(precision: number, scale: number): (value: Decimal) => Decimal {
  const end = powerOfTen(precision - Math.min(scale, 0));
  const bound = precision === scale ? "1" : `10^${precision - scale}`;
  return (value) => {
    const rounded = value.round(scale);
    if (Math.abs(value.sign) !== Infinity && magnitude(rounded.unscaled) < end) return rounded;
    const rule =
      value.special === null ? `must round to an absolute value less than ${bound}` : "cannot hold an infinite value";
    const detail = `A field with precision ${precision}, scale ${scale} ${rule}.`;
    throw new SqlError("22003", "numeric field overflow", { detail });
  };
}
