/**
 * The workload actions specific to the LSM tree: long-lived snapshots, manual compactions, checkpoints and invalid
 * calls.
 */
import { DiskError, type Host } from "../../sim/host.ts";
import { bytesOfArray } from "../../systems/kit/byte-string.ts";
import { openLsm } from "../../systems/lsm/lsm.ts";
import type { Lsm, Snapshot } from "../../systems/lsm/types.ts";
import type { Calls } from "../storage/calls.ts";
import type { Draw, ScanSpec } from "../storage/draw.ts";
import type { Action } from "../storage/engine.ts";
import { EXPIRING, FAMILIES, readerOf } from "./families.ts";
import { REFUSALS } from "./refusals.ts";

type SnapshotRead = { readonly pauseUs: number; readonly keys: readonly string[]; readonly scan: ScanSpec };

export type LsmAction =
  | { readonly do: "snapshot"; readonly reads: readonly SnapshotRead[]; readonly watchesFilter: boolean }
  | { readonly do: "compact" }
  | { readonly do: "refusal"; readonly number: number }
  | { readonly do: "checkpoint"; readonly name: number };

export function drawAction(draw: Draw): Action {
  const { random } = draw;
  if (random.chance(25_000)) return { do: "compact" };
  if (random.chance(20_000)) return { do: "checkpoint", name: random.below(1_000_000_000) };
  if (random.chance(700_000)) return { do: "refusal", number: random.below(REFUSALS.length) };
  const reads = Array.from({ length: random.between(1, 2) }, () => ({
    pauseUs: random.logarithmic(1_000, 60_000),
    keys: [draw.key(), draw.key()],
    scan: draw.scan(),
  }));
  return { do: "snapshot", reads, watchesFilter: random.chance(400_000) };
}

export async function readSnapshot(lsm: Lsm, action: LsmAction & { do: "snapshot" }, calls: Calls): Promise<void> {
  const id = calls.begin();
  const snapshot = lsm.snapshot();
  calls.publish({ type: "pinned", id });
  try {
    const reader = readerOf(lsm, { snapshot });
    const before = action.watchesFilter ? await expiringEntries(lsm, snapshot) : null;
    for (const { pauseUs, keys, scan } of action.reads) {
      await calls.host.timers.sleep(pauseUs);
      for (const key of keys) await calls.get(reader, scan.space, key, id);
      await calls.scan(reader, scan, false, id);
    }
    if (before !== null)
      calls.host.always(before === (await expiringEntries(lsm, snapshot)), "filters-spare-snapshots");
  } finally {
    snapshot.release();
  }
}

/**
 * Lists the keys and value lengths that a snapshot sees in the "expiring" family. It includes expired values, which are
 * hidden from the commit model.
 */
async function expiringEntries(lsm: Lsm, snapshot: Snapshot): Promise<string> {
  let text = "";
  for await (const [key, value] of lsm.family(EXPIRING).iterator({}, { snapshot }))
    text += `${bytesOfArray(key)}=${value.length},`;
  return text;
}

/**
 * Takes a checkpoint and opens it. Monitors check that it is durable, and holds the state of one moment during the
 * call.
 */
export async function checkCheckpoint(lsm: Lsm, name: number, calls: Calls): Promise<void> {
  const { host } = calls;
  const id = calls.begin();
  const directory = `/copy-${name}/${host.boot.incarnation}-${id}`;
  await lsm.checkpoint(directory + "/".repeat(name % 3));
  calls.publish({ type: "pinned", id });
  host.observe("lsm-checkpoint", () => directory);
  const copy = await openLsm(host, directory, { families: FAMILIES, cacheBytes: 0, level0Tables: 32 });
  const contents = await calls.contents(readerOf(copy), Object.keys(FAMILIES));
  for (const [space, entries] of Object.entries(contents))
    calls.publish({ type: "scanned", id, space, from: "", to: null, isReverse: false, entries });
  await copy.close();
  host.reachable("lsm: a checkpoint is opened");
  await removeFiles(host, directory);
}

/**
 * Deletes a checkpoint's files, ignoring disk errors, so that later disk faults mostly hit the files of the live store.
 */
async function removeFiles({ disk }: Host, directory: string): Promise<void> {
  try {
    for (const name of await disk.list(directory)) await disk.unlink(`${directory}/${name}`);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}
