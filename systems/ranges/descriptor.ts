/**
 * A range's descriptor, which gives its bounds and members. The range's own Raft log is authoritative, and every other
 * copy may be stale.
 */
import type { DescriptorRecord, MemberRecord } from "../../checkers/ranges/record.ts";
import { bytesUpTo, listOf, nullable, type Shape, struct, UINT } from "../kit/shape.ts";
import { contains, PREFIXES, WHOLE_KEY, wholeKey } from "./keys.ts";

export type Descriptor = DescriptorRecord;
export type Member = MemberRecord;
/** Where a replica lives: a node's name, and the id of that node's store (its disk). */
export type Place = Omit<Member, "id">;

export const METADATA_RANGE = 1;
/** The first key after the metadata range. That range never splits or merges. */
export const DATA_START: string = wholeKey(PREFIXES.metadata + 1, "");
/** Maximum range id. The id also identifies the range's Raft group, where it must fit in 32 bits. */
export const RANGE_ID_MAX = 0xffff_ffff;
/** Maximum member id, because Raft's member ids have 16 bits. */
export const MEMBER_ID_MAX = 65_535;

export const NODE_NAME: Shape<string> = bytesUpTo(260);

const FIELDS = struct<Descriptor>({
  id: UINT,
  start: WHOLE_KEY,
  end: nullable(WHOLE_KEY),
  generation: UINT,
  revision: UINT,
  members: listOf(struct<Member>({ id: UINT, node: NODE_NAME, store: UINT })),
});

export const DESCRIPTOR: Shape<Descriptor> = {
  ...FIELDS,
  read: (reader) => {
    const descriptor = FIELDS.read(reader);
    const { id, start, members } = descriptor;
    if (id < 1 || id > RANGE_ID_MAX) reader.fail(`${id} is not the id of a range.`);
    if (!contains(descriptor, start)) reader.fail(`range ${id} has no keys.`);
    if (members.length === 0 || members.some((member) => member.id < 1 || member.id > MEMBER_ID_MAX))
      reader.fail(`range ${id} has no members, or one with an invalid id.`);
    return descriptor;
  },
};

export function memberOn({ members }: Descriptor, node: string): Member | undefined {
  return members.find((member) => member.node === node);
}

export function memberOf({ members }: Descriptor, id: number): Member | undefined {
  return members.find((member) => member.id === id);
}

/** Returns the initial members of a new range, with Raft ids numbered from 1. */
export function foundersOf(places: readonly Place[]): Member[] {
  return places.map(({ node, store }, i) => ({ id: i + 1, node, store }));
}

/**
 * Determines from a newer descriptor `other` whether a replica that is listed in `joined` is obsolete. Returns
 * "removed" if it is no longer a member, "retired" if its range was merged, or null. A range never changes its first
 * key, so another range owning that key proves a merge.
 */
export function fateOf(joined: Descriptor, member: number, other: Descriptor): "removed" | "retired" | null {
  if (other.revision <= joined.revision) return null;
  if (other.id !== joined.id) return contains(other, joined.start) ? "retired" : null;
  return memberOf(other, member) === undefined ? "removed" : null;
}
