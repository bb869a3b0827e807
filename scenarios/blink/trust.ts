/**
 * Lets monitors find out whether an undetectable disk fault has occurred, after which the disk may not hold the pages
 * that they have observed.
 */
import type { StorageRecords } from "../../checkers/storage/record.ts";
import { type FaultKind, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";

/** Returns a function that is true unless an undetectable fault has hit the current database. */
export function watchTrust(control: Control, node: string): () => boolean {
  const { disk } = control.host(node);
  let forgotten = 0;
  listenTo<StorageRecords>(control, {
    "storage-call": ({ type }) => {
      if (type === "replaced") forgotten = disk.lastingHarm.length;
    },
  });
  return () =>
    !disk.lastingHarm.some(({ kind }, i) => i >= forgotten && UNDETECTABLE_KINDS.includes(kind as FaultKind));
}
