/**
 * The encoding of Fugue and RGA lists: the runs in document order, then the deleted dots, then the remaining content.
 *
 * Encoded runs are not split at deletions, and adjacent runs that continue each other are joined, so equal lists have
 * equal bytes. One flag byte describes a run relative to its neighbours. Most runs need only that byte, a counter and a
 * length:
 *
 *     bits 0-1  left origin: 0 the start of the list, 1 the preceding element in the document,
 *               2 the actor's previous element, 3 written explicitly
 *     bits 2-3  right origin: 0 the end of the list, 1 the first element of the next run,
 *               2 the right origin of the actor's previous element, 3 written explicitly
 *     bit 4     same actor as the previous run
 *     bit 5     length 1
 *     bit 6     stamp minus counter is the same as in the previous run
 *
 * A counter is written as its distance from the end of the actor's previous run in the document.
 *
 * A page decodes few lists, so the time that V8 takes to compile these functions matters. Each loop over the runs is
 * therefore in a small function of its own.
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { DotContext } from "../causal/dot-context.ts";
import type { ContentKind } from "./content.ts";
import { readCopies, writeCopies } from "./copies.ts";
import { checkRuns } from "./origin-check.ts";
import { OriginList } from "./origin-list.ts";
import { continues, type OriginRule, type OriginRun } from "./origin-run.ts";
import { readPositive } from "./list-op-encoding.ts";
import type { Actor } from "../causal/clock.ts";

const LEFT_START = 0;
const LEFT_BEFORE = 1;
const LEFT_OWN = 2;
const EXPLICIT = 3;
const RIGHT_END = 0;
const RIGHT_NEXT = 1;
const RIGHT_OWN = 2;
const SAME_ACTOR = 16;
const LENGTH_ONE = 32;
const SAME_SHIFT = 64;
const NONE: readonly number[] = [];

/** A run as it is encoded, without its content. Actors are indexes into the encoding's sorted table of actors. */
type FlatRun = {
  actor: number;
  counter: number;
  length: number;
  leftActor: number;
  leftCounter: number;
  rightActor: number;
  rightCounter: number;
  stamp: number;
};

export function writeOriginList<C>(writer: ByteWriter, list: OriginList<C>): void {
  const names = list.actors();
  const runs = joined([...list.runs()], list.rule);
  const waiting = joined(
    list.pending().toSorted((a, b) => compareText(names[a.actor]!, names[b.actor]!) || a.counter - b.counter),
    list.rule,
  );
  const all = runs.concat(waiting);
  const order = [...actorsOf(all)].sort((a, b) => compareText(names[a]!, names[b]!));
  if (list.copies !== null) writeCopies(writer, list.copies.toArray());
  writer.uint(order.length);
  for (const actor of order) writer.name(names[actor]!);
  // Renumber the actors in place, which is safe because `joined` returns copies.
  if (order.some((actor, i) => actor !== i)) renumber(all, new Map(order.map((actor, i) => [actor, i])));
  writeRuns(writer, runs, list.rule);
  list.deleted.write(writer);
  list.kind.write(writer, list.read());
  writer.uint(waiting.length);
  for (const run of waiting) writeWaiting(writer, run, list.rule);
  list.kind.write(writer, list.kind.join(liveContents(list, list.pending(), names)));
}

/** Returns the actors that the runs or their origins name. */
function actorsOf(runs: readonly FlatRun[]): Set<number> {
  const used = new Set<number>();
  for (let i = 0; i < runs.length; i++) used.add(runs[i]!.actor).add(runs[i]!.leftActor).add(runs[i]!.rightActor);
  used.delete(-1);
  return used;
}

function renumber(runs: readonly FlatRun[], numbers: ReadonlyMap<number, number>): void {
  for (let i = 0; i < runs.length; i++) {
    const run = runs[i]!;
    run.actor = numbers.get(run.actor)!;
    run.leftActor = numbers.get(run.leftActor) ?? -1;
    run.rightActor = numbers.get(run.rightActor) ?? -1;
  }
}

/**
 * Returns the content of the runs that still wait for their dependencies, without deleted elements, sorted by actor and
 * counter.
 */
function liveContents<C>(list: OriginList<C>, pending: readonly OriginRun<C>[], names: readonly Actor[]): C[] {
  const parts: C[] = [];
  const sorted = pending.toSorted((a, b) => compareText(names[a.actor]!, names[b.actor]!) || a.counter - b.counter);
  for (const run of sorted) {
    for (const [from, to, isLive] of liveParts(list.deleted, names[run.actor]!, run.counter, run.length)) {
      if (isLive && run.content !== null) parts.push(list.kind.slice(run.content, from, to));
    }
  }
  return parts;
}

/** Splits a run into live and deleted parts. Each part is [start offset, end offset (exclusive), is live]. */
function liveParts(deleted: DotContext, actor: Actor, counter: number, length: number): [number, number, boolean][] {
  const gone = deleted.within(actor, counter, counter + length - 1);
  const parts: [number, number, boolean][] = [];
  let from = 0;
  for (let i = 0; i < gone.length; i += 2) {
    const low = gone[i]! - counter;
    if (low > from) parts.push([from, low, true]);
    from = gone[i + 1]! - counter + 1;
    parts.push([low, from, false]);
  }
  if (from < length) parts.push([from, length, true]);
  return parts;
}

/** Returns copies of the runs, in which adjacent runs that continue each other are merged into one. */
function joined<C>(runs: readonly OriginRun<C>[], rule: OriginRule): FlatRun[] {
  const result: FlatRun[] = [];
  for (let i = 0; i < runs.length; i++) {
    const run = runs[i]!;
    const { actor, counter, length, leftActor, leftCounter, rightActor, rightCounter, stamp } = run;
    const last = result[result.length - 1];
    if (last !== undefined && continues(last, run, rule)) last.length += run.length;
    else result.push({ actor, counter, length, leftActor, leftCounter, rightActor, rightCounter, stamp });
  }
  return result;
}

function writeRuns(writer: ByteWriter, runs: readonly FlatRun[], rule: OriginRule): void {
  const ends: number[] = [];
  const previousOf = previousRuns(runs);
  writer.uint(runs.length);
  for (let i = 0; i < runs.length; i++) {
    const run = runs[i]!;
    const flag = flagsOf(runs, i, rule, previousOf);
    writer.byte(flag);
    if ((flag & SAME_ACTOR) === 0) writer.uint(run.actor);
    writer.int(run.counter - (ends[run.actor] ?? 0) - 1);
    if (run.length !== 1) writer.uint(run.length);
    if ((flag & 3) === EXPLICIT) writeOrigin(writer, run.leftActor, run.leftCounter);
    if (((flag >> 2) & 3) === EXPLICIT) writeOrigin(writer, run.rightActor, run.rightCounter);
    if ((flag & SAME_SHIFT) === 0) writer.int(run.stamp - run.counter);
    ends[run.actor] = run.counter + run.length - 1;
  }
}

/** Returns the canonical flag byte of run `i`. The encoder writes these flags, and the decoder rejects any others. */
function flagsOf(runs: readonly FlatRun[], i: number, rule: OriginRule, previousOf: PreviousRuns): number {
  const run = runs[i]!;
  const before = i > 0 ? runs[i - 1]! : null;
  const isShiftSame = rule === "fugue" || run.stamp - run.counter === (before ? before.stamp - before.counter : 0);
  const origins = leftCode(run, before) | (rightCode(run, i + 1 < runs.length ? runs[i + 1]! : null, previousOf) << 2);
  const isActorSame = before !== null && before.actor === run.actor;
  return (
    origins | (isActorSame ? SAME_ACTOR : 0) | (run.length === 1 ? LENGTH_ONE : 0) | (isShiftSame ? SAME_SHIFT : 0)
  );
}

type PreviousRuns = (run: FlatRun) => FlatRun | undefined;

/**
 * Returns a function that finds the run that ends with the actor's element before a given run, so that its right origin
 * can be reused. The function builds its index at the first call, because many lists need none.
 */
function previousRuns(runs: readonly FlatRun[]): PreviousRuns {
  let byEnd: ReturnType<typeof runsByEnd> | undefined;
  return ({ actor, counter }) => (byEnd ??= runsByEnd(runs))[actor]?.get(counter - 1);
}

function runsByEnd(runs: readonly FlatRun[]): (Map<number, FlatRun> | undefined)[] {
  const byActor: (Map<number, FlatRun> | undefined)[] = [];
  for (let i = 0; i < runs.length; i++) {
    const run = runs[i]!;
    let ends = byActor[run.actor];
    if (ends === undefined) byActor[run.actor] = ends = new Map();
    ends.set(run.counter + run.length - 1, run);
  }
  return byActor;
}

function leftCode(run: FlatRun, before: FlatRun | null): number {
  if (run.leftActor < 0) return LEFT_START;
  if (before !== null && run.leftActor === before.actor && run.leftCounter === before.counter + before.length - 1)
    return LEFT_BEFORE;
  return run.leftActor === run.actor && run.leftCounter === run.counter - 1 ? LEFT_OWN : EXPLICIT;
}

function rightCode(run: FlatRun, next: FlatRun | null, previousOf: PreviousRuns): number {
  if (run.rightActor < 0) return RIGHT_END;
  if (next !== null && run.rightActor === next.actor && run.rightCounter === next.counter) return RIGHT_NEXT;
  const own = previousOf(run);
  return own !== undefined && own.rightActor === run.rightActor && own.rightCounter === run.rightCounter
    ? RIGHT_OWN
    : EXPLICIT;
}

function writeOrigin(writer: ByteWriter, actor: number, counter: number): void {
  writer.uint(actor + 1);
  if (actor >= 0) writer.uint(counter);
}

function writeWaiting(writer: ByteWriter, run: FlatRun, rule: OriginRule): void {
  writer.uint(run.actor);
  writer.uint(run.counter);
  writer.uint(run.length);
  writeOrigin(writer, run.leftActor, run.leftCounter);
  writeOrigin(writer, run.rightActor, run.rightCounter);
  if (rule === "rga") writer.uint(run.stamp);
}

export function readOriginList<C>(reader: ByteReader, rule: OriginRule, kind: ContentKind<C>): OriginList<C> {
  const list = new OriginList(rule, kind);
  list.addCopies(readCopies(reader));
  const actorCount = reader.count("the number of actors", 1);
  let previous: Actor | null = null;
  for (let i = 0; i < actorCount; i++) {
    const actor = reader.name("an actor of a list");
    if (previous !== null && compareText(previous, actor) >= 0) reader.fail("the actors of a list are not ascending.");
    list.actorNumber(actor);
    previous = actor;
  }
  const names = list.actors();
  const runs = readRuns(reader, actorCount, rule);
  list.deleted.merge(DotContext.read(reader));
  loadRuns(reader, list, runs, names);
  const wrong = checkRuns(runs, actorCount);
  if (wrong !== null) reader.fail(`${wrong}.`);
  readWaiting(reader, list, actorCount, runs);
  return list;
}

/**
 * Reads the list's content, and prepares to load the runs into the list, split at deleted elements. It does not use
 * `liveParts`, to avoid allocating an array per part.
 */
function loadRuns<C>(reader: ByteReader, list: OriginList<C>, runs: readonly FlatRun[], names: readonly Actor[]): void {
  const deleted = list.deleted.isEmpty ? null : runs.map((run) => deletedIn(list, names[run.actor]!, run));
  const content = list.kind.read(reader, countLive(runs, deleted));
  if (runs.length === 0) return;
  list.loadLater(content, () => {
    for (let i = 0, at = 0; i < runs.length; i++) at = loadRun(list, runs[i]!, deleted?.[i] ?? NONE, content, at);
  });
}

function deletedIn<C>(list: OriginList<C>, actor: Actor, { counter, length }: FlatRun): number[] {
  return list.deleted.within(actor, counter, counter + length - 1);
}

function countLive(runs: readonly FlatRun[], deleted: readonly number[][] | null): number {
  let length = 0;
  for (let i = 0; i < runs.length; i++) {
    const gone = deleted?.[i] ?? NONE;
    length += runs[i]!.length;
    for (let j = 0; j < gone.length; j += 2) length -= gone[j + 1]! - gone[j]! + 1;
  }
  return length;
}

/** Loads a run whose content begins at `start`, and returns the offset at which that content ends. */
function loadRun<C>(list: OriginList<C>, run: FlatRun, gone: readonly number[], content: C, start: number): number {
  let at = start;
  for (let j = 0, from = 0; from < run.length; j++) {
    // The bounds in `gone` are inclusive, and alternately begin and end a deleted part.
    const isLive = j % 2 === 0;
    const to = j < gone.length ? gone[j]! - run.counter + (j % 2) : run.length;
    const end = isLive ? at + to - from : at;
    if (to > from) list.load(cut(run, from, to, isLive ? list.kind.slice(content, at, end) : null));
    from = to;
    at = end;
  }
  return at;
}

function readWaiting<C>(reader: ByteReader, list: OriginList<C>, actorCount: number, runs: readonly FlatRun[]): void {
  const waitingCount = reader.count("the number of waiting runs", 5);
  const waiting: FlatRun[] = [];
  for (let i = 0; i < waitingCount; i++) {
    const actor = readActor(reader, actorCount);
    const counter = readPositive(reader, "the counter of a waiting run");
    const length = readPositive(reader, "the length of a waiting run");
    const leftActor = readOriginActor(reader, actorCount);
    const leftCounter = readOriginCounter(reader, leftActor);
    const rightActor = readOriginActor(reader, actorCount);
    const rightCounter = readOriginCounter(reader, rightActor);
    const stamp = list.rule === "rga" ? readPositive(reader, "a stamp") : 0;
    waiting.push({ actor, counter, length, leftActor, leftCounter, rightActor, rightCounter, stamp });
  }
  for (let i = 1; i < waiting.length; i++) {
    const a = waiting[i - 1]!;
    const b = waiting[i]!;
    const isAscending = a.actor < b.actor || (a.actor === b.actor && a.counter + a.length <= b.counter);
    if (!isAscending || continues(a, b, list.rule)) reader.fail("the waiting runs are not in their canonical form.");
  }
  if (list.rule === "rga" && waiting.some((run) => run.rightActor >= 0)) {
    reader.fail("a waiting run of an RGA list has a right neighbour.");
  }
  if (actorCount > 1 || runs.length === 0) demandUse(reader, actorCount, runs.concat(waiting));
  const names = list.actors();
  const parts = waiting.map((run) => liveParts(list.deleted, names[run.actor]!, run.counter, run.length));
  const content = list.kind.read(reader, liveLength(parts));
  let at = 0;
  for (let i = 0; i < waiting.length; i++) {
    for (const [from, to, isLive] of parts[i]!) {
      const run = cut(waiting[i]!, from, to, isLive ? list.kind.slice(content, at, at + to - from) : null);
      if (from === 0 && !list.loadPending(run)) reader.fail("a pending run has no missing dependency.");
      else if (from > 0) list.loadPending(run);
      if (isLive) at += to - from;
    }
  }
}

/**
 * Fails decoding unless every actor in the actor table is used by some run. Otherwise equal lists could have different
 * encodings.
 */
function demandUse(reader: ByteReader, actorCount: number, runs: readonly FlatRun[]): void {
  const { size } = actorsOf(runs);
  if (size < actorCount) reader.fail(`the table has ${actorCount} actors, the runs use ${size}.`);
}

function liveLength(parts: readonly (readonly [number, number, boolean][])[]): number {
  let length = 0;
  for (const cuts of parts) for (const [from, to, isLive] of cuts) if (isLive) length += to - from;
  return length;
}

function cut<C>(run: FlatRun, from: number, to: number, content: C | null): OriginRun<C> {
  return {
    actor: run.actor,
    counter: run.counter + from,
    length: to - from,
    leftActor: from === 0 ? run.leftActor : run.actor,
    leftCounter: from === 0 ? run.leftCounter : run.counter + from - 1,
    rightActor: run.rightActor,
    rightCounter: run.rightCounter,
    stamp: run.stamp === 0 ? 0 : run.stamp + from,
    content,
    isLive: content !== null,
    leaf: null,
  };
}

function readRuns(reader: ByteReader, actorCount: number, rule: OriginRule): FlatRun[] {
  const count = reader.count("the number of runs", 2);
  const runs: FlatRun[] = [];
  const flags = new Uint8Array(count);
  const ends = new Array<number>(actorCount).fill(0);
  for (let i = 0; i < count; i++) {
    flags[i] = reader.byte("the flags of a run");
    runs.push(readRun(reader, flags[i]!, i > 0 ? runs[i - 1] : undefined, ends, rule));
  }
  const previousOf = previousRuns(runs);
  resolveRights(reader, runs, flags, previousOf);
  demandCanonical(reader, runs, flags, rule, previousOf);
  return runs;
}

/** Reads a run after its flags. `ends` has the last counter of each actor's previous run, and is updated. */
function readRun(
  reader: ByteReader,
  flags: number,
  before: FlatRun | undefined,
  ends: number[],
  rule: OriginRule,
): FlatRun {
  const actorCount = ends.length;
  if (flags > 127) reader.fail("the flags of a run have an unknown bit.");
  const actor = (flags & SAME_ACTOR) !== 0 && before !== undefined ? before.actor : readActor(reader, actorCount);
  const counter = ends[actor]! + 1 + reader.int("the counter of a run");
  const length = (flags & LENGTH_ONE) !== 0 ? 1 : readPositive(reader, "the length of a run");
  if (counter < 1 || !Number.isSafeInteger(counter + length)) reader.fail(`a run has the counter ${counter}.`);
  const left = flags & 3;
  let leftActor = left === EXPLICIT ? readOriginActor(reader, actorCount) : -1;
  let leftCounter = readOriginCounter(reader, leftActor);
  if (left === LEFT_BEFORE) {
    if (before === undefined) reader.fail("the first run refers to a preceding run.");
    leftActor = before.actor;
    leftCounter = before.counter + before.length - 1;
  } else if (left === LEFT_OWN) {
    leftActor = actor;
    leftCounter = counter - 1;
  }
  const rightActor = ((flags >> 2) & 3) === EXPLICIT ? readOriginActor(reader, actorCount) : -1;
  const rightCounter = readOriginCounter(reader, rightActor);
  let stamp = 0;
  if (rule === "rga") {
    const shift = before === undefined ? 0 : before.stamp - before.counter;
    stamp = counter + ((flags & SAME_SHIFT) === 0 ? reader.int("the stamp of a run") : shift);
    if (stamp < 1) reader.fail(`a run has the stamp ${stamp}.`);
  }
  ends[actor] = counter + length - 1;
  return { actor, counter, length, leftActor, leftCounter, rightActor, rightCounter, stamp };
}

function demandCanonical(
  reader: ByteReader,
  runs: readonly FlatRun[],
  flags: Uint8Array,
  rule: OriginRule,
  previousOf: PreviousRuns,
): void {
  for (let i = 0; i < runs.length; i++) {
    const isOne = i > 0 && continues(runs[i - 1]!, runs[i]!, rule);
    if (isOne || flags[i] !== flagsOf(runs, i, rule, previousOf))
      reader.fail(`run ${i} of a list is not in its canonical form.`);
    if (rule === "rga" && runs[i]!.rightActor >= 0) reader.fail("a run of an RGA list has a right neighbour.");
  }
}

/**
 * Fills in the right origins that the flags encode by reference to another run. Runs that copy from the actor's
 * previous run are resolved in counter order, because that run may itself be such a copy.
 */
function resolveRights(
  reader: ByteReader,
  runs: readonly FlatRun[],
  flags: Uint8Array,
  previousOf: PreviousRuns,
): void {
  const own: FlatRun[] = [];
  for (let i = 0; i < runs.length; i++) {
    const code = (flags[i]! >> 2) & 3;
    if (code === RIGHT_OWN) own.push(runs[i]!);
    if (code !== RIGHT_NEXT) continue;
    const next = runs[i + 1];
    if (next === undefined) reader.fail("the last run refers to a following run.");
    runs[i]!.rightActor = next.actor;
    runs[i]!.rightCounter = next.counter;
  }
  own.sort((a, b) => a.counter - b.counter);
  for (const run of own) {
    const previous = previousOf(run);
    if (previous === undefined) reader.fail("a run shares the right neighbour of a missing run.");
    run.rightActor = previous.rightActor;
    run.rightCounter = previous.rightCounter;
  }
}

function readActor(reader: ByteReader, actorCount: number): number {
  const actor = reader.uint("the actor of a run");
  if (actor >= actorCount) reader.fail(`the actor of a run is number ${actor} of ${actorCount}.`);
  return actor;
}

function readOriginActor(reader: ByteReader, actorCount: number): number {
  const actor = reader.uint("the actor of an origin") - 1;
  if (actor >= actorCount) reader.fail(`the actor of an origin is number ${actor} of ${actorCount}.`);
  return actor;
}

function readOriginCounter(reader: ByteReader, actor: number): number {
  return actor < 0 ? 0 : readPositive(reader, "the counter of an origin");
}
