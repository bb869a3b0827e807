/** Watches which files the hosts of a profiling run change, and whether they sync them. */
import type { Control } from "../../sim/control.ts";
import { type Change, ChangeRecorder } from "../../sim/disk/changes.ts";
import { isAtOrBelow } from "../../sim/disk/paths.ts";

export class FileUse {
  readonly #control: Control;
  /** For each file system, the names that programs have created or written, the most recent last. */
  readonly #paths: Map<object, Set<string>> = new Map();

  /** Starts recording the changes on all hosts. Construct the watcher before the run's first event. */
  constructor(control: Control) {
    this.#control = control;
    for (const { disk } of control.hosts) {
      if (this.#paths.has(disk.fileSystem)) continue;
      const paths = new Set<string>();
      this.#paths.set(disk.fileSystem, paths);
      disk.recordChanges(new ChangeRecorder([], notePath.bind(null, paths), null));
    }
  }

  /** Returns the files that the host's machine has written. A temporary file counts under the name that it got last. */
  writtenBy(host: string): string[] {
    const paths = [...(this.#paths.get(this.#control.host(host).disk.fileSystem) ?? [])];
    const folders = new Set(paths.map((path) => path.slice(0, path.lastIndexOf("/"))));
    return paths.filter((path) => !folders.has(path)).reverse();
  }

  hasSynced(host: string): boolean {
    const { hosts } = this.#control;
    return hosts.some(({ root, disk }) => root.name === host && disk.usage.syncs > 0);
  }
}

function notePath(paths: Set<string>, change: Change): void {
  const { verb, path, present = path } = change;
  if (verb === "rename") for (const each of paths) if (isAtOrBelow(each, path)) paths.delete(each);
  if ("to" in change) paths.add(change.to);
  else if (verb === "create" || verb === "mkdir" || verb === "write" || verb === "truncate") paths.add(present);
}
