/**
 * Compares `options.members` with what the folder says about its group, before Raft opens it.
 *
 * A founder's id is its position in that list, and until its first snapshot it takes its voters from there. With
 * another list it would count another quorum, and split the group. So the file `founders` records the list, before
 * the identity is written. It is empty for a member that joined later. A host may get a new name in its old position,
 * unless the group can change: its calls then find members by their names.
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
  /** The names of the ids 1, 2, … Empty for a member that joined later. */
  readonly founders: readonly string[];
  /** False for a folder of 0.9.0. Its list is recorded once it has worked, so that a mistake can be undone. */
  readonly isRecorded: boolean;
  /** Raft has yet to format the folder. */
  readonly isNew?: boolean;
};

export type Start = {
  readonly name: string;
  readonly folder: string;
  /** Null with the option `join`. */
  readonly members: readonly string[] | null;
  /** Whether an empty folder founds the group. */
  readonly isFirst: boolean;
  readonly canChange: boolean;
};

/** The folder is sound, but this start does not fit it. The message names the remedy. */
export class MismatchError extends Error {}

const FILE_NAME = "founders";
const FOUNDERS = withVersion(1, listOf(TEXT));
const REMEDY = "Restore that list and keep the disk. To change the group, use canChange and addMember or removeMember.";

/** Rejects with MismatchError or UntrustedDiskError, and has then written nothing, or with DiskError. */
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
    // A member that is alone commits at once, and must not return to a larger group afterwards.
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

/** In a folder of 0.9.0, a snapshot has the number of members. A log only shows those that it happens to mention. */
async function checkCount(host: DiskHost, { folder }: Start, id: NodeId, count: number): Promise<void> {
  const stored = await verifyStorage(host, folder, id).catch((error: unknown) => {
    // Raft meets the same damage next, and may be able to repair it.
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
