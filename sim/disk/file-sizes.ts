/** Reports the size of each file, and how many of its bytes are certain to survive a power loss. */
import type { FileData } from "./file-data.ts";
import { type DirectoryNode, eachFile } from "./names.ts";
import { SECTORS_PER_PAGE } from "./options.ts";

export type FileSize = {
  readonly path: string;
  /** The size of the file as programs see it. */
  readonly bytes: number;
  /**
   * The number of the file's bytes that are durable with their current contents. It is 0 while the file's directory
   * entry is not durable.
   */
  readonly durableBytes: number;
};

/** Returns the sizes of all files that programs see, sorted by name in code point order. */
export function fileSizes(root: DirectoryNode): readonly FileSize[] {
  const named = new Map<string, FileData>();
  eachFile(root, "stable", (path, { data }) => void named.set(path, data));
  const sizes: FileSize[] = [];
  eachFile(root, "entries", (path, { data }) => {
    const durableBytes = named.get(path) === data ? data.size - unsyncedBytes(data) : 0;
    sizes.push({ path, bytes: data.size, durableBytes });
  });
  return sizes;
}

function unsyncedBytes(data: FileData): number {
  const { sectorBytes } = data.space;
  const tail = Math.max(0, data.size - data.stableSize);
  let bytes = tail;
  const count = (sector: number): void => {
    const start = sector * sectorBytes;
    bytes += Math.max(0, Math.min(start + sectorBytes, data.size - tail) - start);
  };
  for (const index of data.dirtyPages) {
    const { dirty } = data.pages.get(index)!; // Every index in `dirtyPages` has a page.
    for (let s = 0; s < SECTORS_PER_PAGE; s += 1) if (((dirty >>> s) & 1) === 1) count(index * SECTORS_PER_PAGE + s);
  }
  // Sectors that a failed sync dropped count as unsynced, because no later sync writes them.
  for (const sector of data.orphans?.keys() ?? []) count(sector);
  return bytes;
}
