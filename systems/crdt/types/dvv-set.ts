/**
 * The dotted version vector set, which holds the concurrent values (siblings) of a key in a store with few servers and
 * many clients.
 *
 * Each server (actor) has a column. It has written `count` values, of which the newest are live, and value i of its
 * list has the dot count - i. So dots take no space, and the size is the number of servers plus live values. A client
 * writes with the clock that it has read, and the server that accepts the write assigns the dot. Two columns merge by
 * taking the larger count and the larger number of discarded values. See Preguiça et al. 2010, and Almeida et al. 2014,
 * "Scalable and accurate causality tracking for eventually consistent stores".
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { type Actor, Clock, type Dot, readDot, writeDot } from "../causal/clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { type ReadContext, WHOLE } from "../causal/read-context.ts";
import { copyIn, copyOut, validateValue, type ValueCodec } from "../value-codec.ts";
import { type Violation, violation } from "../violation.ts";
import { missingBefore } from "../causal/version-vector.ts";
import { codecName, demandActor } from "../arguments.ts";

/**
 * One server's writes: their total `count`, and the live values, newest first. Invariant: live.length <= count, and
 * live[i] was written with counter count - i.
 */
type Column<T> = { count: number; live: T[] };
export type DvvSet<T> = Map<Actor, Column<T>>;
/** A write: discards what `context` covers, then adds a value under the server's next dot. */
export type DvvSetOp<T> = { readonly dot: Dot; readonly context: Clock; readonly value: T };

export type DvvSetType<T> = CrdtType<DvvSet<T>, DvvSetOp<T>> & {
  /** Prepares a write on the server `actor`, for a client that has read `context`. */
  put(state: DvvSet<T>, actor: Actor, context: Clock, value: T): DvvSetOp<T>;
  /** Returns the live values, by server and then newest first, with the context for a write that replaces them. */
  read(state: DvvSet<T>): ReadContext<readonly T[]>;
};

/** A dotted version vector set: concurrent writes are kept until a write has read them. */
export function dvvSet<T>(codec: ValueCodec<T>): DvvSetType<T> {
  return {
    name: `dvv-set(${codecName(codec)})`,
    signature: [TYPE_TAG.dvvSet, codec.tag],
    create: () => new Map(),
    validateMerge: (state, other) => validateMerge(codec, state, other),
    merge: (state, other) => {
      for (const [actor, column] of other) joinColumn(state, actor, column);
    },
    validateOp: (state, op) => validateOp(codec, state, op),
    apply,
    deltaOf: (state, op) => {
      const delta: DvvSet<T> = new Map();
      op.context.forEach((actor, count) => {
        delta.set(actor, { count, live: [] });
      });
      const mine = state.get(op.dot.actor) ?? { count: 0, live: [] };
      const keptMax = op.dot.counter - 1 - op.context.get(op.dot.actor);
      delta.set(op.dot.actor, { count: op.dot.counter, live: [op.value, ...mine.live.slice(0, keptMax)] });
      return delta;
    },
    writeState: (writer, state) => write(codec, writer, state),
    readState: (reader) => read(codec, reader),
    writeOp: (writer, op) => {
      writeDot(writer, op.dot);
      op.context.write(writer);
      codec.write(writer, op.value);
    },
    readOp: (reader) => {
      const dot = readDot(reader);
      const context = Clock.read(reader);
      if (context.get(dot.actor) >= dot.counter) reader.fail("the context of a write contains its own dot.");
      return { dot, context, value: codec.read(reader) };
    },
    put: (state, actor, context, value) => {
      const count = Math.max(state.get(demandActor(actor))?.count ?? 0, context.get(actor));
      return { dot: { actor, counter: count + 1 }, context: context.copy(), value: copyIn(codec, value) };
    },
    read: (state) => {
      const seen = new Clock();
      for (const [actor, column] of state) seen.raise(actor, column.count);
      const values = sorted(state).flatMap(([, column]) => column.live.map((value) => copyOut(codec, value)));
      return { value: values, removes: seen, seen, subject: WHOLE };
    },
  };
}

/**
 * Applies a write. One server's writes must be applied in order, because its column cannot represent a gap. Deltas
 * carry the whole column, so they may be merged in any order.
 */
function apply<T>(state: DvvSet<T>, op: DvvSetOp<T>): void {
  op.context.forEach((actor, count) => {
    joinColumn(state, actor, { count, live: [] });
  });
  const column = columnOf(state, op.dot.actor);
  if (op.dot.counter <= column.count) return;
  column.live.unshift(op.value);
  column.count = op.dot.counter;
}

function joinColumn<T>(state: DvvSet<T>, actor: Actor, other: Column<T>): void {
  const mine = columnOf(state, actor);
  const discarded = Math.max(mine.count - mine.live.length, other.count - other.live.length);
  if (other.count > mine.count) {
    mine.live = other.live.slice();
    mine.count = other.count;
  }
  mine.live.length = Math.min(mine.live.length, Math.max(0, mine.count - discarded));
}

function columnOf<T>(state: DvvSet<T>, actor: Actor): Column<T> {
  let column = state.get(actor);
  if (column === undefined) state.set(actor, (column = { count: 0, live: [] }));
  return column;
}

function validateOp<T>(codec: ValueCodec<T>, state: DvvSet<T>, op: DvvSetOp<T>): Violation | null {
  const unfit = validateValue(codec, op.value);
  if (unfit !== null) return unfit;
  if (op.context.get(op.dot.actor) >= op.dot.counter)
    return violation("inconsistent", "the context of the write contains its own dot.");
  const column = state.get(op.dot.actor);
  const known = column?.live[column.count - op.dot.counter];
  if (known !== undefined && codec.keyOf(known) !== codec.keyOf(op.value)) {
    return violation("double-spent-dot", `dot ${op.dot.counter} of "${op.dot.actor}" names two different writes.`);
  }
  return missingBefore(op.dot, Math.max(column?.count ?? 0, op.context.get(op.dot.actor)));
}

function validateMerge<T>(codec: ValueCodec<T>, state: DvvSet<T>, other: DvvSet<T>): Violation | null {
  for (const [actor, theirs] of other) {
    const mine = state.get(actor);
    if (mine === undefined) continue;
    for (let i = 0; i < theirs.live.length; i++) {
      const known = mine.live[mine.count - theirs.count + i];
      if (known !== undefined && codec.keyOf(known) !== codec.keyOf(theirs.live[i]!)) {
        return violation("double-spent-dot", `dot ${theirs.count - i} of "${actor}" names two different writes.`);
      }
    }
  }
  return null;
}

function sorted<T>(state: DvvSet<T>): [Actor, Column<T>][] {
  return [...state].sort((a, b) => compareText(a[0], b[0]));
}

function write<T>(codec: ValueCodec<T>, writer: ByteWriter, state: DvvSet<T>): void {
  writer.uint(state.size);
  for (const [actor, column] of sorted(state)) {
    writer.name(actor);
    writer.uint(column.count);
    writer.uint(column.live.length);
    for (const value of column.live) codec.write(writer, value);
  }
}

function read<T>(codec: ValueCodec<T>, reader: ByteReader): DvvSet<T> {
  const state: DvvSet<T> = new Map();
  const actorCount = reader.count("the number of columns", 3);
  let previous: Actor | null = null;
  for (let i = 0; i < actorCount; i++) {
    const actor = reader.name("the actor of a column");
    if (previous !== null && compareText(previous, actor) >= 0) reader.fail("the columns are not ascending.");
    const count = reader.uint("the count of a column");
    const liveCount = reader.count("the number of live values", 1);
    if (count === 0 || liveCount > count) reader.fail(`a column of ${count} writes holds ${liveCount} values.`);
    const live: T[] = [];
    for (let j = 0; j < liveCount; j++) live.push(codec.read(reader));
    state.set(actor, { count, live });
    previous = actor;
  }
  return state;
}
