/**
 * Applies steps (commands that change a range's lease, bounds or members) to its replicated state. Each is
 * deterministic, and returns null if its preconditions do not hold.
 */
import type { RangeStep } from "../../checkers/ranges/record.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { Step } from "./command.ts";
import { foundersOf, MEMBER_ID_MAX, type Member, memberOf, memberOn, type Place } from "./descriptor.ts";
import { contains } from "./keys.ts";
import { emptyState, type Freeze, type RangeState, type StateCodec, underWayOf } from "./state.ts";

/**
 * Maximum size of a range that may merge into its left neighbour, because its rows are sent in a single Raft command.
 */
export const MERGE_BYTES_MAX = 4_194_304;

export function applyStep(state: RangeState, step: Step, at: Timestamp, codec: StateCodec): RangeStep | null {
  if (state.freeze !== null) return step.kind === "thaw" ? thaw(state) : null;
  // The leaseholder stopped serving at `at` in order to propose these steps, so raise the timestamp floor even if the
  // step is refused.
  if (["release", "split", "freeze", "merge"].includes(step.kind)) state.floor = Math.max(state.floor, at);
  switch (step.kind) {
    case "acquire":
      return acquire(state, step, at);
    case "extend":
      state.lease = { ...state.lease, expiration: Math.max(state.lease.expiration, step.expiration) };
      state.results.expire(step.horizon);
      return { kind: "extend" };
    case "release":
      state.lease = { sequence: state.lease.sequence + 1, member: 0, start: at, expiration: at };
      return { kind: "release" };
    case "split":
      return split(state, step, codec);
    case "founded":
      return founded(state);
    case "freeze":
      return freeze(state, { left: step.left, leftGeneration: step.leftGeneration });
    case "merge":
      return merge(state, codec.decode(step.right));
    case "thaw":
      return null;
    case "begin-change":
      return beginChange(state, step.add, step.remove);
    case "abort-change":
      return abortChange(state);
    case "end-change":
      return endChange(state);
  }
}

function acquire(state: RangeState, step: Step & { kind: "acquire" }, start: Timestamp): RangeStep | null {
  if (start <= state.lease.expiration) return null;
  state.lease = { sequence: state.lease.sequence + 1, member: step.member, start, expiration: step.expiration };
  state.floor = Math.max(state.floor, start);
  state.results.expire(step.horizon);
  return { kind: "acquire" };
}

function split(
  state: RangeState,
  { key, right: id }: { key: Bytes; right: number },
  codec: StateCodec,
): RangeStep | null {
  const old = state.descriptor;
  if (underWayOf(state) !== null || key === old.start || !contains(old, key)) return null;
  const later = { ...old, generation: old.generation + 1, revision: old.revision + 1 };
  const right = { ...later, id, start: key, members: foundersOf(old.members) };
  const first = {
    ...emptyState(right, state.next, state.floor),
    rows: state.rows.cut(key),
    results: state.results.cut(key),
    thresholds: state.thresholds,
  };
  state.descriptor = { ...later, end: key };
  state.next = id;
  state.child = { descriptor: right, state: codec.encode(first) };
  return { kind: "split", right };
}

function founded(state: RangeState): RangeStep | null {
  if (state.child === null) return null;
  state.child = null;
  return { kind: "founded", right: state.next };
}

export function canFreeze(state: RangeState): boolean {
  return underWayOf(state) === null && state.rows.bytes <= MERGE_BYTES_MAX;
}

function freeze(state: RangeState, into: Freeze): RangeStep | null {
  if (!canFreeze(state)) return null;
  state.freeze = into;
  return { kind: "freeze", ...into };
}

/**
 * True if `right` is this range's right neighbour, and is frozen for a merge into exactly this generation of the range.
 */
export function canMerge({ descriptor, next }: RangeState, right: RangeState): boolean {
  const isNeighbour = right.descriptor.id === next && right.descriptor.start === descriptor.end;
  return isNeighbour && right.freeze?.left === descriptor.id && right.freeze.leftGeneration === descriptor.generation;
}

function merge(state: RangeState, right: RangeState): RangeStep | null {
  if (!canMerge(state, right)) return null;
  state.descriptor = {
    ...state.descriptor,
    end: right.descriptor.end,
    generation: Math.max(state.descriptor.generation, right.descriptor.generation) + 1,
    revision: Math.max(state.descriptor.revision, right.descriptor.revision) + 1,
  };
  state.next = right.next;
  // An unfinished split can only be that of the range just merged back, so forget it.
  state.child = null;
  state.floor = Math.max(state.floor, right.floor);
  state.rows.append(right.rows);
  state.results.append(right.results);
  for (const [prefix, value] of right.thresholds)
    state.thresholds.set(prefix, Math.max(value, state.thresholds.get(prefix) ?? 0));
  return { kind: "merge", right: right.descriptor };
}

function thaw(state: RangeState): RangeStep {
  const { generation, revision } = state.descriptor;
  state.descriptor = { ...state.descriptor, generation: generation + 1, revision: revision + 1 };
  state.freeze = null;
  return { kind: "thaw" };
}

function setMembers(state: RangeState, members: readonly Member[]): void {
  state.descriptor = { ...state.descriptor, members, revision: state.descriptor.revision + 1 };
}

/**
 * Starts a membership change. It is refused during any other change, including a split, because only the current
 * members can create the split's right half.
 */
function beginChange(state: RangeState, place: Place | null, remove: number): RangeStep | null {
  const { descriptor, nextMember } = state;
  if (underWayOf(state) !== null || (remove !== 0 && memberOf(descriptor, remove) === undefined)) return null;
  if (place !== null) {
    if (memberOn(descriptor, place.node) !== undefined || nextMember > MEMBER_ID_MAX) return null;
    setMembers(state, [...descriptor.members, { id: nextMember, ...place }]);
    state.nextMember += 1;
  }
  state.change = { add: place === null ? 0 : nextMember, remove };
  return { kind: "begin-change", ...state.change };
}

function abortChange(state: RangeState): RangeStep | null {
  if (state.change === null || state.change.add === 0) return null;
  state.change = { add: 0, remove: state.change.add };
  return { kind: "begin-change", ...state.change };
}

function endChange(state: RangeState): RangeStep | null {
  const { change, descriptor } = state;
  if (change === null) return null;
  const staying = descriptor.members.filter(({ id }) => id !== change.remove);
  setMembers(state, staying);
  state.change = null;
  return { kind: "end-change", ...change };
}
