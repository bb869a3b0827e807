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

/** The calls with plain values, and with the keys of Jepsen's independent form taken out of them. */
export function callsIn(
  history: RecordedHistory,
  plain: PlainModel,
  options: Readonly<Record<string, PlainJson>>,
): readonly Operation[] {
  const paired = operationsOf(history);
  // A model whose read has a parameter for the key handles the pairs itself.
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
      // A history that has both :a and "a" must keep them apart.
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

/** An integer beyond 2^53 becomes its digits, as a bigint among the results of a model does. */
function unmark(value: string): PlainJson {
  const text = value.slice(1);
  const [, over, under] = /^(-?\d+)\/(\d+)$/.exec(text) ?? [];
  if (over !== undefined) return Number(over) / Number(under);
  if (integerOf(value) !== undefined) return text;
  return numberOf(value) ?? nameOf(value) ?? text.replace(/^["\\]|^#\S+ "(.*)"$/s, "$1");
}

/** Tells which completions only repeat their argument, as those of Jepsen's writes do, and so have no result. */
export class Echoes {
  readonly #withResult: ReadonlySet<number>;
  /** The functions whose completions have results, although these may equal the argument. */
  readonly #returning: Set<string> = new Set();
  readonly #accepted: Set<string> = new Set();
  readonly #isLenient: boolean;

  constructor({ events }: RecordedHistory, operations: readonly Operation[], isLenient: boolean) {
    this.#withResult = new Set(events.flatMap(({ index, result }) => (result === undefined ? [] : index)));
    this.#isLenient = isLenient;
    for (const { f, input, output, isPending, return: end } of operations) {
      const isOther = !isPending && !this.#withResult.has(end) && output !== false && !isSameValue(input, output);
      if (isQuery(f) || isOther) this.#returning.add(f);
    }
  }

  /** Whether the call's completion stands for this result of the model. It must be asked for each result. */
  standsFor({ f, input, output, return: end }: Operation, expected: PlainJson): boolean {
    if (input === null || this.#withResult.has(end)) return false;
    if ((expected ?? true) !== true) {
      if (expected !== false && isSameValue(expected, input)) this.#returning.add(f);
      return false;
    }
    const isEcho = (this.#isLenient || !this.#returning.has(f)) && isSameValue(input, output);
    if (isEcho) this.#accepted.add(f);
    return isEcho;
  }

  /** Whether a function was taken for one without results before the model returned its argument. Forgets the former. */
  takeMistake(): boolean {
    const wasWrong = !this.#isLenient && [...this.#accepted].some((f) => this.#returning.has(f));
    this.#accepted.clear();
    return wasWrong;
  }
}
