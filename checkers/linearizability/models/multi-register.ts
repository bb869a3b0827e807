/**
 * Models several registers that are accessed together by `txn`, with the micro-operations [read, key, value] and
 * [write, key, value].
 *
 * Each transaction takes effect atomically, with its micro-operations in order. Knossos treats a completed read of null
 * as unknown, so that it matches any value. Here it means that the key is absent.
 */
import { type Operation, type PlainJson, show } from "../../history.ts";
import { MARK, marked, nameOf } from "../../marked-values.ts";
import type { Model } from "../model.ts";
import { canonicalText, compareText, isSameValue } from "../../values.ts";

type Registers = Readonly<Record<string, PlainJson>>;
type MicroOperation = readonly [string, PlainJson, PlainJson];

const READS: ReadonlySet<PlainJson> = new Set(["read", "r"]);
const WRITES: ReadonlySet<PlainJson> = new Set(["write", "w"]);

/**
 * Returns the model of registers that transactions access atomically. `init` gives initial values by register name;
 * other registers start as null.
 */
export function multiRegisterModel(init: Registers): Model<Registers> {
  return {
    name: "multi-register",
    functions: ["txn"],
    init: normalize(init),
    problemWith,
    step: (registers, operation) => apply(registers, operation),
    hash: (registers) => JSON.stringify(registers),
    describe: (operation) => `txn ${show(microOperations(operation))}${operation.isPending ? " -> ?" : ""}`,
    describeState: show,
    isPure: (operation) => microOperations(operation).every(([f]) => READS.has(f)),
  };
}

/**
 * Maps the user's initial values to the keys that the operations use. JSON field names are always strings, so the name
 * x applies to the keys "x", :x and x, and the name 1 to both 1 and "1".
 */
export function registersNamed(init: Registers, operations: readonly Operation[]): Registers {
  const registers: Record<string, PlainJson> = { ...init };
  for (const operation of operations) {
    if (problemWith(operation) !== undefined) continue;
    for (const [, key] of microOperations(operation)) {
      const name = nameOf(key) ?? (typeof key === "string" ? key.slice(MARK.length) : canonicalText(key));
      if (Object.hasOwn(init, name)) registers[registerOf(key)] = init[name]!;
    }
  }
  return registers;
}

/** Returns a distinct register name for each key, so that 1 and "1" are different registers. */
function registerOf(key: PlainJson): string {
  return typeof key === "string" ? key : marked(canonicalText(key));
}

function problemWith(operation: Operation): string | undefined {
  const value = operation.isPending ? operation.input : operation.output;
  const isFine =
    Array.isArray(value) &&
    value.every((micro) => Array.isArray(micro) && micro.length === 3 && (READS.has(micro[0]) || WRITES.has(micro[0])));
  return isFine ? undefined : "a list of [read, key, value] and [write, key, value]";
}

/**
 * Returns a transaction's micro-operations, with the values read if it completed. `problemWith` has already validated
 * their shape.
 */
function microOperations(operation: Operation): readonly MicroOperation[] {
  return (operation.isPending ? operation.input : operation.output) as unknown as readonly MicroOperation[];
}

function apply(registers: Registers, operation: Operation): readonly Registers[] {
  let next: Record<string, PlainJson> | undefined;
  for (const [f, key, value] of microOperations(operation)) {
    const name = registerOf(key);
    if (READS.has(f)) {
      if (!operation.isPending && !isSameValue((next ?? registers)[name] ?? null, value)) return [];
    } else {
      next ??= { ...registers };
      next[name] = value;
    }
  }
  return [next === undefined ? registers : normalize(next)];
}

/** Sorts the registers by name, so that equal states have equal hashes. */
function normalize(registers: Registers): Registers {
  return Object.fromEntries(Object.entries(registers).sort((left, right) => compareText(left[0], right[0])));
}
