/**
 * Finds the edits that concern a campaign. Its processes list what they read (runtime/loader/read-files.mjs), and those
 * paths are polled. Unlike events of the file system, that survives any way of saving, and works on every file system.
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
  /** No process that has read the earlier files can read the new ones. */
  readonly needsNewProcesses: boolean;
};

type Watched = {
  readonly file: string;
  /** "beside": a folder with files of the test. A new file in it may be the one that a build lacks. */
  readonly how: Reading | "beside";
  stamp: string;
};

const POLL_MS = 50;
/** Thousands of files are polled less often, so that it takes at most this share of a core. */
const POLL_SHARE = 0.03;
/** The machine's state, and the caches of packages. */
const VOLATILE = /^\/(?:proc|sys|dev(?!\/shm))\/|[\\/]node_modules[\\/]\.cache(?:[\\/]|$)/;
const TSX_CACHE = path.join(os.tmpdir(), `tsx-${process.geteuid?.() ?? os.userInfo().username}`);
/** Editors put such files next to the one that is open. */
const TEMPORARY = /^[.#]|~$/;
const ABSENT = "absent";
/** Data up to this size is compared by content, because a build that the test starts may write it in every round. */
const COMPARED_BYTES_MAX = 65_536;

export class WatchedFiles {
  /** For the processes to append to. */
  readonly list: string = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-watch-")), "read");
  readonly #descriptor: number = fs.openSync(this.list, "a+");
  readonly #watched: Map<string, Watched> = new Map();
  readonly #written: Set<string> = new Set();
  readonly #temporary: Set<string> = new Set([path.dirname(this.list), TSX_CACHE]);
  #offset = 0;
  #hasCommonJs = false;
  #roundMs: number = Date.now();

  /** False if the test has no file but those of packages. */
  get hasOwnFile(): boolean {
    this.#readList();
    return [...this.#watched.values()].some(({ how }) => how === "beside");
  }

  /** Resolves once the files have changed and then stayed as they are, or to null if none has by the signal. */
  async nextChange(isMended: () => boolean, signal: AbortSignal): Promise<Change | null> {
    let before = "";
    let restMs = POLL_MS;
    // Most paths are in packages. They have a share of their own, so that they do not delay the other files.
    let packagesDueMs = 0;
    for (;;) {
      this.#readList();
      const startMs = performance.now();
      const isWhole = before !== "" || signal.aborted || startMs >= packagesDueMs;
      const polled = [...this.#watched.values()].filter(({ file }) => isWhole || !isInPackages(file));
      const now = polled.map((it) => ({ it, stamp: stampOf(it) })).filter(({ it, stamp }) => it.stamp !== stamp);
      const changed = now.filter(({ it }) => !this.#isOutput(it.file) && !(it.how === "beside" && isMended()));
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

/** Whether a process that has read the path sees this change. Node remembers which modules exist. */
function isReadAgain({ file, how, stamp }: Watched, newStamp: string): boolean {
  return !isInPackages(file) && (how === "data" || (how === "reloaded" && ![stamp, newStamp].includes(ABSENT)));
}

/** A file that was written after `readMs` may have been read in another form, so its stamp equals no later one. */
function stampOf({ file, how }: Omit<Watched, "stamp">, readMs = Number.POSITIVE_INFINITY): string {
  try {
    const status = fs.statSync(file, { throwIfNoEntry: false });
    if (status === undefined) return ABSENT;
    if (how === "probed") return fs.realpathSync.native(file);
    if (status.isDirectory()) return `/${fs.readdirSync(file).filter((name) => !TEMPORARY.test(name))}`;
    if (status.ctimeMs > readMs) return "unknown";
    if (how === "data" && status.isFile() && status.size <= COMPARED_BYTES_MAX)
      return `${crc32(fs.readFileSync(file))}`;
    // Not ctime: it changes whenever pnpm links a package into another project.
    return `${status.size} ${status.mtimeMs} ${status.ino}`;
  } catch {
    return ABSENT;
  }
}
