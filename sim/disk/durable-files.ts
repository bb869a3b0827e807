/**
 * Views of a disk's files that copy bytes only on demand. They serve monitors that inspect the disk at every step but
 * read little of it.
 */
import { type FileData, readCache, stableBytes } from "./file-data.ts";
import { type DirectoryNode, eachFile } from "./names.ts";

export class DurableFile {
  readonly path: string;
  readonly #data: FileData;

  constructor(path: string, data: FileData) {
    this.path = path;
    this.#data = data;
  }

  /** A copy of the file's durable bytes at the time of the access. */
  get bytes(): Uint8Array {
    return stableBytes(this.#data);
  }
}

/**
 * Returns every file as programs see it, including unsynced data. A file's bytes are copied when `bytes` is accessed.
 */
export function visibleFiles(root: DirectoryNode): readonly Pick<DurableFile, "path" | "bytes">[] {
  const files: Pick<DurableFile, "path" | "bytes">[] = [];
  eachFile(root, "entries", (path, { data }) => {
    files.push({
      path,
      get bytes() {
        return readCache(data, 0, data.size);
      },
    });
  });
  return files;
}

/** Returns every file whose directory entry is durable, sorted by name in code point order. */
export function durableFiles(root: DirectoryNode): readonly DurableFile[] {
  const files: DurableFile[] = [];
  eachFile(root, "stable", (path, { data }) => void files.push(new DurableFile(path, data)));
  return files;
}
