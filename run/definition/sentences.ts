/**
 * Types with which a scenario describes its observations and marks in the explanation of a failure. See
 * docs/campaigns/explaining.md.
 */

/** Describes one step of a host in the explanation of a failure, without the host's name, as in "splits range 3". */
export type Sentence = {
  /** A description of what the host did. It is printed after the host's name. */
  readonly text: string;
  /**
   * The objects that the step concerns, the main ones first, spelled as in the messages of violations: "range 3", an
   * id, a quoted key. An object named `X of Y` belongs to `Y`. A name that ends with `/` is a folder, whose file
   * operations are shown.
   */
  readonly about: readonly string[];
  /** The value of each object on this host after the step, in words, such as `{ "range 3": "keys a to f" }`. */
  readonly values?: { readonly [object: string]: string };
  /**
   * The earlier steps to show if this step is wrong, most important first. Use the same Sentence objects that were
   * returned for them.
   */
  readonly causes?: readonly Sentence[];
  /**
   * True if the step is wrong, whether or not a check has noticed. The first such step and its causes are always shown.
   */
  readonly isWrong?: boolean;
  /** Explains the notation of `text`. It is printed once, below the steps. */
  readonly legend?: string;
};

/**
 * The description of one observation or mark. A string is a sentence about no particular object, a list has a sentence
 * for each item of a batch, and null marks a routine record, which is not shown.
 */
export type Wording = Sentence | string | null | readonly (Sentence | string)[];

/**
 * Maps each kind of observation, or name of a mark, to a function that describes it in explanations. The function is
 * called for every record, in order, and must not change the record. `Records` maps each kind to the type of its
 * records.
 */
// biome-ignore lint/suspicious/noExplicitAny: without `Records`, a function declares the type of its own record.
export type Sentences<Records = { readonly [kind: string]: any }> = {
  readonly [Kind in keyof Records]?: (record: Records[Kind], host: string) => Wording;
};
