/** Reports changes of a machine's files to the processes that watch them, as inotify(7) does. */
import type { OpenFile } from "../../../sim/disk/file-system.ts";
import type { NameTree, Node } from "../../../sim/disk/names.ts";
import type { SystemFiles } from "../../../sim/disk/system-calls.ts";
import type { SharedMachine } from "./machine.ts";
import type { MachineProcess } from "./process.ts";

/** The two types of event that `fs.watch` reports: a name has appeared or vanished, or a file has changed. */
export type FileEvent = "rename" | "change";

/** A watch of one file or directory. As on Linux, it stays with that node when the path gets another. */
export type FileWatch = {
  readonly owner: MachineProcess;
  readonly node: Node;
  /** The last name of the watched path, which events about the node itself carry. */
  readonly name: string;
  readonly report: (event: FileEvent, name: string) => void;
};

export class FileEvents {
  readonly watches: Set<FileWatch> = new Set();
  readonly #machine: SharedMachine;

  constructor(machine: SharedMachine) {
    this.#machine = machine;
  }

  /** Returns a version of the disk's operations that reports each change, once it has succeeded. */
  watched(disk: SystemFiles, names: NameTree): SystemFiles {
    /** Wraps an operation that may create or remove the names at its paths. */
    const naming =
      <A extends unknown[], R>(operation: (...args: A) => R, isMove = false) =>
      (...args: A): R => {
        if (this.watches.size === 0) return operation(...args);
        const places = args.flatMap((path) => (typeof path === "string" && names.place("open", path)) || []);
        const result = operation(...args);
        for (const [i, { directory, name, node }] of places.entries()) {
          if (directory.entries.get(name) === node) continue;
          // Removing a file changes its count of links first.
          const isUnlinked = node?.isDirectory === false && !(isMove && i === 0);
          if (isUnlinked) this.#report(node, "change");
          if (node !== undefined && !(isUnlinked && node.isLinked)) this.#report(node, "rename");
          this.#report(directory, "rename", name);
        }
        return result;
      };
    const link: SystemFiles["link"] = (from, to) => {
      disk.link(from, to);
      this.#report(names.node("link", from), "change");
    };
    return {
      ...disk,
      ...{ open: naming(disk.open), mkdir: naming(disk.mkdir), link: naming(link) },
      ...{ rename: naming(disk.rename, true), unlink: naming(disk.unlink), rmdir: naming(disk.rmdir) },
      write: (file, offset, bytes) => {
        disk.write(file, offset, bytes);
        if (bytes.length > 0) this.#changed(file.node);
      },
      truncate: (file: OpenFile, length) => {
        // A file gets its times after the `open` that creates it, and Linux does not truncate such a file.
        const isNew = file.node.times === undefined && file.node.data.size === 0;
        disk.truncate(file, length);
        if (!isNew) this.#changed(file.node);
      },
      touch: (of, times) => {
        disk.touch(of, times);
        // Only `utimes` sets the time of access without that of birth. The other calls are reported above.
        const isAsked = times.accessedMs !== undefined && times.bornMs === undefined;
        if (isAsked) this.#changed(typeof of === "string" ? names.node("stat", of) : of.node);
      },
    };
  }

  /** Reports a change of a node to its own watches, and to those of the directories that contain it. */
  #changed(node: Node): void {
    for (const watch of this.watches) {
      if (watch.node === node) this.#send(watch, "change", watch.name);
      else if (watch.node.isDirectory)
        for (const [name, entry] of watch.node.entries) if (entry === node) this.#send(watch, "change", name);
    }
  }

  #report(node: Node, event: FileEvent, name?: string): void {
    for (const watch of this.watches) if (watch.node === node) this.#send(watch, event, name ?? watch.name);
  }

  #send(watch: FileWatch, event: FileEvent, name: string): void {
    watch.owner.receive(() => {
      // The change may have taken effect before its time, to make room in the timeline.
      watch.owner.waitUntil(this.#machine.timeline!.doneUs);
      if (this.watches.has(watch)) watch.report(event, name);
    });
  }
}
