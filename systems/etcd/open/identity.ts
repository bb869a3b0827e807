/**
 * The identity file, which records the cluster and member that a disk belongs to. Its layout is CRC-32 (4 bytes),
 * format (1 byte) and an Identity message. Future formats must keep the first five bytes. In format 2 the store is on
 * disk, or the next boot moves it there. `id` is 0 until a cluster has assigned one, and `hasLog` is false until Raft's
 * files are complete.
 */
import { ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { type DiskHost, listFolder, makeFolder, readFile, replaceFile } from "../../kit/files.ts";
import { removeTree } from "../../kit/folders.ts";
import { discardStorage } from "../../raft/storage.ts";
import type { Message } from "../messages.ts";
import { decode, encode } from "../protobuf.ts";
import { STORE_DIRECTORY } from "../stored/directory.ts";

export type Identity = Message<"Identity"> & { readonly isOnDisk?: boolean };

/** Thrown when a member cannot run with its data or options. The message is written for its operator. */
export class MemberError extends Error {
  override readonly name: string = "MemberError";
}

export const RAFT_DIRECTORY = "/raft" as const;
const PLACE = { folder: "/etcd", name: "identity" };
/** The format numbers in the identity file. They apply to all files of the member. */
const FORMATS = { inMemory: 1, onDisk: 2 };

export function damaged(reason: string): MemberError {
  const advice = "Remove this member from the cluster, and add a new one with an empty directory.";
  return new MemberError(`The data directory is damaged: ${reason} ${advice}`);
}

/**
 * Reads the identity file, or returns null for an empty disk. Rejects with MemberError if the file is missing, damaged
 * or too new, and with DiskError if the disk fails.
 */
export async function readIdentity(host: DiskHost): Promise<Identity | null> {
  const bytes = await readFile(host, `${PLACE.folder}/${PLACE.name}`);
  if (bytes === null) {
    if ((await listFolder(host.disk, RAFT_DIRECTORY)) === null) return null;
    throw damaged("It has a log, but no identity of a member.");
  }
  try {
    const reader = openChecksum(bytes);
    const format = reader.byte();
    const isOnDisk = format === FORMATS.onDisk;
    if (isOnDisk || format === FORMATS.inMemory)
      return { ...decode("Identity", reader.raw(reader.remaining)), isOnDisk };
    const formats = `format ${format}; this version reads up to format ${FORMATS.onDisk}`;
    throw new MemberError(`The data directory was written by a newer version of Seedbed (${formats}).`);
  } catch (error) {
    throw error instanceof DecodeError ? damaged("The identity of the member does not match its checksum.") : error;
  }
}

export async function writeIdentity(host: DiskHost, identity: Identity): Promise<void> {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.byte(identity.isOnDisk === true ? FORMATS.onDisk : FORMATS.inMemory);
  writer.raw(encode("Identity", identity));
  await makeFolder(host, PLACE.folder);
  await replaceFile(host, PLACE, sealChecksum(writer.finish()));
}

/**
 * Deletes all of a member's files, so that a new member can start on the disk. If interrupted, it leaves a disk that
 * counts as damaged.
 */
export async function eraseMember(host: DiskHost): Promise<void> {
  await discardStorage(host, RAFT_DIRECTORY);
  if ((await listFolder(host.disk, RAFT_DIRECTORY)) !== null) await host.disk.rmdir(RAFT_DIRECTORY);
  await host.disk.syncDir("/");
  if ((await listFolder(host.disk, STORE_DIRECTORY)) !== null) await removeTree(host, STORE_DIRECTORY);
  await discardStorage(host, PLACE.folder);
}
