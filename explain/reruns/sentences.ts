/** Describes observations in words, using the functions in a scenario's `sentences` option. */
import type { Scenario } from "../../run/scenario.ts";
import type { Sentence } from "../../run/definition/sentences.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";

/**
 * Returns the sentences that describe one observation or mark. The list is empty if the record is routine, or its kind
 * has no function.
 */
export type Narrator = (kind: string, record: unknown, host: string) => readonly Sentence[];

const SEE = "See docs/campaigns/explaining.md.";

/** Loads the scenario's `sentences`. Throws UsageError unless they are an object of functions. */
export async function narratorOf({ name, sentences }: Scenario): Promise<Narrator> {
  if (sentences === undefined) return () => [];
  const where = `scenario ${quoted(name)}: sentences`;
  let table: unknown;
  try {
    table = await sentences();
  } catch (error) {
    throw new UsageError(`${where} threw ${String(error)}\n${SEE}`);
  }
  if (typeof table !== "object" || table === null || Array.isArray(table))
    throw new UsageError(`${where}: expected it to return an object of functions, found ${quoted(table)}.\n${SEE}`);
  const functions = new Map(Object.entries(table));
  for (const [kind, each] of functions)
    if (typeof each !== "function")
      throw new UsageError(`${where}: ${quoted(kind)}: expected a function, found ${quoted(each)}.\n${SEE}`);
  const copies = new WeakMap<object, Sentence>();
  return (kind, record, host) => {
    // A faulty system may emit a malformed observation. Catch the error, so that the rest of the explanation is still
    // produced.
    try {
      return [functions.get(kind)?.(record, host) ?? []].flat().map((each) => sentenceOf(each, copies));
    } catch (error) {
      return [{ text: `observes ${kind}, whose sentence failed: ${String(error)}`, about: [] }];
    }
  };
}

/**
 * Validates and copies a sentence that the scenario returned. `copies` maps earlier sentences to their copies, to
 * resolve `causes`.
 */
function sentenceOf(value: unknown, copies: WeakMap<object, Sentence>): Sentence {
  if (typeof value === "string") return { text: value, about: [] };
  const { text, about, values, causes, isWrong, legend } = Object(value) as Partial<Sentence>;
  if (typeof text !== "string" || !Array.isArray(about))
    throw new TypeError(`expected a string or { text, about }, found ${quoted(value)}`);
  if (causes !== undefined && !(Array.isArray(causes) && causes.every((each) => copies.has(each))))
    throw new TypeError(`causes: expected sentences that were returned earlier, found ${quoted(causes)}`);
  const texts = Object.entries(values ?? {}).map(([object, each]) => [object, String(each)]);
  const copy = {
    text,
    about: [...new Set(about.map(String))],
    ...(values && { values: Object.fromEntries(texts) }),
    ...(causes && { causes: causes.map((each) => copies.get(each)!) }),
    ...(isWrong === true && { isWrong }),
    ...(legend !== undefined && { legend: String(legend) }),
  };
  copies.set(value as object, copy);
  return copy;
}
