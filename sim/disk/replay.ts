/** Rebuilds a file system, with its unsynced state, from an image and recorded changes. */
import type { Change } from "./changes.ts";
import { createFileData, makeStable, truncateData, writeBytes } from "./file-data.ts";
import type { FileSystem } from "./file-system.ts";
import { settleFlush } from "./flush.ts";
import { createDirectory, type DirectoryNode, type Node } from "./names.ts";
import { hashPath } from "./paths.ts";
import type { FileTimes } from "./system-calls.ts";

/** The contents of a disk on which everything is durable. A directory precedes its entries; the root is implied. */
export type DiskImage = readonly {
  readonly path: string;
  /** The contents of the file, or null if the entry is a directory. */
  readonly bytes: Uint8Array | null;
  readonly times: FileTimes | undefined;
}[];

export class Replay {
  readonly files: FileSystem;
  /** The files and directories, indexed by the numbers with which recorded changes refer to them. */
  readonly nodes: Node[];

  /** Loads `image` into the file system `files`, which must be empty. */
  constructor(files: FileSystem, image: DiskImage) {
    this.files = files;
    this.nodes = [files.names.root];
    const directories = new Map<string, DirectoryNode>([["", files.names.root]]);
    for (const { path, bytes, times } of image) {
      const node = bytes === null ? createDirectory() : this.#durableFile(path, bytes);
      if (times !== undefined) node.times = times;
      if (node.isDirectory) directories.set(path, node);
      const slash = path.lastIndexOf("/");
      const parent = directories.get(path.slice(0, slash))!;
      parent.entries.set(path.slice(slash + 1), node);
      parent.stable.set(path.slice(slash + 1), node);
      this.nodes.push(node);
    }
  }

  apply(change: Change): void {
    const { files } = this;
    const { verb, path } = change;
    if (verb === "rename" || verb === "link") files[verb](path, change.to);
    else if (verb === "unlink" || verb === "rmdir") files[verb](path);
    else if ("node" in change) this.#modify(this.nodes[change.node]!, change);
    else {
      if (verb === "create") files.close(files.open(path, true, true));
      else if (verb === "mkdir") files.mkdir(path);
      else files.install(path);
      this.nodes.push(files.names.node(verb, path));
    }
  }

  #modify(node: Node, change: Change): void {
    const { names } = this.files;
    if (change.verb === "touch") node.times = change.times;
    else if (node.isDirectory) names.sync(node, names.operationCount - ("later" in change ? change.later! : 0));
    else if (change.verb === "write") writeBytes(node.data, change.offset, change.bytes);
    else if (change.verb === "truncate") truncateData(node.data, change.length);
    else if ("flush" in change) settleFlush(node.data, change.flush!);
    else makeStable(node.data);
  }

  #durableFile(path: string, bytes: Uint8Array): Node {
    const data = createFileData(this.files.space, hashPath(path));
    writeBytes(data, 0, bytes);
    makeStable(data);
    return { isDirectory: false, data, openCount: 0, isLinked: true };
  }
}
