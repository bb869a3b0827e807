/** Converts expressions to other types. A conversion also assigns a type to an untyped literal or parameter. */
import { SqlError } from "../errors.ts";
import { referenceTo } from "../system-tables/object-names.ts";
import { snapshotOf } from "../system-tables/snapshot.ts";
import { REFERENCES } from "../types/catalogue.ts";
import {
  castOf,
  commonType,
  fitterOf,
  isSameType,
  isStableCast,
  type SqlType,
  TYPES,
  unchanged,
  type Value,
} from "../types/index.ts";
import { computed, constant, type Expression, isUntyped } from "./expression.ts";

type Context = "implicit" | "assignment" | "explicit";
type Target = { readonly type: SqlType; readonly modifier: number };

function converted(operand: Expression, target: Target, convert: (value: Value, zoneUs?: number) => Value): Expression {
  const { type, modifier } = target;
  const volatility = type !== operand.type && isStableCast(operand.type, type) ? "stable" : "immutable";
  return computed({ type, modifier, label: "cast", operands: [operand], volatility }, ([value], { execution }) =>
    value === null ? null : convert(value!, execution.environment.zoneUs),
  );
}

/**
 * Builds a cast to regclass or a similar OID type, which looks up the catalogue at execution time. An untyped parameter
 * is treated as text. Returns null if there is no such cast.
 */
function lookedUp(given: Expression, type: SqlType, context: Context): Expression | null {
  if (castOf(given.type, type, context) === null) return null;
  const operand = given.type.category === "N" ? coerce(given, TYPES.oid) : (given.resolve?.(TYPES.text) ?? given);
  const parts = { type, label: "cast", operands: [operand], volatility: "stable", isAsync: true } as const;
  return computed(parts, async ([value], { execution }) =>
    value === null ? null : referenceTo(await snapshotOf(execution), type, value as string | number),
  );
}

/** Converts `expression` to `type`. Returns null if no such cast is allowed in `context`. */
export function tryCoerce(expression: Expression, type: SqlType, context: Context): Expression | null {
  if (isSameType(expression.type, type) || type === TYPES.unknown) return expression;
  if (REFERENCES.includes(type)) return lookedUp(expression, type, context);
  if (expression.resolve !== undefined) return expression.resolve(type);
  const cast = castOf(expression.type, type, context);
  if (cast === null) return null;
  if (isUntyped(expression) && expression.constant !== undefined)
    return constant(type, expression.constant === null ? null : cast(expression.constant, expression.zoneUs));
  return cast === unchanged
    ? { ...expression, type, modifier: -1, uncast: expression }
    : converted(expression, { type, modifier: -1 }, cast);
}

export function coerce(expression: Expression, type: SqlType, context: Context = "implicit"): Expression {
  const result = tryCoerce(expression, type, context);
  if (result !== null) return result;
  throw new SqlError("42846", `cannot cast type ${expression.type.displayName} to ${type.displayName}`);
}

export function coerceAll(expressions: readonly Expression[], types: readonly SqlType[]): Expression[] {
  return expressions.map((expression, index) => coerce(expression, types[index]!));
}

/** Applies a type modifier, that is, a length or a precision, to the expression's values. */
export function fitted(expression: Expression, modifier: number, isExplicit: boolean): Expression {
  if (expression.modifier === modifier) return expression;
  const fit = fitterOf(expression.type, modifier, isExplicit);
  return fit === null
    ? { ...expression, modifier, uncast: expression }
    : converted(expression, { type: expression.type, modifier }, fit);
}

/**
 * Converts an expression to the type and modifier of the column that will store it. `what` is "expression" or "default
 * expression", for the error message.
 */
export function assign(
  expression: Expression,
  column: Target & { readonly name: string },
  what = "expression",
): Expression {
  const result = tryCoerce(expression, column.type, "assignment");
  if (result !== null) return fitted(result, column.modifier, false);
  throw new SqlError(
    "42804",
    `column "${column.name}" is of type ${column.type.displayName} but ${what} is of type ${expression.type.displayName}`,
    {
      hint: "You will need to rewrite or cast the expression.",
      ...(what === "expression" && { routine: "transformAssignedExpr" }),
    },
  );
}

/**
 * Converts the argument of a construct that requires a fixed type, such as boolean for WHERE. Throws if no assignment
 * cast exists.
 */
export function required(expression: Expression, type: SqlType, construct: string): Expression {
  const result = tryCoerce(expression, type, "assignment");
  if (result !== null) return result;
  const message = `argument of ${construct} must be type ${type.displayName}, not type ${expression.type.displayName}`;
  throw new SqlError("42804", message);
}

/** Gives an untyped literal or parameter the type text. Returns any other expression unchanged. */
export function typed(expression: Expression): Expression {
  return isUntyped(expression) ? coerce(expression, TYPES.text) : expression;
}

/** Converts the alternatives of a construct such as CASE or UNION to their common type. */
export function unify(construct: string, expressions: readonly Expression[]): Target & { operands: Expression[] } {
  const type = commonType(
    construct,
    expressions.map((expression) => expression.type),
  );
  const operands = expressions.map((expression) => {
    const result = tryCoerce(expression, type, "implicit");
    if (result !== null) return result;
    throw new SqlError(
      "42846",
      `${construct} could not convert type ${expression.type.displayName} to ${type.displayName}`,
    );
  });
  const { modifier } = operands[0]!;
  return { type, modifier: operands.every((operand) => operand.modifier === modifier) ? modifier : -1, operands };
}
