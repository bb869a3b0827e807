/** The kinds of flags and positional arguments, and the flags that several commands share. */
import type { Options, PositionalOptions } from "yargs";
import { UsageError } from "../../runtime/errors.ts";
import { QUEUE_VARIABLE, queueFromEnvironment } from "../queue-flag.ts";

/** A flag whose value reaches the command as a `T`. Its name is its key in a command's definition. */
export type Flag<T> = {
  readonly options: Options;
  /** `--no-<name>` is a documented form. */
  readonly isNegatable?: true;
  /** Checks what yargs has read. Throws UsageError. */
  readonly parse?: (value: unknown, name: string) => T;
};

/** A positional argument whose value reaches the command as a `T`. */
export type Positional<T> = {
  readonly options: PositionalOptions;
  /** Never set: it only carries the type. */
  readonly value?: T;
};

export type TextFlag = Flag<string | undefined>;

/** A boolean that is off by default. */
export function toggle(describe: string, alias?: string): Flag<boolean> {
  return { options: { type: "boolean", default: false, describe, ...aliased(alias) } };
}

/** A boolean that is on by default, and turned off with `--no-<name>`. */
export function enabled(describe: string): Flag<boolean> {
  return { options: { type: "boolean", default: true, describe }, isNegatable: true };
}

/** A flag that takes one value. */
export function text(describe: string, alias?: string): TextFlag {
  return { options: { type: "string", requiresArg: true, describe, ...aliased(alias) }, parse: oneValue };
}

/** A flag that may be given several times. */
export function list(describe: string): Flag<string[]> {
  return {
    options: { type: "string", array: true, default: [], requiresArg: true, describe: `${describe} (repeatable)` },
    parse: (values, name) => (values as unknown[]).map((value) => nonEmpty(value, name)),
  };
}

/** Without a value, `--queue` means the address in the environment. The variable alone starts no queue. */
export function queue(describe: string): TextFlag {
  const parse = (value: unknown, name: string): string | undefined => {
    // --no-queue
    if (value === false) return undefined;
    return value === "" ? queueFromEnvironment() : oneValue(value, name);
  };
  return { options: { type: "string", describe: `${describe}: redis://host (default: $${QUEUE_VARIABLE})` }, parse };
}

function aliased(alias: string | undefined): Pick<Options, "alias"> {
  return alias === undefined ? {} : { alias };
}

/** yargs makes a list of a flag that is given twice. */
function oneValue(value: unknown, name: string): string | undefined {
  if (Array.isArray(value)) throw new UsageError(`--${name} is given ${value.length} times; it takes one value.`);
  return nonEmpty(value, name);
}

/** `--out "$UNSET"` must not mean the working directory. */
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
  return { options: { type: "string", default: value, describe } };
}

export function oneOrMore(describe: string): Positional<string[]> {
  return { options: { type: "string", array: true, demandOption: true, describe } };
}

export function zeroOrMore(describe: string): Positional<string[]> {
  return { options: { type: "string", array: true, default: [], describe } };
}

export const COLOR: Flag<boolean | undefined> = {
  options: { type: "boolean", global: true, describe: "force colour on (--no-color: off)" },
  isNegatable: true,
};

export const JSON_OUTPUT: Flag<boolean> = toggle("print one JSON document");
export const QUIET: Flag<boolean> = toggle("do not print progress", "q");
export const WORKERS: TextFlag = text("number of processes, or a share of the cores: 4, 50%", "j");
export const BASE: TextFlag = text("prefix of the seeds of --seeds N: <base>/0, <base>/1, … (default: random)");
export const SET: Flag<string[]> = list("fix a setting of the scenario: name=value");
export const PLAN: TextFlag = text("use the fault plan in this file instead of generating one");
export const RESULTS_FOLDER: TextFlag = text("directory for the results");

export const STRATEGY: TextFlag = text(
  "how faults are generated: swarm (default), targeted, pct, jepsen; for campaigns also coverage, portfolio",
);

export const VALIDATE: Flag<string | false | undefined> = {
  ...text("which runs to check against the scenario's TLA+ specification: all, sampled (default); --no-validate: none"),
  isNegatable: true,
  parse: (value, name) => (value === false ? false : oneValue(value, name)),
};

export const OUTPUT: Readonly<Record<"json" | "quiet" | "verbose", Flag<boolean>>> = {
  json: JSON_OUTPUT,
  quiet: QUIET,
  verbose: toggle("print more detail", "v"),
};

/** The input of one run. */
export const RUN_INPUT: Readonly<Record<"seed" | "plan" | "strategy", TextFlag> & { set: Flag<string[]> }> = {
  seed: text("the seed of the run"),
  set: SET,
  plan: PLAN,
  strategy: STRATEGY,
};

export const TARGET: Positional<string> = required("a repro file, or a scenario (with --seed)");
