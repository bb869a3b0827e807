/**
 * A reference to a directory, held as the working directory or through a descriptor. As on Linux, it follows renames.
 */
import type { DirectoryNode, NameTree } from "../../../sim/disk/names.ts";
import { systemCallsOf } from "../../../sim/disk/system-calls.ts";
import type { Host } from "../../../sim/host.ts";
import { hostHas } from "../host-behaviour.ts";

/** Returns a reference to the directory at `path`. Call it within an event of the host. */
export function folderOf(host: Host, path: string, node: DirectoryNode | null = null): Folder {
  return new Folder(hostHas("followsLinux") ? systemCallsOf(host.disk).fileSystem.names : null, path, node);
}

export class Folder {
  readonly #names: NameTree | null;
  #node: DirectoryNode | null;
  #path: string;

  /** If the disk's name tree `names` is null, the reference keeps its initial path and does not follow renames. */
  constructor(names: NameTree | null, path: string, node: DirectoryNode | null = null) {
    this.#names = names;
    this.#path = path;
    this.#node = node ?? this.#at(path);
  }

  /**
   * The directory's current path. For a removed directory it ends in " (deleted)", so nothing can be found or created
   * there.
   */
  get path(): string {
    if (this.#names === null) return this.#path;
    const found = this.#at(this.#path);
    // An installed directory gets a node on the simulated disk only once the program changes it, so look again.
    this.#node ??= found;
    if (found === this.#node) return this.#path;
    const moved = search(this.#names.root, this.#node!, "");
    this.#path = moved ?? this.#path;
    return moved ?? `${this.#path} (deleted)`;
  }

  #at(path: string): DirectoryNode | null {
    let node = this.#names?.root ?? null;
    for (const name of path.split("/")) {
      const next = name === "" ? node : node?.entries.get(name);
      node = next?.isDirectory ? next : null;
    }
    return node;
  }
}

function search(within: DirectoryNode, wanted: DirectoryNode, path: string): string | null {
  for (const [name, node] of within.entries) {
    const found = node === wanted ? `${path}/${name}` : node.isDirectory && search(node, wanted, `${path}/${name}`);
    if (found) return found;
  }
  return null;
}
