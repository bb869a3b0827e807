/** Watches which files the hosts of a profiling run write and read, to tell data from diagnostics and pid files. */
import type { Control } from "../../sim/control.ts";

/** One read or write. `file` identifies the file, whatever its name is at that time. */
type Access = { readonly isWrite: boolean; readonly file: object; readonly timeUs: number };

export class FileUse {
  readonly #control: Control;
  readonly #accesses: Map<object, Access[]> = new Map();

  /** Starts recording the file accesses of all hosts. Construct the watcher before the run's first event. */
  constructor(control: Control) {
    this.#control = control;
    for (const fileSystem of new Set(control.hosts.map(({ disk }) => disk.fileSystem))) {
      const accesses: Access[] = [];
      this.#accesses.set(fileSystem, accesses);
      fileSystem.onAccess = (isWrite, file) => void accesses.push({ isWrite, file, timeUs: control.nowUs });
    }
  }

  /** Returns the times from `fromUs` on at which the host's disk was written, in ascending order. */
  writesUs(host: string, fromUs: number): number[] {
    return this.#of(host).flatMap(({ isWrite, timeUs }) => (isWrite && timeUs >= fromUs ? timeUs : []));
  }

  /** True if, after its kill at `killUs`, the host has read a file that it had written since `fromUs`. */
  readsBack(host: string, fromUs: number, killUs: number): boolean {
    const accesses = this.#of(host);
    const written = new Set(
      accesses.flatMap(({ isWrite, file, timeUs }) => (isWrite && timeUs >= fromUs && timeUs <= killUs ? file : [])),
    );
    return accesses.some(({ isWrite, file, timeUs }) => !isWrite && timeUs > killUs && written.has(file));
  }

  hasSynced(host: string): boolean {
    const { hosts } = this.#control;
    return hosts.some(({ root, disk }) => root.name === host && disk.usage.syncs > 0);
  }

  #of(host: string): readonly Access[] {
    return this.#accesses.get(this.#control.host(host).disk.fileSystem) ?? [];
  }
}
