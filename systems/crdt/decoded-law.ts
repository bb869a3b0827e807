/**
 * Checks the law that a decoded state behaves like its original under further operations.
 *
 * Equal encodings do not prove this, because a decoder also rebuilds data that is not encoded (counters, indexes and
 * cached positions), and a merge reads little of that data. So each replica keeps two states. One is never decoded, and
 * the other is occasionally replaced by the result of encoding and decoding it. Both get the same edits, operations,
 * deltas, states and trims. Delivery is sometimes out of causal order, so that operations buffered inside a state are
 * decoded too.
 */
import type { Actor } from "./causal/clock.ts";
import { equalBytes } from "../kit/bytes.ts";
import { copyState, decodeState, encodeOp, encodeState, equalStates } from "./crdt.ts";
import { type Draw, type HistoryUpdate, isSubset, type LawSubject } from "./law-subject.ts";

type Update<S, O> = HistoryUpdate<O> & { readonly delta: S };
type Replica<S> = { actor: Actor; readonly original: S; decoded: S; readonly has: Set<number> };
type World<S, O> = {
  readonly subject: LawSubject<S, O>;
  readonly replicas: readonly Replica<S>[];
  readonly updates: Update<S, O>[];
  readonly draw: Draw;
  /**
   * If true, the first replica makes all edits and the second receives them newest first, so that many operations wait
   * for their dependencies at once.
   */
  readonly isBackward: boolean;
};

/**
 * One action of the check on a replica. Returns a description of how its decoded state behaved differently from the
 * original, or null.
 */
type Step = <S, O>(world: World<S, O>, replica: Replica<S>) => string | null;

/**
 * The actors of the check. With only two replicas, a short script often reaches a trim, which requires every replica to
 * have updates.
 */
const ACTORS: readonly Actor[] = ["a", "b"];
/** A new actor name that one replica may adopt when it decodes its state, to simulate a restart. */
const RESTARTED: Actor = "c";
const STEPS: readonly Step[] = [edit, edit, edit, edit, decode, decode, receive, receive, merge, trim];

/**
 * Checks that decoded states behave like their originals, in one step per number of `script`. Returns a description of
 * the first difference, or null.
 */
export function checkDecoded<S, O>(subject: LawSubject<S, O>, script: readonly number[]): string | null {
  const { type } = subject;
  let at = 0;
  // Each step needs several draws, so the script is reused cyclically, with an offset that grows on each pass.
  const draw: Draw = (bound) => (Math.abs(script[at % script.length]!) + Math.floor(at++ / script.length)) % bound;
  const replicas = ACTORS.map(
    (actor): Replica<S> => ({ actor, original: type.create(), decoded: type.create(), has: new Set() }),
  );
  const world: World<S, O> = { subject, replicas, updates: [], draw, isBackward: draw(3) === 0 };
  for (let i = 0; i < script.length; i++) {
    const step = STEPS[draw(STEPS.length)]!;
    const replica = replicas[world.isBackward ? Number(step !== edit) : draw(replicas.length)]!;
    const found = step(world, replica) ?? compare(subject, replica);
    if (found !== null) return `a state that was decoded ${found}`;
  }
  return null;
}

function compare<S, O>(subject: LawSubject<S, O>, { original, decoded }: Replica<S>): string | null {
  const { type } = subject;
  const expected = viewOf(subject, original);
  const found = viewOf(subject, decoded);
  if (found !== expected) return `shows ${found}, but its original shows ${expected}`;
  if (type.trimming?.timeOf(decoded) !== type.trimming?.timeOf(original)) return "has another time than its original";
  return equalStates(type, decoded, original) ? null : "is no longer encoded as its original is";
}

function decode<S, O>({ subject: { type }, replicas, draw }: World<S, O>, replica: Replica<S>): null {
  if (draw(2) === 0 && replicas.every(({ actor }) => actor !== RESTARTED)) replica.actor = RESTARTED;
  replica.decoded = decodeState(type, encodeState(type, replica.decoded));
  return null;
}

/**
 * Prepares an edit on both the original and the decoded state, and applies the decoded state's operation to both. The
 * two operations may differ, because a state may keep hints that are not encoded, as an identifier list does about its
 * writer. They must have the same visible effect.
 */
function edit<S, O>({ subject, updates, draw }: World<S, O>, replica: Replica<S>): string | null {
  const { type } = subject;
  const { actor, original, decoded, has } = replica;
  if (!isCausallyClosed(updates, has)) return null;
  const drawn: number[] = [];
  const propose = (state: S): O | null => {
    let at = 0;
    return subject.propose(state, actor, (bound) => (drawn[at++] ??= draw(bound)) % bound);
  };
  const shownAfter = (op: O | null): string => {
    const state = copyState(type, original);
    if (op !== null) type.apply(state, op);
    return viewOf(subject, state);
  };
  const bytesOf = (op: O | null): Uint8Array => (op === null ? new Uint8Array(0) : encodeOp(type, op));
  const expected = propose(original);
  const op = propose(decoded);
  const again = propose(original);
  const rejection = op === null ? null : type.validateOp(original, op);
  if (rejection !== null) return `prepares an operation that its original rejects: ${rejection.message}`;
  // Compare the effects only if `propose` is repeatable. One that reads a clock or a counter gives different operations
  // even on the same state.
  if (!equalBytes(bytesOf(expected), bytesOf(op)) && equalBytes(bytesOf(expected), bytesOf(again))) {
    const wanted = shownAfter(expected);
    const found = shownAfter(op);
    if (found !== wanted) return `prepares an edit that gives ${found}, but its original's gives ${wanted}`;
  }
  if (op === null) return null;
  const delta = type.deltaOf(original, op);
  if (!equalStates(type, delta, type.deltaOf(decoded, op))) return "makes another delta than its original";
  updates.push({ index: updates.length, actor, op, sees: new Set(has), delta });
  has.add(updates.length - 1);
  return applyToBoth(subject, replica, op);
}

/**
 * Delivers an update that the replica lacks, or else a duplicate, to both of its states, as an operation or as a delta.
 */
function receive<S, O>({ subject, updates, draw, isBackward }: World<S, O>, replica: Replica<S>): string | null {
  if (updates.length === 0) return null;
  const missing = updates.filter(({ index }) => !replica.has.has(index));
  const choices = missing.length > 0 ? missing : updates;
  const { index, op, delta, sees } = choices.at(isBackward ? -1 : draw(choices.length))!;
  const isApplicable = subject.needsCausalOrder !== true || isSubset(sees, replica.has);
  replica.has.add(index);
  if (isApplicable && draw(2) === 0) return applyToBoth(subject, replica, op);
  return mergeIntoBoth(subject, replica, { original: delta, decoded: delta });
}

function merge<S, O>(world: World<S, O>, replica: Replica<S>): string | null {
  const { subject, replicas, isBackward } = world;
  if (isBackward) return receive(world, replica);
  const other = replicas.find((candidate) => candidate !== replica)!; // There are always two replicas.
  for (const index of other.has) replica.has.add(index);
  return mergeIntoBoth(subject, replica, other);
}

/**
 * Trims both states of the replica at a stable time, which is below the time of every update that it lacks and of every
 * future update.
 */
function trim<S, O>({ subject, replicas, updates, draw }: World<S, O>, replica: Replica<S>): null {
  const { trimming } = subject.type;
  if (trimming === undefined) return null;
  let stable = Math.min(...replicas.map(({ original }) => trimming.timeOf(original)));
  for (const { index, delta } of updates)
    if (!replica.has.has(index)) stable = Math.min(stable, trimming.timeOf(delta) - 1);
  const time = Math.max(0, stable - draw(2));
  for (const state of [replica.original, replica.decoded]) trimming.trim(state, time);
  return null;
}

function applyToBoth<S, O>({ type }: LawSubject<S, O>, { original, decoded }: Replica<S>, op: O): string | null {
  if (type.validateOp(decoded, op)?.code !== type.validateOp(original, op)?.code)
    return "validates an operation differently from its original";
  for (const state of [original, decoded]) type.apply(state, op);
  return null;
}

function mergeIntoBoth<S, O>(
  { type }: LawSubject<S, O>,
  { original, decoded }: Replica<S>,
  other: Pick<Replica<S>, "original" | "decoded">,
): string | null {
  if (type.validateMerge(decoded, other.decoded)?.code !== type.validateMerge(original, other.original)?.code)
    return "validates a merge differently from its original";
  type.merge(original, other.original);
  type.merge(decoded, other.decoded);
  return null;
}

function isCausallyClosed<O>(updates: readonly HistoryUpdate<O>[], has: ReadonlySet<number>): boolean {
  return updates.every(({ index, sees }) => !has.has(index) || isSubset(sees, has));
}

function viewOf<S, O>(subject: LawSubject<S, O>, state: S): string {
  return JSON.stringify(subject.view(state));
}
