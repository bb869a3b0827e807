/**
 * Whether a statement writes values that the client computed from what it had read. A server cannot see that in one
 * execution: a blind write after an existence check looks the same. So one rule must explain all executions of a run.
 */

/** One execution of a statement, for one column of one row. */
export type Sample = {
  /** The values of the column that the client may have started from. */
  readonly bases: readonly string[];
  readonly written: string;
  /** The words of the requests that were in progress. */
  readonly requested: ReadonlySet<string>;
};

export type Rule = {
  readonly name: "copies" | "extends" | "adds";
  /** Every rule also explains a value that is written back unchanged. */
  explains(base: string, sample: Sample): boolean;
};

/** Fewer values could be the states of an enumeration, or a few constants. */
export const VALUES_MIN = 4;

const WORD = /-?\d+(?:\.\d+)?(?![\p{L}\p{N}])|[\p{L}\p{N}]+/gu;
/** Hides the rounding errors of floats. */
const STEP_DIGITS = 6;

export function wordsOf(text: string): string[] {
  return text.match(WORD) ?? [];
}

/** Null if the samples do not show that the written values depend on the values read. */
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

/** The distance between two numbers, or between two texts that differ in one number, such as JSON documents. */
function stepOf(from: string, to: string): number | null {
  const left = wordsOf(from);
  const right = wordsOf(to);
  const differing = left.flatMap((word, i) => (word === right[i] ? [] : [Number(right[i]) - Number(word)]));
  if (left.length !== right.length || differing.length !== 1 || !Number.isFinite(differing[0])) return null;
  return Number(Math.abs(differing[0]!).toFixed(STEP_DIGITS));
}

/** The difference of two multisets. */
function without(words: readonly string[], removed: readonly string[]): string[] {
  const counts = new Map<string, number>();
  for (const word of removed) counts.set(word, (counts.get(word) ?? 0) + 1);
  return words.filter((word) => counts.set(word, (counts.get(word) ?? 0) - 1).get(word)! < 0);
}
