/**
 * The file format of a backup, as `etcdctl snapshot save` requires it: whole 512-byte blocks, then their SHA-256. The
 * blocks hold the store's backup (../backup.ts), zero padding, and the length of the padding in two bytes.
 */
import { createHash, randomUUID } from "node:crypto";
import fs from "node:fs";
import { dirname } from "node:path";
import { syncDirectory } from "../../../runtime/real/directory.ts";
import { messageOf, StartError } from "../../../runtime/real/errors.ts";
import { CHECKSUM_BYTES, crc32 } from "../../kit/checksum.ts";
import { StorageError } from "../../storage/store.ts";
import type { Bytes } from "../bytes.ts";

const BLOCK_BYTES = 512;
const COUNT_BYTES = 2;
const HASH_BYTES = 32;
const PART_BYTES = 1_048_576;

export class BackupSealer {
  readonly #hash = createHash("sha256");
  #bytes = 0;

  /** Adds a blob to the hash and returns it. The last blob is returned with the padding and the SHA-256 appended. */
  pass(blob: Bytes, isLast: boolean): Bytes {
    this.#bytes += blob.length;
    this.#hash.update(blob, "latin1");
    if (!isLast) return blob;
    const zeros = (BLOCK_BYTES - ((this.#bytes + COUNT_BYTES) % BLOCK_BYTES)) % BLOCK_BYTES;
    const padding = Buffer.alloc(zeros + COUNT_BYTES);
    padding.writeUInt16BE(zeros, zeros);
    return blob + Buffer.concat([padding, this.#hash.update(padding).digest()]).toString("latin1");
  }
}

/**
 * Writes a backup file atomically. After a crash it is complete or absent, though a temporary `.part` file may remain.
 * Rejects with StartError if the file cannot be written.
 */
export async function writeBackup(
  file: string,
  backup: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  const temporary = `${file}.${randomUUID().slice(0, 8)}.part`;
  let fd: number | undefined;
  try {
    fd = fs.openSync(temporary, "wx", 0o600);
    const sealer = new BackupSealer();
    for await (const part of backup)
      fs.writeFileSync(fd, sealer.pass(Buffer.from(part).toString("latin1"), false), "latin1");
    fs.writeFileSync(fd, sealer.pass("", true), "latin1");
    fs.fsyncSync(fd);
    fs.renameSync(temporary, file);
    syncDirectory(dirname(file));
  } catch (error) {
    if (fd !== undefined) fs.rmSync(temporary, { force: true });
    if (error instanceof StorageError) throw error;
    throw new StartError("disk", `${file} cannot be written: ${messageOf(error)}`);
  } finally {
    if (fd !== undefined) fs.closeSync(fd);
  }
}

/**
 * Verifies a backup file, and returns a function that reads the store's image from it on each call. Throws StartError
 * if the file is unreadable or invalid.
 */
export function openBackupFile(file: string): () => AsyncIterable<Uint8Array> {
  const refuse = (problem: string): StartError => new StartError("options", `--restore-from: ${file} ${problem}`);
  let imageBytes: number | string;
  try {
    imageBytes = measureImage(file);
  } catch (error) {
    throw refuse(`cannot be read: ${messageOf(error)}`);
  }
  if (typeof imageBytes === "string") throw refuse(imageBytes);
  const end = imageBytes;
  return async function* () {
    yield* partsOf(file, 0, end);
  };
}

/** Verifies the file's checksums. Returns the length of the store's image in it, or a description of the problem. */
function measureImage(file: string): number | string {
  const bytesAt = (start: number, count: number): Buffer => Buffer.concat([...partsOf(file, start, start + count)]);
  const end = fs.statSync(file).size - HASH_BYTES;
  const hash = createHash("sha256");
  for (const part of partsOf(file, 0, end)) hash.update(part);
  if (end < BLOCK_BYTES || !hash.digest().equals(bytesAt(end, HASH_BYTES)))
    return "is incomplete, damaged or not a snapshot.";
  const zeros = bytesAt(end - COUNT_BYTES, COUNT_BYTES).readUInt16BE();
  const imageBytes = Math.max(0, end - COUNT_BYTES - zeros - CHECKSUM_BYTES);
  let checksum = 0;
  for (const part of partsOf(file, 0, imageBytes)) checksum = crc32(part, checksum);
  const isOwn = checksum === bytesAt(imageBytes, CHECKSUM_BYTES).readUInt32BE();
  return isOwn ? imageBytes : "is not a snapshot of this server. Those of etcd cannot be read.";
}

function* partsOf(file: string, start: number, end: number): Generator<Uint8Array> {
  const fd = fs.openSync(file, "r");
  try {
    for (let at = start; at < end; ) {
      const part = new Uint8Array(Math.min(PART_BYTES, end - at));
      const count = fs.readSync(fd, part, 0, part.length, at);
      if (count === 0) throw new Error(`${file} ends at byte ${at}.`);
      at += count;
      yield part.subarray(0, count);
    }
  } finally {
    fs.closeSync(fd);
  }
}
