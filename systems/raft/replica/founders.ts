/**
 * Determines a replica's member id, and checks `options.members` against its folder before Raft opens it.
 *
 * A founder is an initial member of the group. Its id is its position in `options.members`, and until its first
 * snapshot it takes its voters from that list. With another list it would count another quorum, and split the group.
 * The file `founders` therefore records the list, before the identity is written. That file's list is empty for a
 * member that joined later.
 *
 * A host may get a new name in its old position, unless the group has `canChange`, whose calls identify members by
 * name.
 */
import { DecodeError } from "../../kit/decode-error.ts";
import { type DiskHost, makeFolder, readFile, replaceFile } from "../../kit/files.ts";
import { seal, unseal, VersionError, withVersion } from "../../kit/sealed.ts";
import { listOf, TEXT } from "../../kit/shape.ts";
import type { NodeId } from "../message.ts";
import { UntrustedDiskError } from "../recovery.ts";
import { decodeImage } from "../snapshot-image.ts";
import { readOwner, verifyStorage } from "../storage.ts";

export type Identity = {
  readonly id: NodeId;
  /** The host names of the initial members, in the order of their ids. Empty for a member that joined later. */
  readonly founders: readonly string[];
  /**
   * False if the list of founders is not on disk yet, as in a folder of release 0.9.0. It is then recorded only after
   * the group has worked with it, so that a wrong list can still be corrected.
   */
  readonly isRecorded: boolean;
  /** True if the folder is empty, and Raft still has to format it. */
  readonly isNew?: boolean;
};

export type Start = {
  readonly name: string;
  readonly folder: string;
  /** The host names in `options.members`, or null if the replica was started with `join`. */
  readonly members: readonly string[] | null;
  /** True if the group is being created, so that an empty folder may be formatted as an initial member. */
  readonly isFirst: boolean;
  readonly canChange: boolean;
};

/** Thrown if the folder is intact, but does not match the replica's options. The message names the remedy. */
export class MismatchError extends Error {}

const FILE_NAME = "founders";
const FOUNDERS = withVersion(1, listOf(TEXT));
const REMEDY = "Restore that list and keep the disk. To change the group, use canChange and addMember or removeMember.";

/**
 * Returns the member id and the list of founders for a folder, and records that list if necessary. Rejects with
 * MismatchError or UntrustedDiskError before writing anything, or with DiskError.
 */
export async function identify(host: DiskHost, start: Start): Promise<Identity> {
  const { name, folder, members } = start;
  const id = await readOwner(host, folder);
  if (id === null) {
    if (members === null || !start.isFirst) throw new UntrustedDiskError("Its disk holds no member of the group.");
    await recordFounders(host, folder, members);
    return { id: members.indexOf(name) + 1, founders: members, isRecorded: true, isNew: true };
  }
  const founders = await readFounders(host, folder);
  if (founders !== null && (members === null || founders.length === 0)) return { id, founders, isRecorded: true };
  if (members === null)
    throw new MismatchError("Its disk was written by an earlier version. Start it once with its list of members.");
  if (members[id - 1] !== name) {
    const place = `The disk belongs to node ${id}, this is node ${members.indexOf(name) + 1}.`;
    const list = founders === null ? "" : ` The group was founded by ${JSON.stringify(founders)}.`;
    throw new MismatchError(`${place}${list} If you reordered the members, undo that and keep the disk.`);
  }
  if (founders === null) {
    await checkCount(host, start, id, members.length);
    // Record the list later, unless it has only one member. That member commits at once by itself, and must not return
    // to a larger group afterwards.
    if (members.length > 1) return { id, founders: members, isRecorded: false };
  } else if (!isSameGroup(members, founders, start)) {
    const lists = `${JSON.stringify(members)}, but the group was founded by ${JSON.stringify(founders)}`;
    throw new MismatchError(`options.members is ${lists}. ${REMEDY}`);
  }
  if (members.some((member, i) => member !== founders?.[i])) await recordFounders(host, folder, members);
  return { id, founders: members, isRecorded: true };
}

function isSameGroup(members: readonly string[], founders: readonly string[], { canChange }: Start): boolean {
  const isInPlace = (name: string, i: number): boolean =>
    name === founders[i] || (!canChange && !founders.includes(name));
  return members.length === founders.length && members.every(isInPlace);
}

export async function recordFounders(host: DiskHost, folder: string, founders: readonly string[]): Promise<void> {
  await makeFolder(host, folder);
  await replaceFile(host, { folder, name: FILE_NAME }, seal(FOUNDERS, founders));
}

async function readFounders(host: DiskHost, folder: string): Promise<readonly string[] | null> {
  const bytes = await readFile(host, `${folder}/${FILE_NAME}`);
  try {
    return bytes && unseal(FOUNDERS, bytes);
  } catch (error) {
    if (error instanceof VersionError) throw new MismatchError("Its disk was written by a newer version of Seedbed.");
    throw error instanceof DecodeError ? new UntrustedDiskError(`The file ${FILE_NAME} is damaged.`) : error;
  }
}

/**
 * Checks the number of members against a folder of release 0.9.0, which has no list of founders. A snapshot gives the
 * exact number. A log gives only a lower bound, from the ids that it mentions.
 */
async function checkCount(host: DiskHost, { folder }: Start, id: NodeId, count: number): Promise<void> {
  const stored = await verifyStorage(host, folder, id).catch((error: unknown) => {
    // Skip the check. Raft will find the same damage when it opens the folder, and may be able to repair it.
    if (error instanceof UntrustedDiskError) return null;
    throw error;
  });
  if (stored === null) return;
  const { snapshot, hardState, entries } = stored;
  const decoder = new TextDecoder();
  const senderOf = (data: Uint8Array): number =>
    Number(/^\{"from":(\d+)/.exec(decoder.decode(data.subarray(0, 16)))?.[1] ?? 0);
  const mentioned = entries.reduce((highest, { data }) => Math.max(highest, senderOf(data)), hardState.vote);
  const exact = snapshot && decodeImage(snapshot.data).configuration.voters.length;
  if (exact === null ? count >= mentioned : count === exact) return;
  const found = exact ?? `at least ${mentioned}`;
  throw new MismatchError(`options.members has length ${count}, but the group's list had ${found}. ${REMEDY}`);
}
