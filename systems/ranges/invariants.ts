/**
 * Checks the invariants that are documented on the fields of a range's state (state.ts), and handles violations. The
 * checks also run in production.
 */
import type { Host } from "../../sim/host.ts";
import { memberOf } from "./descriptor.ts";
import { contains } from "./keys.ts";
import type { RangeState } from "./state.ts";

/**
 * The fields of a range's state before a step, for comparison afterwards. A step replaces these fields and never
 * mutates them, so no deep copy is needed.
 */
export type Before = Pick<RangeState, "descriptor" | "lease" | "floor" | "nextMember">;

/** Reports a broken invariant and exits the node, so that nothing more is written or sent. */
export function breakInvariant(host: Host, error: string): void {
  host.always(false, "ranges-invariant", () => ({ error }));
  host.exit(`The range store is broken: ${error}`);
}

/**
 * Checks the invariants of a range's state after a step. Returns a description of the first violation, or null. Of the
 * rows, it checks only the first and the last.
 */
export function flawOfStep(before: Before, after: RangeState): string | null {
  return flawOfLease(before, after) ?? flawOfBounds(before, after) ?? flawOfMembers(before, after);
}

function flawOfLease({ lease: old, floor }: Before, after: RangeState): string | null {
  const { lease } = after;
  if (after.floor < floor || after.floor < lease.start) return "its floor has fallen, or is below its lease";
  if (lease.sequence === old.sequence)
    return lease.member === old.member && lease.expiration >= old.expiration
      ? null
      : "its lease has shrunk or moved without a new sequence";
  if (lease.sequence !== old.sequence + 1) return "the sequence of its lease has jumped";
  return lease.member === 0 || lease.start > old.expiration ? null : "its lease overlaps the previous one";
}

function flawOfBounds({ descriptor: old }: Before, { descriptor, rows, next, child }: RangeState): string | null {
  const { id, start, end, generation, revision } = descriptor;
  if (id !== old.id || start !== old.start) return "its id or its first key has changed";
  if (generation < old.generation || (end !== old.end && generation === old.generation))
    return "its generation has fallen, or has not risen with its bounds";
  if (descriptor !== old && revision <= old.revision) return "its descriptor has changed without a new revision";
  if ((end === null) !== (next === 0) || (child !== null && child.descriptor.start !== end))
    return "it does not end where its right neighbour starts";
  // With a storage engine, finding the first and last rows is costly. Check them only if the step moved the range's
  // bounds.
  if (rows.scanPending !== undefined && end === old.end) return null;
  const { first, last } = rows;
  return [first, last].every((key) => key === undefined || contains(descriptor, key))
    ? null
    : "it has rows outside its bounds";
}

function flawOfMembers(before: Before, { descriptor, nextMember, change, child, freeze }: RangeState): string | null {
  const { members } = descriptor;
  if (members.length === 0 || new Set(members.map(({ node }) => node)).size < members.length)
    return "it has no member, or two on one node";
  const isValid = (id: number): boolean =>
    id < nextMember && (id >= before.nextMember || memberOf(before.descriptor, id) !== undefined);
  if (nextMember < before.nextMember || !members.every(({ id }) => isValid(id))) return "it has reused a member id";
  if ([change, child, freeze].filter((work) => work !== null).length > 1)
    return "more than one of a split, a merge and a change of members is under way";
  const changing = change === null ? [] : [change.add, change.remove];
  return changing.every((id) => id === 0 || memberOf(descriptor, id) !== undefined)
    ? null
    : "its change names a member that it does not have";
}
