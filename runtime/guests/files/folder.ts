/** A folder that a program holds, as its working directory or by a descriptor. As on Linux, it follows renames. */
import type { DirectoryNode, NameTree } from "../../../sim/disk/names.ts";
import { systemCallsOf } from "../../../sim/disk/system-calls.ts";
import type { Host } from "../../../sim/host.ts";
import { hostHas } from "../host-behaviour.ts";

/** To be called in an event of the host. */
export function folderOf(host: Host, path: string, node: DirectoryNode | null = null): Folder {
  return new Folder(hostHas("followsLinux") ? systemCallsOf(host.disk).fileSystem.names : null, path, node);
}

export class Folder {
  readonly #names: NameTree | null;
  #node: DirectoryNode | null;
  #path: string;

  /** Without `names`, it stays at its path. */
  constructor(names: NameTree | null, path: string, node: DirectoryNode | null = null) {
    this.#names = names;
    this.#path = path;
    this.#node = node ?? this.#at(path);
  }

  /** Where it is now. Nothing can be found or created under the path of one that was removed. */
  get path(): string {
    if (this.#names === null) return this.#path;
    const found = this.#at(this.#path);
    // An installed folder comes onto the disk only when the program changes it.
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
