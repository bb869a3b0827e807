/**
 * One instance of SQLite's own WebAssembly build. Its JavaScript is not used: that starts asynchronously, and brings a
 * file system and a clock of its own. Files, time and randomness come from vfs.ts.
 */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { runAs } from "../../guards/guards.ts";
import type { Internal } from "../internals.ts";

// biome-ignore lint/suspicious/noExplicitAny: numbers and bigints, as each signature says
export type Callback = (...args: any[]) => unknown;

const engine: Internal = Reflect.get(globalThis, "WebAssembly");
const PAGE_BYTES = 65_536;
/** As the build declares them. */
const PAGES = { initial: 128, maximum: 32_768 };
const TYPES: { readonly [letter: string]: number } = { i: 0x7f, j: 0x7e };
const DAY_MS = 86_400_000;

let compiled: object | undefined;
/** By signature: a module that exports the function which it imports. */
const adapters = new Map<string, object>();

export class Wasm {
  /** The functions of the C API, without the prefix `sqlite3_`. */
  readonly c: Internal = {};
  /** What a callback has thrown through SQLite, such as the end of the program. The instance is unusable after that. */
  broken: { readonly error: unknown } | null = null;
  /** Sixteen bytes for the results of a call. */
  readonly scratch: number;
  readonly #memory: { readonly buffer: ArrayBuffer; grow(pages: number): number } = new engine["Memory"](PAGES);
  readonly #table: { grow(count: number): number; set(index: number, value: unknown): void };
  #bytes: Buffer = Buffer.from(this.#memory.buffer);

  constructor() {
    compiled ??= runAs(null, () => {
      const file = createRequire(import.meta.url).resolve("@sqlite.org/sqlite-wasm/sqlite3.wasm");
      return new engine["Module"](fs.readFileSync(file));
    });
    const given = this.#imports();
    const absent = (name: string) => (): never => {
      throw new Error(`SQLite has called ${name}, which the simulation does not provide.`);
    };
    const imports = new Proxy(given, { get: (_, name: string) => given[name] ?? absent(name) });
    const { exports } = new engine["Instance"](compiled, { env: imports, wasi_snapshot_preview1: imports });
    for (const [name, value] of Object.entries(exports)) if (name.startsWith("sqlite3_")) this.c[name.slice(8)] = value;
    this.#table = exports.__indirect_function_table;
    exports.__wasm_call_ctors();
    this.scratch = this.allocate(16);
  }

  /** Any call into SQLite may replace it. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  int(at: number): number {
    return this.#bytes.readInt32LE(at);
  }

  setInt(at: number, value: number): void {
    this.#bytes.writeInt32LE(value, at);
  }

  /** Zeroed. The caller frees it with `c.free`. */
  allocate(length: number): number {
    const at: number = this.c["malloc"](Math.max(1, length));
    if (at === 0) throw new RangeError("SQLite is out of memory.");
    this.#bytes.fill(0, at, at + length);
    return at;
  }

  /** Copies a value into the memory, with a zero after it, for the time of the call. */
  using<T>(value: string | Uint8Array, use: (at: number, length: number) => T): T {
    const bytes = typeof value === "string" ? Buffer.from(value) : value;
    const at = this.allocate(bytes.length + 1);
    this.#bytes.set(bytes, at);
    const result = use(at, bytes.length);
    this.c["free"](at);
    return result;
  }

  /** Null for a null pointer. */
  text(at: number): string | null {
    return at === 0 ? null : this.#bytes.toString("utf8", at, this.#bytes.indexOf(0, at));
  }

  /** A pointer to the function. `signature` is its result and its parameters: i for 32 bits, j for 64, v for none. */
  pointerTo(signature: string, callback: Callback): number {
    if (!adapters.has(signature)) adapters.set(signature, new engine["Module"](adapterOf(signature)));
    const f: Callback = (...args) => {
      try {
        return callback(...args) ?? 0;
      } catch (error) {
        this.broken ??= { error };
        throw error;
      }
    };
    const index = this.#table.grow(1);
    this.#table.set(index, new engine["Instance"](adapters.get(signature), { e: { f } }).exports.f);
    return index;
  }

  #imports(): Internal {
    return {
      memory: this.#memory,
      emscripten_get_heap_max: () => PAGES.maximum * PAGE_BYTES,
      emscripten_resize_heap: (wanted: number) => {
        const have = this.#bytes.length / PAGE_BYTES;
        const needed = Math.ceil((wanted >>> 0) / PAGE_BYTES);
        if (needed >= PAGES.maximum) return 0;
        this.#memory.grow(Math.min(PAGES.maximum - 1, Math.max(needed, 2 * have)) - have);
        this.#bytes = Buffer.from(this.#memory.buffer);
        return 1;
      },
      environ_sizes_get: (count: number, size: number) => {
        for (const at of [count, size]) this.setInt(at, 0);
        return 0;
      },
      environ_get: () => 0,
      // All hosts use UTC.
      _tzset_js: () => {},
      _localtime_js: (seconds: bigint, at: number) => {
        const date = new Date(Number(seconds) * 1000);
        const year = date.getUTCFullYear();
        const time = [date.getUTCSeconds(), date.getUTCMinutes(), date.getUTCHours()];
        const day = [date.getUTCDate(), date.getUTCMonth(), year - 1900, date.getUTCDay()];
        const fields = [...time, ...day, Math.floor((date.getTime() - Date.UTC(year, 0, 1)) / DAY_MS), 0, 0];
        for (const [i, value] of fields.entries()) this.setInt(at + 4 * i, value);
      },
    };
  }
}

function adapterOf([result, ...parameters]: string): Uint8Array {
  const listOf = (letters: readonly string[]): number[] => [letters.length, ...letters.map((each) => TYPES[each]!)];
  const type = [1, 0x60, ...listOf(parameters), ...listOf(result === "v" ? [] : [result!])];
  const header = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
  const imported = [2, 7, 1, 1, 0x65, 1, 0x66, 0, 0];
  const exported = [7, 5, 1, 1, 0x66, 0, 0];
  return Uint8Array.from([...header, 1, type.length, ...type, ...imported, ...exported]);
}
