/**
 * The index from a document's updates to the parts of its state that they changed. A version counts updates, while each
 * list numbers its own elements, so this index is needed to find what a peer lacks. It holds no content.
 *
 * The index is a tree that follows the state: a node has a child for each field, key, member or item that was changed.
 * Its size depends on the state and the number of actors, and only logarithmically on the number of updates.
 */
import type { Knob } from "../../kit/knob.ts";
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { type Actor, Clock, type Dot } from "../causal/clock.ts";
import type { Causal } from "../causal/dot-store.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import { noteOrder } from "../types/member-order.ts";
import type { MvOp } from "../types/mv-store.ts";
import type { DotRange } from "../lists/origin-run.ts";
import { erasureOf, type MapOp } from "../types/or-map.ts";
import type { OrSetOp } from "../types/or-set.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { sortedKeys, sortedValues } from "../types/sorted-keys.ts";
import { generationOf, isStillErased, type TableEntry } from "../types/table.ts";
import type { ValueKey } from "../value-codec.ts";
import { tableOf } from "./container.ts";
import { presentFields } from "./named-fields.ts";
import { RecentKeys } from "./recent-keys.ts";
import { Removals } from "./removals.ts";
import { indexDots, removedByMerge, removedFromLarge, trackedDotsOf } from "./removed-dots.ts";
import type { ListOp, Shape } from "./shape.ts";

/**
 * Consecutive inserts of one actor into one list or counter, up to the update `sequence`. `counter` is the lowest
 * number that an inserted element has, and `bytes` estimates the size of the elements.
 */
type Span = { sequence: number; counter: number; bytes: number };
/**
 * The update that an operation belongs to, as a dot and as a clock of only that dot, the approximate size of its
 * content, and the dots that it may remove.
 */
export type Cause = { dot: Dot; clock: Clock; bytes: number; removed: readonly DotRange[] | null };
type Entry = { readonly value: unknown };
type Entries = ReadonlyMap<ValueKey, Entry>;

/**
 * The base limit on the size of a span, which is a group of one actor's consecutive inserts. A peer that has only part
 * of a span is sent all of it. So spans are joined only while the result has at most `SPAN_BYTES`, plus `SPAN_SHARE` of
 * the size of the later spans, which that peer lacks anyway.
 */
const SPAN_BYTES = 32;
const SPAN_SHARE = 0.25;
/**
 * The cap on the estimated size of a group of inserts. Peers supply such sizes, and without a cap their sum could be
 * too large to encode.
 */
const BYTES_MAX = 1e12;
/**
 * Maximum number of changed keys for which a collection without nested collections is searched by a linear scan. With
 * more keys, it gets a `RecentKeys` index.
 */
export const SCANNED_MAX: Knob = { value: 16 };
/** A value with at most this many dots gets no `Removals`, because it costs little to send all that were removed. */
const FEW_DOTS = 4;
const NO_IDS: readonly ValueKey[] = [];
const NO_UPDATES = new Clock();

/**
 * A node of the change index, a tree that mirrors a document's state. Each node records which updates changed one
 * value.
 */
export class Marks {
  /**
   * Each actor's last update that changed this value in a way that `spans` and `children` do not record. Nodes share the
   * clocks that have at most one actor, so modify it only through `addChanges`.
   */
  changed: Clock = NO_UPDATES;
  /** Each actor's inserts, or its erasures in a map, in ascending order of `sequence`. */
  spans: Map<Actor, Span[]> | null = null;
  children: Map<ValueKey, Marks> | null = null;
  /** The dots that updates have removed from this list, set or map. Null if they are not known. Never encoded. */
  removals: Removals | null = null;
  /** This node's keys in the order of their changes. Null for a record, and for a collection that is cheap to scan. */
  #recent: RecentKeys | null = null;

  /** Returns the lowest counter of the actor's recorded inserts, or Infinity if there are none. */
  firstCounter(actor: Actor): number {
    return this.spans?.get(actor)?.reduce((lowest, { counter }) => Math.min(lowest, counter), Infinity) ?? Infinity;
  }

  /** Advances `clock` to cover all updates that this node of the index and its descendants record, and returns it. */
  addUpdatesTo(clock: Clock): Clock {
    clock.merge(this.changed);
    for (const [actor, spans] of this.spans ?? []) clock.raise(actor, spans.at(-1)!.sequence);
    for (const child of this.children?.values() ?? []) child.addUpdatesTo(clock);
    return clock;
  }

  /** Adds `updates` to `changed`. The caller must not modify that clock afterwards if it has one actor. */
  addChanges(updates: Clock): void {
    if (this.changed.size > 1) this.changed.merge(updates);
    else if (updates.size === 1 && updates.covers(this.changed)) this.changed = updates;
    else if (!this.changed.covers(updates)) (this.changed = this.changed.copy()).merge(updates);
  }

  /** Records an operation that has been applied to `state`, the value of this node. */
  record(shape: Shape, state: unknown, op: unknown, cause: Cause): void {
    // The removed dots belong to the innermost collection, so a movable list passes on those of an edit in an item.
    if (cause.removed !== null && (shape.kind !== "movable" || (op as MovableOp<unknown>).kind !== "update"))
      this.#removalsOf(shape, state)?.add(cause.dot.actor, cause.dot.counter, cause.removed);
    switch (shape.kind) {
      case "record": {
        const { field, op: inner } = op as RecordOp;
        this.#child(field).record(shape.fields.get(field)!, (state as RecordState)[field], inner, cause);
        return;
      }
      case "causal":
        // An erasure in a map changes the causal context, even if the erased key is nested or absent.
        if (erasureOf(op as MapOp<unknown, unknown>) !== undefined) this.#insert(cause.dot, 0, 0);
        this.record(shape.inner, (state as Causal<unknown>).store, op, cause);
        return;
      case "list": {
        const edit = op as ListOp;
        if (shape.family === "opaque" || edit.kind !== "insert") break;
        const { length } = edit.content;
        this.#insert(cause.dot, edit.dot.counter, shape.isText ? length : Math.max(length, cause.bytes));
        return;
      }
      case "counter":
        if (!shape.hasEntries) break;
        this.#insert(cause.dot, (op as MvOp<number>).dot.counter, 4);
        return;
      case "register":
        break;
      default:
        this.#recordKeyed(shape, entriesOf(shape, state)!, op, cause);
        if (this.#recent !== null) indexDots(shape, state);
        return;
    }
    this.addChanges(cause.clock);
  }

  /** Returns this node's record of removals, and begins one if the value `state` has come to need it. */
  #removalsOf(shape: Shape, state: unknown): Removals | null {
    const dots = trackedDotsOf(shape, state);
    if (dots === null) return null;
    if (this.removals === null && dots.hasMoreThan(FEW_DOTS)) this.removals = new Removals(this.#removers(shape));
    return this.removals;
  }

  /** Returns the recorded updates that can have removed dots from this node's list, set or map. */
  #removers(shape: Shape): Clock {
    return shape.kind === "causal" ? this.addUpdatesTo(new Clock()) : this.changed.copy();
  }

  /**
   * Records the dots that a merge of `theirs` removes from `before`. `news` is the change index of the updates that the
   * merge brings. Call this before `absorb`. `before` is undefined if the merge replaces the value.
   */
  recordMerge(shape: Shape, before: unknown, theirs: unknown, news: Marks): void {
    if (before === undefined) this.removals = null;
    else if (trackedDotsOf(shape, theirs) !== null) {
      const updates = news.#removers(shape);
      const removals = updates.isEmpty ? null : this.#removalsOf(shape, before);
      const ranges = removals === null ? [] : removedByMerge(shape, before, theirs);
      if (ranges.length > 0) for (const { actor, counter } of updates.entries) removals!.add(actor, counter, ranges);
    }
    if (shape.kind === "causal") return;
    for (const [id, child] of news.children ?? []) {
      const [own, part] = [this.children?.get(id), partOf(shape, theirs, id)];
      if (own === undefined || part === null) continue;
      const isSame =
        before !== undefined &&
        (shape.kind === "record" || generationOf(tableOf(before).get(id)) >= generationOf(tableOf(theirs).get(id)));
      own.recordMerge(part.shape, isSame ? partOf(shape, before, id)?.state : undefined, part.state, child);
    }
  }

  /**
   * Takes the inserts from `exact`, an index of only the updates that this result of `since` is for. Its spans do not
   * reach back to earlier inserts.
   */
  narrow(exact: Marks): void {
    if (this.spans !== null) this.spans = exact.spans ?? this.spans;
    for (const [id, child] of exact.children ?? []) this.children?.get(id)?.narrow(child);
  }

  #recordKeyed(shape: Shape, entries: Entries, op: unknown, cause: Cause): void {
    const edit = op as MovableOp<unknown> | MapOp<unknown, unknown> | OrSetOp<unknown>;
    if (edit.kind === "place") this.#insert(cause.dot, edit.op.dot.counter, SPAN_BYTES);
    if (edit.kind !== "remove") {
      const id = idOf(shape, "key" in edit ? edit.key : edit.value);
      const entry = entries.get(id);
      if (entry !== undefined) {
        if (edit.kind === "place") return;
        if (edit.kind === "update")
          this.#child(id).record((shape as { inner: Shape }).inner, entry.value, edit.op, cause);
        else this.#child(id).addChanges(cause.clock);
        if (this.#recent !== null) this.#recent.add(cause.dot, id, this.children!);
        else if (this.#isLarge(shape)) this.#sortChildren();
        return;
      }
      this.children?.delete(id);
    }
    // The operation removed keys, or its key is no longer in the state. Drop those keys' child nodes, and record the
    // change on the collection itself.
    const keys = edit.kind === "remove" ? ("keys" in edit ? edit.keys : edit.values) : [];
    for (const key of keys) if (!entries.has(idOf(shape, key))) this.children?.delete(idOf(shape, key));
    this.addChanges(cause.clock);
  }

  /**
   * True if this node is a collection that is slow to scan: it has many keys, or several keys that hold nested
   * collections. The number of children alone cannot tell, because an erased record keeps those of its fields while its
   * shape is `NO_PARTS`, and edits of a record do not update `#recent`.
   */
  #isLarge(shape: Shape): boolean {
    const size = this.children?.size ?? 0;
    if (shape.kind === "causal") return this.#isLarge(shape.inner);
    if (shape.kind === "set") return size > SCANNED_MAX.value;
    return "inner" in shape && (size > SCANNED_MAX.value || (size > 1 && hasKeys(shape.inner)));
  }

  /** Builds `#recent` from all children. */
  #sortChildren(): void {
    this.#recent = new RecentKeys(null);
    this.#addRecent(this);
  }

  /** Adds the changed keys of `news` to `#recent`. Its changes must be later than those already in `#recent`. */
  #addRecent(news: Marks): void {
    const changes: { readonly dot: Dot; readonly id: ValueKey }[] = [];
    for (const [id, child] of news.children ?? []) {
      if (!this.children!.has(id)) continue;
      for (const dot of child.addUpdatesTo(new Clock()).entries) changes.push({ dot, id });
    }
    changes.sort((a, b) => a.dot.counter - b.dot.counter);
    for (const { dot, id } of changes) this.#recent!.add(dot, id, this.children!);
  }

  #child(id: ValueKey): Marks {
    let child = this.children?.get(id);
    if (child === undefined) (this.children ??= new Map()).set(id, (child = new Marks()));
    return child;
  }

  #insert({ actor, counter: sequence }: Dot, counter: number, bytes: number): void {
    const spans = this.spans?.get(actor);
    const last = spans?.at(-1);
    if (last === undefined) (this.spans ??= new Map()).set(actor, [{ sequence, counter, bytes }]);
    else if (last.sequence === sequence || last.bytes + bytes <= SPAN_BYTES) extend(last, { sequence, counter, bytes });
    else this.spans!.set(actor, thinned([...spans!, { sequence, counter, bytes }]));
  }

  /**
   * Returns a copy of this change index with only the updates that `version` lacks, or null if there are none.
   * `#recent` finds the changed keys quickly, unless it began to record after `version`, as after decoding. In that
   * case all children are scanned, or, if `isRepeated` says that more calls will follow, `#recent` is rebuilt.
   */
  since(version: Clock, isRepeated: boolean = false): Marks | null {
    let news: Marks | null = null;
    if (!version.covers(this.changed)) {
      (news = new Marks()).changed = this.changed;
      if (this.changed.size > 1) (news.changed = this.changed.copy()).resetRemove(version);
    }
    for (const [actor, spans] of this.spans ?? []) {
      const have = version.get(actor);
      if (spans.at(-1)!.sequence <= have) continue;
      const later = spans.filter(({ sequence }) => sequence > have).map((span) => ({ ...span }));
      ((news ??= new Marks()).spans ??= new Map()).set(actor, later);
    }
    if (this.children !== null) {
      if (isRepeated && this.#recent?.reaches(version) === false) this.#sortChildren();
      for (const id of this.#recent?.reaches(version) ? this.#recent.after(version) : this.children.keys()) {
        const below = this.children.get(id)?.since(version, isRepeated) ?? null;
        if (below !== null) ((news ??= new Marks()).children ??= new Map()).set(id, below);
      }
    }
    if (news !== null && this.removals !== null) news.removals = this.removals.since(version);
    return news;
  }

  /**
   * Merges `news`, a change index of later updates, into this index. The changes of those updates must already be
   * merged into `state`.
   */
  absorb(shape: Shape, state: unknown, news: Marks): void {
    this.addChanges(news.changed);
    for (const [actor, spans] of news.spans ?? []) {
      // Join copies, because `news` is used again for the event of the merge.
      const copies = spans.map((span) => ({ ...span }));
      (this.spans ??= new Map()).set(actor, thinned([...(this.spans.get(actor) ?? []), ...copies]));
    }
    for (const [id, child] of news.children ?? []) {
      const part = partOf(shape, state, id);
      if (part !== null) this.#child(id).absorb(part.shape, part.state, child);
    }
    if (this.#recent !== null) this.#addRecent(news);
    else if (this.#isLarge(shape)) this.#sortChildren();
    indexDots(shape, state);
    // Delete the child nodes of removed keys, but only once they are the majority. Until then they do no harm, because
    // they are never encoded.
    const entries = entriesOf(shape, state);
    if (entries === null || (this.children?.size ?? 0) <= 2 * entries.size) return;
    for (const id of this.children!.keys()) if (!entries.has(id)) this.children!.delete(id);
  }

  /**
   * Encodes this change index, which describes `state`. A child node is identified by its position in the state, to
   * avoid repeating its key.
   */
  write(writer: ByteWriter, shape: Shape, state: unknown): void {
    const entries = this.children && entriesOf(shape, state);
    const fields = this.children === null || entries !== null ? NO_IDS : idsOf(shape, state);
    const children = entries ? sortedValues(this.children!, entries) : fields.map((id) => this.children!.get(id));
    let values: Entry[] | undefined;
    let count = 0;
    for (let i = 0; i < children.length; i++) if (children[i] !== undefined) count += 1;
    this.#writeOwn(writer, count);
    for (let i = 0, next = 0; i < children.length; i++) {
      const child = children[i];
      if (child === undefined) continue;
      writer.uint(i - next);
      next = i + 1;
      // Most nodes are leaves, whose state need not be looked up.
      if (child.children === null) child.#writeOwn(writer, 0);
      else {
        const part = entries
          ? partIn(shape, (values ??= sortedValues(entries))[i]!)
          : partOf(shape, state, fields[i]!)!;
        child.write(writer, part.shape, part.state);
      }
    }
  }

  #writeOwn(writer: ByteWriter, childCount: number): void {
    writer.uint(4 * childCount + (this.spans === null ? 0 : 2) + (this.changed.isEmpty ? 0 : 1));
    if (!this.changed.isEmpty) this.changed.write(writer);
    if (this.spans !== null) writeSpans(writer, this.spans);
  }

  /**
   * Decodes the change index that describes `state`. Fails if the index names an update that is not in `version`. A state
   * that `isWhole` may become a document's own, so what its catch-ups need is prepared too.
   */
  static read(reader: ByteReader, shape: Shape, state: unknown, version: Clock, isWhole: boolean): Marks {
    const marks = new Marks();
    const header = reader.uint("the header of a mark");
    if (header % 2 === 1) marks.changed = Clock.read(reader);
    if (!version.covers(marks.changed)) reader.fail("a mark names an update that the state lacks.");
    if (header % 4 >= 2) marks.spans = readSpans(reader, version);
    const ids = header < 4 ? [] : idsOf(shape, state);
    for (let rest = Math.floor(header / 4), at = -1; rest > 0; rest--) {
      at += 1 + reader.uint("the position of a mark");
      const id = ids[at] ?? reader.fail("a mark belongs to no value.");
      const part = partOf(shape, state, id)!;
      (marks.children ??= new Map()).set(id, Marks.read(reader, part.shape, part.state, version, isWhole));
    }
    if (marks.#isLarge(shape)) marks.#recent = new RecentKeys(version);
    if (!isWhole) return marks;
    indexDots(shape, state);
    if ((shape.kind === "causal" ? shape.inner : shape).kind === "set") noteOrder(entriesOf(shape, state)!, ids);
    const removed = removedFromLarge(shape, state);
    if (removed !== null) marks.removals = new Removals(marks.#removers(shape), removed);
    return marks;
  }
}

function idOf(shape: Shape, key: unknown): ValueKey {
  return "codec" in shape ? shape.codec.keyOf(key) : (key as string);
}

/** True if a value of this shape is a collection with keys, or a record with such a collection at any depth. */
function hasKeys(shape: Shape): boolean {
  if (shape.kind === "causal") return hasKeys(shape.inner);
  if (shape.kind !== "record") return "inner" in shape || shape.kind === "set";
  for (const inner of shape.fields.values()) if (hasKeys(inner)) return true;
  return false;
}

/** Returns the entries of a collection that has keys, or null for any other value. */
function entriesOf(shape: Shape, state: unknown): Entries | null {
  if (shape.kind === "causal") return entriesOf(shape.inner, (state as Causal<unknown>).store);
  if (shape.kind === "table" || shape.kind === "movable") return tableOf(state);
  return shape.kind === "map" || shape.kind === "set" ? (state as { entries: Entries }).entries : null;
}

/** Returns the field names of a record, or the keys of a collection, in sorted order. */
function idsOf(shape: Shape, state: unknown): readonly ValueKey[] {
  if (shape.kind !== "record") return sortedKeys(entriesOf(shape, state) ?? new Map());
  return presentFields(shape.sortedFields, state as RecordState);
}

/** The shape of a value that has no parts, such as a set's member. */
const NO_PARTS = { kind: "register" } as Shape;

/** Returns the shape and state of the record field or collection entry `id`, or null if there is no such entry. */
function partOf(shape: Shape, state: unknown, id: ValueKey): { shape: Shape; state: unknown } | null {
  if (shape.kind === "record") return { shape: shape.fields.get(id as string)!, state: (state as RecordState)[id] };
  const entry = entriesOf(shape, state)?.get(id);
  return entry === undefined ? null : partIn(shape, entry);
}

/** Returns the shape and state of an entry's value in a collection of this shape. */
function partIn(shape: Shape, entry: Entry): { shape: Shape; state: unknown } {
  if (shape.kind === "causal") return partIn(shape.inner, entry);
  // Treat an erased key's value as a leaf. That empty value is not encoded: a decoder creates it from its own record
  // type, whose fields may have other positions, so the change index must not refer to those fields.
  const hasParts =
    "inner" in shape && !(shape.kind === "table" && isStillErased(entry as TableEntry<unknown, unknown>));
  return { shape: hasParts ? shape.inner : NO_PARTS, state: entry.value };
}

/**
 * Extends a group of consecutive inserts by the next group. It keeps the lower of the two counters, because counters
 * restart from 1 in a key that was erased.
 */
function extend(span: Span, next: Span): void {
  span.sequence = next.sequence;
  span.counter = Math.min(span.counter, next.counter);
  span.bytes = Math.min(span.bytes + next.bytes, BYTES_MAX);
}

/**
 * Joins adjacent spans (groups of inserts) as far as `SPAN_BYTES` and `SPAN_SHARE` allow. It modifies the given spans.
 */
function thinned(spans: readonly Span[]): Span[] {
  const kept = [spans.at(-1)!];
  let laterBytes = 0;
  for (let i = spans.length - 2; i >= 0; i--) {
    const span = spans[i]!;
    const next = kept.at(-1)!;
    if (span.bytes + next.bytes <= SPAN_BYTES + SPAN_SHARE * laterBytes) extend(span, kept.pop()!);
    else laterBytes += next.bytes;
    kept.push(span);
  }
  return kept.reverse();
}

function writeSpans(writer: ByteWriter, all: ReadonlyMap<Actor, readonly Span[]>): void {
  writer.uint(all.size);
  for (const [actor, spans] of all) {
    writer.name(actor);
    writer.uint(spans.length - 1);
    for (const [i, { sequence, counter, bytes }] of spans.entries()) {
      writer.uint(sequence - (spans[i - 1]?.sequence ?? 0) - 1);
      writer.uint(counter);
      writer.uint(bytes);
    }
  }
}

function readSpans(reader: ByteReader, version: Clock): Map<Actor, Span[]> {
  const all = new Map<Actor, Span[]>();
  for (let actors = reader.count("the number of actors with inserts", 5); actors > 0; actors--) {
    const actor = reader.name("the actor of a span");
    const spans: Span[] = [];
    let sequence = 0;
    for (let rest = reader.count("the number of spans", 3); rest >= 0; rest--) {
      sequence += 1 + reader.uint("the end of a span");
      spans.push({ sequence, counter: reader.uint("the start of a span"), bytes: reader.uint("the size of a span") });
    }
    if (!version.has(actor, sequence)) reader.fail("a span names an update that the state lacks.");
    all.set(actor, spans);
  }
  return all;
}
