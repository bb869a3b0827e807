/** Writes on a descriptor with O_SYNC or O_DSYNC. */
import type { SystemCall } from "../../../sim/disk/system-calls.ts";
import type { Descriptors } from "./descriptors.ts";

/**
 * The calls that make up a write. The sync that completes a synchronous one is a disk operation of its own, so it has
 * the latency and the faults of a sync, and a power loss can tear the write before it returns. As on Linux
 * (`generic_write_sync`), it covers only the range of that write.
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
    { name: "sync", path: file.path, work: sync },
  ];
}
