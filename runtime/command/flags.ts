/** The kinds of flags and positional arguments from which a command is defined. */
import type { Options, PositionalOptions } from "yargs";
import { UsageError } from "./errors.ts";

/** A flag whose value reaches the command as a `T`. Its name is its key in a command's definition. */
export type Flag<T> = {
  readonly options: Options;
  /** True if `--no-<name>` is a documented form of the flag. */
  readonly isNegatable?: true;
  /** Validates and converts the value that yargs has parsed. Throws UsageError. */
  readonly parse?: (value: unknown, name: string) => T;
};

/** A positional argument whose value reaches the command as a `T`. */
export type Positional<T> = {
  readonly options: PositionalOptions;
  /** This field is never set. It exists only so that the compiler can infer `T`. */
  readonly value?: T;
};

export type TextFlag = Flag<string | undefined>;

/** Defines a boolean flag that is off by default. */
export function toggle(describe: string, alias?: string): Flag<boolean> {
  return { options: { type: "boolean", default: false, describe, ...aliased(alias) } };
}

/** Defines a boolean flag that is on by default, and turned off with `--no-<name>`. */
export function enabled(describe: string): Flag<boolean> {
  return { options: { type: "boolean", default: true, describe }, isNegatable: true };
}

/** Defines a flag that takes one string value. */
export function text(describe: string, alias?: string): TextFlag {
  return { options: { type: "string", requiresArg: true, describe, ...aliased(alias) }, parse: oneValue };
}

/** Defines a flag that may be given several times, and collects its values. */
export function list(describe: string): Flag<string[]> {
  return {
    options: { type: "string", array: true, default: [], requiresArg: true, describe: `${describe} (repeatable)` },
    parse: (values, name) => (values as unknown[]).map((value) => nonEmpty(value, name)),
  };
}

function aliased(alias: string | undefined): Pick<Options, "alias"> {
  return alias === undefined ? {} : { alias };
}

/**
 * Returns a flag's single value. Throws UsageError if it is empty, or if the flag was repeated, which yargs parses as
 * an array.
 */
export function oneValue(value: unknown, name: string): string | undefined {
  if (Array.isArray(value)) throw new UsageError(`--${name} is given ${value.length} times; it takes one value.`);
  return nonEmpty(value, name);
}

/** Throws UsageError if a flag's value is empty: `--out "$UNSET"` must not mean the working directory. */
function nonEmpty(value: unknown, name: string): string {
  if (value === "") throw new UsageError(`--${name} is empty. Give it a value, or omit the flag.`);
  return value as string;
}

export function required(describe: string): Positional<string> {
  return { options: { type: "string", demandOption: true, describe } };
}

export function optional(describe: string): Positional<string | undefined> {
  return { options: { type: "string", describe } };
}

export function withDefault(describe: string, value: string): Positional<string> {
  return { options: { type: "string", default: value, describe: `${describe} (default: ${value})` } };
}

export function oneOrMore(describe: string): Positional<string[]> {
  return { options: { type: "string", array: true, demandOption: true, describe } };
}

export function zeroOrMore(describe: string): Positional<string[]> {
  return { options: { type: "string", array: true, default: [], describe } };
}

export const JSON_OUTPUT: Flag<boolean> = toggle("print one JSON document");

/** Defines a single-valued string flag for each entry of `table`, which maps flag names to descriptions. */
export function textFlags<Name extends string>(table: Readonly<Record<Name, string>>): Record<Name, TextFlag> {
  const flags = Object.entries<string>(table).map(([name, describe]) => [name, text(describe)]);
  return Object.fromEntries(flags) as Record<Name, TextFlag>;
}

/** Returns the parsed values of the flags that `table` lists, keyed by flag name ("data-dir", not "dataDir"). */
export function textValues<Name extends string>(
  table: Readonly<Record<Name, string>>,
  args: { readonly [name: string]: unknown },
): Partial<Record<Name, string>> {
  return Object.fromEntries(Object.keys(table).map((name) => [name, args[argumentName(name)]])) as never;
}

/** The name under which a command receives a flag: "dataDir" for "data-dir". */
export function argumentName(flag: string): string {
  return flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}
