/**
 * Detects edits to the files that a watched campaign depends on. The campaign's processes log the paths that they read
 * (runtime/loader/read-files.mjs), and those paths are polled. Unlike file system events, polling works with every
 * editor and file system.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { ancestorsOf, isInPackages } from "../../runtime/files/paths.ts";
import { isProgramPart, type Reading } from "../../runtime/loader/read-files.mjs";

export type Change = {
  readonly files: readonly string[];
  /** True if processes that loaded the old files cannot pick up this change, and must be replaced. */
  readonly needsNewProcesses: boolean;
};

type Watched = {
  readonly file: string;
  /**
   * How the path was used. "beside" marks a folder that contains files of the test, in which a new file may be the one
   * that a failed build lacked.
   */
  readonly how: Reading | "beside";
  stamp: string;
};

const POLL_MS = 50;
/** Maximum share of a core that polling may use. With thousands of files, the polling interval grows accordingly. */
const POLL_SHARE = 0.03;
/**
 * Matches paths that are never watched, because they change by themselves: /proc, /sys, /dev and the caches of
 * packages.
 */
const VOLATILE = /^\/(?:proc|sys|dev(?!\/shm))\/|[\\/]node_modules[\\/]\.cache(?:[\\/]|$)/;
const TSX_CACHE = path.join(os.tmpdir(), `tsx-${process.geteuid?.() ?? os.userInfo().username}`);
/** Matches the names of temporary files that editors create next to an open file. */
const TEMPORARY = /^[.#]|~$/;
const ABSENT = "absent";
/**
 * Data files up to this size are compared by content, because a build that the test starts may rewrite them unchanged
 * in every round.
 */
const COMPARED_BYTES_MAX = 65_536;

export class WatchedFiles {
  /** The path of the log file to which the campaign's processes append the paths that they use. */
  readonly list: string = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-watch-")), "read");
  readonly #descriptor: number = fs.openSync(this.list, "a+");
  readonly #watched: Map<string, Watched> = new Map();
  readonly #written: Set<string> = new Set();
  readonly #temporary: Set<string> = new Set([path.dirname(this.list), TSX_CACHE]);
  #offset = 0;
  #hasCommonJs = false;
  #roundMs: number = Date.now();

  /** False if all files of the watched campaign are in installed packages, so that there is nothing to watch. */
  get hasOwnFile(): boolean {
    this.#readList();
    return [...this.#watched.values()].some(({ how }) => how === "beside");
  }

  /**
   * Resolves once files have changed and then stayed the same for one poll, or to null if `signal` is aborted without a
   * change. New files next to the test's files are ignored while the callback returns true.
   */
  async nextChange(ignoresNewFiles: () => boolean, signal: AbortSignal): Promise<Change | null> {
    let before = "";
    let restMs = POLL_MS;
    // Most watched paths are in packages. They are polled on a slower schedule, so that they do not delay the user's
    // files.
    let packagesDueMs = 0;
    for (;;) {
      this.#readList();
      const startMs = performance.now();
      const isWhole = before !== "" || signal.aborted || startMs >= packagesDueMs;
      const polled = [...this.#watched.values()].filter(({ file }) => isWhole || !isInPackages(file));
      const now = polled.map((it) => ({ it, stamp: stampOf(it) })).filter(({ it, stamp }) => it.stamp !== stamp);
      const changed = now.filter(({ it }) => !this.#isOutput(it.file) && !(it.how === "beside" && ignoresNewFiles()));
      const state = changed.map(({ it, stamp }) => `${it.file} ${stamp}`).join();
      if (state !== "" && (state === before || signal.aborted)) {
        const needsNewProcesses = this.#hasCommonJs || changed.some(({ it, stamp }) => !isReadAgain(it, stamp));
        const named = changed.filter(({ it }) => it.how !== "beside");
        for (const { it, stamp } of now) it.stamp = stamp;
        this.#roundMs = Date.now();
        this.#hasCommonJs = false;
        return {
          files: [...new Set((named.length > 0 ? named : changed).map(({ it }) => it.file))],
          needsNewProcesses,
        };
      }
      if (signal.aborted) return null;
      before = state;
      const shareMs = (performance.now() - startMs) / POLL_SHARE;
      if (isWhole) packagesDueMs = startMs + shareMs;
      restMs = Math.max(POLL_MS, isWhole ? Math.min(restMs, shareMs) : shareMs);
      await sleep(state === "" ? restMs : POLL_MS);
    }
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
      if (VOLATILE.test(file) || this.#isOutput(file)) continue;
      this.#hasCommonJs ||= how === "commonjs";
      if (how === "written") this.#written.add(file);
      else if (how === "temporary") this.#temporary.add(file);
      else this.#add(file, how);
      if (isProgramPart(how) && !isInPackages(file)) this.#add(path.dirname(file), "beside");
    }
  }

  #add(file: string, how: Watched["how"]): void {
    const key = `${how} ${file}`;
    if (!this.#watched.has(key)) this.#watched.set(key, { file, how, stamp: stampOf({ file, how }, this.#roundMs) });
  }

  #isOutput(file: string): boolean {
    return this.#written.has(file) || ancestorsOf(file).some((each) => this.#temporary.has(each));
  }
}

/**
 * True if a running process that has already read this path will see the change in the next round. Node caches which
 * modules exist, so a created or deleted module does not qualify.
 */
function isReadAgain({ file, how, stamp }: Watched, newStamp: string): boolean {
  return !isInPackages(file) && (how === "data" || (how === "reloaded" && ![stamp, newStamp].includes(ABSENT)));
}

/**
 * Returns a string that changes when the path changes. A file modified after `readMs` may have been read in an older
 * state, so it gets a stamp that matches no later one.
 */
function stampOf({ file, how }: Omit<Watched, "stamp">, readMs = Number.POSITIVE_INFINITY): string {
  try {
    const status = fs.statSync(file, { throwIfNoEntry: false });
    if (status === undefined) return ABSENT;
    if (how === "probed") return fs.realpathSync.native(file);
    if (status.isDirectory()) return `/${fs.readdirSync(file).filter((name) => !TEMPORARY.test(name))}`;
    if (status.ctimeMs > readMs) return "unknown";
    if (how === "data" && status.isFile() && status.size <= COMPARED_BYTES_MAX)
      return `${crc32(fs.readFileSync(file))}`;
    // Use mtime rather than ctime, because ctime changes whenever pnpm links a package into another project.
    return `${status.size} ${status.mtimeMs} ${status.ino}`;
  } catch {
    return ABSENT;
  }
}
