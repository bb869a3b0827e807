/** Notebooks on stores in memory, for tests without a simulator. */
import { Random } from "../../sim/random.ts";
import { openLsm } from "../lsm/lsm.ts";
import { MemoryDisk } from "../lsm/memory-disk.fixture.ts";
import type { Store } from "../storage/store.ts";
import { Notebook, type NotebookHost } from "./notebook.ts";
import { ROOT } from "./outline.ts";

/** Noon of 2027-03-10 in UTC. */
export const NOW_MS = 1_804_680_000_000;

export function hostOf(seed: string): NotebookHost {
  const clock = { wallUs: () => NOW_MS * 1_000, monotonicUs: () => 0, driftPpmMax: 0 };
  return { clock, random: new Random(seed, "device") };
}

export async function device(
  seed: string,
  disk: MemoryDisk = new MemoryDisk(),
): Promise<{ notebook: Notebook; store: Store }> {
  const store = await openLsm(disk.host, "/", { cacheBytes: 0, memtableBytes: 65_536 });
  return { notebook: await Notebook.load(hostOf(seed), store), store };
}

export function exchange(a: Notebook, b: Notebook): void {
  a.log.append(b.log.entries);
  b.log.append(a.log.entries);
}

/** Each text after a dot for each level. */
export function linesOf({ outline }: Notebook, top: string = ROOT): string[] {
  return outline.walk(top).map(({ note, depth }) => ".".repeat(depth) + note.text);
}
