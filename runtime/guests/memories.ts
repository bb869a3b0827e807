/**
 * Reuses WebAssembly memories across boots, for Go programs and for Seedbed's own servers, such as Redis's Lua engine and
 * PGlite. V8 runs a full garbage collection whenever a large memory is created or grows, which would take up to a
 * quarter of a run with restarts. A reused memory is zeroed, so runs cannot observe the reuse.
 */
import { eventHooks, finishEarlierBoots } from "../engine/event-hooks.ts";
import { engine, type MemorySource, type WasmMemory } from "./wasm.ts";

/** A WebAssembly module rewritten to import its memory as `gojs.memory`, with the limits of that memory. */
export type Importing = { readonly bytes: Buffer; readonly pages: number; readonly pagesMax: number | undefined };

/** A memory is reused only for the same `kind`, which is a Go program's module, or else a text with its limits. */
type Spare = { readonly memory: WasmMemory; readonly kind: object | string };

export const PAGE_BYTES = 65_536;
const HEADER_BYTES = 8;
const IMPORT_SECTION = 2;
const MEMORY_SECTION = 5;
/** The flag of a memory's limits if a maximum follows the minimum. */
const HAS_MAXIMUM = 1;
/** The encoded import entry: the names "gojs" and "memory", and the byte that marks it as a memory. */
const IMPORT = Buffer.from("\x04gojs\x06memory\x02", "latin1");
const KEPT_BYTES_MAX = 320 << 20;
/** Maximum number of unused memories of other kinds that are kept when a boot has to allocate a new one. */
const SPARES_OF_OTHERS_MAX = 3;
const ZEROS = Buffer.alloc(PAGE_BYTES);

/** Unused memories from boots that have ended, the most recent last. */
let spares: Spare[] = [];

/**
 * Rewrites a module to import its memory instead of defining it. Returns null if it lacks an import or memory section.
 */
export function importingMemory(bytes: Buffer): Importing | null {
  const sections = new Map<number, { readonly start: number; readonly body: number; readonly end: number }>();
  for (let start = HEADER_BYTES; start < bytes.length && !sections.has(MEMORY_SECTION); ) {
    const [length, body] = readNumber(bytes, start + 1);
    sections.set(bytes[start]!, { start, body, end: body + length });
    start = body + length;
  }
  const imports = sections.get(IMPORT_SECTION);
  const memory = sections.get(MEMORY_SECTION);
  if (imports === undefined || memory === undefined) return null;
  const [count, entries] = readNumber(bytes, imports.body);
  // The memory's limits, a flag and the minimum page count, follow the number of memories in the section.
  const limits = bytes.subarray(readNumber(bytes, memory.body)[1], memory.end);
  const body = Buffer.concat([numberBytes(count + 1), bytes.subarray(entries, imports.end), IMPORT, limits]);
  const [pages, next] = readNumber(limits, 1);
  const before = [bytes.subarray(0, imports.start + 1), numberBytes(body.length), body];
  return {
    bytes: Buffer.concat([...before, bytes.subarray(imports.end, memory.start), bytes.subarray(memory.end)]),
    pages,
    pagesMax: limits[0] === HAS_MAXIMUM ? readNumber(limits, next)[0] : undefined,
  };
}

/**
 * Returns a zeroed memory for the current boot, reused if possible. It returns to the pool when the boot or the run
 * ends.
 */
export function takeMemory(kind: Spare["kind"], pages: number, pagesMax?: number): WasmMemory {
  finishEarlierBoots();
  const at = spares.findIndex((spare) => spare.kind === kind);
  const memory = at < 0 ? new engine.Memory({ initial: pages, maximum: pagesMax }) : spares.splice(at, 1)[0]!.memory;
  if (at >= 0) erase(memory);
  else spares = spares.slice(-SPARES_OF_OTHERS_MAX);
  eventHooks().afterBoot.push(() => {
    if (memory.buffer.byteLength <= KEPT_BYTES_MAX) spares.push({ memory, kind });
  });
  return memory;
}

/** Each module that `REUSING.instantiate` has seen, rewritten. Null if it defines no memory. */
const rewritten = new WeakMap<object, (Importing & { readonly module: object }) | null>();

/** Gives a Node program the memories of earlier boots, whether its modules define them or it creates them itself. */
export const REUSING: MemorySource = {
  create({ initial, maximum }) {
    const kind = `${initial} ${maximum}`;
    finishEarlierBoots();
    // Drop the memories that have grown, because a program can read the size of its memory.
    spares = spares.filter((it) => it.kind !== kind || it.memory.buffer.byteLength === initial * PAGE_BYTES);
    return takeMemory(kind, initial, maximum);
  },
  instantiate(module, bytes, imports) {
    if (!rewritten.has(module)) {
      const importing = importingMemory(Buffer.from(bytes));
      rewritten.set(module, importing && { ...importing, module: new engine.Module(importing.bytes) });
    }
    const own = rewritten.get(module);
    if (!own) return new engine.Instance(module, imports);
    const memory = REUSING.create({ initial: own.pages, maximum: own.pagesMax });
    return new engine.Instance(own.module, { ...imports, gojs: { memory } });
  },
};

/** Zeroes a memory. Pages that are already zero are not written, so that they still occupy no physical memory. */
function erase({ buffer }: WasmMemory): void {
  const bytes = Buffer.from(buffer);
  for (let at = 0; at < bytes.length; at += PAGE_BYTES)
    if (ZEROS.compare(bytes, at, at + PAGE_BYTES) !== 0) bytes.fill(0, at, at + PAGE_BYTES);
}

/** Reads an unsigned LEB128 number, and returns it with the offset that follows it. */
function readNumber(bytes: Buffer, start: number): [value: number, next: number] {
  let value = 0;
  let at = start;
  do value += ((bytes[at] ?? 0) & 127) << (7 * (at - start));
  while ((bytes[at++] ?? 0) > 127 && at < start + 5);
  return [value >>> 0, at];
}

function numberBytes(value: number): Buffer {
  return Buffer.from([0, 7, 14, 21, 28].map((shift) => ((value >>> shift) & 127) | (shift < 28 ? 128 : 0)));
}
