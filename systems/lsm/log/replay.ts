/** Reads the logs into a memtable, up to the first batch that is missing. */
import { type Context, corruption, type NumberedFile, numberedPath, readWhole } from "../files.ts";
import type { Memtable } from "../memtable.ts";
import { firstSequenceOf, frameAt } from "./batch.ts";
import { LOG_HEADER, readSlots } from "./header.ts";

/** Applies the logs' batches to `memtable`, in order. Throws CORRUPTION if a batch that was synced is missing. */
export async function replayLogs(context: Context, logs: readonly NumberedFile[], memtable: Memtable): Promise<void> {
  const { host, directory, checksum } = context;
  let syncedSequence = 0;
  let firstIncomplete: string | null = null;
  let mustBeComplete = false;
  for (const { number, kind } of logs) {
    const path = numberedPath(directory, number, kind);
    const bytes = await readWhole(host, path);
    const slots = readSlots(path, bytes);
    if (kind === "log") {
      if (slots.length === 0) throw corruption(path, "its header fails its checksum");
      // In paranoid mode, a header slot is written only while all frames are synced. So if a slot is torn, no frame can
      // be.
      mustBeComplete ||= slots.length === 1 && slots[0]!.isParanoid;
    }
    for (const slot of slots) syncedSequence = Math.max(syncedSequence, slot.syncedSequence);
    let at = LOG_HEADER;
    for (let frame = frameAt(bytes, at, number, checksum); frame !== null; ) {
      const follows = firstSequenceOf(frame) === memtable.lastSequence + 1;
      host.sometimes(!follows, "lsm: recovery discards a log that follows a gap");
      if (!follows) break;
      memtable.apply(frame);
      at += frame.length;
      frame = frameAt(bytes, at, number, checksum);
    }
    host.sometimes(at < bytes.length, "lsm: recovery discards the tail of a log");
    if (at < bytes.length) firstIncomplete ??= path;
  }
  if (memtable.lastSequence < syncedSequence || (mustBeComplete && firstIncomplete !== null))
    throw corruption(firstIncomplete ?? directory, `synced changes after number ${memtable.lastSequence} are missing`);
}
