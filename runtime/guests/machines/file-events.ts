/** Reports changes of a machine's files to the processes that watch them, as inotify(7) does. */
import type { OpenFile } from "../../../sim/disk/file-system.ts";
import type { NameTree, Node } from "../../../sim/disk/names.ts";
import type { SystemFiles } from "../../../sim/disk/system-calls.ts";
import type { SharedMachine } from "./machine.ts";
import type { MachineProcess } from "./process.ts";

/** The two types of event that `fs.watch` reports: a name has appeared or vanished, or a file has changed. */
export type FileEvent = "rename" | "change";

/**
 * A watch of one file or directory. As on Linux, the watch follows the inode, even if its path later refers to another
 * file.
 */
export type FileWatch = {
  readonly owner: MachineProcess;
  readonly node: Node;
  /** The last component of the watched path. Events about the watched file or directory itself have this name. */
  readonly name: string;
  readonly report: (event: FileEvent, name: string) => void;
};

/** What has changed about a file. inotify has separate events for the two, but `fs.watch` reports both as "change". */
type Change = "contents" | "metadata";

export class FileEvents {
  readonly watches: Set<FileWatch> = new Set();
  readonly #machine: SharedMachine;
  /** For each file watch, the latest event that its process has not read yet. A repeat of that event is dropped. */
  readonly #unread: WeakMap<FileWatch, { readonly name: string; readonly change: Change | undefined }> = new WeakMap();

  constructor(machine: SharedMachine) {
    this.#machine = machine;
  }

  /** Returns a version of the disk's operations that reports each change, once it has succeeded. */
  watched(disk: SystemFiles, names: NameTree): SystemFiles {
    /**
     * Wraps a file operation that may create or remove directory entries, so that it reports each such change to the
     * watchers.
     */
    const naming =
      <A extends unknown[], R>(operation: (...args: A) => R, isMove = false) =>
      (...args: A): R => {
        if (this.watches.size === 0) return operation(...args);
        const places = args.flatMap((path) => (typeof path === "string" && names.place("open", path)) || []);
        const result = operation(...args);
        for (const [i, { directory, name, node }] of places.entries()) {
          if (directory.entries.get(name) === node) continue;
          // On Linux, removing a file first changes its link count, which is reported as "change".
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
        if (bytes.length > 0) this.#changed(file.node, "contents");
      },
      truncate: (file: OpenFile, length) => {
        // Linux does not truncate a file that `open` has just created. Such a file has no timestamps yet.
        const isNew = file.node.times === undefined && file.node.data.size === 0;
        disk.truncate(file, length);
        if (!isNew) this.#changed(file.node, "contents");
      },
      touch: (of, times) => {
        disk.touch(of, times);
        // Report a change of metadata only if the program asked for it with `utimes`, `chmod` or `chown`. Other calls,
        // such as `write`, set timestamps too, but report their own events above.
        const isAsked =
          (times.accessedMs ?? times.mode ?? times.uid ?? times.gid) !== undefined && !("bornMs" in times);
        if (isAsked) this.#changed(typeof of === "string" ? names.node("stat", of) : of.node, "metadata");
      },
    };
  }

  /** Reports a change of a file to the watches of that file, and to the watches of the directories that contain it. */
  #changed(node: Node, change: Change): void {
    // inotify marks each event of a directory with IN_ISDIR, and libuv takes that flag for a rename.
    const event = node.isDirectory ? "rename" : "change";
    for (const watch of this.watches) {
      if (watch.node === node) this.#send(watch, event, watch.name, change);
      else if (watch.node.isDirectory)
        for (const [name, entry] of watch.node.entries) if (entry === node) this.#send(watch, event, name, change);
    }
  }

  #report(node: Node, event: FileEvent, name?: string): void {
    for (const watch of this.watches) if (watch.node === node) this.#send(watch, event, name ?? watch.name);
  }

  /** Sends an event, unless it repeats the latest unread one. inotify merges such events. */
  #send(watch: FileWatch, event: FileEvent, name: string, change?: Change): void {
    const latest = this.#unread.get(watch);
    if (change !== undefined && latest?.change === change && latest.name === name) return;
    const sent = { name, change };
    this.#unread.set(watch, sent);
    watch.owner.receive(() => {
      if (this.#unread.get(watch) === sent) this.#unread.delete(watch);
      // If too many file calls are pending, the oldest are applied before their simulated time. The watcher must not
      // hear of the change before that time.
      watch.owner.waitUntil(this.#machine.timeline!.doneUs);
      if (this.watches.has(watch)) watch.report(event, name);
    });
  }
}
