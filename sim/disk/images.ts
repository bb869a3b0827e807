/**
 * Takes and restores snapshots of a disk's durable state. Rollback faults use them to revert a disk, or some of its
 * files, to an older state.
 */
import { createFileData, type FileData, type Space, stableBytes, writeBytes } from "./file-data.ts";
import { createDirectory, type DirectoryNode, eachFile, type Node } from "./names.ts";

/**
 * Returns a fully synced copy of a file's durable bytes. Damaged sectors are copied with the contents that a read would
 * return.
 */
function copyStable(data: FileData, space: Space): FileData {
  const copy = createFileData(space, data.key);
  writeBytes(copy, 0, stableBytes(data));
  for (const index of copy.dirtyPages) {
    const page = copy.pages.get(index)!; // Every index in `dirtyPages` has a page.
    page.stable = page.cache.slice();
    page.dirty = 0;
  }
  copy.dirtyPages.length = 0;
  // A snapshot uses no disk space. Its pages are counted when it is restored.
  space.usedPages -= copy.pages.size;
  copy.size = data.stableSize;
  copy.stableSize = data.stableSize;
  return copy;
}

/** Returns a deep copy of a directory's durable entries and file contents. */
export function copyImage(directory: DirectoryNode, space: Space): DirectoryNode {
  const copy = createDirectory();
  for (const [name, node] of directory.stable) {
    const inside: Node = node.isDirectory
      ? copyImage(node, space)
      : { isDirectory: false as const, data: copyStable(node.data, space), openCount: 0, isLinked: true };
    if (node.times !== undefined) inside.times = node.times;
    copy.stable.set(name, inside);
    copy.entries.set(name, inside);
  }
  return copy;
}

/**
 * Restores the contents of existing files from the files with the same paths in the snapshot `image`. Only paths that
 * pass `reaches` are restored.
 */
export function restoreFiles(root: DirectoryNode, image: DirectoryNode, reaches: (path: string) => boolean): void {
  const old = new Map<string, FileData>();
  eachFile(image, "stable", (path, file) => {
    if (reaches(path)) old.set(path, file.data);
  });
  eachFile(root, "entries", (path, file) => {
    const from = old.get(path);
    if (from !== undefined) replaceContents(file.data, copyStable(from, from.space));
  });
}

function replaceContents(data: FileData, image: FileData): void {
  data.size = image.size;
  data.stableSize = image.stableSize;
  data.pages.clear();
  for (const [index, page] of image.pages) data.pages.set(index, page);
  data.dirtyPages.length = 0;
  data.damage = null;
  data.dirtyDamage = null;
  data.orphans = null;
  data.claims = null;
  data.claimedSize = null;
}

/**
 * Returns the contents of all files by path. `which` selects the directory entries that programs see ("entries") or the
 * durable ones ("stable").
 */
export function contentsOf(
  root: DirectoryNode,
  which: "entries" | "stable",
  read: (data: FileData) => Uint8Array,
): ReadonlyMap<string, Uint8Array> {
  const contents = new Map<string, Uint8Array>();
  eachFile(root, which, (path, file) => {
    contents.set(path, read(file.data));
  });
  return contents;
}

export function isSameContents(a: ReadonlyMap<string, Uint8Array>, b: ReadonlyMap<string, Uint8Array>): boolean {
  if (a.size !== b.size) return false;
  for (const [path, bytes] of b) if (!isEqual(a.get(path), bytes)) return false;
  return true;
}

function isEqual(a: Uint8Array | undefined, b: Uint8Array): boolean {
  return a !== undefined && a.length === b.length && a.every((byte, i) => byte === b[i]);
}
