/**
 * Decides whether a SQL statement writes values that the client computed from earlier reads. One execution cannot show
 * that, because a blind write after an existence check looks the same. A single rule must therefore explain all
 * executions in a run.
 */

/** One execution of a statement, for one column of one row. */
export type Sample = {
  /** The values of the column that the client had read, and from which it may have computed the written value. */
  readonly bases: readonly string[];
  readonly written: string;
  /** The words of the application requests that were in progress, from which the written value may also come. */
  readonly requested: ReadonlySet<string>;
};

export type Rule = {
  readonly name: "copies" | "extends" | "adds";
  /**
   * True if the rule can derive the sample's written value from `base`. Every rule accepts a value that is written back
   * unchanged.
   */
  explains(base: string, sample: Sample): boolean;
};

/**
 * Minimum number of distinct values, both read and written, needed to infer a rule. Fewer could be an enumeration or a
 * few constants.
 */
export const VALUES_MIN = 4;

const WORD = /-?\d+(?:\.\d+)?(?![\p{L}\p{N}])|[\p{L}\p{N}]+/gu;
/** The decimal places to which the difference between two numbers is rounded, to hide floating-point errors. */
const STEP_DIGITS = 6;

export function wordsOf(text: string): string[] {
  return text.match(WORD) ?? [];
}

/**
 * Returns a rule that derives every written value from a value read, or null if the samples do not show such a
 * dependency.
 */
export function ruleOf(samples: readonly Sample[]): Rule | null {
  const isVaried = (values: readonly string[]): boolean => new Set(values).size >= VALUES_MIN;
  if (!isVaried(samples.map(({ written }) => written)) || !isVaried(samples.flatMap(({ bases }) => bases))) return null;
  if (samples.every(({ written, requested }) => wordsOf(written).every((word) => requested.has(word)))) return null;
  const changing = samples.find(({ bases, written }) => !bases.includes(written));
  const steps = changing?.bases.flatMap((base) => stepOf(base, changing.written) ?? []) ?? [];
  const rules = [
    rule("copies", () => false),
    rule("extends", (base, { written }) => without(wordsOf(base), wordsOf(written)).length === 0),
    ...steps.map((step) => rule("adds", (base, { written }) => stepOf(base, written) === step)),
    rule("adds", (base, { written, requested }) => {
      const step = stepOf(base, written);
      return [...requested].some((word) => Math.abs(Number(word)) === step);
    }),
  ];
  return (
    rules.find((each) => samples.every((sample) => sample.bases.some((base) => each.explains(base, sample)))) ?? null
  );
}

function rule(name: Rule["name"], explainsChange: Rule["explains"]): Rule {
  return { name, explains: (base, sample) => base === sample.written || explainsChange(base, sample) };
}

/**
 * Returns the absolute difference between two numbers, or between two texts that differ in exactly one number, such as
 * JSON documents. Otherwise null.
 */
function stepOf(from: string, to: string): number | null {
  const left = wordsOf(from);
  const right = wordsOf(to);
  const differing = left.flatMap((word, i) => (word === right[i] ? [] : [Number(right[i]) - Number(word)]));
  if (left.length !== right.length || differing.length !== 1 || !Number.isFinite(differing[0])) return null;
  return Number(Math.abs(differing[0]!).toFixed(STEP_DIGITS));
}

/** Returns `words` minus `removed`, treating both as multisets. */
function without(words: readonly string[], removed: readonly string[]): string[] {
  const counts = new Map<string, number>();
  for (const word of removed) counts.set(word, (counts.get(word) ?? 0) + 1);
  return words.filter((word) => counts.set(word, (counts.get(word) ?? 0) - 1).get(word)! < 0);
}
