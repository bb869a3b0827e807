/**
 * Defines the checkers that `--model NAME` selects, and the helpers that parse their options.
 *
 * A checker is a pure function from a history to a verdict. It declares its options. An unknown option or an invalid
 * value causes an OptionError, and is never silently ignored.
 */
import type { Budget } from "./budget.ts";
import { type HistoryEvent, type PlainJson, show } from "./history.ts";
import type { Verdict } from "./verdict.ts";

/** A checker's option values by name: JSON from a scenario, or strings from the command line. */
export type CheckerOptions = Readonly<Record<string, PlainJson>>;

export type NamedChecker = {
  /** The name that selects this checker, as in `--model NAME`. */
  readonly name: string;
  /** A one-line description for `seedbed list`. */
  readonly summary: string;
  /** A description of each option, by name. Any other option throws OptionError. */
  readonly options: Readonly<Record<string, string>>;
  /** The options whose command-line text is parsed as JSON. */
  readonly jsonOptions?: readonly string[];
  /** True if the checker can check a history in which every operation failed. */
  readonly judgesFailures?: boolean;
  /**
   * Returns the verdict for a history. Throws OptionError for invalid options. A malformed history gives an unknown
   * verdict with the reason.
   */
  check(history: readonly HistoryEvent[], options: CheckerOptions, budget: Budget): Verdict;
};

/** A usage error: an unknown option, or an invalid value for one. */
export class OptionError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "OptionError";
  }
}

/** Throws OptionError if `options` has a name that is not in `declared`. */
export function requireKnownOptions(options: CheckerOptions, declared: Readonly<Record<string, string>>): void {
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(declared, name)) continue;
    const known = Object.keys(declared).sort();
    const list = known.length === 0 ? "it has none" : `options are ${known.join(", ")}`;
    throw new OptionError(`no option ${show(name)} (${list}).`);
  }
}

export function booleanOption(options: CheckerOptions, name: string, fallback: boolean): boolean {
  const value = options[name];
  if (value === undefined) return fallback;
  if (value === true || value === "true") return true;
  if (value === false || value === "false") return false;
  throw new OptionError(`option ${name}: expected true or false, found ${show(value)}.`);
}

/**
 * Returns an integer option, or `fallback` if it is absent. Throws OptionError unless it is an integer of at least
 * `min`.
 */
export function integerOption(options: CheckerOptions, name: string, fallback: number, min: number): number {
  const value = options[name];
  if (value === undefined) return fallback;
  const number = typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : value;
  if (typeof number === "number" && Number.isSafeInteger(number) && number >= min) return number;
  throw new OptionError(`option ${name}: expected an integer of at least ${min}, found ${show(value)}.`);
}

/**
 * Returns an option that must be one of `choices`, or `fallback` if it is absent. Throws OptionError for any other
 * value.
 */
export function choiceOption<T extends string>(
  options: CheckerOptions,
  name: string,
  choices: readonly T[],
  fallback: T,
): T {
  const value = options[name];
  if (value === undefined) return fallback;
  const choice = choices.find((candidate) => candidate === value);
  if (choice !== undefined) return choice;
  throw new OptionError(`option ${name}: expected one of ${choices.join(", ")}, found ${show(value)}.`);
}

/** Returns a list option, given as a JSON array or as comma-separated text. Undefined if the option is absent. */
export function listOption(options: CheckerOptions, name: string): readonly string[] | undefined {
  const value = options[name];
  if (value === undefined) return undefined;
  if (typeof value === "string") return value.split(",").filter((word) => word !== "");
  if (Array.isArray(value) && value.every((word): word is string => typeof word === "string")) return value;
  throw new OptionError(`option ${name}: expected a comma-separated list, found ${show(value)}.`);
}
