/**
 * Describes the scope of a check for the report: the constants of its configuration, and the properties that it checks.
 */
import { UsageError } from "../../runtime/command/errors.ts";
import { describeError, TlaError } from "../errors.ts";
import { type Config, parseConfig } from "../syntax/config.ts";
import type { Scope } from "./protocol.ts";

type ConstantValue = NonNullable<Config["constants"][number]["value"]>;

/** Parses a configuration, and describes its constants and checks. Throws UsageError if it cannot be parsed. */
export function readScope(text: string, name: string): Scope {
  try {
    return scopeOf(parseConfig(text, name));
  } catch (error) {
    if (!(error instanceof TlaError)) throw error;
    throw new UsageError(describeError(error));
  }
}

function scopeOf(config: Config): Scope {
  const names = (list: readonly { readonly name: string }[]): string => list.map(({ name }) => name).join(", ");
  const checks: string[] = [];
  if (config.invariants.length > 0) checks.push(`invariants ${names(config.invariants)}`);
  if (config.properties.length > 0) checks.push(`properties ${names(config.properties)}`);
  if (config.postconditions.length > 0) checks.push(`postconditions ${names(config.postconditions)}`);
  if (config.checkDeadlock && (config.specification ?? config.next) !== undefined) checks.push("deadlock");
  return {
    // Omit settings like `r1 = r1`, which only declare a model value and do not bound the model.
    constants: config.constants.flatMap(({ name, value, operator, inModule }) => {
      if (value === undefined) return [`${name} <- ${inModule === undefined ? "" : `[${inModule}]`}${operator ?? ""}`];
      return value.kind === "model" && value.text === name ? [] : [`${name} = ${show(value)}`];
    }),
    checks,
  };
}

function show(value: ConstantValue): string {
  switch (value.kind) {
    case "number":
      return String(value.value);
    case "boolean":
      return value.value ? "TRUE" : "FALSE";
    case "string":
      return JSON.stringify(value.text);
    case "model":
      return value.text;
    case "set": {
      // Use a loop, so that deeply nested sets need one stack frame per level. `map` would need two.
      const shown: string[] = [];
      for (const element of value.elements) shown.push(show(element));
      return `{${shown.join(", ")}}`;
    }
  }
}
