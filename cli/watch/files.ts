/**
 * Finds the edits that concern a campaign. Its processes list what they read (runtime/loader/read-files.mjs), and those
 * paths are polled. Unlike events of the file system, that survives any way of saving, and works on every file system.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ancestorsOf, isInPackages } from "../../runtime/paths.ts";
import type { Reading } from "../../runtime/loader/read-files.mjs";

export type Change = {
  readonly files: readonly string[];
  /** No process that has read the earlier files can read the new ones. */
  readonly needsNewProcesses: boolean;
};

/** "beside": a folder with files of the test. A new file in it may be the one that an import lacks. */
type Watched = { stamp: string; how: Exclude<Reading, "commonjs"> | "beside" };

const POLL_MS = 50;
/** Thousands of files are polled less often, so that it takes at most this share of a core. */
const POLL_SHARE = 0.03;
/** These decide how the files in and below their folder are loaded. */
const CONFIGURATION = "package.json tsconfig.json jsconfig.json go.mod node_modules/.package-lock.json".split(" ");
const CACHE = `${path.sep}node_modules${path.sep}.cache${path.sep}`;
/** Editors put such files next to the one that is open. */
const TEMPORARY = /^[.#]|~$/;
const ABSENT = "absent";

export class WatchedFiles {
  /** For the processes to append to. */
  readonly list: string = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-watch-")), "read");
  readonly #descriptor: number = fs.openSync(this.list, "a+");
  readonly #watched: Map<string, Watched> = new Map();
  #offset = 0;
  #hasCommonJs = false;
  #roundMs: number = Date.now();

  /** False if the test has no file but those of packages. */
  get hasOwnFile(): boolean {
    this.#readList();
    return [...this.#watched.keys()].some((file) => !isInPackages(file));
  }

  /** Resolves once the files have changed and then stayed as they are, or to null after the signal. */
  async nextChange(isMended: () => boolean, signal: AbortSignal): Promise<Change | null> {
    for (let before = ""; !signal.aborted; ) {
      const startMs = performance.now();
      this.#readList();
      const now = [...this.#watched].map(([file, it]) => ({ file, it, stamp: stampOf(file) }));
      const changed = now.filter(({ it, stamp }) => it.stamp !== stamp && !(it.how === "beside" && isMended()));
      const state = changed.map(({ file, stamp }) => `${file} ${stamp}`).join();
      if (state !== "" && state === before) {
        // Node remembers where an import has led, also through a link.
        const isFinal = ({ file, it, stamp }: (typeof now)[0]): boolean =>
          it.how !== "reloaded" || [it.stamp, stamp].includes(ABSENT) || !isRealPath(file);
        const needsNewProcesses = this.#hasCommonJs || changed.some(isFinal);
        const named = changed.filter(({ it }) => it.how !== "beside");
        for (const { it, stamp } of now) it.stamp = stamp;
        [this.#roundMs, this.#hasCommonJs] = [Date.now(), false];
        return { files: (named.length > 0 ? named : changed).map(({ file }) => file), needsNewProcesses };
      }
      before = state;
      await sleep(state === "" ? Math.max(POLL_MS, (performance.now() - startMs) / POLL_SHARE) : POLL_MS);
    }
    return null;
  }

  close(): void {
    fs.closeSync(this.#descriptor);
    fs.rmSync(path.dirname(this.list), { recursive: true, force: true });
  }

  #readList(): void {
    const bytes = Buffer.alloc(fs.fstatSync(this.#descriptor).size - this.#offset);
    fs.readSync(this.#descriptor, bytes, { position: this.#offset });
    const end = bytes.lastIndexOf("\n") + 1;
    this.#offset += end;
    for (const line of bytes.toString("utf8", 0, end).split("\n").slice(0, -1)) {
      const [file, how] = JSON.parse(line) as [string, Reading];
      if (file.includes(CACHE)) continue;
      this.#hasCommonJs ||= how === "commonjs";
      this.#add(file, how === "reloaded" && !isInPackages(file) ? how : "kept");
      if (isInPackages(file)) continue;
      const folder = path.dirname(file);
      if (this.#add(folder, "beside"))
        for (const each of ancestorsOf(folder))
          for (const name of CONFIGURATION) this.#add(path.join(each, name), "kept");
    }
  }

  /** Returns whether the path is new. */
  #add(file: string, how: Watched["how"]): boolean {
    const known = this.#watched.get(file);
    if (known === undefined) this.#watched.set(file, { how, stamp: stampOf(file, this.#roundMs) });
    else if (how === "kept" || known.how === "beside") known.how = how;
    return known === undefined;
  }
}

function isRealPath(file: string): boolean {
  try {
    return fs.realpathSync(file) === file;
  } catch {
    return false;
  }
}

/** A file that was written after `readMs` may have been read in another form, so its stamp equals no later one. */
function stampOf(file: string, readMs = Number.POSITIVE_INFINITY): string {
  try {
    const status = fs.statSync(file, { throwIfNoEntry: false });
    if (status === undefined) return ABSENT;
    if (status.isDirectory()) return `/${fs.readdirSync(file).filter((name) => !TEMPORARY.test(name))}`;
    // Not ctime: it changes whenever pnpm links a package into another project.
    return status.ctimeMs > readMs ? "unknown" : `${status.size} ${status.mtimeMs} ${status.ino}`;
  } catch {
    return ABSENT;
  }
}
