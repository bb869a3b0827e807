/**
 * Stores a node's epoch: a number that increases with every boot, derived from the disk and the wall clock.
 *
 * The epoch is durable before any message carries it. A write waits while the disk is full (ENOSPC), a failed read
 * (EIO) is retried, and any other error ends the boot. A node that lost its disk and whose clock also went back may
 * reuse an epoch. It finds out when other nodes send it a newer record of itself, and then moves to a higher epoch.
 */
import type { Host } from "../../../sim/host.ts";
import { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { makeFolder, readFile, replaceFile } from "../../kit/files.ts";
import { frame, readFrames } from "../../kit/frame.ts";
import { FILE_KIND, labelled, unlabelled } from "../files.ts";

const NAME = "epoch";

/** Returns the epoch stored on disk, or 0 if the file is missing or damaged. */
export async function loadEpoch(host: Host, folder: string): Promise<number> {
  await makeFolder(host, folder);
  const bytes = await readFile(host, `${folder}/${NAME}`);
  if (bytes === null) return 0;
  const { payloads } = readFrames(bytes);
  const payload = payloads[0] === undefined ? null : unlabelled(FILE_KIND.epoch, payloads[0]);
  if (payload === null) {
    host.mark("gm.epoch-damaged");
    return 0;
  }
  try {
    return new ByteReader(payload).uint("the epoch");
  } catch (error) {
    if (error instanceof DecodeError) return 0;
    throw error;
  }
}

/** Chooses a new epoch above both `usedMax` and the wall clock in seconds. Resolves to it once it is durable. */
export async function raiseEpoch(host: Host, folder: string, usedMax: number): Promise<number> {
  const epoch = Math.max(Math.floor(host.clock.wallUs() / 1_000_000), usedMax) + 1;
  const writer = new ByteWriter();
  writer.uint(epoch);
  await replaceFile(host, { folder, name: NAME }, frame(labelled(FILE_KIND.epoch, writer.finish())));
  return epoch;
}
