/** Applies a scenario's sentences to observations. */
import type { Scenario } from "../../run/scenario.ts";
import type { Sentence } from "../../run/sentences.ts";
import { quoted, UsageError } from "../../runtime/errors.ts";

/** The sentences of one observation or mark; none if it is routine, or of a kind without a function. */
export type Narrator = (kind: string, record: unknown, host: string) => readonly Sentence[];

const SEE = "See docs/campaigns/explaining.md.";

/** Throws UsageError unless the scenario's sentences are an object of functions. */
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
  return (kind, record, host) => {
    // A faulty system may observe a malformed record, and the rest of the explanation is then still of use.
    try {
      return functions.has(kind) ? [functions.get(kind)(record, host) ?? []].flat().map(sentenceOf) : [];
    } catch (error) {
      return [{ text: `observes ${kind}, whose sentence failed: ${String(error)}`, about: [] }];
    }
  };
}

function sentenceOf(value: unknown): Sentence {
  if (typeof value === "string") return { text: value, about: [] };
  const { text, about, values } = Object(value) as Partial<Sentence>;
  const texts = Object.entries(values ?? {}).map(([object, each]) => [object, String(each)]);
  if (typeof text === "string" && Array.isArray(about))
    return { text, about: [...new Set(about.map(String))], ...(values && { values: Object.fromEntries(texts) }) };
  throw new TypeError(`expected a string or { text, about }, found ${quoted(value)}`);
}
