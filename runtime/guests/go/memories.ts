/**
 * The memories of Go programs, which pass from boot to boot. V8 collects all garbage whenever a large memory is made or
 * grows, which would take a quarter of a run with restarts. A boot always finds only zeros, so no run can observe this.
 */
import { eventHooks, finishEarlierBoots } from "../../engine/event-hooks.ts";
import { engine, type WasmMemory } from "../wasm.ts";

/** A module whose memory is the import `gojs.memory`, and how many pages that starts with. */
export type Importing = { readonly bytes: Buffer; readonly pages: number };

type Spare = { readonly memory: WasmMemory; readonly module: object };

const PAGE_BYTES = 65_536;
const HEADER_BYTES = 8;
const IMPORT_SECTION = 2;
const MEMORY_SECTION = 5;
/** The two names, and the kind of a memory. */
const IMPORT = Buffer.from("\x04gojs\x06memory\x02", "latin1");
/** The heap of a program is roughly in proportion to its code. A page costs nothing until Go touches it. */
const HEAP_BYTES_MIN = 16 << 20;
const HEAP_PER_MODULE_BYTE = 3;
const KEPT_BYTES_MAX = 320 << 20;
/** When a module needs a new memory, the spares of other modules are cut to this number. */
const SPARES_OF_OTHERS_MAX = 3;
const ZEROS = Buffer.alloc(PAGE_BYTES);

/** Of ended boots, the latest last. */
let spares: Spare[] = [];

/** Moves the definition of the memory into the imports. Null unless the module has both sections, as one of Go does. */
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
  // After the number of memories: a flag, and the least number of pages.
  const limits = bytes.subarray(readNumber(bytes, memory.body)[1], memory.end);
  const body = Buffer.concat([numberBytes(count + 1), bytes.subarray(entries, imports.end), IMPORT, limits]);
  const before = [bytes.subarray(0, imports.start + 1), numberBytes(body.length), body];
  const heapBytes = Math.max(HEAP_BYTES_MIN, HEAP_PER_MODULE_BYTE * bytes.length);
  return {
    bytes: Buffer.concat([...before, bytes.subarray(imports.end, memory.start), bytes.subarray(memory.end)]),
    pages: readNumber(limits, 1)[0] + Math.ceil(heapBytes / PAGE_BYTES),
  };
}

/** For the boot whose event runs now, until that boot or its run ends. */
export function takeMemory(module: object, pages: number): WasmMemory {
  finishEarlierBoots();
  const at = spares.findIndex((spare) => spare.module === module);
  const memory = at < 0 ? new engine.Memory({ initial: pages }) : spares.splice(at, 1)[0]!.memory;
  if (at >= 0) erase(memory);
  else spares = spares.slice(-SPARES_OF_OTHERS_MAX);
  eventHooks().afterBoot.push(() => {
    if (memory.buffer.byteLength <= KEPT_BYTES_MAX) spares.push({ memory, module });
  });
  return memory;
}

/** A page that was never written stays untouched, and so takes no real memory. */
function erase({ buffer }: WasmMemory): void {
  const bytes = Buffer.from(buffer);
  for (let at = 0; at < bytes.length; at += PAGE_BYTES)
    if (ZEROS.compare(bytes, at, at + PAGE_BYTES) !== 0) bytes.fill(0, at, at + PAGE_BYTES);
}

/** An unsigned LEB128, and the offset after it. */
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
