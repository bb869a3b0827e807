/**
 * The sequential model of a counter, with the operations inc, faa (fetch-and-add), add and read. inc returns the new
 * value and faa the old one; either may return nothing.
 */
import { type Operation, show } from "../../history.ts";
import type { Model } from "../model.ts";

export function counterModel(init: number): Model<number> {
  return {
    name: "counter",
    functions: ["inc", "add", "faa", "read"],
    init,
    problemWith,
    step,
    hash: (value) => value,
    describe,
    describeState: String,
    isPure: (operation) => operation.f === "read" || operation.input === 0,
  };
}

function problemWith(operation: Operation): string | undefined {
  if (operation.f !== "read" && typeof operation.input !== "number") return "a number to add";
  if (operation.isPending || (operation.f !== "read" && operation.f !== "faa")) return undefined;
  if (operation.f === "faa" && operation.output === null) return undefined;
  return typeof operation.output === "number" ? undefined : `a number from ${operation.f}`;
}

function step(value: number, operation: Operation): readonly number[] {
  if (operation.f === "read") return operation.isPending || operation.output === value ? [value] : [];
  const next = value + Number(operation.input);
  if (operation.isPending || !isAnswered(operation)) return [next];
  return operation.output === (operation.f === "faa" ? value : next) ? [next] : [];
}

/**
 * True if the operation's result is a value of the counter, as for inc and faa. Jepsen's add only echoes its argument
 * or returns nothing.
 */
function isAnswered(operation: Operation): boolean {
  return operation.f !== "add" && typeof operation.output === "number";
}

function describe(operation: Operation): string {
  const argument = operation.f === "read" ? "" : show(operation.input);
  return `${operation.f}(${argument}) -> ${operation.isPending ? "?" : show(operation.output)}`;
}
