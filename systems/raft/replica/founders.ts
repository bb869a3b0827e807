/**
 * Determines a replica's member id, and checks `options.members` against its folder before Raft opens it.
 *
 * A founder is an initial member of the group. Its id is its position in `options.members`, and until its first
 * snapshot it takes its voters from that list. With another list it would count another quorum, and split the group.
 * The file `founders` therefore records the list, before the member id is written. That file's list is empty for a
 * member that joined later. Version 2 of the file also has the group's identity, or the founder's Paxos ballot until
 * the identity is agreed.
 *
 * A host may get a new name in its old position, unless the group has `canChange`, whose calls identify members by
 * name.
 */
import { CHECKSUM_BYTES } from "../../kit/checksum.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { type DiskHost, listFolder, makeFolder, readFile, replaceFile } from "../../kit/files.ts";
import { seal, unseal, VersionError, withVersion } from "../../kit/sealed.ts";
import { listOf, nullable, struct, TEXT } from "../../kit/shape.ts";
import { FROM_INITIAL, GROUP_ID, type GroupId } from "../group-id.ts";
import { hostOf } from "../identities.ts";
import type { NodeId } from "../message.ts";
import { segmentOf, UntrustedDiskError } from "../recovery.ts";
import { decodeImage } from "../snapshot-image.ts";
import { loadData } from "../snapshot-reader.ts";
import { IDENTITY_NAME, readOwner, verifyStorage } from "../storage.ts";
import { BALLOT, type Ballot } from "./hello.ts";

/** The contents of the file `founders`. A folder of release 0.10.0 has neither `group` nor `ballot`. */
export type FoundersFile = {
  /** The host names of the initial members, in the order of their ids. Empty for a member that joined later. */
  readonly founders: readonly string[];
  /** The identity of the group, or null if it has none yet. */
  readonly group: GroupId | null;
  /** This member's durable Paxos state in the agreement on the group's identity, or null if that agreement is over. */
  readonly ballot: Ballot | null;
};

export type Identity = FoundersFile & {
  readonly id: NodeId;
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
  readonly earlierHosts: readonly string[] | undefined;
  /**
   * Where a new group with these options would get its initial state: `FROM_INITIAL`, or the checksum of the backup to
   * restore (group-id.ts).
   */
  readonly origin: number;
  /** Called before an empty folder is formatted. It may throw to prevent that. */
  readonly onFounding: () => void;
};

/** Thrown if the folder is intact, but does not match the replica's options. The message names the remedy. */
export class MismatchError extends Error {}

const FILE_NAME = "founders";
/** The name of the file that marks a folder as having lost acknowledged entries. It contains the reason as text. */
const OLDER_COPY_NAME = "older-copy";
export const OLDER_COPY = "Its folder is an older copy, or has lost writes that it had acknowledged.";
const OLD_FOUNDERS = withVersion(1, listOf(TEXT));
const FOUNDERS = withVersion(
  2,
  struct<FoundersFile>({ founders: listOf(TEXT), group: nullable(GROUP_ID), ballot: nullable(BALLOT) }),
);
const REMEDY = "Restore that list and keep the disk. To change the group, use addMember or removeMember.";

/**
 * Returns the member id and the list of founders for a folder, and records that list if necessary. Rejects with
 * MismatchError or UntrustedDiskError before writing anything, or with DiskError.
 */
export async function identify(host: DiskHost, start: Start): Promise<Identity> {
  const { name, folder, members } = start;
  const id = await readOwner(host, folder);
  if (id === null) return await beginFounding(host, start);
  if ((await host.disk.list(folder)).includes(OLDER_COPY_NAME)) throw new UntrustedDiskError(OLDER_COPY);
  const file = await readFounders(host, folder);
  const { founders = null, group = null, ballot = null } = file ?? {};
  if (start.origin !== FROM_INITIAL && start.origin !== (group ?? ballot)?.origin)
    throw new MismatchError(
      "options.restore needs an empty folder, but this one belongs to a group that was not restored from that backup. " +
        "Move the folder away to restore, or remove the option to keep its group.",
    );
  if (file !== null && (members === null || file.founders.length === 0)) return { ...file, id, isRecorded: true };
  if (file === null && start.earlierHosts !== undefined) return await identifyEarlier(host, start, id);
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
    if (members.length > 1) return { id, founders: members, group, ballot, isRecorded: false };
  } else if (!isSameGroup(members, founders, start)) {
    const lists = `${JSON.stringify(members)}, but the group was founded by ${JSON.stringify(founders)}`;
    throw new MismatchError(`options.members is ${lists}. ${REMEDY}`);
  }
  const identity = { id, founders: members, group, ballot, isRecorded: true };
  if (members.some((member, i) => member !== founders?.[i])) await recordFounders(host, folder, identity);
  return identity;
}

/** Returns the member identity for a folder of the KV store of release 0.11.0, whose membership may have changed. */
async function identifyEarlier(host: DiskHost, start: Start, id: NodeId): Promise<Identity> {
  const { name, folder, members } = start;
  const owner = hostOf(start.earlierHosts!, id);
  if (owner !== name) throw new MismatchError(`The disk belongs to ${owner}. If you reordered the members, undo that.`);
  const founders = members !== null && id <= members.length ? members : [];
  if (founders.length === 0) {
    const { snapshot, entries } = await verifyStorage(host, folder, id);
    if (snapshot === null && entries.length === 0) throw new UntrustedDiskError("It has not been added yet.");
  }
  return { id, founders, group: null, ballot: null, isRecorded: true };
}

/** Marks a folder as having lost acknowledged entries, so that no later start rejoins the group with it. */
export function markOlderCopy(host: DiskHost, folder: string, evidence: string): Promise<void> {
  return replaceFile(host, { folder, name: OLDER_COPY_NAME }, new TextEncoder().encode(`${OLDER_COPY} ${evidence}\n`));
}

/**
 * Prepares a folder without a member id for an initial member of a new group. It records the list of initial members
 * and a Paxos ballot, and rejects if this start may not create a group.
 */
async function beginFounding(host: DiskHost, start: Start): Promise<Identity> {
  const { name, folder, members, origin } = start;
  const begun = (await readIntactFounders(host, folder))?.ballot ?? null;
  // A restore that a crash has interrupted may continue without `isClusterFirst`. That is safe, because this member has
  // never participated in Raft.
  const isInterrupted = begun !== null && begun.origin !== FROM_INITIAL;
  if (members !== null && isInterrupted && origin === FROM_INITIAL)
    throw new MismatchError("A restore into its folder was interrupted. Start it with the same option restore again.");
  if (members === null || !(start.isFirst || (isInterrupted && begun.origin === origin)))
    throw new UntrustedDiskError(
      origin === FROM_INITIAL
        ? "Its disk holds no member of the group. Only to found a new group, give each founder a new directory and set " +
            "isClusterFirst for that start."
        : "Its disk holds no member of the group, and options.restore founds one only with isClusterFirst. " +
            "That flag counts only at the first start of a host's directory, so repeat a restore in a new directory.",
    );
  start.onFounding();
  const fresh = { origin, count: members.length, promised: 0, accepted: 0, nonce: 0 };
  const ballot = begun?.origin === origin && begun.count === members.length ? begun : fresh;
  const file = { founders: members, group: null, ballot };
  await recordFounders(host, folder, file);
  return { ...file, id: members.indexOf(name) + 1, isRecorded: true, isNew: true };
}

/**
 * Returns the identity of the group that a folder belongs to, even if its log is damaged. Returns null for a member of a
 * group without an identity, and undefined if the folder belongs to no group, or is too damaged to tell.
 */
export async function readGroup(host: DiskHost, folder: string): Promise<GroupId | null | undefined> {
  const file = await readIntactFounders(host, folder);
  if (file === undefined || file?.ballot != null) return undefined;
  if (file?.group != null) return file.group;
  const names = (await listFolder(host.disk, folder)) ?? [];
  // An interrupted erasure can leave log segments behind. Without the files for the member id and the initial members,
  // those segments belong to no member.
  if (file === null && !names.includes(IDENTITY_NAME)) return undefined;
  return names.some((name) => segmentOf(name) !== null) ? null : undefined;
}

/** Like `readFounders`, but returns undefined if the file is damaged. */
function readIntactFounders(host: DiskHost, folder: string): Promise<FoundersFile | null | undefined> {
  return readFounders(host, folder).catch((error: unknown) => {
    if (error instanceof UntrustedDiskError || error instanceof MismatchError) return undefined;
    throw error;
  });
}

function isSameGroup(members: readonly string[], founders: readonly string[], { canChange }: Start): boolean {
  const isInPlace = (name: string, i: number): boolean =>
    name === founders[i] || (!canChange && !founders.includes(name));
  return members.length === founders.length && members.every(isInPlace);
}

export async function recordFounders(host: DiskHost, folder: string, file: FoundersFile): Promise<void> {
  await makeFolder(host, folder);
  await replaceFile(host, { folder, name: FILE_NAME }, seal(FOUNDERS, file));
}

async function readFounders(host: DiskHost, folder: string): Promise<FoundersFile | null> {
  const bytes = await readFile(host, `${folder}/${FILE_NAME}`);
  try {
    if (bytes?.[CHECKSUM_BYTES] === 1) return { founders: unseal(OLD_FOUNDERS, bytes), group: null, ballot: null };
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
  const exact = snapshot && decodeImage(await loadData(host, folder, snapshot)).configuration.voters.length;
  if (exact === null ? count >= mentioned : count === exact) return;
  const found = exact ?? `at least ${mentioned}`;
  throw new MismatchError(`options.members has length ${count}, but the group's list had ${found}. ${REMEDY}`);
}
