/**
 * Represents a note's text as operations on a Fugue list (a text CRDT). The list itself is built only to merge
 * operations or to make an edit.
 */
import { fugueText } from "../crdt/lists/lists.ts";
import type { OriginList } from "../crdt/lists/origin-list.ts";
import type { TextOp } from "./change.ts";

type Splice = { readonly position: number; count: number; text: string };

/**
 * Matches the unit in which texts are diffed: a tag, a word or one other character, with the whitespace before it.
 * Concurrent edits of one word thus keep both versions whole.
 */
const TOKEN = /\s*(?:#\S+|[\w\u00c0-\u052f]+|\S)|\s+/gu;
/**
 * Maximum size of the longest-common-subsequence table of a diff. Beyond it, everything between the common prefix and
 * suffix is replaced.
 */
const CELLS_MAX = 250_000;

export function textOf(ops: readonly TextOp[]): string {
  const [first] = ops;
  return ops.length === 1 && first?.kind === "insert" ? first.content : listOf(ops).read();
}

/**
 * Returns the operations that turn the text produced by `base` into `text`. They stay valid on a list that has
 * operations which `base` lacks.
 */
export function opsToward(base: readonly TextOp[], text: string, writer: string): TextOp[] {
  const list = listOf(base);
  const ops: TextOp[] = [];
  const take = (op: TextOp): void => {
    list.apply(op);
    ops.push(op);
  };
  for (const splice of splicesOf(list.read(), text).reverse()) {
    if (splice.count > 0) take(fugueText.delete(list, splice));
    if (splice.text !== "") take(fugueText.insert(list, writer, splice.position, splice.text));
  }
  return ops;
}

function listOf(ops: readonly TextOp[]): OriginList<string> {
  const list = fugueText.create();
  for (const op of ops) list.apply(op);
  return list;
}

/**
 * Diffs two texts, and returns the replacements that turn `before` into `after`, in ascending order of position in
 * `before`.
 */
function splicesOf(before: string, after: string): Splice[] {
  const old: string[] = before.match(TOKEN) ?? [];
  const fresh: string[] = after.match(TOKEN) ?? [];
  let start = 0;
  while (start < old.length && old[start] === fresh[start]) start += 1;
  const a = old.slice(start);
  const b = fresh.slice(start);
  while (a.length > 0 && a.at(-1) === b.at(-1)) {
    a.pop();
    b.pop();
  }
  let position = old.slice(0, start).join("").length;
  if (a.length * b.length > CELLS_MAX) return [{ position, count: a.join("").length, text: b.join("") }];
  const common = commonLengths(a, b);
  const splices: Splice[] = [];
  let open: Splice | null = null;
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (a[i] === b[j]) {
      open = null;
      position += a[i++]!.length;
      j += 1;
      continue;
    }
    if (open === null) splices.push((open = { position, count: 0, text: "" }));
    if (i === a.length || (j < b.length && common[i]![j + 1]! >= common[i + 1]![j]!)) open.text += b[j++];
    else {
      open.count += a[i]!.length;
      position += a[i++]!.length;
    }
  }
  return splices;
}

/**
 * Returns a table whose entry [i][j] is the length of the longest common subsequence of `a.slice(i)` and `b.slice(j)`.
 */
function commonLengths(a: readonly string[], b: readonly string[]): Uint16Array[] {
  const rows = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1));
  for (let i = a.length - 1; i >= 0; i--) {
    const row = rows[i]!;
    const next = rows[i + 1]!;
    for (let j = b.length - 1; j >= 0; j--) row[j] = a[i] === b[j] ? next[j + 1]! + 1 : Math.max(next[j]!, row[j + 1]!);
  }
  return rows;
}
