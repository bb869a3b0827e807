/** What a disk holds durably, for monitors that look at every step and read little of it. */
import { type FileData, stableBytes } from "./file-data.ts";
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

/** Every file with a durable name, in code point order. */
export function durableFiles(root: DirectoryNode): readonly DurableFile[] {
  const files: DurableFile[] = [];
  eachFile(root, "stable", (path, { data }) => void files.push(new DurableFile(path, data)));
  return files;
}
