/**
 * Changes on disk, as commands that are run again at the next start. The files are those of Redis 7: a manifest names them, so that a real
 * redis-server can go on with them (https://redis.io/docs/management/persistence).
 *
 * A write that fails: with `always` the server ends, since it cannot take back what it has done. Otherwise it refuses changes until the
 * next attempt succeeds, a second later.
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
/** How long a write waits for the sync before it. */
const POSTPONED_MS_MAX = 2_000;

export type Loading = {
  readonly options: Options;
  readonly log: (line: string) => void;
  /** Throws RedisError for words that call no command. */
  readonly check: (words: readonly string[]) => void;
  /** Gets each command of the file. */
  readonly run: (words: readonly string[]) => void;
};

export class AppendOnlyFile {
  readonly #options: Options;
  readonly #log: Loading["log"];
  readonly #file: number;
  /** Commands that are not written yet. */
  #text = "";
  #size: number;
  #database = -1;
  #isSyncing = false;
  #isSynced = true;
  #lastSyncMs = 0;
  #postponedMs: number | null = null;
  trouble: string | null = null;

  private constructor({ options, log }: Loading, name: string) {
    this.#options = options;
    this.#log = log;
    this.#file = fs.openSync(name, "a");
    this.#size = fs.fstatSync(this.#file).size;
  }

  /** Opens the file, or makes one after what is in it has run. Throws where it is damaged. */
  static open(loading: Loading): AppendOnlyFile {
    const { options } = loading;
    const folder = path.join(options.dir, FOLDER);
    const manifest = path.join(folder, MANIFEST);
    if (!fs.existsSync(manifest)) {
      fs.mkdirSync(folder, { recursive: true });
      // Redis leaves this out, and relies on file systems that keep more than POSIX promises.
      syncFolder(options.dir);
      fs.closeSync(fs.openSync(path.join(folder, FIRST), "w"));
      replaceFile(manifest, `file ${FIRST} seq 1 type i\n`);
    }
    const names = [...fs.readFileSync(manifest, "latin1").matchAll(/^file (\S+) seq \d+ type [bi]$/gm)];
    const files = names.map(([, name]) => path.join(folder, name!)); // the expression has it
    for (const file of files) load(file, file === files.at(-1), loading);
    return new AppendOnlyFile(loading, files.at(-1)!); // the manifest names one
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

  /** To be called before replies go out. Throws where the server has to end. */
  flush(nowMs: number): void {
    const policy = this.#options.appendfsync;
    if (this.#text !== "") {
      if (policy === "everysec" && this.#isSyncing) {
        // A write would wait for the sync anyway, and all clients with it.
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

  /** Whether `flush` has something to do later without a further command. */
  get isBehind(): boolean {
    return this.#text !== "" || (!this.#isSynced && this.#options.appendfsync === "everysec");
  }

  #write(): boolean {
    const bytes = Buffer.from(this.#text, "latin1");
    try {
      // A write that failed may have stored half of a command, which must not precede the next one.
      if (this.trouble !== null) fs.ftruncateSync(this.#file, this.#size);
      for (let written = 0; written < bytes.length; ) written += fs.writeSync(this.#file, bytes, written);
    } catch (error) {
      if (this.#options.appendfsync === "always") throw error;
      this.trouble = (error as Error).message;
      this.#log(`Error writing to the AOF file: ${this.trouble}`);
      return false;
    }
    this.trouble = null;
    this.#size += bytes.length;
    this.#text = "";
    this.#isSynced = false;
    return true;
  }

  /** Apart from the commands, as Redis does in a thread of its own. */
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

/** A new file under the same name, whole after a crash at any moment. */
export function replaceFile(name: string, text: string): void {
  const part = `${path.dirname(name)}/temp-${path.basename(name)}`;
  const file = fs.openSync(part, "w");
  fs.writeFileSync(file, text);
  fs.fsyncSync(file);
  fs.closeSync(file);
  fs.renameSync(part, name);
  syncFolder(path.dirname(name));
}

/** So that the names in it are there after a power loss. */
function syncFolder(name: string): void {
  const folder = fs.openSync(name, "r");
  fs.fsyncSync(folder);
  fs.closeSync(folder);
}

/** Runs the commands of a file. Of the last one the end may be missing, or be no commands: it is cut off. */
function load(file: string, isLast: boolean, { options, log, check, run }: Loading): void {
  const text = fs.readFileSync(file, "latin1");
  const reader = new RequestReader();
  reader.push(text);
  let transaction: (readonly string[])[] | null = null;
  /** Where the last whole command, or transaction, ends. */
  let valid = 0;
  let isDamaged = false;
  while (reader.position < text.length) {
    const words = text[reader.position] === "*" ? nextOf(reader, check) : undefined;
    isDamaged = words === undefined;
    if (words === undefined || words === null) break;
    const name = words[0]!.toLowerCase(); // a command has a name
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

/** Null: it is not whole; undefined: it is none. */
function nextOf(reader: RequestReader, check: Loading["check"]): readonly string[] | null | undefined {
  try {
    const words = reader.next();
    // A torn sector may hit the name and spare the lengths around it.
    if (words !== null) check(words);
    return words;
  } catch (error) {
    if (error instanceof RedisError) return undefined;
    throw error;
  }
}
