/** Set-returning SQL functions, such as `generate_series` and `unnest`. */
import { SqlError, UnsupportedError } from "../errors.ts";
import { chooseOverload, type Environment, resolveOperator } from "../functions/index.ts";
import { regclass } from "../types/catalogue.ts";
import { arrayOf, type Jsonb, type SqlType, TYPES, type Value } from "../types/index.ts";
import { coerceAll } from "./coerce.ts";
import { type Expression, isUntyped } from "./expression.ts";
import type { SetCall } from "./scope.ts";

export function isSetFunction(name: string): boolean {
  return /^(generate_series|unnest|jsonb_array_elements(_text)?|pg_partition_ancestors|pg_options_to_table)$/.test(
    name,
  );
}

/** Resolves a set-returning function that is used in FROM. Returns one call for each of its result columns. */
export function resolveSetColumns(name: string, inputs: readonly Expression[]): SetCall[] {
  if (name === "unnest" && inputs.length > 0) return inputs.map((input) => unnest([input]));
  if (name !== "pg_options_to_table") return [resolveSetFunction(name, inputs)];
  const operands = onlyOperand(name, inputs, arrayOf(TYPES.text));
  return ["option_name", "option_value"].map((columnName, at) => ({
    type: TYPES.text,
    columnName,
    operands,
    values: ([options]) =>
      (options as (string | null)[]).map((one) => one?.match(/^([^=]*)(?:=(.*))?/s)?.[at + 1] ?? null),
  }));
}

function onlyOperand(name: string, inputs: readonly Expression[], type: SqlType): Expression[] {
  const types = inputs.map((input) => input.type);
  return coerceAll(inputs, chooseOverload(name, [{ parameters: [type] }], types).parameters);
}

export function resolveSetFunction(name: string, inputs: readonly Expression[]): SetCall {
  if (name === "pg_options_to_table") throw new UnsupportedError(`${name} outside FROM`);
  // Partitioned tables are not supported, so `pg_partition_ancestors` always returns no rows.
  if (name === "pg_partition_ancestors")
    return { type: regclass, columnName: "relid", operands: onlyOperand(name, inputs, regclass), values: () => [] };
  return name === "unnest" ? unnest(inputs) : name === "generate_series" ? series(inputs) : elements(name, inputs);
}

function elements(name: string, inputs: readonly Expression[]): SetCall {
  const operands = onlyOperand(name, inputs, TYPES.jsonb);
  const element = resolveOperator(name.endsWith("_text") ? "->>" : "->", TYPES.jsonb, TYPES.int4);
  const values: SetCall["values"] = ([array], environment) => {
    const { root } = array as Jsonb;
    if (Array.isArray(root)) return root.map((_, index) => element.call([array!, index], environment));
    throw new SqlError("22023", `cannot extract elements from ${root instanceof Map ? "an object" : "a scalar"}`);
  };
  return { type: element.result, columnName: "value", operands, values };
}

function unnest(operands: readonly Expression[]): SetCall {
  const [array] = operands;
  if (operands.length === 1 && isUntyped(array!)) throw new SqlError("42725", "function unnest(unknown) is not unique");
  if (operands.length !== 1 || !array!.type.element)
    throw new UnsupportedError(`the function unnest(${operands.map(({ type }) => type.displayName).join(", ")})`);
  return { type: array!.type.element, operands, values: ([items]) => items as readonly Value[] };
}

function series(inputs: readonly Expression[]): SetCall {
  const overloads: { parameters: SqlType[] }[] = [];
  for (const type of [TYPES.int4, TYPES.int8, TYPES.numeric])
    overloads.push({ parameters: [type, type] }, { parameters: [type, type, type] });
  for (const type of [TYPES.timestamp, TYPES.timestamptz]) overloads.push({ parameters: [type, type, TYPES.interval] });
  const { parameters } = chooseOverload(
    "generate_series",
    overloads,
    inputs.map(({ type }) => type),
  );
  const [type, , stepType = type] = parameters as [SqlType, SqlType, SqlType?];
  const plus = resolveOperator("+", type, stepType);
  const isInteger = type === TYPES.int4 || type === TYPES.int8;
  function* values([start, stop, step = stepType.parse("1")]: Value[], environment: Environment): Iterable<Value> {
    if (type === TYPES.numeric && [start!, stop!, step].some((value) => !/\d/.test(type.format(value))))
      throw new SqlError("22023", "a series cannot have NaN or infinity as a bound or step");
    const direction = Math.sign(stepType.compare(step, stepType.parse("0")));
    if (direction === 0) throw new SqlError("22023", "step size cannot equal zero");
    for (
      let value: Value = start!;
      direction * type.compare(value, stop!) <= 0;
      value = plus.call([value, step], environment)
    ) {
      yield value;
      // Stop before computing the value after the last, because that addition could overflow the integer type.
      if (
        isInteger &&
        direction * Number(BigInt(value as number) + BigInt(step as number) - BigInt(stop as number)) > 0
      )
        return;
    }
  }
  return { type, operands: coerceAll(inputs, parameters), values };
}
