/** What a storage engine reports to the commit model. Keys and values are byte strings: one character for each byte. */

/** `space` is the name of a column family or tree. */
export type Change =
  | { readonly type: "put"; readonly space: string; readonly key: string; readonly value: string }
  | { readonly type: "delete"; readonly space: string; readonly key: string }
  | { readonly type: "merge"; readonly space: string; readonly key: string; readonly value: string }
  /** From `key` up to `end`, which is excluded. */
  | { readonly type: "delete-range"; readonly space: string; readonly key: string; readonly end: string };

/** Published on the channel "storage-commit" when a batch gets its place in the commit order, before it is visible. */
export type CommitRecord = { readonly changes: readonly Change[] };
