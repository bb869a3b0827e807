/** Implements writes to a descriptor that was opened with O_SYNC or O_DSYNC. */
import type { SystemCall } from "../../../sim/disk/system-calls.ts";
import type { Descriptors } from "./descriptors.ts";

/**
 * Returns the disk calls for a write: the write itself, plus a sync if the descriptor is synchronous. The sync is a
 * separate operation with its own latency and faults, so a power loss can tear the write before it returns. As on Linux
 * (`generic_write_sync`), the sync covers only the written range.
 */
export function withSync<T>(
  descriptors: Descriptors,
  number: number,
  write: SystemCall<T>,
): [write: SystemCall<T>, sync?: SystemCall<void>] {
  const found = descriptors.synchronous(number);
  if (found === null) return [write];
  const { file, isDataOnly } = found;
  let range = descriptors.written;
  const work: typeof write.work = (files) => {
    const result = write.work(files);
    range = descriptors.written;
    return result;
  };
  // A write in progress keeps its file open, even if the program closes the descriptor.
  const sync: SystemCall<void>["work"] = (files) => files.sync({ ...file, isOpen: true }, { range, isDataOnly });
  return [
    { ...write, work },
    { name: "sync", path: file.path, names: file.names, work: sync },
  ];
}
