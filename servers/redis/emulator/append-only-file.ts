/**
 * The append-only file: a log of write commands that is replayed at startup. It uses the layout of Redis 7, with a
 * manifest that names the files, so that a real redis-server can load it
 * (https://redis.io/docs/management/persistence).
 *
 * If a write fails under `appendfsync always`, the server exits, since it cannot undo the command. Under other policies
 * it refuses write commands until a later flush succeeds.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { RedisError } from "./errors.ts";
import type { Options } from "./options.ts";
import type { Change } from "./redis.ts";
import { RequestReader } from "./requests.ts";

const FOLDER = "appendonlydir";
const MANIFEST = "appendonly.aof.manifest";
const FIRST = "appendonly.aof.1.incr.aof";
/** Maximum time for which a write is postponed while the previous sync is still running. */
const POSTPONED_MS_MAX = 2_000;

export type Loading = {
  readonly options: Options;
  readonly log: (line: string) => void;
  /** Throws RedisError if `words` are not a valid command. */
  readonly check: (words: readonly string[]) => void;
  /** Executes one command from the append-only file. */
  readonly run: (words: readonly string[]) => void;
};

export class AppendOnlyFile {
  readonly #options: Options;
  readonly #log: Loading["log"];
  readonly #file: number;
  /** The encoded commands that have not been written to the file yet. */
  #text = "";
  #size: number;
  #database = -1;
  #isSyncing = false;
  #isSynced = true;
  #lastSyncMs = 0;
  #postponedMs: number | null = null;
  writeError: string | null = null;

  private constructor({ options, log }: Loading, name: string) {
    this.#options = options;
    this.#log = log;
    this.#file = fs.openSync(name, "a");
    this.#size = fs.fstatSync(this.#file).size;
    // A killed server may have left a command unsynced. Redis omits this sync, so that a client can read that command's
    // result and a power loss can then undo it. No client can prevent that, so it must not fail a client's test.
    if (this.#size > 0 && options.appendfsync === "always") fs.fsyncSync(this.#file);
  }

  /**
   * Replays the existing append-only files, creating one if there is none, and opens the last for appending. Throws if
   * a file is damaged.
   */
  static open(loading: Loading): AppendOnlyFile {
    const { options } = loading;
    const folder = path.join(options.dir, FOLDER);
    const manifest = path.join(folder, MANIFEST);
    if (!fs.existsSync(manifest)) {
      fs.mkdirSync(folder, { recursive: true });
      // Sync the parent directory. Redis omits this, relying on file systems that guarantee more than POSIX does.
      syncFolder(options.dir);
      fs.closeSync(fs.openSync(path.join(folder, FIRST), "w"));
      replaceFile(manifest, `file ${FIRST} seq 1 type i\n`);
    }
    const names = [...fs.readFileSync(manifest, "latin1").matchAll(/^file (\S+) seq \d+ type [bi]$/gm)];
    const files = names.map(([, name]) => path.join(folder, name!)); // The regular expression always captures `name`.
    for (const file of files) load(file, file === files.at(-1), loading);
    return new AppendOnlyFile(loading, files.at(-1)!); // The manifest names at least one file.
  }

  append(change: Change): void {
    const isWhole = change.length === 1;
    if (!isWhole) this.#text += encode(["MULTI"]);
    for (const { database, command } of change) {
      if (database !== this.#database) this.#text += encode(["SELECT", String(database)]);
      this.#database = database;
      this.#text += encode(command);
    }
    if (!isWhole) this.#text += encode(["EXEC"]);
  }

  /**
   * Writes the pending commands, and syncs as `appendfsync` requires. Call it before sending replies. Throws if the
   * server must exit.
   */
  flush(nowMs: number): void {
    const policy = this.#options.appendfsync;
    if (this.#text !== "") {
      if (policy === "everysec" && this.#isSyncing) {
        // Postpone the write during a sync, because it would block on the sync and stall all clients.
        this.#postponedMs ??= nowMs;
        if (nowMs - this.#postponedMs < POSTPONED_MS_MAX) return;
      }
      this.#postponedMs = null;
      if (!this.#write()) return;
    }
    if (this.#isSynced || policy === "no") return;
    if (policy === "always") {
      fs.fsyncSync(this.#file);
      this.#isSynced = true;
    } else if (!this.#isSyncing && nowMs - this.#lastSyncMs >= 1000) this.#sync(nowMs);
  }

  /** True if a write or a sync is pending, so `flush` must be called again even if no further command arrives. */
  get isBehind(): boolean {
    return this.#text !== "" || (!this.#isSynced && this.#options.appendfsync === "everysec");
  }

  #write(): boolean {
    const bytes = Buffer.from(this.#text, "latin1");
    try {
      // After a failed write, truncate the file, because it may end with a partial command.
      if (this.writeError !== null) fs.ftruncateSync(this.#file, this.#size);
      for (let written = 0; written < bytes.length; ) written += fs.writeSync(this.#file, bytes, written);
    } catch (error) {
      if (this.#options.appendfsync === "always") throw error;
      this.writeError = (error as Error).message;
      this.#log(`Error writing to the AOF file: ${this.writeError}`);
      return false;
    }
    this.writeError = null;
    this.#size += bytes.length;
    this.#text = "";
    this.#isSynced = false;
    return true;
  }

  /** Syncs the file in the background, as Redis does in a separate thread. */
  #sync(nowMs: number): void {
    this.#isSyncing = true;
    this.#isSynced = true;
    this.#lastSyncMs = nowMs;
    fs.fsync(this.#file, (error) => {
      this.#isSyncing = false;
      if (error === null) return;
      this.#isSynced = false;
      this.#log(`Fail to fsync the AOF file: ${error.message}`);
    });
  }
}

function encode(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

/** Replaces a file atomically and durably: after a crash, it has either the old or the new contents. */
export function replaceFile(name: string, text: string): void {
  const part = `${path.dirname(name)}/temp-${path.basename(name)}`;
  const file = fs.openSync(part, "w");
  fs.writeFileSync(file, text);
  fs.fsyncSync(file);
  fs.closeSync(file);
  fs.renameSync(part, name);
  syncFolder(path.dirname(name));
}

/** Syncs a directory, so that its entries survive a power loss. */
function syncFolder(name: string): void {
  const folder = fs.openSync(name, "r");
  fs.fsyncSync(folder);
  fs.closeSync(folder);
}

/**
 * Replays the commands of one append-only file. In the last file, an incomplete tail is truncated, and so is a corrupt
 * tail within the configured size. Any other damage throws.
 */
function load(file: string, isLast: boolean, { options, log, check, run }: Loading): void {
  const text = fs.readFileSync(file, "latin1");
  const reader = new RequestReader();
  reader.push(text);
  let transaction: (readonly string[])[] | null = null;
  /** The offset just after the last complete command or transaction. */
  let valid = 0;
  let isDamaged = false;
  while (reader.position < text.length) {
    const words = text[reader.position] === "*" ? nextOf(reader, check) : undefined;
    isDamaged = words === undefined;
    if (words === undefined || words === null) break;
    const name = words[0]!.toLowerCase(); // A command has at least one word.
    if (name === "multi") transaction = [];
    else if (name === "exec") {
      for (const each of transaction ?? []) run(each);
      transaction = null;
    } else if (transaction === null) run(words);
    else transaction.push(words);
    if (transaction === null) valid = reader.position;
  }
  const rest = text.length - valid;
  if (rest === 0) return;
  if (!isLast || (isDamaged && rest > options["aof-load-corrupt-tail-max-size"]))
    throw new Error(
      `Bad file format reading the append only file ${file}: there is no command at byte ${valid}, and ${rest} bytes follow. ` +
        "--aof-load-corrupt-tail-max-size lets the server cut them off.",
    );
  log(`The append only file ends with ${rest} bytes that are no whole command: they are cut off.`);
  fs.truncateSync(file, valid);
}

/** Returns the next command, null if it is incomplete, or undefined if the bytes are not a valid command. */
function nextOf(reader: RequestReader, check: Loading["check"]): readonly string[] | null | undefined {
  try {
    const words = reader.next();
    // Validate the command too, because a torn sector may damage its name but leave the lengths around it intact.
    if (words !== null) check(words);
    return words;
  } catch (error) {
    if (error instanceof RedisError) return undefined;
    throw error;
  }
}
