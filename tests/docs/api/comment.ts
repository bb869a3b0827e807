/** Splits a doc comment into its prose and its `@throws` and `@example` tags. */

export type DocComment = {
  /** The text that belongs to no tag. */
  readonly summary: string;
  /** For each `@throws {Class} Condition.`, the name of the error's class and the condition. */
  readonly errors: readonly { readonly name: string; readonly condition: string }[];
  /** The code of each `@example`, which is one fenced block of TypeScript. */
  readonly examples: readonly string[];
};

const EXAMPLE = /^@example\n```ts\n([\s\S]+?)\n```$/gm;
const THROWS = /^@throws \{(\w+)\} (.+(?:\n(?!@).+)*)/gm;

/** Removes the asterisks that begin the lines of a doc comment. `body` is the text between its delimiters. */
export function withoutMargin(body: string): string {
  return body.replace(/^ *\* ?/gm, "").trim();
}

/** Parses a comment without its margin. Throws for a tag in another form, which would be neither shown nor compiled. */
export function parseComment(text: string): DocComment {
  const rest = text.replace(EXAMPLE, "");
  const summary = rest
    .replace(THROWS, "")
    .replace(/\n{3,}/g, "\n\n")
    .trim();
  if (/(^|\s)@(example|throws)\b/.test(summary))
    throw new Error(`Write "@throws {Class} Condition.", and "@example" above a fenced ts block, in:\n${text}`);
  return {
    summary,
    errors: [...rest.matchAll(THROWS)].map(([, name, condition]) => ({ name: name!, condition: condition! })),
    examples: [...text.matchAll(EXAMPLE)].map(([, code]) => code!),
  };
}
