/**
 * V8 collects garbage in proportion to the memory of new WebAssembly instances, and each boot of the server has one.
 * Lua's module begins with 16 MiB, although its data and stack need a quarter of that and its heap can grow.
 */

type Engine = { instantiate(source: unknown, imports: unknown): Promise<unknown> };

const MEMORY_SECTION = 5;
const HEADER_BYTES = 8;
/** In pages of 64 KiB, as LEB128 of two bytes: 256 and 72. */
const USUAL = Buffer.from([0x80, 0x02]);
const SMALL = Buffer.from([0xc8, 0x00]);

/** The package has no option for this, so the module is changed on its way to the engine. */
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
    // The count of memories and the flags precede the first size.
    if (id === MEMORY_SECTION && module.subarray(at + 2, at + 4).equals(USUAL)) SMALL.copy(module, at + 2);
    at += size;
  }
  return module;
}
