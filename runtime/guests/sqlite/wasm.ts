/**
 * Wraps one instance of SQLite's official WebAssembly build. The build's JavaScript is not used, because it starts
 * asynchronously and has its own file system and clock. Files, time and randomness come from vfs.ts.
 */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { runAs } from "../../guards/guards.ts";
import type { Internal } from "../internals.ts";

// biome-ignore lint/suspicious/noExplicitAny: numbers and bigints, as each signature says
export type Callback = (...args: any[]) => unknown;

const engine: Internal = Reflect.get(globalThis, "WebAssembly");
const PAGE_BYTES = 65_536;
/** The initial and maximum memory size in pages, as SQLite's WebAssembly build declares them. */
const PAGES = { initial: 128, maximum: 32_768 };
const TYPES: { readonly [letter: string]: number } = { i: 0x7f, j: 0x7e };
const DAY_MS = 86_400_000;

let compiled: object | undefined;
/**
 * For each function signature, a tiny WebAssembly module that re-exports an imported function, so that it fits in a
 * table.
 */
const adapters = new Map<string, object>();

export class Wasm {
  /** The functions of SQLite's C API, keyed by their names without the prefix `sqlite3_`. */
  readonly c: Internal = {};
  /**
   * The error that a callback threw through SQLite's C code, such as a program exit, or null. If set, the instance is
   * unusable.
   */
  broken: { readonly error: unknown } | null = null;
  /** Address of 16 bytes in SQLite's memory, for the output parameters of C calls. */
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

  /** A view of SQLite's memory. Any call into SQLite may grow the memory and invalidate the view. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  int(at: number): number {
    return this.#bytes.readInt32LE(at);
  }

  setInt(at: number, value: number): void {
    this.#bytes.writeInt32LE(value, at);
  }

  /** Allocates zeroed memory in SQLite's heap, and returns its address. The caller must free it with `c.free`. */
  allocate(length: number): number {
    const at: number = this.c["malloc"](Math.max(1, length));
    if (at === 0) throw new RangeError("SQLite is out of memory.");
    this.#bytes.fill(0, at, at + length);
    return at;
  }

  /**
   * Copies a value into SQLite's memory with a terminating NUL, calls `use` with its address and length, and frees it.
   */
  using<T>(value: string | Uint8Array, use: (at: number, length: number) => T): T {
    const bytes = typeof value === "string" ? Buffer.from(value) : value;
    const at = this.allocate(bytes.length + 1);
    this.#bytes.set(bytes, at);
    const result = use(at, bytes.length);
    this.c["free"](at);
    return result;
  }

  /** Reads the NUL-terminated UTF-8 string at an address. Returns null for a null pointer. */
  text(at: number): string | null {
    return at === 0 ? null : this.#bytes.toString("utf8", at, this.#bytes.indexOf(0, at));
  }

  /**
   * Returns a C function pointer for a callback. `signature` lists the result and parameter types: i (32 bits), j (64),
   * v (void).
   */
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
      // SQLite's local time is always UTC in a simulation, so there is no time zone to set up.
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
