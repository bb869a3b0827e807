/** How a system words its observations and marks in explanations. See docs/campaigns/explaining.md. */

/** What a host did, without the host's name: "splits range 3". */
export type Sentence = {
  /** What the host did. It follows the host's name. */
  readonly text: string;
  /**
   * Its objects, the main ones first, spelled as in the messages of violations: "range 3", an id, a quoted key. `X of
   * Y` belongs to `Y`. A name that ends with `/` is a folder, whose file operations are shown.
   */
  readonly about: readonly string[];
  /** The host's values of objects after this step, in words: `{ "range 3": "keys a to f" }`. */
  readonly values?: { readonly [object: string]: string };
  /** Earlier sentences, as they were returned, to show if this step is wrong. The most important come first. */
  readonly causes?: readonly Sentence[];
  /** The step is wrong, whether or not a check has noticed. The first such step and its causes are always shown. */
  readonly isWrong?: boolean;
  /** Explains the notation of `text`. It is printed once, below the steps. */
  readonly legend?: string;
};

/** A string is a sentence about no particular object, a list has one for each item of a batch, and null is routine. */
export type Wording = Sentence | string | null | readonly (Sentence | string)[];

/**
 * A function for each kind of observation, or name of a mark, that explanations show. It is called for every record, in
 * order, and must not change the record. `Records` has the type of each kind.
 */
// biome-ignore lint/suspicious/noExplicitAny: without `Records`, a function declares the type of its own record.
export type Sentences<Records = { readonly [kind: string]: any }> = {
  readonly [Kind in keyof Records]?: (record: Records[Kind], host: string) => Wording;
};
