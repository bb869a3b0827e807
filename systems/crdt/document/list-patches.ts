/**
 * Computes the patches for texts and lists. Elements are matched by their dots (unique ids) and not by content, so
 * repeated lines or surrogate pairs cannot produce a wrong patch.
 */
import { equalStates } from "../crdt.ts";
import { arrivedIn, deletedOnlyIn } from "../lists/origin-changes.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { DotRange } from "../lists/origin-run.ts";
import type { Span } from "../lists/span.ts";
import { copyOut } from "../value-codec.ts";
import type { PatchWriter } from "./patch-list.ts";
import type { Content, ListOp, ListShape, ListState } from "./shape.ts";

type Piece = { readonly position: number; readonly content: Content | null };

/**
 * Call this before applying `op` to the list. Returns a function to call afterwards, which writes the operation's
 * patches to `out`.
 */
export function watchList(shape: ListShape, list: ListState, op: ListOp, out: PatchWriter): () => void {
  const length = shape.type.lengthOf(list);
  const replaceAll = (): void => out.splice(0, length, shape.type.read(list));
  if (shape.family === "opaque") return replaceAll;
  const deleted = op.kind === "delete" ? visibleSpans(list, op.ranges) : [];
  return () => {
    const inserted =
      op.kind === "insert"
        ? visibleSpans(list, [{ actor: op.dot.actor, counter: op.dot.counter, length: op.content.length }])
        : [];
    // If the lengths do not add up, the operation reused a dot, so its spans overstate the change. No editor does that,
    // but it is valid, so replace the whole list.
    if (list.length !== length + countOf(inserted) - countOf(deleted)) replaceAll();
    else write(shape, list, { deleted, inserted }, out);
  };
}

/**
 * Writes to `out` the patches that turn the list `before` into `after`, which must be the result of merging
 * `theirs` into `before`.
 */
export function diffLists(
  shape: ListShape,
  before: ListState,
  after: ListState,
  out: PatchWriter,
  theirs: ListState,
): void {
  const { type } = shape;
  if (shape.family === "origin") {
    const [old, merged, delta] = [before, after, theirs] as [
      OriginList<Content>,
      OriginList<Content>,
      OriginList<Content>,
    ];
    const deleted = visibleSpans(old, deletedOnlyIn(delta, old));
    const inserted = visibleSpans(
      merged,
      arrivedIn(merged, (actor) => old.countOf(actor)),
    );
    write(shape, after, { deleted, inserted }, out);
  } else if (shape.family === "identifier")
    write(shape, after, { deleted: onlyIn(before, after), inserted: onlyIn(after, before) }, out);
  else if (!equalStates(type, before, after)) out.splice(0, type.lengthOf(before), type.read(after));
}

/** Returns the parts of the dot ranges that are visible in the list, sorted by position. */
export function visibleSpans(list: ListState, ranges: readonly DotRange[], needsPosition?: boolean): Span<Content>[] {
  const spans: Span<Content>[] = [];
  for (const range of ranges)
    for (const span of list.spansOf(range, needsPosition)) if (span.content !== null) spans.push(span);
  return spans.length > 1 ? spans.sort((a, b) => a.position - b.position) : spans;
}

/**
 * Writes the splices for deleted and inserted pieces of a list. Both arrays must be sorted by position. Deleted pieces
 * have their positions in the old list, and inserted pieces in the new list.
 */
function write(
  { isText }: ListShape,
  { kind: { codec } }: ListState,
  { deleted, inserted }: { readonly deleted: readonly Piece[]; readonly inserted: readonly Piece[] },
  out: PatchWriter,
): void {
  let gone = 0;
  for (const { position, content } of deleted) {
    out.splice(position - gone, content!.length, isText ? "" : []);
    gone += content!.length;
  }
  for (const { position, content } of inserted)
    out.splice(position, 0, typeof content === "string" ? content : content!.map((value) => copyOut(codec!, value)));
}

/** The visible elements of `list` that are not visible in `other`. */
function onlyIn(list: ListState, other: ListState): Piece[] {
  const pieces: Piece[] = [];
  const actors = list.actors();
  let position = 0;
  for (const { actor, counter, length, content } of list.runs()) {
    if (content === null) continue;
    let from = 0;
    const keepUpTo = (to: number): void => {
      if (to > from) pieces.push({ position: position + from, content: content.slice(from, to) });
    };
    for (const shared of other.spansOf({ actor: actors[actor]!, counter, length })) {
      if (shared.content === null) continue;
      keepUpTo(shared.counter - counter);
      from = shared.counter - counter + shared.length;
    }
    keepUpTo(length);
    position += length;
  }
  return pieces;
}

function countOf(spans: readonly Span<Content>[]): number {
  return spans.reduce((sum, { length }) => sum + length, 0);
}
