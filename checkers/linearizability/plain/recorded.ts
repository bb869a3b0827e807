/** Prepares the calls of a history for a plain model, which knows neither EDN nor the conventions of Jepsen. */
import { operationsOf } from "../../checker.ts";
import type { RecordedHistory } from "../../formats/read-history.ts";
import type { Operation, PlainJson } from "../../history.ts";
import { fieldText, integerOf, isMarked, nameOf, numberOf } from "../../marked-values.ts";
import { booleanOption } from "../../named-checker.ts";
import { isQuery } from "../../results.ts";
import { isSameValue } from "../../values.ts";
import { looksIndependent, splitIndependent } from "../independent.ts";
import { tagOf, walk } from "./data.ts";
import type { PlainModel } from "./model.ts";

/**
 * Returns a history's operations for a plain model, with EDN values converted to plain JSON, and keys extracted from
 * Jepsen's independent [key, value] form.
 */
export function callsIn(
  history: RecordedHistory,
  plain: PlainModel,
  options: Readonly<Record<string, PlainJson>>,
): readonly Operation[] {
  const paired = operationsOf(history);
  // Pairs are split automatically only if the model has no `keyOf` and its read takes no key. Otherwise the model
  // handles keys itself.
  const ignoresKeys = plain.keyOf === undefined && (plain["read"] ?? plain["get"] ?? ((_, __) => {})).length < 2;
  const isIndependent = booleanOption(options, "independent", ignoresKeys && looksIndependent(paired));
  const operations = isIndependent ? splitIndependent(paired) : paired;
  const texts = new Set<PlainJson>();
  for (const { input, output } of operations) walk([input, output], (it) => typeof it === "string" && texts.add(it));
  const isEdn = /edn|jepsen-log/.test(history.format);
  if (!isEdn && ![...texts].some(isMarked)) return operations;
  const convert = (value: PlainJson): PlainJson => {
    if (isMarked(value)) {
      const plainValue = unmark(value);
      // Keep the marked form if the plain string also occurs in the history, so that :a and "a" stay distinct.
      return texts.has(plainValue) ? value : plainValue;
    }
    if (tagOf(value) !== "Object") return Array.isArray(value) ? value.map(convert) : value;
    const fields = Object.entries(value!).map(([name, each]) => {
      const text = `${convert(isEdn ? fieldText(name) : name)}`;
      return [Object.hasOwn(Object(value), text) ? name : text, convert(each)];
    });
    return Object.fromEntries(fields);
  };
  return operations.map((each) => ({ ...each, input: convert(each.input), output: convert(each.output) }));
}

/**
 * Converts a marked value (marked-values.ts) to plain JSON. An integer beyond 2^53 becomes a string of digits, as a
 * bigint in a model's result does.
 */
function unmark(value: string): PlainJson {
  const text = value.slice(1);
  const [, over, under] = /^(-?\d+)\/(\d+)$/.exec(text) ?? [];
  if (over !== undefined) return Number(over) / Number(under);
  if (integerOf(value) !== undefined) return text;
  return numberOf(value) ?? nameOf(value) ?? text.replace(/^["\\]|^#\S+ "(.*)"$/s, "$1");
}

/** Detects completions that only echo their argument, as Jepsen's writes do, and so have no real result. */
export class Echoes {
  readonly #withResult: ReadonlySet<number>;
  /** The functions known to return real results, even if those sometimes equal the argument. */
  readonly #returning: Set<string> = new Set();
  readonly #accepted: Set<string> = new Set();

  constructor({ events }: RecordedHistory, operations: readonly Operation[]) {
    this.#withResult = new Set(events.flatMap(({ index, result }) => (result === undefined ? [] : index)));
    for (const { f, input, output, isPending, return: end } of operations) {
      const isOther = !isPending && !this.#withResult.has(end) && output !== false && !isSameValue(input, output);
      if (isQuery(f) || isOther) this.#returning.add(f);
    }
  }

  /**
   * True if the completion only echoes its argument and the model expects null or true, so that the two match. Call it
   * for every expected result, because it also learns which functions return real results.
   */
  standsFor({ f, input, output, return: end }: Operation, expected: PlainJson): boolean {
    if (input === null || this.#withResult.has(end)) return false;
    if ((expected ?? true) !== true) {
      if (expected !== false && isSameValue(expected, input)) this.#returning.add(f);
      return false;
    }
    const isEcho = !this.#returning.has(f) && isSameValue(input, output);
    if (isEcho) this.#accepted.add(f);
    return isEcho;
  }

  /**
   * True if an echo was accepted for a function that later proved to return real results, so that the check must be
   * repeated. Clears the record of accepted echoes.
   */
  takeMistake(): boolean {
    const wasWrong = [...this.#accepted].some((f) => this.#returning.has(f));
    this.#accepted.clear();
    return wasWrong;
  }
}
