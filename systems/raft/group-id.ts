/** The identity of a group of replicas. README.md describes how a group gets it, and why it keeps groups apart. */
import type { HostRandom } from "../../sim/host.ts";
import { U32, U48 } from "../kit/fixed-shapes.ts";
import { type Shape, struct } from "../kit/shape.ts";

export type GroupId = {
  /**
   * Where the group's initial state came from: `FROM_INITIAL`, `FROM_UPGRADE`, or the checksum of a restored backup.
   */
  readonly origin: number;
  /** A random 48-bit number, which distinguishes groups with the same origin. */
  readonly nonce: number;
};

/** The `origin` of a group that started from the result of one member's `initial` function. */
export const FROM_INITIAL = 0;
/** The `origin` of a group that was created by release 0.10.0 or earlier, and got its identity when it was upgraded. */
export const FROM_UPGRADE = 1;

export const GROUP_ID: Shape<GroupId> = struct({ origin: U32, nonce: U48 });

export function drawNonce(random: HostRandom): number {
  return random.uint32() * 0x1_0000 + random.between(1, 0xffff);
}

/**
 * Returns true if members with these identities may belong to one group. Null stands for a disk without an identity,
 * which may belong to an upgraded group, but never to a group that was founded with an identity.
 */
export function isRelated(a: GroupId | null, b: GroupId | null): boolean {
  if (a !== null && b !== null) return a.nonce === b.nonce && a.origin === b.origin;
  return ((a ?? b)?.origin ?? FROM_UPGRADE) === FROM_UPGRADE;
}

/** Returns an identity as 20 hexadecimal digits, or null for a group that has none. */
export function textOfGroup(group: GroupId | null): string | null {
  return group && group.nonce.toString(16).padStart(12, "0") + group.origin.toString(16).padStart(8, "0");
}
