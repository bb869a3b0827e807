/**
 * Reduces the initial memory of the Lua WebAssembly module. It declares 16 MiB, but its data and stack need about a
 * quarter of that, and its heap can grow. This matters because each boot of the server creates an instance, and V8
 * collects garbage in proportion to the memory of new instances.
 */

type Engine = { instantiate(source: unknown, imports: unknown): Promise<unknown> };

const MEMORY_SECTION = 5;
const HEADER_BYTES = 8;
/** The module's original and reduced initial memory sizes, 256 and 72 pages of 64 KiB, as two-byte LEB128 numbers. */
const USUAL = Buffer.from([0x80, 0x02]);
const SMALL = Buffer.from([0xc8, 0x00]);

/**
 * Runs `load` while intercepting WebAssembly.instantiate to shrink the Lua module's initial memory, for which the
 * package has no option.
 */
export async function withSmallMemory<T>(load: () => Promise<T>): Promise<T> {
  const scope = globalThis as unknown as { WebAssembly: Engine };
  const real = scope.WebAssembly;
  const instantiate: Engine["instantiate"] = (source, imports) =>
    real.instantiate(source instanceof Uint8Array ? smaller(Buffer.from(source)) : source, imports);
  scope.WebAssembly = Object.create(real, { instantiate: { value: instantiate } });
  try {
    return await load();
  } finally {
    scope.WebAssembly = real;
  }
}

function smaller(module: Buffer): Buffer {
  if (!module.includes("luaL_newstate")) return module;
  for (let at = HEADER_BYTES; at < module.length; ) {
    const id = module[at++];
    let size = 0;
    for (let shift = 0, hasMore = true; hasMore; shift += 7) {
      size |= (module[at]! & 0x7f) << shift;
      hasMore = module[at++]! >= 0x80;
    }
    // In the memory section, the initial size follows two bytes: the number of memories and the flags.
    if (id === MEMORY_SECTION && module.subarray(at + 2, at + 4).equals(USUAL)) SMALL.copy(module, at + 2);
    at += size;
  }
  return module;
}
