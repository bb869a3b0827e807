/** What a disk holds durably, for monitors that look at every step and read little of it. */
import { type FileData, readCache, stableBytes } from "./file-data.ts";
import { type DirectoryNode, eachFile } from "./names.ts";

export class DurableFile {
  readonly path: string;
  readonly #data: FileData;

  constructor(path: string, data: FileData) {
    this.path = path;
    this.#data = data;
  }

  /** A copy of what is durable when this is asked. */
  get bytes(): Uint8Array {
    return stableBytes(this.#data);
  }
}

/** Every file as programs see it. The bytes are copied when they are read. */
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

/** Every file with a durable name, in code point order. */
export function durableFiles(root: DirectoryNode): readonly DurableFile[] {
  const files: DurableFile[] = [];
  eachFile(root, "stable", (path, { data }) => void files.push(new DurableFile(path, data)));
  return files;
}
