/**
 * Snapshots and restores the files that a program has written, as one collection for each directory. Logs and temporary
 * files are included only once the program reads them.
 */
import { crc32 } from "node:zlib";
import type { PlainJson } from "../../checkers/history.ts";
import type { Collection, Row } from "../../checkers/states/state.ts";
import { isEmbeddedFile } from "../../servers/embedded.ts";
import type { Advice } from "../../servers/kit/advice.ts";
import { ALL, EMPTY, type Statement } from "../../servers/kit/statement.ts";
import { readCache } from "../../sim/disk/file-data.ts";
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { eachFile } from "../../sim/disk/names.ts";
import { readable } from "../../servers/kit/reader.ts";
import { type Snapshot, type Store, type StoreContext, valueIn } from "../../servers/store.ts";
import type { SystemCall } from "../../sim/disk/system-calls.ts";

type Files = Snapshot & { readonly files: ReadonlyMap<string, Buffer> };

export type FileContext = Pick<StoreContext, "onLeftOut"> & { readonly compare: readonly string[] };

const NO_DATA = /^\/(?:dev|proc)\/|\/node_modules\//;
const LOG = /\.log\b|\/logs?\//i;
const TEMPORARY = /^\/tmp\/|\.(?:tmp|pid)\b/i;
/**
 * Matches directories of uploaded files. Programs keep no copy of those in memory, so restoring them needs no restart.
 */
const UPLOADED = /\/(?:uploads?|files|images|media|storage)\//;
const UNREAD_BYTES_MAX = 1 << 16;
const TEXT_BYTES_MAX = 1 << 20;

export function isDataFile({ readPaths }: FileSystem, path: string): boolean {
  return !NO_DATA.test(path) && (!LOG.test(path) || readPaths?.has(path) === true);
}

export const FILE_ADVICE: Advice = {
  anomalies: { any: "let one request at a time read and write the file, with a queue or a mutex." },
  isKeyValue: true,
  error: "write a temporary file and rename it, one request at a time.",
};

/**
 * Describes a file system call as a message. An `open` counts as a write, because it may create or truncate its file.
 */
export function fileMessage({ name, path }: SystemCall<unknown>): {
  text: string;
  statement: Statement;
  advice: Advice;
} {
  const places = [ALL, path.slice(0, path.lastIndexOf("/") + 1).toLowerCase()];
  const writes = ["read", "stat", "size", "close"].includes(name) ? [] : places;
  return { text: `${name} ${path}`, statement: { ...EMPTY, reads: places, writes }, advice: FILE_ADVICE };
}

export class FileStore implements Store<Files> {
  readonly #context: FileContext;
  readonly #system: FileSystem;
  readonly #suffix: string;

  /** `suffix` is appended to the names of the store's collections, to distinguish the hosts. */
  constructor(context: FileContext, system: FileSystem, suffix: string) {
    this.#context = context;
    this.#system = system;
    this.#suffix = suffix;
  }

  async read(): Promise<Files> {
    const files = new Map<string, Buffer>();
    eachFile(this.#system.names.root, "entries", (path, { data }) => {
      if (NO_DATA.test(path) || isEmbeddedFile(this.#system, path)) return;
      // Skip large logs that the program has not read. They are not restored, so they grow with every episode.
      if (this.#counts(path) || data.size <= UNREAD_BYTES_MAX)
        files.set(path, Buffer.from(readCache(data, 0, data.size)));
    });
    const rows = new Map<string, Row>();
    const stateOf = (): Collection[] => {
      const collections = new Map<string, Collection & { readonly rows: Row[] }>();
      for (const [path, bytes] of files) {
        if (!this.#counts(path)) continue;
        const word = folderOf(path);
        if (!collections.has(word)) collections.set(word, { name: this.#nameOf(path), word, key: ["file"], rows: [] });
        if (!rows.has(path)) rows.set(path, { file: path.slice(word.length), content: contentOf(bytes) });
        collections.get(word)!.rows.push(rows.get(path)!);
      }
      return [...collections.values()];
    };
    // `state` is computed on each access, so that a log which the program reads later is included in this snapshot too.
    return {
      files,
      get state() {
        return stateOf();
      },
    };
  }

  needsBoot(wanted: Files, now: Files): boolean {
    return stalePaths(wanted, now).some((path) => this.#counts(path) && !UPLOADED.test(path));
  }

  async restore(wanted: Files, now: Files): Promise<void> {
    const system = this.#system;
    for (const path of stalePaths(wanted, now)) {
      if (!this.#counts(path)) {
        const entry = JSON.stringify(this.#nameOf(path));
        this.#context.onLeftOut(
          `logs and temporary ${this.#nameOf(path)} (until the program reads them; to check them anyway, add compare: [${entry}])`,
        );
        continue;
      }
      if (now.files.has(path)) system.unlink(path);
      const bytes = wanted.files.get(path);
      if (bytes === undefined) continue;
      for (const { index } of path.matchAll(/(?<=.)\//g)) system.install(path.slice(0, index));
      system.installFile(path, bytes);
    }
  }

  #counts(path: string): boolean {
    if (!LOG.test(path) && !TEMPORARY.test(path)) return true;
    return this.#system.readPaths?.has(path) === true || this.#context.compare.includes(this.#nameOf(path));
  }

  #nameOf(path: string): string {
    return `files in ${folderOf(path)}${this.#suffix}`;
  }
}

function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/") + 1);
}

function stalePaths({ files: wanted }: Files, { files: now }: Files): string[] {
  const isSame = (path: string): boolean => wanted.has(path) && now.get(path)?.equals(wanted.get(path)!) === true;
  return [...new Set([...now.keys(), ...wanted.keys()])].filter((path) => !isSame(path));
}

function contentOf(bytes: Buffer): PlainJson {
  const text = bytes.length > TEXT_BYTES_MAX ? null : bytes.toString();
  if (text === null || readable(bytes) !== text) return `${bytes.length} bytes with the checksum ${crc32(bytes)}`;
  const whole = valueIn(text);
  return typeof whole === "string" && whole.includes("\n") ? whole.split("\n").map(valueIn) : whole;
}
