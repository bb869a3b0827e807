/** Converts values to and from SQLite's C API, and registers a program's user-defined SQL functions. */
import type { Connection, Value } from "./connection.ts";
import type { Wasm } from "./wasm.ts";

export type Aggregate<State> = {
  start(): State;
  step(state: State, values: Value[]): State;
  /**
   * Removes a row from the aggregate's state. If it is defined, the aggregate can also be used as a window function.
   */
  readonly inverse: ((state: State, values: Value[]) => State) | undefined;
  result(state: State): Value;
};

/** The name and flags of a user-defined SQL function. `count` is its number of arguments, or -1 for any number. */
export type Signature = {
  readonly name: string;
  readonly count: number;
  readonly isDeterministic: boolean;
  readonly isDirectOnly: boolean;
};

const INTEGER = 1;
const FLOAT = 2;
const TEXT = 3;
const BLOB = 4;
/** SQLITE_TRANSIENT, which makes SQLite take its own copy of a text or blob. */
const TRANSIENT = -1;

/** Reads a SQLite value: a column of a statement's current row, or an argument of a user-defined function. */
export function readValue(wasm: Wasm, kind: "column" | "value", handle: number, index: number = 0): Value {
  const { c } = wasm;
  const isColumn = kind === "column";
  const type: number = c[isColumn ? "column_type" : "value_type"](handle, index);
  if (type === INTEGER) return c[isColumn ? "column_int64" : "value_int64"](handle, index);
  if (type === FLOAT) return c[isColumn ? "column_double" : "value_double"](handle, index);
  if (type !== TEXT && type !== BLOB) return null;
  const at: number = c[isColumn ? "column_blob" : "value_blob"](handle, index);
  const end = at + c[isColumn ? "column_bytes" : "value_bytes"](handle, index);
  return type === TEXT ? wasm.bytes.toString("utf8", at, end) : Buffer.from(wasm.bytes.subarray(at, end));
}

/**
 * Passes a value to SQLite, as a statement's parameter or a user-defined function's result. Returns SQLite's result
 * code.
 */
export function writeValue(wasm: Wasm, kind: "bind" | "result", place: readonly number[], value: Value): number {
  const call = (type: string, ...args: unknown[]): number => wasm.c[`${kind}_${type}`](...place, ...args);
  if (value === null) return call("null");
  if (typeof value === "bigint") return call("int64", value);
  if (typeof value === "number") return call("double", value);
  return wasm.using(value, (at, length) => call(typeof value === "string" ? "text" : "blob", at, length, TRANSIENT));
}

export function isInt64(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

export function defineFunction(connection: Connection, signature: Signature, call: (values: Value[]) => Value): void {
  const { wasm } = connection;
  const pointer = callback(connection, (context, values) => writeValue(wasm, "result", [context], call(values)));
  define(connection, signature, "create_function_v2", [pointer, 0, 0]);
}

export function defineAggregate<State>(connection: Connection, signature: Signature, of: Aggregate<State>): void {
  const { wasm } = connection;
  /**
   * The aggregate's state for each group of rows, keyed by the address of SQLite's aggregate context for that group.
   */
  const states = new Map<number, State>();
  const groupOf = (context: number): number => {
    const group: number = wasm.c["aggregate_context"](context, 1);
    if (!states.has(group)) states.set(group, of.start());
    return group;
  };
  const folding = (fold: Aggregate<State>["step"]): number =>
    callback(connection, (context, values) => {
      const group = groupOf(context);
      states.set(group, fold(states.get(group)!, values));
    });
  const ending = (isLast: boolean): number =>
    wasm.pointerTo("vi", (context: number) => {
      if (connection.thrown === null)
        guarded(connection, context, () =>
          writeValue(wasm, "result", [context], of.result(states.get(groupOf(context))!)),
        );
      if (isLast) states.delete(wasm.c["aggregate_context"](context, 0));
    });
  const window = of.inverse === undefined ? [0, 0] : [ending(false), folding(of.inverse)];
  define(connection, signature, "create_window_function", [folding(of.step), ending(true), ...window]);
}

function define(connection: Connection, signature: Signature, how: string, pointers: readonly number[]): void {
  const { name, count, isDeterministic, isDirectOnly } = signature;
  const flags = 1 | (isDeterministic ? 0x800 : 0) | (isDirectOnly ? 0x80000 : 0);
  const { wasm, handle } = connection;
  const code: number = wasm.using(name, (at) => wasm.c[how](handle, at, count, flags, 0, ...pointers, 0));
  if (code !== 0) throw connection.failure(code);
}

function callback(connection: Connection, act: (context: number, values: Value[]) => unknown): number {
  const { wasm } = connection;
  return wasm.pointerTo("viii", (context: number, length: number, at: number) => {
    const values = Array.from({ length }, (_, i) => readValue(wasm, "value", wasm.int(at + 4 * i)));
    guarded(connection, context, () => act(context, values));
  });
}

/**
 * Runs a user-defined function. If it throws, saves the error and aborts the statement, which then rethrows that error.
 */
function guarded(connection: Connection, context: number, act: () => unknown): void {
  try {
    act();
  } catch (error) {
    connection.thrown = { error };
    connection.wasm.using("", (at) => connection.wasm.c["result_error"](context, at, 0));
  }
}
