/**
 * A backup as `etcdctl snapshot save` demands it: whole blocks, then their SHA-256. The blocks hold the store's backup
 * (../backup.ts), zeros, and the number of those zeros in two bytes.
 */
import { createHash, randomUUID } from "node:crypto";
import fs from "node:fs";
import { dirname } from "node:path";
import { syncDirectory } from "../../../runtime/real/directory.ts";
import { messageOf, StartError } from "../../../runtime/real/errors.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { imageOfBackup } from "../backup.ts";
import type { Bytes } from "../bytes.ts";

const BLOCK_BYTES = 512;
const COUNT_BYTES = 2;
const HASH_BYTES = 32;

export class BackupSealer {
  readonly #hash = createHash("sha256");
  #bytes = 0;

  /** Returns the blob, and after the last one what completes the file. */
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

/** After a crash the file is complete or absent; a file with the suffix `.part` may remain. Throws StartError. */
export function writeBackup(file: string, backup: readonly Uint8Array[]): void {
  const temporary = `${file}.${randomUUID().slice(0, 8)}.part`;
  let fd: number | undefined;
  try {
    fd = fs.openSync(temporary, "wx", 0o600);
    const sealer = new BackupSealer();
    for (const part of backup) fs.writeFileSync(fd, sealer.pass(Buffer.from(part).toString("latin1"), false), "latin1");
    fs.writeFileSync(fd, sealer.pass("", true), "latin1");
    fs.fsyncSync(fd);
    fs.renameSync(temporary, file);
    syncDirectory(dirname(file));
  } catch (error) {
    if (fd !== undefined) fs.rmSync(temporary, { force: true });
    throw new StartError("disk", `${file} cannot be written: ${messageOf(error)}`);
  } finally {
    if (fd !== undefined) fs.closeSync(fd);
  }
}

/** The store's backup in a saved file. Throws StartError. */
export function readBackup(file: string): readonly Uint8Array[] {
  const refuse = (problem: string): StartError => new StartError("options", `--restore-from: ${file} ${problem}`);
  let bytes: Buffer;
  try {
    bytes = fs.readFileSync(file);
  } catch (error) {
    throw refuse(`cannot be read: ${messageOf(error)}`);
  }
  const blocks = bytes.subarray(0, -HASH_BYTES);
  const hash = createHash("sha256").update(blocks).digest();
  if (blocks.length < BLOCK_BYTES || !hash.equals(bytes.subarray(-HASH_BYTES)))
    throw refuse("is incomplete, damaged or not a snapshot.");
  const end = blocks.length - COUNT_BYTES;
  const backup = [new Uint8Array(blocks.buffer, blocks.byteOffset, Math.max(4, end - blocks.readUInt16BE(end)))];
  try {
    imageOfBackup(backup);
    return backup;
  } catch (error) {
    throw error instanceof DecodeError
      ? refuse("is not a snapshot of this server. Those of etcd cannot be read.")
      : error;
  }
}
